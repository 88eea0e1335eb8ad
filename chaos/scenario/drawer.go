package scenario

import (
	"fmt"
	"slices"
	"time"

	"soak/chaos"
	"soak/history"
	"soak/workloads/gen"
)

// Policy says what a Drawer may draw. A mix, a simulated campaign and a campaign on a real server
// each have their own.
type Policy struct {
	Kinds   []string // of faults; without chaos.Kill no group is aimed at a moment
	Targets []string // of a fault of some nodes; one that stands twice is drawn twice as often

	// Simulated seeds have many short faults, which a real node would not always confirm. They take
	// all their times from the table of kinds.
	Simulated bool
	// By and Every are the ranges of these fields in other runs.
	By, Every Delay
	// Factors are how many times slower a node may get.
	Factors []int64
	// Requests are the types that faults may hit; nil: those that the load sends all the time.
	Requests []history.Request

	// Server is a profile's, of which Logged and MetadataLog count; nil: the reference broker.
	Server *history.Server
	// Only limits the transitions; nil: all that the server shows.
	Only []history.Transition
	// Tearable says that the server is known to have only the older transaction protocol.
	Tearable bool
	// Watched faults of disks wait for a call, which the server need not make in time.
	Watched bool
}

// Targets of a Policy that each fault turns into one of its own.
const (
	SomeNode   = "some node"
	SomePair   = "some pair"   // with it, kinds that are HarderOnAll also hit all nodes
	SomeLeader = "some leader" // of a busy partition
)

// Drawer draws faults from their rows in the table of kinds, and groups of them. The times of a
// group count from 0. Its first fault waits for a healthy cluster, and the others overlap it.
//
//	d := s.NewDrawer(r, scenario.Policy{Kinds: chaos.Simple(), Server: server})
//	end := d.Lay(at, d.Fill(time.Minute, time.Minute, d.Transition)...)
type Drawer struct {
	*gen.Rand
	Policy
	s *Scenario

	provocations []provocation // whose turn is still to come
	aims         []aim         // the same
}

// NewDrawer returns a Drawer for the scenario's topics, load and time-outs.
func (s *Scenario) NewDrawer(r *gen.Rand, p Policy) *Drawer { return &Drawer{Rand: r, Policy: p, s: s} }

// Fault draws the target and the parameters of a fault that lasts so long.
func (d *Drawer) Fault(kind string, lasts time.Duration, brief bool) Fault {
	k := chaos.KindOf(kind)
	f := Fault{Kind: kind, Target: d.target(k), For: Fixed(lasts), Brief: brief}
	if k.Class == chaos.Shifting && !d.Simulated {
		f.drawStep(d.Rand)
		f.Target = gen.Pick(d, f.Target, TargetAll) // so that it meets every coordinator
		// Only the run shows whether the server ignores it.
		f.Optional = f.Optional || len(d.Kinds) > 1
		return f
	}
	f.Optional = d.Watched && f.waitsForCall()
	mayHoldRequests := d.Simulated || !d.s.Tears(d.Tearable)
	f.Clients = k.TakesClients() && d.OneIn(3) && mayHoldRequests
	for _, field := range k.Fields {
		d.parameter(&f, field)
	}
	return f
}

// parameter draws the value of a field. Those that the table gives no values for stay unset.
func (d *Drawer) parameter(f *Fault, field chaos.Field) {
	sign := 1
	if field.Signs != nil {
		sign = gen.Pick(d, field.Signs...)
	}
	switch {
	case field.Name == "request" && f.OfRequests():
		f.Request = gen.Pick(d, d.requests(f.Kind)...)
	case field.Name == "way":
		f.Way = gen.Pick(d, ways...)
	case field.Name == "files" && !field.Optional:
		f.Files = gen.Pick(d, fileClasses...)
	case field.Name == "every" && field.High > 0:
		f.Every = d.every(*f, field)
	case field.Name == "by" && field.High > 0:
		f.By = time.Duration(sign) * d.by(*f, field)
	case field.Name == "jitter" && f.OfRequests(): // some come within the client's next transaction
		f.Jitter = gen.Pick(d, 0, f.By, time.Second)
	case field.Name == "jitter":
		f.Jitter = gen.Pick(d, 0, f.By/4, f.By/2).Truncate(time.Microsecond)
	case field.Name == "ppm":
		f.PPM = int64(sign * gen.Pick(d, field.Some...))
	case field.Name == "factor":
		f.Factor = gen.Pick(d, d.Factors...)
	case field.Name == "bytes_per_second": // less than the load, so that data has to wait
		p := d.s.Workloads.Produce
		f.BytesPerSecond = int64(max(1000, p.Rate*p.ValueBytes/d.Between(8, 16)))
	}
}

func (d *Drawer) requests(kind string) []history.Request {
	if d.Requests != nil {
		return d.Requests
	}
	return d.s.steadyRequests(kind)
}

// every draws how often a fault repeats its step. On real nodes it has time for three.
func (d *Drawer) every(f Fault, field chaos.Field) time.Duration {
	switch {
	case !d.Simulated:
		return d.Millis(d.Every.Low, min(d.Every.High, f.For.Fixed/3))
	case f.OfRequests() && d.OneIn(4):
		return 0 // it hits each request
	}
	return d.Scaled(field.Low, field.High)
}

// by draws a delay. A late request counts only if a node answers it while the fault lasts.
func (d *Drawer) by(f Fault, field chaos.Field) time.Duration {
	switch {
	case f.OfRequests() && d.Simulated:
		return d.Scaled(field.Low, min(field.High, f.For.Fixed))
	case f.OfRequests():
		return d.Scaled(field.Low, min(field.High, f.For.Fixed/2))
	case d.Simulated:
		return d.Scaled(field.Low, field.High)
	}
	return d.Millis(d.By.Low, d.By.High)
}

// target keeps a fault that takes acknowledged data to one node. Otherwise nothing would be
// guaranteed, and the run would show nothing.
func (d *Drawer) target(k chaos.Kind) string {
	takesData := k.ErasesDisk() || (k.LosesUnsynced && d.s.Flush == FlushNone)
	mayHitSeveral := slices.Contains(d.Targets, SomePair) && !takesData
	switch {
	case k.Targets == chaos.Clients:
		return d.client()
	case k.Targets == chaos.Pair:
		return NodesTarget(d.Nodes(2))
	case k.Targets == chaos.UsuallyAll && mayHitSeveral && !k.SparesNodes():
		return gen.Pick(d, TargetAll, TargetAll, NodesTarget(d.Nodes(2)))
	case !OfSomeNodes(k), k.HarderOnAll && mayHitSeveral && d.OneIn(4):
		return TargetAll
	}
	failsOver := d.s.Controllers == 0 || (d.s.Controllers >= fullNodes && k.HitsControllers)
	switch target := gen.Pick(d, d.Targets...); {
	case target == SomePair && mayHitSeveral:
		return NodesTarget(d.Nodes(2))
	case target == SomePair, target == SomeNode:
		return d.Node()
	case target == SomeLeader:
		return d.Leader()
	case target == TargetRaftLeader && !failsOver:
		return TargetPartitionLeader
	default:
		return target
	}
}

// OfSomeNodes reports whether a kind of fault leaves the choice of its nodes open.
func OfSomeNodes(k chaos.Kind) bool { return k.Targets == chaos.SomeNodes || k.Targets == chaos.NotAll }

// Nodes draws so many, in ascending order.
func (d *Drawer) Nodes(count int) (ids []int32) {
	for _, i := range d.Perm(d.s.Nodes)[:min(count, d.s.Nodes)] {
		ids = append(ids, int32(i+1))
	}
	slices.Sort(ids)
	return ids
}

// Node draws a target that names one node.
func (d *Drawer) Node() string { return NodesTarget(d.Nodes(1)) }

// Leader draws the leader of a partition: if possible, of a busy one with followers.
func (d *Drawer) Leader() string {
	busy := slices.DeleteFunc(slices.Clone(d.s.Topics), func(t Topic) bool { return t.Idle > 0 || t.Replication < 2 })
	if len(busy) == 0 {
		busy = d.s.Topics[:1]
	}
	return d.leaderIn(busy)
}

func (d *Drawer) leaderIn(topics []Topic) string {
	topic := gen.Pick(d, topics...)
	return fmt.Sprintf("leader(%s-%d)", topic.Name, d.Intn(int(topic.Partitions)))
}

// client draws a client, or all of them.
func (d *Drawer) client() string {
	w := d.s.Workloads
	who := []string{gen.AllClients}
	add := func(name string, count int) {
		if count > 0 {
			who = append(who, fmt.Sprintf("%s-%d", name, d.Between(1, count)))
		}
	}
	add(gen.ProducerClient, w.Produce.Producers)
	add(gen.MetadataClient, w.Metadata.Clients)
	add(gen.ConsumerClient, w.Consume.Readers)
	if w.Autocreate.PerMinute > 0 {
		who = append(who, gen.AutocreateClient)
	}
	return gen.Pick(d, who...)
}

// takeTurn draws one of those that are left, so that each comes once before any comes again.
func takeTurn[T any](r *gen.Rand, left *[]T, all []T) T {
	if len(*left) == 0 {
		*left = slices.Clone(all)
	}
	i := r.Intn(len(*left))
	next := (*left)[i]
	*left = slices.Delete(*left, i, i+1)
	return next
}

// Length estimates how long a group takes until the cluster is healthy again. The run loop waits
// for that, so a guess that is too short only makes the run longer than its scenario says.
func (d *Drawer) Length(group []Fault) (length time.Duration) {
	pace := d.pace()
	for i, f := range group {
		begins, recovery := f.At.Fixed, pace.step
		if chaos.KindOf(f.Kind).Restarts() {
			recovery = pace.start
		}
		switch {
		case f.holds(): // most end within the other faults
			length = max(length, begins+f.For.Fixed)
			continue
		case f.When != "" && i == 0: // nothing provokes its transition
			begins += 2 * pace.away
		case f.When != "": // mostly in the recovery from the faults before it
			begins = max(begins, length-pace.start/2) + f.After.High
		case f.Follows: // it waits for a message
			begins = max(begins+pace.step, length-pace.start/2)
		}
		length = max(length, begins+d.s.Window(f, false)+max(recovery, d.s.ElectionInterval/2))
	}
	return length.Round(time.Millisecond)
}

// Fill draws groups until they take up the room, and drops those that do not fit. The first one
// may take longer, up to most.
func (d *Drawer) Fill(room, most time.Duration, next func() []Fault) (groups [][]Fault) {
	const mostMisfits = 8 // a few more tries fill the end with short groups
	var filled time.Duration
	for misfits, limit := 0, most; misfits < mostMisfits && filled < limit; {
		group := next()
		if group == nil || filled+d.Length(group) > limit {
			misfits++
			continue
		}
		groups = append(groups, group)
		filled += d.Length(group)
		limit = min(room, most)
	}
	return groups
}

// Lay adds groups to the schedule, one after the other, and returns when the last one is over.
func (d *Drawer) Lay(at time.Duration, groups ...[]Fault) time.Duration {
	for _, group := range groups {
		for _, f := range group {
			f.At = Fixed(at + f.At.Fixed)
			d.s.Faults = append(d.s.Faults, f)
		}
		at += d.Length(group)
	}
	return at
}

// Beside has a fault that harms no node begin some time before a group, and last until the group's
// faults are healed. It begins in a healthy cluster, where it is sure to be confirmed.
func (d *Drawer) Beside(f Fault, lead time.Duration, group []Fault) []Fault {
	f.At = group[0].At
	out := []Fault{f}
	for _, later := range group {
		later.At, later.Overlap = Fixed(later.At.Fixed+lead), true
		out[0].For = Fixed(max(out[0].For.Fixed, later.At.Fixed-f.At.Fixed+d.s.Window(later, true)))
		out = append(out, later)
	}
	return out
}

// SortFaults orders the schedule by time. Faults of one instant keep their order.
func (s *Scenario) SortFaults() { s.Faults = s.byTime() }

// KindsWhere returns those of the kinds whose row passes a test.
func KindsWhere(kinds []string, passes func(chaos.Kind) bool) []string {
	return slices.DeleteFunc(slices.Clone(kinds), func(kind string) bool { return !passes(chaos.KindOf(kind)) })
}
