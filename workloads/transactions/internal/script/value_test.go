package script

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kgo"

	"soak/history"
)

var out = history.TopicPartition{Topic: "soak-1-txn", Partition: 2}

func stored(m mark, offset int64, epoch int16) *kgo.Record {
	r := m.record(out, 64)
	r.Offset, r.ProducerID, r.ProducerEpoch = offset, 7, epoch
	return r
}

// A span must never hide a gap, a duplicate or another epoch.
func TestSpansEndWhereAnythingDiffers(t *testing.T) {
	txn := history.TxnID{Producer: 1, Number: 4}
	first := stored(mark{txn, 0, 40}, 10, 1)
	for name, tc := range map[string]struct {
		next  *kgo.Record
		spans int
	}{
		"the next record":     {stored(mark{txn, 1, 41}, 11, 1), 1},
		"a gap in offsets":    {stored(mark{txn, 1, 41}, 12, 1), 2},
		"a duplicate":         {stored(mark{txn, 0, 40}, 11, 1), 2},
		"a skipped source":    {stored(mark{txn, 1, 42}, 11, 1), 2},
		"another epoch":       {stored(mark{txn, 1, 41}, 11, 0), 2},
		"another transaction": {stored(mark{history.TxnID{Producer: 1, Number: 5}, 1, 41}, 11, 1), 2},
	} {
		if got := ReadOf(out, []*kgo.Record{first, tc.next}); len(got.Spans) != tc.spans || got.Bad != nil {
			t.Errorf("%s: %+v", name, got)
		}
	}
	got := ReadOf(out, []*kgo.Record{stored(mark{txn, 2, NoSource}, 0, 3), stored(mark{txn, 3, NoSource}, 1, 3)})
	want := []history.TxnSpan{{Count: 2, Txn: txn, Index: 2, Source: NoSource, Producer: history.ProducerEpoch{ID: 7, Epoch: 3}}}
	if diff := cmp.Diff(want, got.Spans); diff != "" {
		t.Error(diff)
	}
}

func TestChangedAndStrayValuesAreBad(t *testing.T) {
	m := mark{history.TxnID{Producer: 1, Number: 1}, 0, NoSource}
	value := m.record(out, 64).Value
	for i := range value {
		value[i] ^= 1
		if _, why := parseMark(out, value); why != "corrupt" {
			t.Errorf("byte %d changed: %q", i, why)
		}
		value[i] ^= 1
	}
	for want, in := range map[string]history.TopicPartition{"": out, "misrouted": {Topic: out.Topic}, "corrupt": {Topic: "soak-2-txn", Partition: 2}} {
		if _, why := parseMark(in, value); why != want {
			t.Errorf("in %s: %q, want %q", in, why, want)
		}
	}
}

func FuzzParseMark(f *testing.F) {
	f.Add(mark{history.TxnID{Producer: 1, Number: 2}, 3, 4}.record(out, 40).Value)
	f.Add([]byte("short"))
	f.Fuzz(func(t *testing.T, value []byte) {
		if m, why := parseMark(out, value); why == "" && string(m.record(out, HeaderSize).Value[4:]) != string(value[4:HeaderSize]) {
			t.Errorf("%x is read as %+v", value, m)
		}
	})
}
