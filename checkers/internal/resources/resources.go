package resources

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
)

// KindGrowth: a node used more and more of a resource, beyond what its stored data explains.
const KindGrowth = "growth"

const (
	// driftHorizon is the time to which growth is projected: a night.
	driftHorizon = 8 * time.Hour
	// driftWarmUp is left out of each boot. Meanwhile caches fill, clients connect, and the first
	// garbage collections run.
	driftWarmUp = time.Minute
	// driftStretch is the shortest period for which one lowest value is taken.
	driftStretch = 10 * time.Second
	// driftSpan is the shortest time that shows growth, and driftPoints the lowest number of values
	// in it.
	driftSpan   = 2 * time.Minute
	driftPoints = 8
)

const mib = 1 << 20

// resource is something that a process may use more and more of.
type resource struct {
	name string
	unit string
	// explained is what a node may use for the data that the cluster has it store.
	explained func(*history.NodeMetric, kept) int64
	value     func(*history.NodeMetric) (n int64, told bool)
	// ratchet is set if each unit has a time-out. What stays in quiet time was forgotten. It grows
	// in steps, with the faults that cause it, so it is reported if the lowest value of each third
	// of the time rises, by `least` in all.
	ratchet bool
	// least is the smallest growth in the observed time that counts, and most the largest that is
	// allowed in a night.
	least, most int64
}

// kept is what a node has to store.
type kept struct {
	partitions int64 // replicas that the committed metadata assigns to the node
	written    int64 // upper bound for the bytes of all records that clients have sent, stored once
}

// What a node may use for the data that it stores. Each value is well above what the reference
// broker needs, so that the rest is growth that nothing explains.
const (
	heapPerPartition = 32 << 10 // the partition's state, and that of its producers
	heapPerByte      = 128      // bytes on disk for one byte of heap, for a sparse index: 16 bytes for 4 KiB, half empty
	heapCache        = 64 * mib // recent batches of all partitions, and of one; never more than are on disk
	heapCacheOfOne   = mib
	filesPerPart     = 2
	bytesPerFile     = 8 * mib // bytes on disk for one more descriptor: log segments
	diskPerPartition = 64 << 10
	diskPerRecord    = 128 // beside its value: the headers of a batch with one record
)

var resourcesOfNodes = []resource{
	{
		name: "heap in use after garbage collection", unit: "bytes", least: 8 * mib, most: 256 * mib,
		value: func(m *history.NodeMetric) (int64, bool) { return m.HeapLive, m.HeapLive > 0 },
		explained: func(m *history.NodeMetric, k kept) int64 {
			return k.partitions*heapPerPartition + m.Disk/heapPerByte + min(m.Disk, heapCache, k.partitions*heapCacheOfOne)
		},
	},
	{
		name: "goroutines", least: 20, most: 1000,
		value:     func(m *history.NodeMetric) (int64, bool) { return m.Goroutines, m.Goroutines > 0 },
		explained: func(*history.NodeMetric, kept) int64 { return 0 },
	},
	{
		name: "file descriptors", least: 20, most: 1000,
		value:     func(m *history.NodeMetric) (int64, bool) { return m.Descriptors, m.Descriptors > 0 },
		explained: func(m *history.NodeMetric, k kept) int64 { return k.partitions*filesPerPart + m.Disk/bytesPerFile },
	},
	{
		name: "waiting requests", least: 10, most: 500, ratchet: true,
		value:     waitingRequests,
		explained: func(*history.NodeMetric, kept) int64 { return 0 },
	},
	{
		name: "disk", unit: "bytes", least: 64 * mib, most: 8 << 30,
		value:     func(m *history.NodeMetric) (int64, bool) { return m.Disk, m.Disk > 0 },
		explained: func(_ *history.NodeMetric, k kept) int64 { return k.partitions*diskPerPartition + k.written },
	},
}

// runnerMemory is the bound for the runner itself, which must survive a night. If it grows faster,
// the run is inconclusive, because that is no defect of a node.
var runnerMemory = resource{name: "heap in use after garbage collection", unit: "bytes", least: 32 * mib, most: 512 * mib}

// sample is one measurement of a node, with the bytes that clients had sent by then.
type sample struct {
	time int64
	*history.NodeMetric
	written int64
}

// step is how many replicas a node has to store from a time on.
type step struct{ time, count int64 }

// ResourcesID is the id in verdicts.
const ResourcesID = "resources"

// Resources is a line of the table of checkers.
var Resources = &judge.Entry{
	Info: judge.Info{
		ID: ResourcesID, Family: ResourcesID,
		Short: "the nodes' use of resources is bounded",
		What:  "no node leaks memory, goroutines, file descriptors, disk space or pending requests, or uses much more CPU time than its load explains",
	},
	Needs: judge.NodeMetrics,
	Kinds: judge.Kinds{
		KindBusy:   "at_fault",
		KindLeak:   "at_fault",
		KindGrowth: "at_fault",
	},
	New: newResources,
}

// resources compares what nodes use with what they have to store. For each boot, the lowest values
// in quiet time must not rise so fast that a night would end badly. It keeps one sample for each
// node and second, 5 MB for 8 hours of three nodes.
type resources struct {
	judge.Base
	samples map[judge.Boot][]sample
	runner  []point // heap in use, over time
	written int64
	last    int64 // time of the last measurement

	index    uint64 // index of the last entry that was counted
	replicas map[judge.Partition][]int32
	counts   map[int32]int64
	steps    map[int32][]step

	processor processor
	series    []*series

	judged    int64
	lives     int64            // boots with enough data to judge
	projected map[string]int64 // largest growth in a night, by resource
}

func newResources(b judge.Base) judge.Checker {
	return &resources{
		Base: b, samples: map[judge.Boot][]sample{}, replicas: map[judge.Partition][]int32{},
		counts: map[int32]int64{}, steps: map[int32][]step{}, projected: map[string]int64{},
		processor: newProcessor(),
	}
}

// Event counts the replicas of each node by the committed entries. The first event of an entry
// counts, from whichever node.
func (c *resources) Event(e *history.Event) {
	a, ok := e.Body.(*history.Apply)
	if !ok || a.Index <= c.index {
		return
	}
	c.index = a.Index
	if a.Outcome != history.Applied {
		return
	}
	for i := range a.Changes {
		ch := &a.Changes[i]
		p := judge.Partition{Topic: ch.Topic, Partition: ch.Partition}
		old, now := c.replicas[p], ch.Replicas
		if ch.Gone {
			now = nil
			delete(c.replicas, p)
		} else {
			c.replicas[p] = now
		}
		c.processor.change(p, len(ch.ISR) == len(now), e.Time)
		if slices.Equal(old, now) {
			continue
		}
		for _, n := range old {
			c.count(n, e.Time, -1)
		}
		for _, n := range now {
			c.count(n, e.Time, 1)
		}
	}
}

// count notes a change, at most one a second.
func (c *resources) count(node int32, at, by int64) {
	c.counts[node] += by
	steps := c.steps[node]
	if n := len(steps); n > 0 && at < steps[n-1].time+int64(time.Second) {
		steps[n-1].count = c.counts[node]
		return
	}
	c.steps[node] = append(steps, step{at, c.counts[node]})
}

// Metric takes the measurements of one second.
func (c *resources) Metric(m *history.Metric) {
	c.last = max(c.last, m.Time)
	c.processor.metric(m)
	c.written += (m.Acked + m.Failed + m.Unknown) * int64(c.Run.Contract.ValueBytes+diskPerRecord)
	if m.Runner != nil && m.Runner.HeapLive > 0 {
		c.runner = append(c.runner, point{seconds(m.Time), float64(m.Runner.HeapLive)})
	}
	for i := range m.Nodes {
		if n := &m.Nodes[i]; n.Up && n.Boot > 0 {
			b := judge.Boot{Node: n.Node, Number: n.Boot}
			c.samples[b] = append(c.samples[b], sample{m.Time, n, c.written})
		}
	}
}

func seconds(ns int64) float64 { return float64(ns/int64(time.Millisecond)) / 1000 }

func (c *resources) loadEnd() int64 { return cmp.Or(c.Run.Phase("drain").Start, c.last) }

// quiet is the time without faults, and without the time after each fault in which nodes settle.
func (c *resources) quiet() []judge.Window {
	return c.Calm(judge.ForGrowth).Until(c.loadEnd())
}

// warmed are a boot's samples in quiet time, without its first minute.
func warmed(all []sample, quiet []judge.Window) []sample {
	var out []sample
	for _, s := range all {
		if judge.Covered(&quiet, s.time) && s.time >= all[0].time+int64(driftWarmUp) {
			out = append(out, s)
		}
	}
	return out
}

// at is how many replicas a node had to store at a time.
func (c *resources) at(node int32, time int64) int64 {
	steps := c.steps[node]
	i, _ := slices.BinarySearchFunc(steps, time+1, func(s step, t int64) int { return cmp.Compare(s.time, t) })
	if i == 0 {
		return 0
	}
	return steps[i-1].count
}

// growth is the unexplained growth per second that the lowest values show at least. The second half
// of the time must show it too; otherwise the growth has ended. enough is false if there is too
// little data.
func growth(f []point) (rate float64, enough bool) {
	if len(f) < driftPoints || f[len(f)-1].at-f[0].at < driftSpan.Seconds()-driftStretch.Seconds() {
		return 0, false
	}
	whole, _ := slopes(f)
	_, late := slopes(f[len(f)/2:])
	return max(0, min(whole, late)), true
}

// judge compares one resource of one boot with its bounds. It returns false if there is too little
// data.
func (c *resources) judge(b judge.Boot, of []sample, r *resource) bool {
	var points []point
	var first, last *sample
	for i := range of {
		s := &of[i]
		n, told := r.value(s.NodeMetric)
		if !told {
			continue
		}
		if first == nil {
			first = s
		}
		last = s
		points = append(points, point{seconds(s.time), float64(n - r.explained(s.NodeMetric, kept{c.at(b.Node, s.time), s.written}))})
	}
	f := floors(points, driftStretch.Seconds())
	rate, enough := growth(f)
	if !enough {
		return false
	}
	c.judged++
	span := f[len(f)-1].at - f[0].at
	night := int64(rate * driftHorizon.Seconds())
	c.projected[r.name] = max(c.projected[r.name], night)
	steps := r.ratchet && rises(f, float64(r.least))
	if !steps && (int64(rate*span) < r.least || night <= r.most) {
		return true
	}
	from, _ := r.value(first.NodeMetric)
	to, _ := r.value(last.NodeMetric)
	why := fmt.Sprintf("and the lowest number in each third of that time rose, by %d or more in all, though each has a time-out", r.least)
	if !steps {
		why = fmt.Sprintf("of which at least %s an hour is unexplained; a night would add %s, above %s", r.amount(int64(rate*3600)), r.amount(night), r.amount(r.most))
	}
	v := judge.Violation{
		Kind: KindGrowth, Time: last.time, Nodes: []int32{b.Node}, Facts: judge.Facts{}.By(b.Node),
		Sentence: fmt.Sprintf("n%d in boot %d uses more and more %s: %s to %s in %s without faults, %s", b.Node, b.Number, r.name,
			r.amount(from), r.amount(to), time.Duration(span*float64(time.Second)).Round(time.Second), why),
	}
	for _, s := range []*sample{first, last} {
		v.Evidence = append(v.Evidence, s.line())
	}
	c.Violate(v)
	return true
}

// line is the sample as JSON, with its time.
func (s *sample) line() string {
	data, err := json.Marshal(struct {
		Time int64 `json:"time"`
		*history.NodeMetric
	}{s.time, s.NodeMetric})
	if err != nil { // a measurement has only fields that JSON can encode
		panic(fmt.Sprintf("checkers: encoding a measurement of n%d: %v", s.Node, err))
	}
	return string(data)
}

// amount writes a number with its unit.
func (r *resource) amount(n int64) string {
	if r.unit != "bytes" {
		return fmt.Sprint(n)
	}
	return fmt.Sprintf("%.1f MiB", float64(n)/mib)
}

// runnerGrows returns the growth of the runner's heap in a night, and a reason if that is too much.
func (c *resources) runnerGrows() (night int64, why string) {
	var points []point
	for _, p := range c.runner {
		if p.at >= c.runner[0].at+driftWarmUp.Seconds() {
			points = append(points, p)
		}
	}
	f := floors(points, driftStretch.Seconds())
	rate, enough := growth(f)
	if !enough {
		return 0, ""
	}
	night = int64(rate * driftHorizon.Seconds())
	if r := &runnerMemory; night > r.most && int64(rate*(f[len(f)-1].at-f[0].at)) >= r.least {
		why = fmt.Sprintf("the runner itself uses more and more %s: a night would add %s, above %s", r.name, r.amount(night), r.amount(r.most))
	}
	return night, why
}

// Finish implements Checker.
func (c *resources) Finish() judge.Verdict {
	quiet := c.quiet()
	boots := slices.SortedFunc(maps.Keys(c.samples), judge.Boot.Compare)
	for _, b := range boots {
		if !c.Traits().KnownNeeds {
			break // a heap that grows to its limit, or a file for each segment, would look like a leak
		}
		of := warmed(c.samples[b], quiet)
		enough := false
		for i := range resourcesOfNodes {
			r := &resourcesOfNodes[i]
			if r.name == "disk" && c.Run.Contract.ValueBytes == 0 {
				continue // without the size of records, nothing explains the growth of the disk
			}
			enough = c.judge(b, of, r) || enough
		}
		c.lives += int64(judge.Btoi(enough))
	}
	busy := c.processor.judge(c.Calm(judge.ForProcessors), c.loadEnd())
	for _, x := range busy.found {
		c.Violate(x.violation(c.Clock))
	}
	leaks := c.judgeLeaks()
	rounds := c.judgeRounds(boots)
	c.judged += busy.judged() + int64(len(leaks.names)+len(rounds.sorts))
	var missing []string
	night, why := c.runnerGrows()
	if why != "" && c.Traits().KnownNeeds {
		missing = append(missing, why)
	}
	v := c.Verdict(c.judged, "series of measurements", c.held(busy, leaks, rounds), missing)
	switch {
	case v.Outcome == judge.Violated:
	case len(boots) == 0:
		v.Outcome, v.Reason = judge.NotApplicable, "the nodes do not report what they use"
	case c.judged == 0 && !c.Traits().KnownNeeds:
		v.Outcome, v.Reason = judge.NotApplicable, "not enough data: no boot saw enough faults to show a leak; memory, descriptors, sockets and threads were measured"
	case c.judged == 0:
		v.Outcome, v.Reason = judge.NotApplicable, fmt.Sprintf("not enough data: no boot had %s of time without faults, its first minute left out", driftSpan)
	case c.lives == 0 && leaks.names == nil && rounds.sorts == nil && v.Outcome == judge.Holds:
		v.Outcome = judge.NotApplicable
	}
	v.Measures = append(v.Measures, judge.Measure{Name: "boots with enough data", Seen: c.lives}, judge.Measure{Name: "boots", Seen: int64(len(boots))})
	if leaks.names != nil {
		v.Measures = append(v.Measures, judge.Measure{Name: "comparisons of a boot before and after a fault", Seen: leaks.levels})
	}
	for i := range resourcesOfNodes {
		r := &resourcesOfNodes[i]
		if n, judged := c.projected[r.name]; judged {
			v.Measures = append(v.Measures, r.measure("unexplained growth of "+r.name+" in 8 h", n))
		}
	}
	if night > 0 {
		v.Measures = append(v.Measures, runnerMemory.measure("growth of the runner's "+runnerMemory.name+" in 8 h", night))
	}
	return v
}

// held says what was judged and held.
func (c *resources) held(busy *busyNodes, leaks comparison, rounds work) string {
	var parts []string
	if leaks.names != nil {
		parts = append(parts, "faults left no "+strings.Join(leaks.names, ", no ")+" behind")
	}
	if rounds.sorts != nil {
		parts = append(parts, rounds.held())
	}
	if parts == nil || c.lives > 0 || busy.judged() > 0 {
		parts = append(parts, c.bounded(busy))
	}
	return strings.Join(parts, "; ")
}

// bounded says what the trends and the processor time showed.
func (c *resources) bounded(busy *busyNodes) string {
	grew := fmt.Sprintf("nothing grew without bound in %s of nodes", judge.Plural(c.lives, "boot"))
	switch explained := "the load explains the processor time of all nodes"; {
	case busy.judged() == 0:
		return grew
	case c.lives == 0:
		return fmt.Sprintf("too little time without faults to see anything grow (a boot needs %s); %s", driftWarmUp+driftSpan, explained)
	default:
		return grew + ", and " + explained
	}
}

func (r *resource) measure(name string, n int64) judge.Measure {
	if r.unit == "bytes" {
		return judge.Measure{Name: name, Seen: n / mib, Unit: "MiB"}
	}
	return judge.Measure{Name: name, Seen: n}
}
