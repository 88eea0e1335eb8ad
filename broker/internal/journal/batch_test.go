package journal

import (
	"bytes"
	"reflect"
	"testing"

	"soak/broker/partlog/batch"
)

func TestReplayKeepsTheLastEntryOfEachKey(t *testing.T) {
	entry := func(key, value string) Entry { return Entry{Key: []byte(key), Value: []byte(value)} }
	first := Batch([]Entry{entry("b", "old"), entry("gone", "x"), entry("a", "")}, 1)
	second := Batch([]Entry{{Key: []byte("gone")}, entry("b", "new")}, 2)
	batch.SetOffsetAndEpoch(second, 3, 0)
	var r Replay
	next, err := r.Read(append(first, second...))
	if want := []Entry{entry("a", ""), entry("b", "new")}; err != nil || next != 5 || !reflect.DeepEqual(r.State(), want) {
		t.Errorf("state %q up to offset %d (%v), want %q up to 5", r.State(), next, err, want)
	}
}

// Whatever records a batch holds, Replay refuses them or gives a state that reads back the same.
func FuzzReplay(f *testing.F) {
	f.Add(Batch([]Entry{{Key: []byte("k"), Value: []byte("v")}, {Key: []byte("gone")}}, 1)[batch.HeaderSize:])
	f.Fuzz(func(t *testing.T, records []byte) {
		var r, again Replay
		if _, err := r.Read(batch.Assemble(batch.Header{Records: 1}, records)); err != nil || len(r.State()) == 0 {
			return
		}
		data := Batch(r.State(), 1)
		if _, err := again.Read(data); err != nil || !bytes.Equal(Batch(again.State(), 1), data) {
			t.Errorf("the state %q reads back as %q: %v", r.State(), again.State(), err)
		}
	})
}
