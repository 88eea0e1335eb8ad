package timing

import (
	"cmp"
	"maps"
	"slices"
	"sort"
	"time"

	"soak/history"
	"soak/internal/kafka/state"
)

// leastWatch is how long the load must go on after a fault for a missing write to mean anything.
const leastWatch = time.Second

// Recovery lasts from a fault's end until every record partition has acknowledged a write that
// began after that end. The next fault does not stop the clock. If a partition never came back, it
// lasts until the end of the load.
type Recovery struct {
	state.Window
	Fault   int
	Slowest history.TopicPartition
	Missing int // partitions that acknowledged no new write
}

// RecoveryTracker takes the acknowledged writes of a run, in any order.
type RecoveryTracker struct {
	faults    []history.Fault // by the time of their end
	knowsNone bool            // the run names no record topic, so every partition counts
	// firstAck has, for each fault, the first acknowledgement of a write that began between its end
	// and the next fault's end. It is 0 if there was none.
	firstAck map[history.TopicPartition][]int64
}

// NewRecoveryTracker follows the confirmed faults that ended during the load. Idle topics do not
// count.
func NewRecoveryTracker(run *history.Run, faults []history.Fault) *RecoveryTracker {
	t := &RecoveryTracker{knowsNone: len(run.RecordTopics) == 0, firstAck: map[history.TopicPartition][]int64{}}
	from, to := run.Phase("steady").Start, run.Phase("drain").Start
	for _, f := range faults {
		inLoad := f.Healed >= from && (to == 0 || f.Healed < to)
		if f.Proven() && f.Healed != 0 && inLoad {
			t.faults = append(t.faults, f)
		}
	}
	slices.SortStableFunc(t.faults, func(a, b history.Fault) int { return cmp.Compare(a.Healed, b.Healed) })
	for _, topic := range run.RecordTopics {
		for id := int32(0); id < topic.Partitions && topic.Idle == 0; id++ {
			t.firstAck[history.TopicPartition{Topic: topic.Name, Partition: id}] = make([]int64, len(t.faults))
		}
	}
	return t
}

// Acked takes a write that was acknowledged.
func (t *RecoveryTracker) Acked(p history.TopicPartition, invoke, complete int64) {
	first := t.firstAck[p]
	if first == nil && t.knowsNone {
		first = make([]int64, len(t.faults))
		t.firstAck[p] = first
	}
	ended := sort.Search(len(t.faults), func(i int) bool { return t.faults[i].Healed > invoke })
	if first != nil && ended > 0 {
		first[ended-1] = min(cmp.Or(first[ended-1], complete), complete)
	}
}

// Recoveries lists them in the order of the faults' ends.
func (t *RecoveryTracker) Recoveries(loadEnd int64) []Recovery {
	all := make([]Recovery, len(t.faults))
	for i, f := range t.faults {
		all[i] = Recovery{Window: state.Window{From: f.Healed, To: f.Healed}, Fault: f.ID}
	}
	for _, p := range slices.SortedFunc(maps.Keys(t.firstAck), state.ComparePartitions) {
		var back int64 // a write after a later fault ends the earlier recoveries too
		for i, at := range slices.Backward(t.firstAck[p]) {
			if at != 0 {
				back = min(cmp.Or(back, at), at)
			}
			if back == 0 {
				all[i].Missing++
			}
			if until := cmp.Or(back, loadEnd); until > all[i].To {
				all[i].To, all[i].Slowest = until, p
			}
		}
	}
	return slices.DeleteFunc(all, func(r Recovery) bool { return r.Missing > 0 && loadEnd-r.From < int64(leastWatch) })
}
