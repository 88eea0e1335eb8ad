package records

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
	"soak/internal/kafka/state"
)

// Kinds of violation of high-watermark that nothing excuses.
const (
	KindHighBeyondEnd = "high-watermark-beyond-end" // a replica's high watermark is above its log end
	KindStartAbove    = "log-start-above-high"      // records above the high watermark were deleted from the start of a log
	KindStaleRead     = "stale-read"                // a leader returned a lower high watermark than it had returned before in the same epoch
)

// HighWatermarkID is the id in verdicts.
const HighWatermarkID = "high-watermark"

// HighWatermark is a line of the table of checkers.
var HighWatermark = &judge.Entry{
	Info: judge.Info{
		ID: HighWatermarkID, Family: familyRecords,
		Short: "the high watermark never goes back",
		What:  "a replica's high watermark never decreases while its node runs, and every later leader has all records below that high watermark",
	},
	Kinds: judge.Kinds{
		judge.KindHighBack:    "at_fault partition leader_epoch offsets",
		KindHighBeyondEnd:     "at_fault partition leader_epoch offsets",
		judge.KindLeaderShort: "partition leader_epoch offsets",
		KindStartAbove:        "at_fault partition leader_epoch offsets",
		judge.KindStartBack:   "at_fault partition leader_epoch offsets",
		KindStaleRead:         "partition offsets",
		kindHighUnderMin:      "at_fault partition leader_epoch offsets",
	},
	Aside: true,
	New:   newHighWatermark,
}

// highWatermark checks what a high watermark means: everything below it is on every member of the
// ISR for good. So it does not go back on a running replica, and every later leader has all records
// below it.
type highWatermark struct {
	judge.Base
	parts        map[judge.Lived]*epochHighs
	cuts         map[cutOf]*history.Event
	altered      map[string]bool
	keepsMinimum bool // the nodes report their work; some older releases let the high watermark rise

	views, fetches int64
	epochless      int64 // fetches from a leader whose epoch is unknown
	compared       int64 // fetches after one that showed a high watermark above 0
}

// leaderOf is a node as leader of a partition in one leader epoch. No node leads in an epoch of an
// earlier boot, so this is always one boot.
type leaderOf struct {
	judge.Replica
	epoch int32
}

// epochHighs keeps two events of each leader epoch: the one with the highest high watermark, and
// the leader's event with the lowest log end.
type epochHighs struct {
	high, end map[int32]*history.Event
}

func newHighWatermark(b judge.Base) judge.Checker {
	return &highWatermark{Base: b, parts: map[judge.Lived]*epochHighs{}, cuts: map[cutOf]*history.Event{}, altered: map[string]bool{}}
}

func (c *highWatermark) Operation(op *history.Operation) {
	if op.Consume != nil && shown(op) {
		c.fetches++
	} else if op.Consume != nil && op.Outcome == history.OK && op.Consume.LeaderEpoch < 0 {
		c.epochless++
	}
}

// shown reports whether a fetch shows a high watermark of a known leader.
func shown(op *history.Operation) bool {
	return op.Outcome == history.OK && op.Consume.LeaderEpoch >= 0 && op.Consume.High >= 0
}

// fetched is a fetch that shows a high watermark, with its number in the operation log.
type fetched struct {
	invoke, complete, high int64
	i                      int32
}

// staleReads looks for fetches that show a lower high watermark than an earlier fetch, which the
// same leader answered in the same epoch before this one began. A new leader may start with a lower
// one, so other epochs and nodes are not compared.
func (c *highWatermark) staleReads() {
	for p, t := range c.Operations().AllFetches() {
		by := map[leaderOf][]fetched{}
		var leaders []leaderOf // in the history's order, so that the same violations are kept
		for i, op := range t.All() {
			if f := op.Consume; shown(op) {
				l := leaderOf{judge.Replica{Partition: p, Node: op.Node}, f.LeaderEpoch}
				if by[l] == nil {
					leaders = append(leaders, l)
				}
				by[l] = append(by[l], fetched{op.Invoke, op.Complete, f.High, int32(i)})
			}
		}
		for _, l := range leaders {
			c.staleOf(t, by[l])
		}
	}
}

// staleOf judges the fetches from one leader in one epoch.
func (c *highWatermark) staleOf(t *judge.OperationLog, reads []fetched) {
	answered := slices.Clone(reads)
	slices.SortStableFunc(reads, func(a, b fetched) int { return cmp.Compare(a.invoke, b.invoke) })
	slices.SortStableFunc(answered, func(a, b fetched) int { return cmp.Compare(a.complete, b.complete) })
	var highest *fetched
	for i := range reads {
		for len(answered) > 0 && answered[0].complete < reads[i].invoke {
			if highest == nil || answered[0].high > highest.high {
				highest = &answered[0]
			}
			answered = answered[1:]
		}
		c.compared += int64(judge.Btoi(highest != nil && highest.high > 0))
		if highest == nil || reads[i].high >= highest.high || c.Counted(KindStaleRead) {
			continue
		}
		before, op := t.At(int(highest.i)), t.At(int(reads[i].i))
		c.Report(KindStaleRead, []int32{op.Node}, c.AnswerTo(op).At(op.Consume.High, before.Consume.High-1),
			fmt.Sprintf("n%d, asked as leader of %s in epoch %d, showed a consumer the high watermark %d after it had shown %d",
				op.Node, judge.Partition{Topic: op.Consume.Topic, Partition: op.Consume.Partition}, op.Consume.LeaderEpoch, op.Consume.High, before.Consume.High), before, op)
	}
}

func (c *highWatermark) replay(b judge.Boot) {
	last, decided := map[judge.Lived]*history.Event{}, map[judge.Lived]*history.Event{}
	found, whole := map[judge.Lived]int64{}, c.Events().Complete(b) // log ends at the start
	c.Events().Walk(b, func(e *history.Event, applied uint64, gap bool) {
		if gap {
			clear(decided) // a later decision may be missing
		}
		view, ok := e.Body.(*history.Partition)
		if !ok || applied == 0 {
			return
		}
		c.views++
		p := judge.Lived{Partition: judge.Partition{Topic: view.Topic, Partition: view.Partition}, Life: c.Events().TopicLife(view.Topic, applied)}
		if view.HighWatermark > view.LogEnd {
			c.Report(KindHighBeyondEnd, []int32{e.Node}, judge.DoneBy(e).At(view.LogEnd, view.HighWatermark-1),
				fmt.Sprintf("n%d showed the high watermark %d of %s above its log end %d", e.Node, view.HighWatermark, p.Partition, view.LogEnd), e)
		}
		if last[p] == nil {
			found[p] = view.LogEnd
		}
		if whole && c.keepsMinimum {
			c.underMinISR(p.Partition, last[p], e, found[p])
		}
		if before := last[p]; !c.cutBelow(b, e, applied) && before != nil && view.HighWatermark < before.Body.(*history.Partition).HighWatermark {
			c.wentBack(e, applied, judge.ShownBy(judge.KindHighBack, []int32{e.Node}, judge.DoneBy(e).At(view.HighWatermark, before.Body.(*history.Partition).HighWatermark-1),
				fmt.Sprintf("the high watermark of %s on n%d went back from %d to %d within one boot (%s)",
					p.Partition, e.Node, before.Body.(*history.Partition).HighWatermark, view.HighWatermark, view.Cause), before, e))
		}
		if view.Cause == history.CauseRetention {
			decided[p] = e
		}
		c.logStart(p, applied, last[p], decided[p], e)
		last[p] = e
		if view.Role == judge.PartitionRoleLeader || !c.MayRewind(p.Partition) { // a follower may still show that of the lost log
			c.ofEpoch(p).add(e, view)
		}
	})
}

// logStart checks that the start of a log does not go back within one boot, and is not above the
// high watermark. If a leader had logged its decision to delete, the high watermark of that moment
// counts as well.
func (c *highWatermark) logStart(p judge.Lived, applied uint64, before, decided, e *history.Event) {
	view := e.Body.(*history.Partition)
	if before != nil && view.LogStart == before.Body.(*history.Partition).LogStart {
		return
	}
	by, high := e, view.HighWatermark
	if view.Cause == history.CauseRetained && decided != nil {
		by, high = decided, min(high, decided.Body.(*history.Partition).HighWatermark)
	}
	if view.LogStart > high {
		v := judge.Violation{
			Kind: KindStartAbove, Time: e.Time, Nodes: []int32{e.Node}, Evidence: []string{judge.EventLine(e)},
			Facts:    judge.DoneBy(e).At(high, view.LogStart-1),
			Sentence: fmt.Sprintf("n%d deleted the records of %s up to offset %d, above its high watermark %d", e.Node, p.Partition, view.LogStart, high),
		}
		if by != e {
			v.Evidence = append([]string{judge.EventLine(by)}, v.Evidence...)
		}
		c.Violate(v)
	}
	if before != nil && view.LogStart < before.Body.(*history.Partition).LogStart {
		c.wentBack(e, applied, judge.ShownBy(judge.KindStartBack, []int32{e.Node}, judge.DoneBy(e).At(view.LogStart, before.Body.(*history.Partition).LogStart-1),
			fmt.Sprintf("the log start of %s on n%d went back from %d to %d within one boot (%s)",
				p.Partition, e.Node, before.Body.(*history.Partition).LogStart, view.LogStart, view.Cause), before, e))
	}
}

// wentBack reports an offset of a replica that went back. If the replica has cut its log, that
// rests on the records that it had when it was last in sync, however long ago that was.
func (c *highWatermark) wentBack(e *history.Event, applied uint64, v judge.Violation) {
	found, view := judge.Anomaly{Violation: v, During: c.ByNodes(e.Time)}, e.Body.(*history.Partition)
	p := judge.Partition{Topic: view.Topic, Partition: view.Partition}
	if (view.Cause == "truncation" || view.Cause == history.CauseRestart) && c.MayRewind(p) {
		found.Written = 1
		for _, st := range c.Timeline().Log(p) {
			if st.Index <= applied && slices.Contains(st.ISR, e.Node) {
				found.Written = c.RunnersTime(st.Time)
			}
		}
	}
	c.Suspect(found)
}

func (c *highWatermark) ofEpoch(p judge.Lived) *epochHighs {
	h := c.parts[p]
	if h == nil {
		h = &epochHighs{high: map[int32]*history.Event{}, end: map[int32]*history.Event{}}
		c.parts[p] = h
	}
	return h
}

func (h *epochHighs) add(e *history.Event, view *history.Partition) {
	if old := h.high[view.LeaderEpoch]; old == nil || view.HighWatermark > old.Body.(*history.Partition).HighWatermark {
		h.high[view.LeaderEpoch] = e
	}
	if view.Role != judge.PartitionRoleLeader {
		return
	}
	if old := h.end[view.LeaderEpoch]; old == nil || view.LogEnd < old.Body.(*history.Partition).LogEnd {
		h.end[view.LeaderEpoch] = e
	}
}

// leadersHaveAll checks that each leader's log reaches every high watermark that any replica
// reported in an earlier epoch.
func (c *highWatermark) leadersHaveAll() {
	byPartition := func(a, b judge.Lived) int {
		return cmp.Or(state.ComparePartitions(a.Partition, b.Partition), cmp.Compare(a.Life, b.Life))
	}
	for _, p := range slices.SortedFunc(maps.Keys(c.parts), byPartition) {
		h := c.parts[p]
		var highest *history.Event
		for _, epoch := range slices.Sorted(maps.Keys(h.high)) {
			if end := h.end[epoch]; end != nil && highest != nil && end.Body.(*history.Partition).LogEnd < highest.Body.(*history.Partition).HighWatermark {
				high, short := highest.Body.(*history.Partition), end.Body.(*history.Partition)
				// No node is at fault for certain: the high watermark or the election may be what was wrong.
				v := judge.ShownBy(judge.KindLeaderShort, []int32{end.Node}, judge.About(p.Partition).InEpoch(epoch).At(short.LogEnd, high.HighWatermark-1),
					fmt.Sprintf("n%d led %s in epoch %d with the log end %d, below the high watermark %d that n%d had shown in epoch %d",
						end.Node, p.Partition, epoch, short.LogEnd, high.HighWatermark, highest.Node, high.LeaderEpoch), highest, end)
				found := judge.Anomaly{Violation: v, During: c.ByNodes(max(highest.Time, end.Time))}
				if c.MayRewind(p.Partition) {
					found.Written = c.RunnersTime(c.InEpoch(p, high.LeaderEpoch, highest.Time))
				}
				if c.Suspect(found); !c.Unexcused(found) {
					highest = nil // later leaders must have what was committed since
				}
			}
			if e := h.high[epoch]; highest == nil || e.Body.(*history.Partition).HighWatermark > highest.Body.(*history.Partition).HighWatermark {
				highest = e
			}
		}
	}
}

func (c *highWatermark) Finish() judge.Verdict {
	for _, b := range c.Events().Boots() {
		c.replay(b)
	}
	c.leadersHaveAll()
	c.staleReads()
	c.SortViolations(func(a, b judge.Violation) int {
		return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(a.Sentence, b.Sentence))
	})
	holds := fmt.Sprintf("no high watermark went back in %s and %s", judge.Plural(c.views, "replica state"), judge.FetchCount(c.fetches))
	v := c.Verdict(c.views+c.fetches, "states and fetches", holds, c.EventGaps())
	if c.Totals.Violations == 0 && c.views+c.compared == 0 {
		v.Outcome, v.Reason = judge.NotApplicable, "the nodes do not report the states of their replicas, and no leader showed consumers a high watermark twice"
		if c.fetches == 0 && c.epochless > 0 {
			v.Reason = "the server names no leader epochs, and only the high watermarks of one epoch can be compared"
		}
	}
	v.Measures = append(v.Measures, judge.Measure{Name: "partitions watched", Seen: int64(len(c.parts))}, judge.Measure{Name: "fetches of consumers", Seen: c.fetches})
	return v
}
