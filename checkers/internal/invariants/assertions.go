package invariants

import (
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
)

// Kinds of violation that the simulator asserts (chaos/sim/internal/witness/assertions.go).
const (
	kindAckedEarly      = "acked-early"              // a write was acknowledged before it was on the leader's disk, or with acks=all before the high watermark had passed it
	kindOutOfSequence   = "appended-out-of-sequence" // a leader appended a batch that is not its producer's next one by the log
	kindReadBeyondLimit = "read-beyond-limit"        // a consumer got a batch beyond the response's high watermark or last stable offset
	kindLatestWrong     = "latest-offset-wrong"      // ListOffsets gave an uncommitted offset, or a new leader gave one that may be stale (KIP-207)
	kindDeletionEarly   = "deletion-acked-early"     // DeleteRecords was acknowledged before a member of the ISR had deleted the records
	kindCompactedEarly  = "compacted-early"          // compaction removed a tombstone or a marker that another replica had never got
	kindMetadataStale   = "metadata-stale"           // a node described topics without a raft entry that another had applied before the request
	kindOffsetUnstable  = "unstable-offset-served"   // OffsetFetch with require_stable gave an offset while a transaction had one pending
	kindOffsetWrong     = "served-offset-wrong"      // OffsetFetch gave another offset than the coordinator held
	kindMarkerWrong     = "marker-wrong"             // a leader appended a marker before the coordinator's decision, or against it
	kindMarkerMissing   = "marker-missing"           // a coordinator completed a transaction that was still open in a partition
)

// assertedFor is the checker that reports a kind. None is dropped because its checker lacks it.
func assertedFor(kind string) string {
	switch {
	case kind == kindMetadataStale:
		return RaftSafetyID
	case slices.Contains([]string{kindOffsetUnstable, kindOffsetWrong, kindMarkerWrong, kindMarkerMissing}, kind):
		return CoordinatorStateID
	}
	return ReplicationID
}

// objections are the failed assertions that a checker has reported: one for each kind, node and
// subject.
type objections struct{ told reported[history.StepSeen] }

func (o *objections) step(b *judge.Base, e *history.Event, s *history.StepSeen) {
	if s.Breaks == "" || assertedFor(s.Breaks) != b.ID() {
		return
	}
	if o.told == nil {
		o.told = reported[history.StepSeen]{}
	}
	if !o.told.first(history.StepSeen{Breaks: s.Breaks, Of: s.Of, Topic: s.Topic, Partition: s.Partition, Group: s.Group}) {
		return
	}
	facts := judge.Facts{Topic: s.Topic, Group: s.Group}.By(s.Of).At(s.First, s.Last)
	if s.Partition >= 0 {
		facts.Partition = new(s.Partition)
	}
	b.Violate(shown(s.Breaks, s.Of, facts, s.Words(), e))
}
