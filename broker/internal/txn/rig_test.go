package txn

import (
	"testing"
	"time"

	"soak/broker/internal/journal/journaltest"
	"soak/broker/meta"
	"soak/broker/partlog/batch"
)

// rig is a coordinator whose cluster answers after a millisecond.
type rig struct {
	*Coordinator
	t       *testing.T
	host    *journaltest.Host
	given   int64
	markers map[marked]bool // whether it commits
	failing bool            // markers are written, and their answers lost
}

type marked struct {
	part     meta.PartitionID
	producer int64
	number   int32
}

// pending is the code of a request without an answer.
const pending int16 = -100

func newRig(t *testing.T) *rig {
	r := &rig{t: t, markers: map[marked]bool{}}
	r.start(&journaltest.Host{})
	return r
}

func (r *rig) start(host *journaltest.Host) {
	r.host, r.Coordinator = host, New(host, r)
	if err := r.Start(host.Entries()); err != nil {
		r.t.Fatal(err)
	}
}

func (r *rig) NewProducerID(done func(int64, bool)) {
	r.given++
	id := r.given
	r.host.After(time.Millisecond, func() { done(id, true) })
}

func (r *rig) Mark(part meta.PartitionID, p Producer, m batch.Marker, done func(bool)) {
	at := marked{part, p.ID, m.Number}
	if commit, again := r.markers[at]; again && commit != m.Commit {
		r.t.Fatalf("%+v is both committed and aborted", at)
	}
	r.markers[at] = m.Commit
	r.host.After(time.Millisecond, func() { done(!r.failing) })
}

func (*rig) TopicName(part meta.PartitionID) (string, bool) { return "orders", part.Partition >= 0 }

func partitions(numbers ...int32) (parts []meta.PartitionID) {
	for _, p := range numbers {
		parts = append(parts, meta.PartitionID{Partition: p})
	}
	return parts
}

// await lets time pass for a request, and checks its code.
func await[T Producer | int32](r *rig, want int16, ask func(done func(T, int16))) (result T) {
	r.t.Helper()
	got := pending
	ask(func(v T, code int16) { result, got = v, code })
	for waited := 0; got == pending && waited < 10_000; waited++ {
		r.host.Advance(time.Millisecond)
	}
	if got != want {
		r.t.Fatalf("code %d, want %d", got, want)
	}
	return result
}

func (r *rig) wantInit(want int16, id string, was Producer) Producer {
	r.t.Helper()
	return await(r, want, func(done func(Producer, int16)) { r.Init(id, 60_000, was, done) })
}

func (r *rig) wantEnlist(want int16, id string, p Producer, numbers ...int32) int32 {
	r.t.Helper()
	return await(r, want, func(done func(int32, int16)) { r.Enlist(id, p, partitions(numbers...), done) })
}

func (r *rig) wantEnd(want int16, id string, p Producer, commit bool) Producer {
	r.t.Helper()
	return await(r, want, func(done func(Producer, int16)) { r.EndAndBump(id, p, commit, done) })
}
