package resources

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
	"soak/internal/text/english"
)

const (
	// leastRounds must be undisturbed. With fewer, a pool that fills cannot be seen to level off.
	leastRounds = 4
	// leastLeft is the smallest rise of any count that rounds are blamed for.
	leastLeft = 16
	// sampleAge is how old a measurement may be when it is recorded.
	sampleAge = int64(time.Second)
	// clearGrowth is noted of a server without a bound, if its memory has also doubled.
	clearGrowth = 64 * mib
)

// series is the equal rounds of one sort of event.
type series struct {
	*history.RoundOp
	node   int32 // -1: any
	rounds []*history.Operation
}

func (s *series) begin() int64  { return s.rounds[0].Invoke }
func (s *series) end() int64    { return s.rounds[len(s.rounds)-1].Complete }
func (s *series) events() int64 { return s.Count * int64(len(s.rounds)) }

func (s *series) String() string {
	return fmt.Sprintf("%d %s", s.events(), s.Events)
}

// Operation collects the rounds.
func (c *resources) Operation(op *history.Operation) {
	if op.Tagged == nil || op.Outcome != history.OK {
		return
	}
	r, is := op.Payload().(*history.RoundOp)
	if !is {
		return
	}
	i := slices.IndexFunc(c.series, func(s *series) bool { return s.node == op.Node && *s.RoundOp == *r })
	if i < 0 {
		i, c.series = len(c.series), append(c.series, &series{RoundOp: r, node: op.Node})
	}
	c.series[i].rounds = append(c.series[i].rounds, op)
}

// worked is a boot that has seen rounds.
type worked struct {
	judge.Boot
	samples []sample // without those at which a fault of this node may have piled things up
	series  []*series
}

// worked keeps the rounds that no fault of the node has interrupted, if the boot outlasted what may
// linger of them. On a slow machine they reach into the faults of other nodes.
func (c *resources) worked(b judge.Boot) worked {
	calm := c.Calm(judge.ForLeaks).Ignoring(func(f *history.Fault) bool { return !slices.Contains(f.Nodes, b.Node) })
	w, spared := worked{Boot: b}, calm.Until(c.last)
	for _, s := range c.samples[b] {
		if s.Sockets > 0 && (s.time < c.Run.Phase("steady").Start || judge.Covered(&spared, s.time)) {
			w.samples = append(w.samples, s)
		}
	}
	for _, whole := range c.series {
		if len(w.samples) == 0 || whole.node >= 0 && whole.node != b.Node || whole.begin()+sampleAge < w.samples[0].time {
			continue
		}
		s, until := *whole, calm.Lasts(whole.begin(), c.last)
		s.rounds = slices.DeleteFunc(slices.Clone(s.rounds), func(op *history.Operation) bool { return op.Complete+sampleAge > until })
		// By then a correct server has given back half, which shows as a fall.
		if n := len(s.rounds); n >= leastRounds && s.rounds[n/2].Complete+s.Linger <= w.samples[len(w.samples)-1].time {
			w.series = append(w.series, &s)
		}
	}
	return w
}

// gauge reads one number of a measurement.
type gauge func(*history.NodeMetric) (n int64, told bool)

// after lists the values that were surely measured after a time.
func (w *worked) after(at int64, g gauge) (values []int64) {
	for _, s := range w.samples[w.index(at+sampleAge):] {
		n, _ := g(s.NodeMetric)
		values = append(values, n)
	}
	return values
}

// index is that of the first measurement from a time on, or else of the last.
func (w *worked) index(at int64) int {
	i, _ := slices.BinarySearchFunc(w.samples, at, func(s sample, t int64) int { return cmp.Compare(s.time, t) })
	return min(i, len(w.samples)-1)
}

// before is the last value before a time.
func (w *worked) before(at int64, g gauge) int64 {
	n, _ := g(w.samples[max(0, w.index(at)-1)].NodeMetric)
	return n
}

// kept is the lowest value after a time.
func (w *worked) kept(at int64, g gauge) int64 { return slices.Min(w.after(at, g)) }

// left is what a series has left behind.
type left struct {
	*series
	levels []int64 // before the first round, and for good after each
}

func (l left) amount() int64 { return l.levels[len(l.levels)-1] - l.levels[0] }

func (w *worked) left(s *series, g gauge) left {
	l := left{s, []int64{w.before(s.begin(), g)}}
	for _, op := range s.rounds {
		l.levels = append(l.levels, w.kept(op.Complete, g))
	}
	return l
}

// leaks reports whether a count rose to the last round, and none of it was given back. It compares
// pairs of rounds, because one measurement may have seen two. The count must rise by one for every
// two events.
func (w *worked) leaks(l left, h *heldCount) bool {
	if l.amount() < max(leastLeft, h.perWork, l.events()/2) {
		return false
	}
	for i := 2; i < len(l.levels); i++ {
		if 2*(l.levels[i]-l.levels[i-2]) < l.Count {
			return false
		}
	}
	// The other workloads keep the level up while the server frees what the rounds have left.
	var peak int64
	for _, n := range w.after(l.end(), h.value) {
		if peak = max(peak, n); 3*(peak-n) >= l.amount() {
			return false
		}
	}
	return true
}

// judgeCount names the sorts with the most events. Rarer ones may just have run at the same time.
func (c *resources) judgeCount(w *worked, h *heldCount) (accused bool) {
	var found []left
	for _, s := range w.series {
		if l := w.left(s, h.value); w.leaks(l, h) {
			found = append(found, l)
		}
	}
	if found == nil {
		return false
	}
	slices.SortStableFunc(found, func(a, b left) int { return cmp.Compare(b.events(), a.events()) })
	var parts []string
	for _, l := range found {
		if 2*l.events() >= found[0].events() {
			parts = append(parts, fmt.Sprintf("%d more for %s (%d, then %d after %d rounds)", l.amount(), l.series, l.levels[0], l.levels[0]+l.amount(), len(l.rounds)))
		}
	}
	c.accuse(w, KindLeak, found[0].begin(), found[0].end(), fmt.Sprintf("keeps more %s with each round: %s", h.name+h.but, strings.Join(parts, ", ")))
	return true
}

// judgeMemory compares the growth over all rounds with the bound. Without one it returns a note of
// clear growth, because a correct server's heap may grow to its limit.
func (c *resources) judgeMemory(w *worked) (note string) {
	g := func(m *history.NodeMetric) (int64, bool) { return cmp.Or(m.HeapLive, m.Memory), true }
	var all []left
	begin, end := w.series[0].begin(), int64(0)
	for _, s := range w.series {
		all, begin, end = append(all, w.left(s, g)), min(begin, s.begin()), max(end, s.end())
	}
	from, to := w.before(begin, g), w.kept(end, g)
	grown := to - from - (w.samples[w.index(end+sampleAge)].written - w.samples[w.index(begin)].written) // records may be cached
	slices.SortStableFunc(all, func(a, b left) int { return cmp.Compare(b.amount(), a.amount()) })
	during := func(l left) string { return fmt.Sprintf("%d MiB during %s", l.amount()/mib, l.series) }
	grew := fmt.Sprintf("grew from %d to %d MiB of memory in the rounds, and kept it (%s)", from/mib, to/mib, english.Join(all[:min(len(all), 3)], ", ", during))
	switch bound := c.Traits().MemoryGrowth; {
	case bound > 0 && grown > bound:
		c.accuse(w, KindGrowth, begin, end, fmt.Sprintf("%s; it may grow by %d MiB", grew, bound/mib))
	case bound == 0 && grown >= max(clearGrowth, from):
		return fmt.Sprintf("n%d %s, which is not judged without memory_growth_mib in the profile", w.Node, grew)
	}
	return ""
}

func (c *resources) accuse(w *worked, kind string, begin, end int64, what string) {
	first, after, last := &w.samples[max(0, w.index(begin)-1)], &w.samples[w.index(end+sampleAge)], &w.samples[len(w.samples)-1]
	c.Violate(judge.Violation{
		Kind: kind, Time: after.time, Nodes: []int32{w.Node}, Facts: judge.Facts{}.By(w.Node),
		Sentence: fmt.Sprintf("n%d in boot %d %s", w.Node, w.Number, what), Evidence: []string{first.line(), after.line(), last.line()},
	})
}

// work is what judgeRounds could judge.
type work struct {
	sorts []string
	note  string // on memory
}

// judgeRounds compares what each boot held before the rounds with what it kept after each.
func (c *resources) judgeRounds(boots []judge.Boot) (judged work) {
	if len(c.series) == 0 {
		return judged
	}
	for _, b := range boots {
		w := c.worked(b)
		if len(w.series) == 0 {
			continue
		}
		accused := false
		for _, h := range heldCountsOf(c.Traits(), c.Run.Nodes) {
			explained := accused && h.wider
			accused = !explained && c.judgeCount(&w, &h)
		}
		judged.note = cmp.Or(judged.note, c.judgeMemory(&w))
		for _, s := range w.series {
			if !slices.Contains(judged.sorts, s.Events) {
				judged.sorts = append(judged.sorts, s.Events)
			}
		}
	}
	return judged
}

// held names the sorts of event, so that a reader sees which were not judged.
func (w work) held() string {
	held := "rounds of these events left no sockets or descriptors behind: " + strings.Join(w.sorts, "; ")
	if w.note != "" {
		held += "; but " + w.note
	}
	return held
}
