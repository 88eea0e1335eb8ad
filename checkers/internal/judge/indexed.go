package judge

import (
	"fmt"

	"soak/checkers/internal/index"
	"soak/history"
)

// Short names for the index's types. In most checkers `index` is a raft index.
type (
	Partition    = index.Partition
	Replica      = index.Replica
	Boot         = index.Boot
	Piece        = index.Piece
	SpanBuffer   = index.SpanBuffer
	Offsets      = index.Offsets
	OperationLog = index.OperationLog
	EventRef     = index.EventRef
)

var AllOffsets, NoOffsets = index.AllOffsets(), index.NoOffsets()

// EventGaps names the events that are missing.
func (s *Shared) EventGaps() (out []string) {
	for _, g := range s.Events().Gaps() {
		out = append(out, fmt.Sprintf("%s of n%d in boot %d missing from number %d on", Plural(int64(g.Count), "event"), g.Boot.Node, g.Boot.Number, g.First))
	}
	return out
}

// Shortfalls names each wanted replica that was not read to its end.
func (s *Shared) Shortfalls() []string {
	d := s.Drains()
	var out []string
	for _, r := range d.Wanted() {
		next, end := d.Read(r)
		if end {
			continue
		}
		if len(d.Pieces(r)) == 0 {
			out = append(out, fmt.Sprintf("%s on n%d was never read", r.Partition, r.Node))
			continue
		}
		of := "an unknown end"
		if known := d.KnownEnd(r.Partition); known > next {
			of = fmt.Sprint(known)
		}
		out = append(out, fmt.Sprintf("the final read of %s on n%d stopped at %d of %s", r.Partition, r.Node, next, of))
	}
	return out
}

// Lived is a partition of one topic, told apart from later topics of the same name.
type Lived struct {
	Partition
	Life uint64
}

// ReplacedBySnapshot reports whether a snapshot replaced the node's state. The node emits no apply
// events for the entries that it skips this way. That is no gap in the evidence, because other
// nodes report these entries.
func ReplacedBySnapshot(e *history.Event) (index uint64, ok bool) {
	s, ok := e.Body.(*history.Snapshot)
	if !ok || s.What == history.SnapshotTaken {
		return 0, false
	}
	return s.Index, true
}
