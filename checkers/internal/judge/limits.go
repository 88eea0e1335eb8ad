package judge

import (
	"cmp"
	"fmt"
	"slices"

	"soak/history"
)

// A node that reaches a limit of the machine fails in many ways. That is its own defect only if
// it was seen to use more than the load explains.

const (
	// A fatal error may name its cause a moment later, and a node may take a while to exit.
	beforeLimit = 5 * NanosOfSecond
	afterLimit  = 60 * NanosOfSecond
	// limitMargin allows for what the estimate of the load does not know of a server.
	limitMargin = 1.5
)

// limitKind is how the use of one limit is measured and explained.
type limitKind struct {
	name, unit, remedy string
	used               func(*history.NodeMetric) int64 // 0: not measured
	load               func(history.Footprint) int64   // what the load adds to an idle node
}

func descriptors(m *history.NodeMetric) int64 { return m.Descriptors }

func loadsFiles(f history.Footprint) int64 { return f.Files + f.Segments }

var limitKinds = map[history.Limit]limitKind{
	history.LimitFiles:       {"open files", "open files", "raise it with ulimit -n", descriptors, loadsFiles},
	history.LimitSystemFiles: {"open files in all processes", "open files", "raise fs.file-max", descriptors, loadsFiles},
	history.LimitMappings: {"memory mappings or memory", "mappings", "raise vm.max_map_count, or free memory",
		func(m *history.NodeMetric) int64 { return m.Mappings },
		// Kafka maps two indexes of each segment twice, and a JVM maps more as it warms up.
		func(f history.Footprint) int64 { return 4*loadsFiles(f) + 1000 }},
	history.LimitThreads: {"threads", "threads", "raise it with ulimit -u",
		func(m *history.NodeMetric) int64 { return m.Threads },
		func(f history.Footprint) int64 { return f.Files + 100 }},
	history.LimitMemory: {"memory", "MiB", "give the containers, or the engine's machine, more memory",
		func(m *history.NodeMetric) int64 { return m.Memory >> 20 },
		// A server may cache all records, and its runtime and buffers grow as it warms up.
		func(f history.Footprint) int64 { return f.Bytes>>20 + 1024 }},
	history.LimitDisk: {"disk space", "MiB", "free some space",
		func(m *history.NodeMetric) int64 { return m.Disk >> 20 },
		// A MiB a second is for the other workloads, whose bytes are not estimated.
		func(f history.Footprint) int64 { return f.Bytes>>20 + f.Length/NanosOfSecond + 256 }},
}

// limitRecords are what a run has recorded about limits.
type limitRecords struct {
	lines   []*history.Event // that name a limit
	ends    map[int32][]int64
	samples map[int32][]nodeSample
}

type nodeSample struct {
	time int64
	*history.NodeMetric
}

func (r *limitRecords) see(e *history.Event) {
	switch b := e.Body.(type) {
	case *history.Exit:
		if !b.Asked {
			r.ends[b.Of] = append(r.ends[b.Of], e.Time)
		}
	case *history.LogLine:
		if _, is := limitKinds[history.Limit(b.What)]; is {
			r.lines = append(r.lines, e)
		} else if b.What == "fatal" { // the process may hang instead of ending
			r.ends[b.Of] = append(r.ends[b.Of], e.Time)
		}
	}
}

func (r *limitRecords) measure(m *history.Metric) {
	for i := range m.Nodes {
		if n := &m.Nodes[i]; n.Up {
			r.samples[n.Node] = append(r.samples[n.Node], nodeSample{m.Time, n})
		}
	}
}

// LimitReached is a node's report that the machine has refused it something.
type LimitReached struct {
	Line    *history.Event
	Words   string // "n2 reached the machine's limit of …", with its use
	Remedy  string
	Overuse bool // it used more than the load explains
}

func nearLimit(line *history.Event) Window {
	return Window{From: line.Time - beforeLimit, To: line.Time + afterLimit}
}

// reached compares a node's use with its first measurement and the load up to then.
func (s *Shared) reached(line *history.Event) LimitReached {
	logged := line.Body.(*history.LogLine)
	limit, samples := history.Limit(logged.What), s.limits.samples[logged.Of]
	kind := limitKinds[limit]
	r := LimitReached{Line: line, Remedy: kind.remedy, Words: fmt.Sprintf("n%d reached the machine's limit of %s", logged.Of, kind.name)}
	if len(samples) == 0 || s.Run.Footprint == nil {
		return r
	}
	load, used, most := *s.Run.Footprint, int64(0), s.Run.Footprint.FileLimit
	from, _ := slices.BinarySearchFunc(samples, line.Time-afterLimit, func(x nodeSample, at int64) int { return cmp.Compare(x.time, at) })
	for _, x := range samples[from:] {
		if x.time > line.Time+beforeLimit {
			break
		}
		used, most = max(used, kind.used(x.NodeMetric)), cmp.Or(x.FileLimit, most)
	}
	if limit == history.LimitFiles && most > 0 { // a fast leak gets there between two measurements
		used, r.Words = most, fmt.Sprintf("%s (%d)", r.Words, most)
	}
	if used == 0 || s.Traits().OtherClients {
		return r
	}
	// A JVM fills whatever heap it is given. If it leaks, it logs a fatal error.
	if limit == history.LimitMemory && logsHeap(s.Run) {
		r.Words += fmt.Sprintf(": it used %d %s", used, kind.unit)
		return r
	}
	elapsed := max(0, line.Time-samples[0].time)
	part := float64(elapsed) / float64(max(1, load.Length))
	load.Segments, load.Bytes, load.Length = int64(part*float64(load.Segments)), int64(part*float64(load.Bytes)), elapsed
	explained := int64(limitMargin * float64(kind.used(samples[0].NodeMetric)+kind.load(load)))
	r.Overuse = used > explained
	r.Words += fmt.Sprintf(": it used %d %s, and the load explains up to %d", used, kind.unit, explained)
	return r
}

// LimitAt is the limit that a node had reached when it failed. Of several, one that it overused
// counts.
func (s *Shared) LimitAt(node int32, at int64) (r LimitReached, found bool) {
	for _, line := range s.limits.lines {
		if w := nearLimit(line); line.Body.(*history.LogLine).Of == node && w.From <= at && at <= w.To && !r.Overuse {
			r, found = s.reached(line), true
		}
	}
	return r, found
}

// DeadlyLimit is the first limit at which a node crashed.
func (s *Shared) DeadlyLimit() (LimitReached, bool) {
	i := slices.IndexFunc(s.limits.lines, s.limits.deadly)
	if i < 0 {
		return LimitReached{}, false
	}
	return s.reached(s.limits.lines[i]), true
}

// SurvivedOveruse is the first limit that a node has overused and outlived. No crash names it.
func (s *Shared) SurvivedOveruse() (LimitReached, bool) {
	if i := slices.IndexFunc(s.limits.lines, func(line *history.Event) bool { return !s.limits.deadly(line) && s.reached(line).Overuse }); i >= 0 {
		return s.reached(s.limits.lines[i]), true
	}
	return LimitReached{}, false
}

func (r *limitRecords) deadly(line *history.Event) bool {
	w := nearLimit(line)
	return slices.ContainsFunc(r.ends[line.Body.(*history.LogLine).Of], func(at int64) bool { return w.From <= at && at <= w.To })
}

// findLimit covers the crash of a node at a limit that it did not overuse. It covers what the
// cluster fails to do meanwhile, and from such a crash on.
func (s *Shared) findLimit(a *Anomaly) (Grounds, bool) {
	for _, line := range s.limits.lines {
		node, w := line.Body.(*history.LogLine).Of, nearLimit(line)
		crash := a.Kind == KindExit || a.Kind == KindFatal || a.Kind == KindPanic
		if !crash && s.limits.deadly(line) {
			w.To = Never
		}
		if max(a.Time, a.During.To) < w.From || cmp.Or(a.During.From, a.Time) > w.To || crash && !slices.Contains(a.Nodes, node) {
			continue
		}
		at := line.Time
		if crash {
			at = a.Time
		}
		if r, _ := s.LimitAt(node, at); !r.Overuse {
			return Grounds{Place: fmt.Sprintf("n%d", node), Window: w, Why: r.Words + "; " + r.Remedy}, true
		}
	}
	return Grounds{}, false
}
