package liveness

import (
	"fmt"
	"slices"
	"time"

	"soak/checkers/internal/judge"
)

// cleanUpTakes is Kafka's offsets.commit.timeout.ms. For so long, a group coordinator waits for the
// write that removes a deleted topic's offsets, and its broker applies no other metadata.
const cleanUpTakes = 5 * time.Second

// behindOnDeletions has grounds if a broker of Kafka was late by no more than its backlog of
// deleted topics at the beginning of a bound. Such a backlog grows while the broker alone is in
// sync with a log of offsets, so that its writes time out. It cannot let a replica join an ISR
// before it has applied that one's registration. Later deletions excuse nothing: if they keep it
// behind for ever, the cluster does not recover.
func (c *recovery) behindOnDeletions(from int64, facts judge.Facts) []judge.Grounds {
	if !c.Traits().MetadataLog || facts.Took <= facts.Bound {
		return nil
	}
	deletions := c.deletionsBetween(0, from)
	for number := range c.Timeline().PartitionCount(judge.OffsetsLog) {
		var node int32
		var busyUntil int64
		for _, at := range deletions {
			if s := c.Timeline().LastSeen(judge.Partition{Topic: judge.OffsetsLog, Partition: number}, at); s.Exists() && len(s.ISR) == 1 && !s.Full() {
				node, busyUntil = s.Leader, max(busyUntil, at)+int64(cleanUpTakes)
			}
		}
		if backlog := time.Duration(busyUntil - from); busyUntil > from && facts.Took-backlog <= facts.Bound {
			return []judge.Grounds{{
				Excuse: judge.ExcuseDeletion, Place: judge.NodeName(node), Window: judge.Window{From: from, To: busyUntil},
				Why: fmt.Sprintf("it was %s behind with deleted topics, as it alone had been in sync with %s", backlog.Round(time.Second), judge.OffsetsLog),
			}}
		}
	}
	return nil
}

// deletionsBetween lists when topics were deleted, in order. Both ends count.
func (c *recovery) deletionsBetween(from, to int64) (times []int64) {
	for p, states := range c.Timeline().Logs() {
		for _, s := range states {
			inWindow := from <= s.Time && s.Time <= to
			if s.Gone && p.Partition == 0 && inWindow {
				times = append(times, s.Time)
			}
		}
	}
	slices.Sort(times)
	return times
}
