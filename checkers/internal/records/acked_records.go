package records

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"

	"soak/checkers/internal/judge"
	"soak/history"
	"soak/internal/kafka/state"
)

// Kinds of violation of acked-records that nothing excuses. Lost records have the kind "lost-" with
// one of the classes prefix, middle, tail, overwritten and truncated.
const (
	KindInconsistent  = judge.KindInconsistent
	KindCorrupt       = "corrupt"            // a record has a wrong checksum
	KindMisrouted     = "misrouted"          // a record belongs to another partition
	KindForeign       = "foreign"            // a record is from another run, or was not written by Soak
	KindFailedVisible = "failed-but-visible" // the log holds a record whose send certainly failed
	KindHole          = "hole"               // a replica has no record at an offset below its own high watermark
	lostPrefix        = "lost-"
)

// The kinds of a lost record.
const (
	kindLostPrefix      = "lost-prefix"      // an acknowledged record is missing, and the log starts after its offset
	kindLostMiddle      = "lost-middle"      // an acknowledged record is missing, but later records exist
	kindLostTail        = "lost-tail"        // an acknowledged record is missing, and the log ends before its offset
	kindLostOverwritten = "lost-overwritten" // an acknowledged record is missing, and another record has its offset
	kindLostTruncated   = "lost-truncated"   // an acknowledged record is missing, and a replica had truncated its log below that offset
)

// Measures of acked-records that are present only if retention deleted records.
const (
	MeasureStartsMoved = "log starts that moved"
	MeasureGone        = "acknowledged records gone by retention"
)

// Measures of acked-records that are present only if producers had acks=1 or 0.
const (
	MeasureWeak         = "records with acks=1 or 0"
	MeasureWeakLost     = "of these lost"
	MeasureWeakUnjudged = "of these absent where the log was not read whole"
)

// familyRecords is the Info.Family of the checkers that see one defect from several sides.
const familyRecords = "records"

// AckedRecordsID is the id in verdicts.
const AckedRecordsID = "acked-records"

// AckedRecords is a line of the table of checkers.
var AckedRecords = &judge.Entry{
	Info: judge.Info{
		ID: AckedRecordsID, Family: familyRecords,
		Short: "no acknowledged record is lost or changed",
		What:  "every acknowledged record is read back unchanged at its offset, and every stored record comes from a write that succeeded or has an unknown outcome",
	},
	Kinds: judge.Kinds{
		kindLostPrefix:             "partition offsets records producer",
		kindLostMiddle:             "partition records producer",
		kindLostTail:               "partition records producer",
		kindLostOverwritten:        "partition offsets records producer",
		kindLostTruncated:          "partition offsets records producer truncation",
		KindInconsistent:           "partition offsets records producer",
		judge.KindPhantom:          "at_fault partition offsets records producer",
		KindCorrupt:                "at_fault partition offsets records",
		KindMisrouted:              "at_fault partition offsets records",
		KindForeign:                "at_fault partition offsets records",
		KindFailedVisible:          "at_fault partition offsets records producer",
		KindHole:                   "at_fault partition offsets records",
		judge.KindRetainedTooShort: "at_fault partition offsets records",
	},
	New: newAckedRecords,
}

// ackedRecords compares what clients were told about their records with what every replica holds in
// the end.
type ackedRecords struct {
	judge.Base
	sends   map[judge.Partition]*sends
	tenures map[judge.Partition][]judge.LogChange // who led each partition, as the nodes reported it

	unknownVisible, read   int64
	retired                int64 // acknowledged, and deleted by retention
	undecided              int64 // acknowledged and absent, but not every replica was read to its end
	weakLost, weakUnjudged int64 // of the records with acks=1 or 0

	spare []*recordsPage
	*secondCopies
}

// secondCopies are what acked-records finds for no-duplicates while it reads the logs.
type secondCopies struct {
	duplicates int64
	repeats    []repeat    // of idempotent producers
	audited    atomic.Bool // the audit completed
}

func newAckedRecords(b judge.Base) judge.Checker {
	return &ackedRecords{
		Base: b, secondCopies: judge.Own[secondCopies](b.Shared),
		sends: map[judge.Partition]*sends{}, tenures: map[judge.Partition][]judge.LogChange{},
	}
}

func (c *ackedRecords) partition(p judge.Partition) *sends {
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
	return c.Run.Contract.Acks == judge.AllReplicas && !c.Run.Contract.Unclean
}

// claimed reports whether the records of an operation are guaranteed to stay.
func (c *ackedRecords) claimed(p judge.Partition, op *history.Operation) bool {
	x := c.Exempt()[p]
	return c.promised() && (x.Why == "" || x.AckedStay || op.Invoke > x.Until)
}

func (c *ackedRecords) Finish() judge.Verdict {
	defer func() { c.PublishLost(c.Totals.Lost) }() // what a crashed audit has found is lost too
	parts := c.Operations().Written()
	for r := range c.Drains().All() {
		if c.Operations().Sends(r.Partition) == nil && !slices.Contains(parts, r.Partition) {
			parts = append(parts, r.Partition)
		}
	}
	slices.SortFunc(parts, state.ComparePartitions)
	c.Retention.Judge()
	for i := range c.Retention.Early {
		c.Suspect(c.Retention.Early[i])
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
	return c.judge(c.Unclaimed(slices.DeleteFunc(parts, func(p judge.Partition) bool { return c.Exempt()[p].AckedStay })))
}

// inOrder sorts violations by time, so that a cause stands before its consequences. At the same
// time, losses come first.
func (c *ackedRecords) inOrder() {
	c.SortViolations(func(a, b judge.Violation) int {
		return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(judge.Btoi(!strings.HasPrefix(a.Kind, lostPrefix)), judge.Btoi(!strings.HasPrefix(b.Kind, lostPrefix))))
	})
}

// unclaimedRecords counts the acknowledged records that are not guaranteed to stay.
func (c *ackedRecords) unclaimedRecords() (count int64) {
	for p, x := range c.Exempt() {
		for _, op := range c.Operations().Sends(p).All() {
			if op.Outcome == history.OK && op.Invoke <= x.Until && !x.AckedStay {
				count += int64(op.Produce.Count)
			}
		}
	}
	return count
}

func (c *ackedRecords) judge(unclaimed string) judge.Verdict {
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
	missing = append(missing, c.Shortfalls()...)
	if c.undecided > 0 {
		missing = append(missing, judge.Plural(c.undecided, "acknowledged record")+" not read back below a high watermark, and not certainly lost")
	}
	holds := fmt.Sprintf("all of %s were read back at their offsets", judge.Plural(claimed-c.retired, "acknowledged record"))
	if unclaimed != "" {
		holds += "; " + unclaimed + "; records sent after that are not exempt"
	}
	v := c.Verdict(claimed, "acknowledged records", holds, missing)
	if v.Outcome != judge.Violated && !c.promised() {
		v.Outcome = judge.NotApplicable
		v.Reason = fmt.Sprintf("records were sent with acks=%d, which does not guarantee that they stay", c.Run.Contract.Acks)
		if c.Run.Contract.Acks == judge.AllReplicas {
			v.Reason = "unclean elections were allowed: acknowledged records may be lost"
		}
	}
	v.Measures = append(v.Measures,
		judge.Measure{Name: "records acknowledged", Seen: acked}, judge.Measure{Name: "records failed", Seen: c.Operations().Records(history.Failed)},
		judge.Measure{Name: "records with unknown outcome", Seen: c.Operations().Records(history.Unknown)}, judge.Measure{Name: "of these visible", Seen: c.unknownVisible},
		judge.Measure{Name: "records read, all replicas", Seen: c.read}, judge.Measure{Name: "duplicates", Seen: c.duplicates})
	if c.Retention.Moves > 0 {
		v.Measures = append(v.Measures, judge.Measure{Name: MeasureStartsMoved, Seen: c.Retention.Moves}, judge.Measure{Name: MeasureGone, Seen: c.retired})
	}
	if weak := c.Operations().WeakRecords(); weak > 0 {
		v.Measures = append(v.Measures, judge.Measure{Name: MeasureWeak, Seen: weak},
			judge.Measure{Name: MeasureWeakLost, Seen: c.weakLost}, judge.Measure{Name: MeasureWeakUnjudged, Seen: c.weakUnjudged})
	}
	if exempt > 0 {
		v.Measures = append(v.Measures, judge.Measure{Name: "acknowledged records of which nothing is claimed", Seen: exempt})
	}
	return v
}
