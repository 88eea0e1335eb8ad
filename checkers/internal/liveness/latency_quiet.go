package liveness

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
)

const (
	// quietBound is the bound of the p99, of acks=all writes and of the delay until consumers got
	// acknowledged records. A correct broker stays below it. Over 25 random seeds on simulated
	// machines without noise, the p99 of writes was 46 ms in the median and 0.91 s at worst, that
	// of reads 51 ms at worst. The scenario quick gave 2.5 ms in virtual time, and 19 ms with real
	// processes on two busy cores. The bound is below the clients' time-out of 3 s, so that it
	// finds operations that only a time-out ended.
	quietBound = 2 * time.Second
	// quietSamples is the lowest number of operations of one kind for which a p99 is meaningful:
	// two of them are above it.
	quietSamples = 200
)

// LatencyQuietID is the id in verdicts.
const LatencyQuietID = "latency-quiet"

// LatencyQuiet is a line of the table of checkers.
var LatencyQuiet = &judge.Entry{
	Info: judge.Info{
		ID: LatencyQuietID, Family: LatencyQuietID,
		Short: "writes are fast while no fault is active",
		What:  "without faults, the p99 latency of writes and of reads stays within a limit",
	},
	Needs: judge.LatencyBound,
	Kinds: judge.Kinds{
		judge.KindSlowInQuiet: "bound took",
	},
	Aside: true,
	New:   newLatencyQuiet,
}

// latencyQuiet bounds the p99 of operations in time without faults. It finds lost wake-ups: an
// answer that comes only with a time-out is right in everything but its time.
type latencyQuiet struct{ judge.Base }

func newLatencyQuiet(b judge.Base) judge.Checker {
	return &latencyQuiet{b}
}

// timed is an operation with the time that it took.
type timed struct {
	invoke, complete, took int64
	on                     *judge.OperationLog
	i                      int32
}

func (x timed) op() *history.Operation { return x.on.At(int(x.i)) }

// timings calls yield for the operations of one kind. Each call yields the same ones.
type timings func(yield func(timed))

// within keeps the operations that began and ended in one of the windows. The windows are disjoint
// and ascending.
func within(windows []judge.Window, all timings) timings {
	return func(yield func(timed)) {
		all(func(x timed) {
			if judge.Inside(windows, judge.Window{From: x.invoke, To: x.complete}) {
				yield(x)
			}
		})
	}
}

// written reports whether an operation is a write whose time counts.
func written(op *history.Operation) bool {
	return op.Complete != 0 && op.Produce.Acks == judge.AllReplicas && op.Outcome != history.Failed
}

func (c *latencyQuiet) timedWrites(yield func(timed)) {
	for _, t := range c.Operations().AllSends() {
		for i, op := range t.All() {
			if written(op) && !op.Sticky() {
				yield(timed{op.Invoke, op.Complete, op.Complete - op.Invoke, t, int32(i)})
			}
		}
	}
}

// acknowledged is a range of offsets with the time of its acknowledgement.
type acknowledged struct {
	first, complete int64
	count           int32
}

// timedReads yields fetches with the delay of their first record. It counts from the record's
// acknowledgement, or from the start of the fetch if that was later. So a long poll may wait while
// there are no records.
func (c *latencyQuiet) timedReads(yield func(timed)) {
	var acked []acknowledged
	for p, t := range c.Operations().AllFetches() {
		acked = slices.Grow(acked[:0], c.Operations().Sends(p).Len())
		for _, op := range c.Operations().Sends(p).All() {
			if s := op.Produce; written(op) && op.Outcome == history.OK && s.Count > 0 && judge.OffsetOf(s, 0) >= 0 {
				acked = append(acked, acknowledged{judge.OffsetOf(s, 0), op.Complete, s.Count})
			}
		}
		by := func(a, b acknowledged) int { return cmp.Compare(a.first, b.first) }
		if !slices.IsSortedFunc(acked, by) {
			slices.SortFunc(acked, by)
		}
		for i, op := range t.All() {
			if op.Complete == 0 || !judge.GaveRecords(op) {
				continue
			}
			first := op.Consume.Spans[0].Offset
			at, exact := slices.BinarySearchFunc(acked, first, func(w acknowledged, offset int64) int { return cmp.Compare(w.first, offset) })
			if !exact {
				at--
			}
			if at >= 0 && first < acked[at].first+int64(acked[at].count) {
				yield(timed{op.Invoke, op.Complete, max(0, op.Complete-max(op.Invoke, acked[at].complete)), t, int32(i)})
			}
		}
	}
}

// ranked is the result of rank: the number of operations, their p99 by nearest rank, and the
// slowest. The operations themselves are known only if the p99 is above the bound, because only
// then they are evidence.
type ranked struct {
	count        int
	p99, slowest timed
}

// rank finds the p99 of at most a number of operations. It keeps only the slowest hundredth of
// their times in memory.
func rank(most int, all timings) ranked {
	var r ranked
	keep := most/100 + 1
	slowest := make([]int64, 0, 2*keep)
	descending := func(a, b int64) int { return cmp.Compare(b, a) }
	least := int64(math.MinInt64) // what is faster cannot be among them
	all(func(x timed) {
		r.count++
		took := max(0, x.took)
		if took < least {
			return
		}
		if len(slowest) == cap(slowest) {
			slices.SortFunc(slowest, descending)
			slowest, least = slowest[:keep], slowest[keep-1]
		}
		slowest = append(slowest, took)
	})
	if r.count == 0 {
		return r
	}
	slices.SortFunc(slowest, descending)
	slower := r.count - (r.count*99+99)/100
	r.p99.took, r.slowest.took = slowest[slower], slowest[0]
	if r.p99.took > int64(quietBound) {
		r.evidence(all, slower-slices.Index(slowest, r.p99.took))
	}
	return r
}

// evidence finds the operations for the p99 and for the slowest time. Of operations with equal
// times, the one with the higher ID counts as slower. `down` is how many of those that took as long
// as the p99 do.
func (r *ranked) evidence(all timings, down int) {
	p99, slowest := r.p99.took, r.slowest.took
	var same, far []timed
	all(func(x timed) {
		if x.took == p99 {
			same = append(same, x)
		}
		if x.took == slowest {
			far = append(far, x)
		}
	})
	slices.SortFunc(same, byID)
	r.p99, r.slowest = same[len(same)-1-down], slices.MaxFunc(far, byID)
}

func byID(a, b timed) int { return cmp.Compare(a.op().ID, b.op().ID) }

func (c *latencyQuiet) slowedBy(stalls []judge.StallWindow, x timed) (judge.Grounds, bool) {
	w := judge.Window{From: x.invoke, To: x.complete}
	if stall := judge.StallIn(stalls, w); stall != nil {
		return c.StallGrounds(stall.Event), true
	}
	return c.StarvedBefore(w)
}

// judgeWindows judges the part of the run with the most slow operations that the machine does not
// explain.
func (c *latencyQuiet) judgeWindows(what string, all timings) {
	type count struct{ all, slow int64 }
	stalls, counts := c.StallWindows(), map[int64]count{}
	all(func(x timed) {
		n := counts[x.invoke/judge.NanosOfSecond]
		if n.all++; x.took > int64(quietBound) {
			_, explained := c.slowedBy(stalls, x)
			n.slow += int64(judge.Btoi(!explained))
		}
		counts[x.invoke/judge.NanosOfSecond] = n
	})
	seconds := slices.Sorted(maps.Keys(counts))
	from, to, found := worstWindow(len(seconds), func(i int) (all, slow int64) { return counts[seconds[i]].all, counts[seconds[i]].slow }, 1, quietSamples)
	if !found {
		return
	}
	begin, end := seconds[from]*judge.NanosOfSecond, (seconds[to-1]+1)*judge.NanosOfSecond
	part := func(yield func(timed)) {
		all(func(x timed) {
			if begin <= x.invoke && x.invoke < end {
				yield(x)
			}
		})
	}
	c.judge(fmt.Sprintf("%s from %s to %s", what, c.Clock(begin), c.Clock(end)), part, rank(c.Operations().Count(), part))
}

// judge compares the p99 of one kind with the bound. It pleads a stall or starvation if the p99 is
// above the bound only because of operations in such a time.
func (c *latencyQuiet) judge(what string, all timings, r ranked) {
	if r.p99.took <= int64(quietBound) {
		return
	}
	stalls := c.StallWindows()
	var pleas []judge.Grounds
	var longest timed // the slowest operation in such a time; its cause is named
	rest := rank(c.Operations().Count(), func(yield func(timed)) {
		all(func(x timed) {
			switch g, slowed := c.slowedBy(stalls, x); {
			case !slowed:
				yield(x)
			case x.took <= int64(quietBound):
			case pleas == nil || x.took > longest.took || x.took == longest.took && byID(x, longest) > 0:
				pleas, longest = []judge.Grounds{g}, x
			}
		})
	})
	if rest.p99.took > int64(quietBound) && (rest.count >= quietSamples || pleas == nil) {
		r, pleas = rest, nil
	}
	took := time.Duration(r.p99.took)
	v := judge.Violation{Kind: judge.KindSlowInQuiet, Time: r.p99.complete, Facts: judge.Facts{Bound: quietBound, Took: took}}
	v.Sentence = fmt.Sprintf("the p99 of %d %s in fault-free time is %s, above %s", r.count, what, took.Round(time.Millisecond), quietBound)
	for _, x := range []timed{r.p99, r.slowest} {
		op := x.op()
		v.Operations, v.Evidence = append(v.Operations, op.ID), append(v.Evidence, judge.OperationLine(op))
	}
	if g, locked := c.LockedOut(judge.Window{From: r.p99.complete - r.p99.took, To: r.p99.complete}); locked {
		pleas = append(pleas, g)
	}
	c.Suspect(judge.Anomaly{Violation: v}.Plead(pleas...))
}

// Finish implements Checker.
func (c *latencyQuiet) Finish() judge.Verdict {
	var judged int64
	var measures []judge.Measure
	var few string
	for _, kind := range []struct {
		what  string
		timed timings
		quiet []judge.Window
	}{
		{"acks=all writes", c.timedWrites, c.QuietFor(history.PlainWrite()...)},
		{"reads of acknowledged records", c.timedReads, c.QuietFor(history.RequestFetch)},
	} {
		var all timings
		var r ranked
		if len(kind.quiet) > 0 {
			all = within(kind.quiet, kind.timed)
			r = rank(c.Operations().Count(), all)
		}
		if r.count < quietSamples {
			if few == "" {
				few = fmt.Sprintf("%d %s were seen in fault-free time, and %d are needed", r.count, kind.what, quietSamples)
			}
			continue
		}
		judged += int64(r.count)
		before := c.Totals.Violations
		if c.judge(kind.what, all, r); c.Totals.Violations == before && r.slowest.took > int64(quietBound) {
			c.judgeWindows(kind.what, all)
		}
		measures = append(measures, judge.Measure{Name: "p99 of " + kind.what, Seen: time.Duration(r.p99.took).Milliseconds(), Unit: "ms"},
			judge.Measure{Name: "slowest of " + kind.what, Seen: time.Duration(r.slowest.took).Milliseconds(), Unit: "ms"})
	}
	v := c.QuietVerdict(judged, fmt.Sprintf("the p99 of %s in fault-free time is within %s", judge.Plural(judged, "operation"), quietBound), few)
	v.Measures = append(v.Measures, measures...)
	return v
}
