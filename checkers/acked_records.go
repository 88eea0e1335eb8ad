package checkers

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"

	"soak/history"
)

// Kinds of violation of acked-records. Lost records have the kind "lost-" with one of the classes
// prefix, middle, tail, overwritten and truncated.
const (
	KindInconsistent  = "inconsistent-offset" // one offset with two different records
	KindPhantom       = "phantom"             // no client sent it
	KindCorrupt       = "corrupt"
	KindMisrouted     = "misrouted"
	KindForeign       = "foreign" // from another run, or not written by Soak
	KindFailedVisible = "failed-but-visible"
	KindHole          = "hole" // a replica has no record at an offset below its own high watermark
	lostPrefix        = "lost-"
)

// Measures of acked-records that are present only if retention deleted records.
const (
	MeasureStartsMoved = "log starts that moved"
	MeasureGone        = "acknowledged records gone by retention"
)

// allReplicas is Kafka's acks=all.
const allReplicas = -1

// ackedRecords compares what clients were told about their records with what every replica holds in
// the end.
type ackedRecords struct {
	violations
	sends   map[partition]*sends
	tenures map[partition][]LogChange // who led each partition, as the nodes reported it

	unknownVisible, duplicates, read int64
	retired                          int64 // acknowledged, and deleted by retention
	undecided                        int64 // acknowledged and absent, but not every replica was read to its end

	spare   []*recordsPage
	repeats []repeat    // for no-duplicates
	audited atomic.Bool // the audit completed
}

func newAckedRecords(s *shared) *ackedRecords {
	return &ackedRecords{violations: violations{shared: s, id: AckedRecords}, sends: map[partition]*sends{}, tenures: map[partition][]LogChange{}}
}

func (c *ackedRecords) partition(p partition) *sends {
	s := c.sends[p]
	if s == nil {
		s = &sends{spare: &c.spare}
		c.sends[p] = s
	}
	return s
}

func (c *ackedRecords) Event(e *history.Event) {
	if p, ok := e.Body.(*history.Partition); ok {
		c.partitionEvent(e, p)
	}
}

// promised reports whether an acknowledgement in this run guarantees that the record stays. That
// needs acks=all and no unclean elections.
func (c *ackedRecords) promised() bool {
	return c.run.Contract.Acks == allReplicas && !c.run.Contract.Unclean
}

// claimed reports whether the records of an operation are guaranteed to stay.
func (c *ackedRecords) claimed(p partition, op *history.Operation) bool {
	return c.promised() && (c.exempt()[p].why == "" || op.Invoke > c.exempt()[p].until)
}

func (c *ackedRecords) Finish() Verdict {
	parts := c.Operations().Written()
	for r := range c.Drains().All() {
		if c.Operations().Sends(r.Partition) == nil && !slices.Contains(parts, r.Partition) {
			parts = append(parts, r.Partition)
		}
	}
	slices.SortFunc(parts, partition.Compare)
	c.kept.judge()
	for i := range c.kept.early {
		c.suspect(c.kept.early[i])
	}
	values := &offsets{}
	values.spare = new([]*[pageSize]slot)
	for _, p := range parts {
		a := audit{checker: c, values: values, partition: p, sends: c.partition(p), sent: c.Operations().Sends(p), replicas: c.Drains().Replicas(p)}
		a.run()
	}
	c.inOrder()
	c.spare = nil
	c.audited.Store(true)
	return c.judge(c.unclaimed(parts))
}

// inOrder sorts violations by time, so that a cause stands before its consequences. At the same
// time, losses come first.
func (c *ackedRecords) inOrder() {
	slices.SortStableFunc(c.found, func(a, b Violation) int {
		return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(btoi(!strings.HasPrefix(a.Kind, lostPrefix)), btoi(!strings.HasPrefix(b.Kind, lostPrefix))))
	})
	c.attached = 0
}

// unclaimedRecords counts the acknowledged records that are not guaranteed to stay.
func (c *ackedRecords) unclaimedRecords() (count int64) {
	for p := range c.exempt() {
		for _, op := range c.Operations().Sends(p).All() {
			if op.Outcome == history.OK && op.Invoke <= c.exempt()[p].until {
				count += int64(op.Produce.Count)
			}
		}
	}
	return count
}

func (c *ackedRecords) judge(unclaimed string) Verdict {
	var missing []string
	exempt := c.unclaimedRecords()
	acked := c.Operations().Records(history.OK)
	claimed := acked - exempt
	switch {
	case acked == 0:
		missing = append(missing, "no acknowledged record was seen")
	case claimed == 0:
		missing = append(missing, unclaimed)
	}
	if len(c.Drains().Wanted()) == 0 {
		missing = append(missing, "the run names no topic to read back")
	}
	missing = append(missing, c.shortfalls()...)
	if c.undecided > 0 {
		missing = append(missing, plural(c.undecided, "acknowledged record")+" not read back below a high watermark, and not certainly lost")
	}
	holds := fmt.Sprintf("all of %s were read back at their offsets", plural(claimed-c.retired, "acknowledged record"))
	if unclaimed != "" {
		holds += "; " + unclaimed + "; records sent after that are not exempt"
	}
	v := c.verdict(claimed, "acknowledged records", holds, missing)
	if v.Outcome != Violated && !c.promised() {
		v.Outcome = NotApplicable
		v.Reason = fmt.Sprintf("records were sent with acks=%d, which does not guarantee that they stay", c.run.Contract.Acks)
		if c.run.Contract.Acks == allReplicas {
			v.Reason = "unclean elections were allowed: acknowledged records may be lost"
		}
	}
	v.Measures = append(v.Measures,
		Measure{Name: "records acknowledged", Seen: acked}, Measure{Name: "records failed", Seen: c.Operations().Records(history.Failed)},
		Measure{Name: "records with unknown outcome", Seen: c.Operations().Records(history.Unknown)}, Measure{Name: "of these visible", Seen: c.unknownVisible},
		Measure{Name: "records read, all replicas", Seen: c.read}, Measure{Name: "duplicates", Seen: c.duplicates})
	if c.kept.moves > 0 {
		v.Measures = append(v.Measures, Measure{Name: MeasureStartsMoved, Seen: c.kept.moves}, Measure{Name: MeasureGone, Seen: c.retired})
	}
	if exempt > 0 {
		v.Measures = append(v.Measures, Measure{Name: "acknowledged records of which nothing is claimed", Seen: exempt})
	}
	return v
}
