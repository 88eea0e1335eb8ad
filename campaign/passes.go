package campaign

import (
	"math/bits"
	"slices"
	"time"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/servers"
)

// change makes a copy of the best plan smaller.
type change = func(c *scenario.Scenario)

// pass gives the changes of one kind, the best first. Once one of them is taken, it is asked again.
type pass struct {
	name    string
	changes func(*shrinker) []change
}

// passes in the order that makes later runs short: first what takes time away.
var passes = []pass{
	{"cut the tail", cutTail},
	{"fewer faults", fewerFaults},
	{"no core", noCore},
	{"one alone", alone},
	{"fewer nodes", fewerNodes},
	{"few together", fewTogether},
	{"one instead", oneInstead},
	{"no noise", noNoise},
	{"less coordination", lessCoordination},
	{"less load", lessLoad},
	{"earlier and shorter", shorter},
	{"plain faults", plain},
	{"softer faults", softer},
	{"round times", rounder},
}

// cutTail ends the run soon after the failure, or takes halves of what is behind the last fault.
func cutTail(s *shrinker) []change {
	length, interval := s.length(), s.best.ElectionInterval
	ends := []time.Duration{
		s.failed() + 200*time.Millisecond, s.failed() + interval, s.last() + time.Second, s.last() + 2*interval, s.last() + 5*interval,
		length / 2, length * 3 / 4,
	}
	slices.Sort(ends)
	var out []change
	for _, d := range ends {
		d = (d + 99*time.Millisecond).Truncate(100 * time.Millisecond)
		if d < 200*time.Millisecond || s.best.Duration != 0 && d >= length {
			continue
		}
		out = append(out, func(c *scenario.Scenario) {
			c.Duration, c.Intervals, c.Steady = d, 0, 0
			c.Faults = slices.DeleteFunc(c.Faults, func(f scenario.Fault) bool { return f.At.In(c.ElectionInterval) >= d })
		})
	}
	return out
}

// length is how long faults and load may go on.
func (s *shrinker) length() time.Duration {
	if s.best.Duration > 0 {
		return s.best.Duration
	}
	return s.best.Expected()
}

// failed is when the run failed, counted from its beginning: at least as long as from the end of
// start.
func (s *shrinker) failed() time.Duration {
	if s.fail.At == 0 {
		return s.length()
	}
	return time.Duration(s.fail.At)
}

// last is when the last fault is healed.
func (s *shrinker) last() time.Duration { return s.best.ScheduleLength() }

// fewerFaults is Zeller's ddmin: halves, then quarters, and so on down to single faults, are taken
// away.
func fewerFaults(s *shrinker) []change {
	n := len(s.best.Faults)
	var out []change
	for size := n; size >= 1; size /= 2 {
		for from := n; from > 0; from -= size { // the last first: what comes after the failure is surely not needed
			low := max(0, from-size)
			out = append(out, func(c *scenario.Scenario) { c.Faults = slices.Delete(c.Faults, low, from) })
		}
	}
	return out
}

// noCore drops the liveness phase, or breaks the others in the plainest way.
func noCore(s *shrinker) []change {
	if !s.best.Liveness.On() {
		return nil
	}
	out := []change{func(c *scenario.Scenario) { c.Liveness = scenario.Liveness{} }}
	if s.best.Liveness.Others != chaos.Kill {
		out = append(out, func(c *scenario.Scenario) { c.Liveness.Others = chaos.Kill })
	}
	return out
}

// coreOf is a liveness phase for fewer nodes: what is left of its core, with others to make it a
// majority.
func coreOf(l scenario.Liveness, nodes int) scenario.Liveness {
	if !l.On() {
		return l
	}
	core := slices.DeleteFunc(slices.Clone(l.Core), func(id int32) bool { return int(id) > nodes })
	core = core[:min(len(core), nodes-1)]
	for id := int32(1); 2*len(core) <= nodes; id++ {
		if !slices.Contains(core, id) {
			core = append(core, id)
		}
	}
	slices.Sort(core)
	l.Core = core
	return l
}

// alone tries single faults that choose their node by its role. The fault before may only have made
// that node a leader.
func alone(s *shrinker) []change {
	if len(s.best.Faults) < 2 {
		return nil
	}
	var out []change
	for _, f := range s.best.Faults {
		f.Nodes, f.Role, f.Waited = nil, "", 0
		out = append(out, func(c *scenario.Scenario) { c.Faults = []scenario.Fault{f} })
	}
	return out
}

// fewTogether tries every two and three of the few faults that are left, as they stand and with
// nodes chosen by role. No single fault may be removable because the schedule fails in two ways.
func fewTogether(s *shrinker) []change {
	n := len(s.best.Faults)
	if n < 3 || n > 10 {
		return nil
	}
	var out []change
	keep := func(set uint, pinned bool) {
		out = append(out, func(c *scenario.Scenario) {
			var few []scenario.Fault
			for i, f := range c.Faults {
				if !pinned {
					f.Nodes, f.Role = nil, ""
				}
				if set>>i&1 == 1 {
					few = append(few, f)
				}
			}
			c.Faults = few
		})
	}
	for size := 2; size <= 3 && size < n; size++ {
		for set := range uint(1) << n {
			if bits.OnesCount(set) == size {
				keep(set, true)
				keep(set, false)
			}
		}
	}
	return out
}

// oneInstead tries one long fault instead of several: each kind that all drivers can inject, on
// each role, at the time of the first fault or soon after the start. Several faults often only part
// a leader from the others, which one long fault does as well. With a minimum ISR of 2 that is
// harder, so it also tries topics for which one replica suffices.
func oneInstead(s *shrinker) []change {
	if len(s.best.Faults) < 2 {
		return nil
	}
	c := s.best
	begin := min(c.Faults[0].At.In(c.ElectionInterval), 2*time.Second)
	targets := []string{scenario.TargetRaftLeader, scenario.TargetPartitionLeader, scenario.TargetFollower}
	for _, f := range c.Faults {
		if !slices.Contains(targets, f.Target) && f.AimedAt() == "" {
			targets = append(targets, f.Target)
		}
	}
	var out []change
	for _, replicas := range []int16{0, 1} {
		for _, kind := range chaos.Simple() {
			for _, target := range targets {
				if chaos.KindOf(kind).Targets == chaos.NotAll && target == scenario.TargetAll {
					continue
				}
				for _, at := range []time.Duration{begin, 2 * c.ElectionInterval} {
					out = append(out, func(c *scenario.Scenario) {
						c.Faults = []scenario.Fault{{Kind: kind, Target: target, At: scenario.Fixed(at), For: scenario.Fixed(2 * c.Window(scenario.Fault{}, true)), Overlap: true}}
						for i := range c.Topics {
							if replicas > 0 {
								c.Topics[i].MinInsyncReplicas = min(replicas, c.Topics[i].Replication)
							}
						}
						if end := c.ScheduleLength() + 2*c.ElectionInterval; c.Duration > 0 && c.Duration < end {
							c.Duration, c.Intervals = end, 0
						}
					})
				}
			}
		}
	}
	return out
}

// fewerNodes has faults on the nodes that are removed choose others by their role, or removes them,
// too.
func fewerNodes(s *shrinker) []change {
	if s.best.Nodes <= 3 {
		return nil
	}
	var out []change
	for _, n := range []int{3, s.best.Nodes - 1} {
		resize := func(c *scenario.Scenario) {
			c.Liveness = coreOf(c.Liveness, n)
			smaller, err := c.Resolve(scenario.Flags{Nodes: n})
			if err != nil {
				smaller = s.best // which was tried already
			}
			*c = *smaller
		}
		out = append(out, resize, func(c *scenario.Scenario) {
			c.Faults = slices.DeleteFunc(c.Faults, func(f scenario.Fault) bool {
				return slices.ContainsFunc(f.Nodes, func(id int32) bool { return int(id) > n })
			})
			resize(c)
		})
	}
	return out
}

// noNoise removes the machine's noise, all at once or one property after the other.
func noNoise(s *shrinker) []change {
	out := []change{func(c *scenario.Scenario) { c.Flush = "" }}
	out = append(out, usualThresholds(s)...)
	if s.best.Sim == (scenario.Sim{}) {
		return out
	}
	out = append(out, func(c *scenario.Scenario) { c.Sim = scenario.Sim{} })
	d := scenario.DefaultSim
	for _, reset := range []func(*scenario.Sim){
		func(m *scenario.Sim) { m.SpikePPM, m.SpikeMax = 0, 0 },
		func(m *scenario.Sim) { m.DropPPM = 0 },
		func(m *scenario.Sim) { m.DuplicatePPM = 0 },
		func(m *scenario.Sim) { m.ReorderPPM = 0 },
		func(m *scenario.Sim) { m.ResetPPM = 0 },
		func(m *scenario.Sim) { m.SlowNode, m.SlowFactor = 0, 1 },
		func(m *scenario.Sim) { m.ClockPPM, m.ClockSkew = 0, 0 },
		func(m *scenario.Sim) { m.LatencyMin, m.LatencyMax = d.LatencyMin, d.LatencyMax },
		func(m *scenario.Sim) { m.SyncMin, m.SyncMax, m.WritePerKiB = d.SyncMin, d.SyncMax, d.WritePerKiB },
		func(m *scenario.Sim) { m.StartTime = d.StartTime },
		func(m *scenario.Sim) { m.SegmentBytes = 0 },
		func(m *scenario.Sim) { m.SnapshotEntries = 0 },
		func(m *scenario.Sim) { m.Readers = d.Readers },
		func(m *scenario.Sim) { m.Wire = false },
		func(m *scenario.Sim) { m.CrashSites = false },
		func(m *scenario.Sim) { m.Forgotten = false },
		func(m *scenario.Sim) { m.Patient = false },
	} {
		out = append(out, func(c *scenario.Scenario) { reset(&c.Sim) })
	}
	return out
}

// usualThresholds gives the broker its own thresholds back, all at once or one after the other.
func usualThresholds(s *shrinker) []change {
	var out []change
	for i, t := range s.best.Thresholds.Each() {
		if *t.Value > 0 {
			out = append(out, func(c *scenario.Scenario) { *c.Thresholds.Each()[i].Value = 0 })
		}
	}
	if len(out) > 1 {
		out = slices.Insert(out, 0, func(c *scenario.Scenario) { c.Thresholds = servers.Thresholds{} })
	}
	return out
}

// lessLoad takes workloads and topics away, or halves them.
func lessLoad(s *shrinker) []change {
	var out []change
	load := func(f func(w *scenario.Workloads)) {
		out = append(out, func(c *scenario.Scenario) {
			less := c.Workloads
			f(&less)
			setLoad(c, less)
		})
	}
	w := s.best.Workloads
	load(func(w *scenario.Workloads) { *w = scenario.Workloads{} })
	load(func(w *scenario.Workloads) { w.Metadata, w.Autocreate = scenario.Metadata{}, scenario.Autocreate{} })
	load(func(w *scenario.Workloads) { w.Produce = scenario.Produce{} })
	load(func(w *scenario.Workloads) { w.Metadata = scenario.Metadata{} })
	load(func(w *scenario.Workloads) { w.Autocreate = scenario.Autocreate{} })
	if w.Consume.Readers > 0 {
		load(func(w *scenario.Workloads) { w.Consume = scenario.Consume{} })
	}
	if n := len(s.best.Topics); n > 1 {
		for i := range n {
			out = append(out, func(c *scenario.Scenario) { c.Topics = slices.Delete(c.Topics, i, i+1) })
		}
	}
	for i := range s.best.Topics {
		for _, p := range []int32{1, s.best.Topics[i].Partitions / 2} {
			if p >= 1 && p < s.best.Topics[i].Partitions {
				out = append(out, func(c *scenario.Scenario) { c.Topics[i].Partitions = p })
			}
		}
	}
	for i, t := range s.best.Topics {
		topic := func(f func(t *scenario.Topic)) {
			out = append(out, func(c *scenario.Scenario) { f(&c.Topics[i]) })
		}
		if int(t.Replication) < s.best.Nodes {
			out = append(out, func(c *scenario.Scenario) { c.Topics[i].Replication = int16(c.Nodes) })
		}
		if t.RetentionWords() != "" {
			topic(func(t *scenario.Topic) { t.Retention, t.RetentionBytes, t.SegmentBytes = 0, 0, 0 })
		}
		if t.Retention > 0 && t.RetentionBytes > 0 {
			topic(func(t *scenario.Topic) { t.Retention = 0 })
			topic(func(t *scenario.Topic) { t.RetentionBytes = 0 })
		}
	}
	if w.Produce.Producers > 1 {
		load(func(w *scenario.Workloads) { w.Produce.Producers = 1 })
	}
	if w.Produce.Rate > 4*max(1, w.Produce.Batch) {
		load(func(w *scenario.Workloads) { w.Produce.Rate /= 2 })
	}
	if w.Metadata.Rate > 1 {
		load(func(w *scenario.Workloads) { w.Metadata.Rate /= 2 })
	}
	if w.Metadata.Clients > 1 {
		load(func(w *scenario.Workloads) { w.Metadata.Clients-- })
	}
	return out
}

// shorter begins the schedule earlier, and brings the faults closer together.
func shorter(s *shrinker) []change {
	var out []change
	interval := s.best.ElectionInterval
	for i := range s.best.Faults {
		at := s.best.Faults[i].At.In(interval)
		previous := time.Duration(0)
		if i > 0 {
			previous = s.best.Faults[i-1].At.In(interval)
		}
		for _, by := range []time.Duration{(at - previous) * 3 / 4, (at - previous) / 2, (at - previous) / 4} {
			if by < 250*time.Millisecond {
				continue
			}
			out = append(out, func(c *scenario.Scenario) {
				for k := i; k < len(c.Faults); k++ {
					c.Faults[k].At = scenario.Fixed(c.Faults[k].At.In(interval) - by)
				}
				if c.Duration > by {
					c.Duration -= by
				}
			})
		}
	}
	return out
}

// plain replaces faults that only the simulator knows by those that every driver can inject.
func plain(s *shrinker) []change {
	var out []change
	simple := chaos.Simple()
	for i, f := range s.best.Faults {
		if chaos.KindOf(f.Kind).RestartsAll() || slices.Contains(simple, f.Kind) {
			continue
		}
		for _, kind := range simple {
			out = append(out, func(c *scenario.Scenario) {
				x := &c.Faults[i]
				x.Kind, x.Parameters, x.Clients = kind, chaos.Parameters{}, x.Clients && chaos.KindOf(kind).TakesClients()
			})
		}
	}
	return out
}

// softer makes single faults shorter and milder.
func softer(s *shrinker) []change {
	var out []change
	fault := func(i int, f func(x *scenario.Fault)) {
		out = append(out, func(c *scenario.Scenario) { f(&c.Faults[i]) })
	}
	for i, f := range s.best.Faults {
		if f.Clients {
			fault(i, func(x *scenario.Fault) { x.Clients = false })
		}
		if f.After.High > 0 {
			fault(i, func(x *scenario.Fault) { x.After, x.Optional = scenario.Delay{}, true })
		}
		if f.KeptFor() != "" {
			fault(i, func(x *scenario.Fault) { x.Until = "" })
		}
		// Group targets, one node less.
		if k := chaos.KindOf(f.Kind); len(f.Nodes) > 1 && !k.RestartsAll() && k.Targets != chaos.Pair {
			for n := range f.Nodes {
				fault(i, func(x *scenario.Fault) {
					x.Nodes = slices.Delete(slices.Clone(x.Nodes), n, n+1)
					x.Target, x.Role = scenario.NodesTarget(slices.Sorted(slices.Values(x.Nodes))), ""
				})
			}
		}
		if lasts := f.For.In(s.best.ElectionInterval); lasts >= 400*time.Millisecond && (f.Brief || lasts > s.best.Window(scenario.Fault{}, false)) {
			fault(i, func(x *scenario.Fault) { x.For = scenario.Fixed(lasts / 2) })
			fault(i, func(x *scenario.Fault) { x.For = scenario.Fixed(lasts * 3 / 4) })
		}
	}
	return out
}

// rounder rounds times to tenths of a second.
func rounder(s *shrinker) []change {
	const tenth = 100 * time.Millisecond
	interval := s.best.ElectionInterval
	var out []change
	odd := func(p scenario.Span) bool { return p.In(interval)%tenth != 0 }
	round := func(p scenario.Span) scenario.Span { return scenario.Fixed(p.In(interval).Round(tenth)) }
	if slices.ContainsFunc(s.best.Faults, func(f scenario.Fault) bool { return odd(f.At) || odd(f.For) }) {
		out = append(out, func(c *scenario.Scenario) {
			for i := range c.Faults {
				c.Faults[i].At, c.Faults[i].For = round(c.Faults[i].At), round(c.Faults[i].For)
			}
		})
	}
	for i, f := range s.best.Faults {
		if odd(f.At) {
			out = append(out, func(c *scenario.Scenario) { c.Faults[i].At = round(f.At) })
		}
		if odd(f.For) && f.For.In(interval) > tenth {
			out = append(out, func(c *scenario.Scenario) { c.Faults[i].For = round(f.For) })
		}
	}
	return out
}
