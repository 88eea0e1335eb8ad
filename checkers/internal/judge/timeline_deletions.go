package judge

import (
	"slices"
	"time"
)

// cleanUpTakes is Kafka's offsets.commit.timeout.ms. For so long, a group coordinator waits for the
// write that removes a deleted topic's offsets, and its broker applies no other metadata.
const cleanUpTakes = int64(5 * time.Second)

// KindsOfBacklog are the bounds of a recovery that a Backlog can make a cluster miss.
var KindsOfBacklog = []string{KindISRLate, KindLeftOut, KindWriteLate}

// Backlog is a time in which a broker of Kafka applies no metadata, as it cleans up after deleted
// topics. It cannot let a replica join an ISR before it has applied that one's registration.
type Backlog struct {
	Node int32
	Window
}

// Backlogs estimates when brokers were busy with the topics that were deleted until a time. Each
// deletion needs a write to each partition of the offsets topic. If its leader alone is in sync,
// that write times out, which adds cleanUpTakes to the leader's backlog.
func (t *Timeline) Backlogs(until int64) (all []Backlog) {
	deletions := t.Deletions(Window{To: until})
	for number := range t.PartitionCount(OffsetsLog) {
		var backlogs []Backlog
		for _, at := range deletions {
			offsets := t.LastSeen(Partition{Topic: OffsetsLog, Partition: number}, at)
			writeTimesOut := offsets.Exists() && len(offsets.ISR) == 1 && !offsets.Full()
			if !writeTimesOut {
				continue
			}
			hasCaughtUp := len(backlogs) == 0 || backlogs[len(backlogs)-1].To < at
			if hasCaughtUp {
				backlogs = append(backlogs, Backlog{Window: Window{From: at, To: at}})
			}
			last := &backlogs[len(backlogs)-1]
			last.Node = offsets.Leader
			last.To += cleanUpTakes
		}
		all = append(all, backlogs...)
	}
	return all
}

// Explains reports whether the backlog is why a wait took longer than its bound. The wait must have
// begun during the backlog, and must keep its bound if only the time after the backlog counts.
func (b Backlog) Explains(waitBegan int64, wait Facts) bool {
	beganDuring := b.From <= waitBegan && waitBegan < b.To
	tookAfterBacklog := wait.Took - time.Duration(b.To-waitBegan)
	return beganDuring && tookAfterBacklog <= wait.Bound
}

// Deletions lists when topics were deleted, in order. Both ends of the window count.
func (t *Timeline) Deletions(w Window) (times []int64) {
	for p, states := range t.Logs() {
		for _, s := range states {
			inWindow := w.From <= s.Time && s.Time <= w.To
			if s.Gone && p.Partition == 0 && inWindow { // partition 0 stands for its topic
				times = append(times, s.Time)
			}
		}
	}
	slices.Sort(times)
	return times
}
