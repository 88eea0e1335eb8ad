package resources

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
)

// KindBusy: a node took much more CPU time than its load explains.
const KindBusy = "busy"

// Every node stores every record topic, so healthy nodes take about the same: 0.02 cores without
// load, and 0.1 to 0.25 with 500 to 100,000 records a second. A node that leads all partitions takes
// up to 3.6 times the median. This was measured on two cores that had 15 times as much to do.
const (
	// A node is busy if it takes too much in busyMany of busyLong seconds. A garbage collection or a
	// snapshot is shorter, and on an overloaded machine no node always gets what it wants.
	busyLong = 5
	busyMany = 3
	// busyLeast is what any node may take, in cores.
	busyLeast = 0.3
	// busyTimes is how many times as much as usual a node may take.
	busyTimes = 4
	// busyUsual is for how many seconds what nodes took counts as usual. What they need grows with
	// the topics of a long run.
	busyUsual = 60
	// busyMost and busyPerRecord are a limit for a bug that all nodes show from the start, and that
	// therefore looks usual. busyPerRecord is three times what a record takes in a request of its own.
	busyMost      = 1.0
	busyPerRecord = 200e-6 // cores for one record a second
)

// processor collects what is needed to judge the processor time of nodes.
type processor struct {
	seconds []nodesAt
	behind  map[judge.Partition]struct{} // partitions with a replica that is not in sync
	since   int64                        // when the first of these fell behind
	catchUp []judge.Window               // periods with such partitions that have ended
}

// nodesAt is one measurement of all nodes, and the load at that time.
type nodesAt struct {
	time    int64
	records float64 // acknowledged per second
	nodes   []history.NodeMetric
}

func newProcessor() processor { return processor{behind: map[judge.Partition]struct{}{}} }

func (p *processor) metric(m *history.Metric) {
	if m.Interval > 0 && slices.ContainsFunc(m.Nodes, func(n history.NodeMetric) bool { return n.Cores > 0 }) {
		p.seconds = append(p.seconds, nodesAt{m.Time, float64(m.Acked) / time.Duration(m.Interval).Seconds(), m.Nodes})
	}
}

// change takes a committed state of a partition.
func (p *processor) change(of judge.Partition, inSync bool, at int64) {
	before := len(p.behind)
	if inSync {
		delete(p.behind, of)
	} else {
		p.behind[of] = struct{}{}
	}
	switch now := len(p.behind); {
	case before == 0 && now > 0:
		p.since = at
	case before > 0 && now == 0:
		p.catchUp = append(p.catchUp, judge.Window{From: p.since, To: at})
	}
}

// caughtUp is when all replicas were in sync again after a fault, but no later than as long after it
// as it had lasted: a node that needs more time to catch up will never do so.
func (p *processor) caughtUp(f judge.Window) int64 {
	latest := f.To + f.To - f.From
	for _, w := range p.catchUp {
		if w.From <= f.To && f.To < w.To {
			return min(w.To, latest)
		}
	}
	if len(p.behind) > 0 && p.since <= f.To {
		return latest
	}
	return f.To
}

// judge looks at the time in which the load alone gives nodes work.
func (p *processor) judge(faultless judge.Calm, loadEnd int64) *busyNodes {
	disturbed := faultless.Disturbances()
	for i, f := range disturbed {
		if f.To != 0 {
			disturbed[i].To = p.caughtUp(f)
		}
	}
	calm := faultless.Besides(disturbed...).Until(loadEnd)
	b := &busyNodes{last: map[judge.Boot][]busySecond{}, spells: map[judge.Boot]*spell{}}
	for i := range p.seconds {
		if s := &p.seconds[i]; judge.Covered(&calm, s.time) {
			b.take(s)
		}
	}
	return b
}

// busyNodes finds the boots that take too much.
type busyNodes struct {
	usual  [][]float64                 // what nodes took within the bound, by second
	last   map[judge.Boot][]busySecond // busyLong at most
	spells map[judge.Boot]*spell       // the first of each boot
	found  []*spell                    // the same, in the order of time
}

// busySecond is a second of one boot.
type busySecond struct {
	*nodesAt
	tooMuch bool
}

// spell is the time in which a boot took too much.
type spell struct {
	of      judge.Boot
	seconds []busySecond
	over    bool
}

// take judges one second.
func (b *busyNodes) take(s *nodesAt) {
	bound := b.bound(s)
	var within []float64
	for i := range s.nodes {
		n := &s.nodes[i]
		if n.Cores == 0 {
			continue
		}
		now := busySecond{s, n.Cores > bound}
		if !now.tooMuch {
			within = append(within, n.Cores)
		}
		of := judge.Boot{Node: n.Node, Number: n.Boot}
		last := append(b.last[of], now)
		b.last[of] = last[max(0, len(last)-busyLong):]
		b.extend(of, now)
	}
	b.usual = append(b.usual, within)
	b.usual = b.usual[max(0, len(b.usual)-busyUsual):]
}

// extend begins, continues or ends the spell of a boot.
func (b *busyNodes) extend(of judge.Boot, now busySecond) {
	last, n := b.last[of], 0
	for _, s := range last {
		n += judge.Btoi(s.tooMuch)
	}
	x, busy := b.spells[of], len(last) == busyLong && n >= busyMany
	switch {
	case x == nil && busy:
		first := slices.IndexFunc(last, func(s busySecond) bool { return s.tooMuch })
		x = &spell{of: of, seconds: slices.Clone(last[first:])}
		b.spells[of] = x
		b.found = append(b.found, x)
	case x != nil && busy && !x.over:
		x.seconds = append(x.seconds, now)
	case x != nil:
		x.over = true
	}
}

// bound is what a node may take in a second.
func (b *busyNodes) bound(s *nodesAt) float64 {
	if !slices.ContainsFunc(s.nodes, func(n history.NodeMetric) bool { return n.Cores > busyLeast }) {
		return busyLeast // it is never lower, and nearly all seconds need no median
	}
	all := slices.Concat(b.usual...)
	for i := range s.nodes {
		if c := s.nodes[i].Cores; c > 0 {
			all = append(all, c)
		}
	}
	slices.Sort(all)
	return max(busyLeast, min(busyTimes*all[len(all)/2], busyMost+busyPerRecord*s.records))
}

// judged is how many boots had enough seconds to be found.
func (b *busyNodes) judged() (n int64) {
	for _, last := range b.last {
		n += int64(judge.Btoi(len(last) == busyLong))
	}
	return n
}

// mean is what a node took on average.
func mean(of []busySecond, node int32) float64 {
	var sum float64
	for _, s := range of {
		for i := range s.nodes {
			if s.nodes[i].Node == node {
				sum += s.nodes[i].Cores
			}
		}
	}
	return sum / float64(len(of))
}

// violation says what the node took, since when, and what the others took in the same seconds.
func (x *spell) violation(clock func(int64) string) judge.Violation {
	for !x.seconds[len(x.seconds)-1].tooMuch { // it had ended
		x.seconds = x.seconds[:len(x.seconds)-1]
	}
	first, last := x.seconds[0], x.seconds[len(x.seconds)-1]
	v := judge.Violation{Kind: KindBusy, Time: last.time, Nodes: []int32{x.of.Node}, Facts: judge.Facts{}.By(x.of.Node)}
	var others []string
	for i := range first.nodes {
		if id := first.nodes[i].Node; id != x.of.Node {
			others = append(others, fmt.Sprintf("n%d took %.2f", id, mean(x.seconds, id)))
		}
	}
	for _, s := range []busySecond{first, last} {
		for i := range s.nodes {
			v.Evidence = append(v.Evidence, (&sample{time: s.time, NodeMetric: &s.nodes[i]}).line())
		}
	}
	v.Sentence = fmt.Sprintf("n%d in boot %d has taken %.2f cores since %s, in %d s without faults; %s",
		x.of.Node, x.of.Number, mean(x.seconds, x.of.Node), clock(first.time), len(x.seconds), strings.Join(others, ", "))
	return v
}
