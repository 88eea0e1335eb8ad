package resources

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
	"soak/internal/input/night"
)

// KindLeak: faults or ordinary events left sockets, descriptors, threads or other resources behind
// in a node.
const KindLeak = "leak"

const (
	// leakSamples is the lowest number of measurements between two faults that gives a level.
	leakSamples = 2
	// leakFaults is how many faults must leave something behind, in all boots of all nodes.
	leakFaults = 3
	// leakChance: a night has thousands of short boots, and noise may lift a few of them twice. Such
	// boots count only if they are one in so many of those that could rise twice.
	leakChance = 20
)

// heldCount is a count that faults must not raise for good. Each leaves out what the load and the
// stored data change: the connections of clients, and the files of segments.
type heldCount struct {
	name  string
	but   string // what it leaves out, in words
	value func(*history.NodeMetric) (n int64, told bool)
	gauge night.Gauge // its name in a night's journal; "": a night does not follow it
	// pool is the lowest rise in a boot that counts: a healthy node takes less on first need.
	pool int64
	// perWork is the lowest rise that rounds are blamed for. A cold node fills its pools meanwhile.
	perWork int64
	// wider is set if it includes the count before it in the table.
	wider bool
	// linger is how long a healthy node may keep one that it does not need any more.
	linger time.Duration
	// seen is how many measurements must show a step, if the count is noisy.
	seen int
}

func otherSockets(m *history.NodeMetric) (int64, bool) { return m.Sockets - m.ClientSockets, true }

func closedSockets(m *history.NodeMetric) (int64, bool) { return m.ClosedSockets, true }

// strayDescriptors are pipes, selectors, deleted files, and files that are open more than once.
func strayDescriptors(m *history.NodeMetric) (int64, bool) {
	return m.Descriptors - m.Sockets - m.Files, true
}

func threads(m *history.NodeMetric) (int64, bool) { return m.Threads, true }

// otherGoroutines leaves out the reader and the writer of each client's connection.
func otherGoroutines(m *history.NodeMetric) (int64, bool) {
	return m.Goroutines - 2*m.ClientSockets, m.Goroutines > 0
}

func waitingRequests(m *history.NodeMetric) (int64, bool) {
	if m.Waiting == nil {
		return 0, false
	}
	return *m.Waiting, true
}

func waitingForMetadata(m *history.NodeMetric) (int64, bool) { return m.MetaWaiting, m.Waiting != nil }

const (
	butClients = " (besides those of connected clients)"
	butFiles   = " (besides sockets and stored files)"
)

// heldCountsOf are the counts that are compared on a cluster of so many nodes.
func heldCountsOf(t judge.Traits, nodes int) []heldCount {
	if t.KnownNeeds {
		// The reference broker connects to each peer at its start, and closes at once. Writes and
		// fetches wait where the leaders are. Go keeps every thread that it once needed.
		return []heldCount{
			{name: "sockets", but: butClients, value: otherSockets, gauge: night.Sockets},
			{name: "descriptors", but: butFiles, value: strayDescriptors, gauge: night.Descriptors},
			{name: "goroutines", but: butClients, value: otherGoroutines, gauge: night.Goroutines, seen: 8},
			{name: "waiting metadata requests", value: waitingForMetadata, linger: 3 * time.Second},
			{name: "waiting requests", value: waitingRequests, pool: 50, perWork: 50, seen: 8},
		}
	}
	// Kafka opens up to four connections to a peer when it first needs them, and accepts as many.
	// It reads the end of a connection only after a request's time-out of 30 s. It closes a
	// connection whose end got lost, and drops an idle thread, after ten minutes at most.
	peers := int64(max(nodes-1, 2))
	return []heldCount{
		{name: "sockets of ended connections", value: closedSockets, gauge: night.Closed, pool: 2 * peers, linger: 35 * time.Second},
		{name: "sockets", but: butClients, value: otherSockets, gauge: night.Sockets, pool: 8 * peers, perWork: 20 * peers, wider: true, linger: 11 * time.Minute},
		{name: "descriptors", but: butFiles, value: strayDescriptors, gauge: night.Descriptors, pool: 16 * peers, perWork: 8 * peers, linger: 2 * time.Minute},
		{name: "threads", value: threads, gauge: night.Threads, pool: 16 * peers, perWork: 16 * peers, linger: 11 * time.Minute},
	}
}

// level is what one boot held between two faults.
type level struct {
	rest        int // which of the run's times without faults
	first, last *sample
	samples     int
	low, usual  int64 // the lowest value, and the median
}

// levels are those of one boot. They need measurements that tell sockets and files apart.
func (h *heldCount) levels(all []sample, rests []judge.Window) (out []level) {
	for i, w := range rests {
		var values []int64
		l := level{rest: i}
		for ; len(all) > 0 && all[0].time <= w.To; all = all[1:] {
			if n, told := h.value(all[0].NodeMetric); told && all[0].Sockets > 0 && all[0].time >= w.From {
				if values = append(values, n); l.first == nil {
					l.first = &all[0]
				}
				l.last = &all[0]
			}
		}
		if len(values) >= leakSamples {
			slices.Sort(values)
			l.low, l.usual, l.samples = values[0], values[len(values)/2], len(values)
			out = append(out, l)
		}
	}
	return out
}

// climb is how a count rose in one boot.
type climb struct {
	boot            judge.Boot
	from            level   // before the first step
	steps           []level // after each fault that left something behind
	amount, largest int64   // of all steps, and of one
}

// climb finds the faults after which a count stayed above all that was usual before, to the end of
// the boot. A step must have outlasted what may linger, and must be that far from the one before:
// a series of faults piles up even what is given back in time.
func (h *heldCount) climb(b judge.Boot, levels []level) climb {
	c := climb{boot: b}
	if len(levels) == 0 {
		return c
	}
	// The lowest value from each level on, and of how many measurements it is.
	floors, seen := make([]int64, len(levels)), make([]int, len(levels)+1)
	for i, floor := len(levels)-1, levels[len(levels)-1].low; i >= 0; i-- {
		floor = min(floor, levels[i].low)
		floors[i], seen[i] = floor, seen[i+1]+levels[i].samples
	}
	end, next := levels[len(levels)-1].last.time, int64(0)
	usual := levels[0].usual // the highest so far
	for i := 1; i < len(levels); i++ {
		l := levels[i]
		if l.first.time < next {
			continue
		}
		if floors[i] > usual && seen[i] >= h.seen && l.first.time+int64(h.linger) <= end {
			if c.steps == nil {
				c.from = levels[i-1]
			}
			c.amount, c.largest = c.amount+floors[i]-usual, max(c.largest, floors[i]-usual)
			c.steps, next = append(c.steps, l), l.first.time+int64(h.linger)
		}
		usual = max(usual, l.usual)
	}
	return c
}

// leaking returns the boots that show a leak, and after how many faults something was left. Short
// boots add up, but one of them must have risen repeatedly: a pool that fills does so in each.
func (h *heldCount) leaking(boots []judge.Boot, levels map[judge.Boot][]level) (found []climb, faults int) {
	repeated := 2
	if h.pool > 0 {
		repeated = leakFaults
	}
	rests, long := map[int]bool{}, 0
	for _, b := range boots {
		long += judge.Btoi(len(levels[b]) > repeated)
		c := h.climb(b, levels[b])
		if c.amount-c.largest < h.pool { // one step may be a pool of any size
			continue
		}
		for _, l := range c.steps {
			rests[l.rest] = true
		}
		if len(c.steps) >= repeated {
			found = append(found, c)
		}
	}
	steady := slices.ContainsFunc(found, func(c climb) bool { return len(c.steps) >= leakFaults })
	if len(rests) < leakFaults || !steady && len(found)*leakChance < long {
		return nil, 0
	}
	return found, len(rests)
}

// couldShow reports whether a leak of one with each fault would have been found in the noise
// of this run.
func (h *heldCount) couldShow(boots []judge.Boot, levels map[judge.Boot][]level) bool {
	leaky := map[judge.Boot][]level{}
	for _, b := range boots {
		for _, l := range levels[b] {
			l.low, l.usual = l.low+int64(l.rest), l.usual+int64(l.rest)
			leaky[b] = append(leaky[b], l)
		}
	}
	found, _ := h.leaking(boots, leaky)
	return found != nil
}

// comparison is what judgeLeaks could judge.
type comparison struct {
	names  []string // of the counts that could have shown a leak
	levels int64    // that had an earlier one in their boot
}

// judgeLeaks compares what each boot held before faults with what it held after their healing.
func (c *resources) judgeLeaks() (judged comparison) {
	// The final read counts: the load may end as soon as the last fault is healed.
	rests := c.Calm(judge.ForLeaks).Until(cmp.Or(c.Run.Phase("drain").End, c.last))
	boots := slices.SortedFunc(maps.Keys(c.samples), judge.Boot.Compare)
	for _, h := range heldCountsOf(c.Traits(), c.Run.Nodes) {
		levels, compared := map[judge.Boot][]level{}, 0
		for _, b := range boots {
			levels[b] = h.levels(c.samples[b], rests)
			compared += max(0, len(levels[b])-1)
		}
		found, faults := h.leaking(boots, levels)
		for _, x := range found {
			c.Violate(c.leak(&h, x, faults, rests))
		}
		if found != nil || h.couldShow(boots, levels) {
			judged.names, judged.levels = append(judged.names, h.name), max(judged.levels, int64(compared))
		}
	}
	return judged
}

// leak words a violation, with the faults that left something behind.
func (c *resources) leak(h *heldCount, x climb, faults int, rests []judge.Window) judge.Violation {
	last := x.steps[len(x.steps)-1]
	evidence := []string{x.from.last.line()}
	var steps []string
	for _, l := range x.steps[:min(len(x.steps), judge.MaxListed)] {
		steps = append(steps, fmt.Sprintf("%d after %s", l.low, c.faultsBefore(rests, l.rest)))
		evidence = append(evidence, l.last.line())
	}
	if more := len(x.steps) - len(steps); more > 0 {
		steps = append(steps, fmt.Sprintf("%d after %d more", last.low, more))
	}
	sentence := fmt.Sprintf("n%d in boot %d keeps more %s with each fault: %d, then %s. On all nodes, %s left some behind",
		x.boot.Node, x.boot.Number, h.name+h.but, x.from.usual, strings.Join(steps, ", "), judge.Plural(int64(faults), "fault"))
	return judge.Violation{Kind: KindLeak, Time: last.first.time, Nodes: []int32{x.boot.Node}, Facts: judge.Facts{}.By(x.boot.Node), Sentence: sentence, Evidence: evidence}
}

// faultsBefore names the first fault between a time without faults and the one before it.
func (c *resources) faultsBefore(rests []judge.Window, i int) string {
	var first *history.Fault
	for _, f := range c.Faults() {
		if f.Asked >= rests[i-1].To && f.Asked < rests[i].From && (first == nil || f.Asked < first.Asked) {
			first = f
		}
	}
	if first == nil {
		return "the liveness phase"
	}
	return fmt.Sprintf("fault %d (%s)", first.ID, first.Kind)
}
