package scenario

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"soak/chaos"
	"soak/history"
	"soak/internal/input/yamlfile"
	"soak/internal/text/nearest"
	"soak/workloads/gen"
)

// Mix is a schedule that the run's seed draws: the load's time is cut into periods, and each gets
// its own faults, which are healed within it. Drawn turns it into explicit faults, so that what was
// run can be read, edited and run again.
type Mix struct {
	Period Span     // length of a period; 15 to 30 s is enough for faults and recovery
	Quiet  int      // one period in so many has no fault; 0: none is quiet
	Most   int      // faults of one period, at most
	Kinds  []string // what is drawn from
	Aimed  int      // one busy period in so many kills a leader in a moment that matters (see Aim); 0: none

	// Lasting is how long the only fault of every third busy period lasts: longer than what waits for a
	// node that is away. 0: there are no such periods.
	Lasting time.Duration

	// Of the other busy periods, one in so many has faults that are aimed at transitions (see
	// AimAtTransitions); 0: none. Only limits the transitions; nil: all that the server shows.
	Transitions int
	Only        []history.Transition

	// Server is a profile's, once Watching has named it; nil: the reference broker.
	Server *history.Server

	// Moves says that the server may move replicas, so reassign is drawn if Kinds has it. Outside
	// sets it.
	Moves bool

	// Watched says that faults of disks wait for a call of a profile's server. Outside sets it.
	Watched bool

	// LeakRounds is how many network faults follow the periods, with no restart between them.
	LeakRounds int
}

// Bounds of a mix.
const (
	maxMixFaults = 8
	maxMixSteps  = 100_000 // of a drawn schedule
)

// mixSalt keeps the draw apart from the run's other random choices.
const mixSalt = 0x6d69785f76310000 // "mix_v1"

// transitionSalt does so for the groups that are aimed at transitions.
const transitionSalt = 0x7472616e735f7631 // "trans_v1"

func (m *Mix) fields(o *yamlfile.Object) {
	o.Flow = true
	yamlfile.Value(o, "period", &m.Period, Span{}, parseSpan)
	yamlfile.Number(o, "quiet", &m.Quiet, 4, 0, 1000)
	yamlfile.Number(o, "most", &m.Most, 2, 1, maxMixFaults)
	yamlfile.Values(o, "kinds", &m.Kinds, func(kind string) (string, error) {
		if slices.Contains(mixables(), kind) {
			return kind, nil
		}
		hint := "kinds: " + strings.Join(mixables(), ", ")
		if near := nearest.Word(kind, mixables()); near != "" {
			hint = fmt.Sprintf("did you mean %q?", near)
		}
		return "", &Error{Msg: fmt.Sprintf("%q cannot be drawn", kind), Hint: hint}
	})
	yamlfile.Number(o, "aimed", &m.Aimed, 0, 0, 1000)
	o.Duration("lasting", &m.Lasting, 0, 0, time.Hour)
	yamlfile.Number(o, "leak_rounds", &m.LeakRounds, 0, 0, maxLeakRounds)
	yamlfile.Number(o, "transitions", &m.Transitions, 0, 0, 1000)
	yamlfile.Values(o, "only", &m.Only, parseTransition)
	switch {
	case m.Period == Span{}:
		o.Fail("period", "period: 10 intervals", "period is missing")
	case len(m.Kinds) == 0:
		o.Fail("kinds", "kinds: [kill, pause, partition]", "kinds is missing: there would be nothing to draw")
	case len(m.ownKinds()) == 0:
		o.Fail("kinds", "add kill to kinds", "kinds: late messages come only beside other faults")
	case m.Quiet == 1:
		o.Fail("quiet", "quiet: 4 leaves one period in four quiet; without faults at all, leave mix out", "quiet: 1 would leave every period quiet")
	case m.Aimed > 0 && !slices.Contains(m.Kinds, chaos.Kill):
		o.Fail("aimed", "add kill to kinds", "aimed: leaders are to be killed, and kinds has no kill")
	case m.Transitions > 0 && !slices.Contains(m.Kinds, chaos.Kill):
		o.Fail("transitions", "add kill to kinds", "transitions: nodes are to be killed in them, and kinds has no kill")
	case m.Transitions == 0 && len(m.Only) > 0:
		o.Fail("only", "transitions: 1", "only limits the transitions, and the mix aims at none")
	case m.LeakRounds > 0 && !slices.Contains(m.Kinds, chaos.Partition):
		o.Fail("leak_rounds", "add partition to kinds", "leak_rounds: each is a network partition, and kinds has no partition")
	}
}

// mixable reports whether a kind can be drawn: the user need not choose its clients, files,
// rates of clocks or releases, and it takes no extra of a profile.
func mixable(kind string) bool {
	k := chaos.KindOf(kind)
	return k.Class != 0 && !k.ByHand() && k.Release == chaos.SameRelease && !k.Needs.Any(chaos.SecondLogDir|chaos.FeatureLevels) &&
		!chaos.Does(kind, chaos.Crashing, chaos.Rotting) && kind != chaos.ClockRate
}

func mixables() []string {
	return slices.DeleteFunc(chaos.KindNames(), func(kind string) bool { return !mixable(kind) })
}

// checkMix refuses faults of requests that would have nothing to hit.
func (s *Scenario) checkMix(o *yamlfile.Object) {
	for _, kind := range s.Mix.Kinds {
		if chaos.Does(kind, chaos.Intercepting) && len(s.steadyRequests(kind)) == 0 {
			o.Fail("mix", "add produce: {} to the workloads", "mix: %s: the load has no requests for it to hit", kind)
		}
	}
}

func nodesTarget(a, b int) string { return fmt.Sprintf("n%d+n%d", a, b) }

// Load is how long faults can be drawn for: the run's duration, or its intervals.
func (s *Scenario) load() time.Duration {
	if s.Duration > 0 {
		return s.Duration
	}
	return time.Duration(s.Intervals) * s.ElectionInterval
}

// Drawn returns the scenario with its mix turned into explicit faults, which the seed draws.
// Written faults stay. What Draw asks for gets its values, for the reference broker.
//
// The last third of each period has no faults, so that the cluster is healthy when the next begins.
// Half of the faults outlast session + interval, so that the election service meets them; the
// others are brief. In a third of the periods with several faults, they overlap. Each kind comes
// once before any comes again, so that a short run meets them all. Every second period begins with
// a fault on the raft leader, if its kind has a choice.
//
// Aimed periods are an exception to all this: they have the faults of one moment (see Aim), each of which has its turn as kinds have.
func (s *Scenario) Drawn(seed uint64) *Scenario {
	c := s.clone()
	c.drawSettings(seed)
	m := c.Mix
	c.Mix = Mix{}
	if len(m.Kinds) == 0 {
		return c
	}
	moving := m.Moves && m.MovesBeside()
	whole := m
	m.Kinds = m.ownKinds()
	if len(m.Kinds) == 0 { // the server has only faults that come beside others
		return c
	}
	least := s.longFault() * 3 / 2
	if m.Aimed > 0 {
		least = s.longFault() * 7 / 2 // the death of a leader follows on another fault
	}
	d := &mixer{Rand: gen.NewRand(seed ^ mixSalt), s: c, m: m, period: max(m.Period.In(s.ElectionInterval), least)}
	d.provoker = c.AimAtTransitions(gen.NewRand(seed^transitionSalt), Aiming{Kinds: m.Kinds, Server: m.Server, Only: m.Only})
	quiet := 0 // which of the next periods, for each round of m.Quiet
	first := time.Duration(s.Steady) * s.ElectionInterval
	for i, at := 0, first+s.ElectionInterval/4; at+d.period <= s.drawnFor(m) && len(c.Faults) < maxMixSteps; i++ {
		if m.Quiet > 1 && i%m.Quiet == 0 {
			quiet = i + d.Intn(m.Quiet)
		}
		if m.Quiet > 1 && i == quiet {
			at += d.period
			continue
		}
		at += d.fill(at)
	}
	if written := len(s.Faults); moving {
		c.Faults = slices.Concat(c.Faults[:written], c.withMoves(c.Faults[written:], seed))
	}
	if written := len(s.Faults); slices.ContainsFunc(whole.Kinds, holds) {
		c.Faults = slices.Concat(c.Faults[:written], c.withLateMessages(c.Faults[written:], whole, seed))
	}
	c.addLeakRounds(m)
	c.LeftOut = s.lacking(seed, c)
	slices.SortStableFunc(c.Faults, func(a, b Fault) int {
		return int(a.At.In(s.ElectionInterval)/time.Millisecond - b.At.In(s.ElectionInterval)/time.Millisecond)
	})
	return c
}

// longFault is the length from which on a fault surely meets a check of the election service.
func (s *Scenario) longFault() time.Duration {
	return max(s.SessionTimeout+s.ElectionInterval+windowSlack, leaderWindow)
}

// mixer draws the periods of a mix one after the other.
type mixer struct {
	*gen.Rand
	s      *Scenario
	m      Mix
	period time.Duration
	bag    []string // kinds whose turn is still to come
	aims   []aim    // moments whose turn is still to come
	busy   int      // periods that have faults, so far

	provoker *Provoker
	others   int // busy periods that were neither lasting nor aimed
}

func (d *mixer) kind() string {
	if len(d.bag) == 0 {
		d.bag = slices.Clone(d.m.Kinds)
	}
	i := d.Intn(len(d.bag))
	kind := d.bag[i]
	d.bag = slices.Delete(d.bag, i, i+1)
	return kind
}

// millis draws a time between low and high in whole milliseconds.
func (d *mixer) millis(low, high time.Duration) time.Duration {
	return millis(d.Rand, low, high)
}

// fill draws the faults of the period that begins at an instant, and returns how long it is. They are
// over by two thirds of it.
func (d *mixer) fill(at time.Duration) time.Duration {
	leader := d.busy%2 == 0
	d.busy++
	if whole := d.m.Lasting * 3 / 2; whole > 0 && d.busy%3 == 0 && at+whole <= d.s.drawnFor(d.m) {
		if f, can := d.lasting(at); can {
			d.s.Faults = append(d.s.Faults, f)
			return whole
		}
	}
	if d.m.Aimed > 0 && d.busy%d.m.Aimed == 0 {
		d.s.Faults = append(d.s.Faults, d.strike(at+d.millis(0, time.Second))...)
		return d.period
	}
	if d.others++; d.m.Transitions > 0 && d.others%d.m.Transitions == 0 {
		if takes := d.provoke(at); takes > 0 {
			return takes
		}
	}
	long := d.s.longFault()
	room := d.period * 2 / 3
	count := min(1+d.Intn(d.m.Most), max(1, int(room/long))) // each may last long
	overlap := count > 1 && d.Intn(3) == 0
	share := room / time.Duration(count)
	for i := range count {
		f := Fault{Kind: d.kind(), At: Fixed(at + share*time.Duration(i) + d.millis(0, share/4)), Overlap: overlap && i > 0}
		f.For = Fixed(d.millis(share/4, share*2/3))
		if d.Intn(2) == 0 || i == 0 && leader {
			f.For = Fixed(max(f.For.Fixed, long))
		}
		if f.For.Fixed < long {
			f.Brief = true
		}
		f.Overlap = f.Overlap && !restartsAll(f.Kind) && !restartsAll(d.s.Faults[len(d.s.Faults)-1].Kind)
		if f.Overlap {
			// It begins in the middle of the one before it, and both are healed by the end of the period.
			f.At = Fixed(d.s.Faults[len(d.s.Faults)-1].At.Fixed + d.millis(200*time.Millisecond, time.Second))
			f.Brief, f.For = true, Fixed(d.millis(share/4, share*2/3))
		}
		d.aim(&f, leader && i == 0)
		d.s.Faults = append(d.s.Faults, f)
	}
	return d.period
}

// lasting draws a fault that takes one node away for long, if the mix has such a kind.
func (d *mixer) lasting(at time.Duration) (f Fault, can bool) {
	kinds := slices.DeleteFunc(slices.Clone(d.m.Kinds), func(kind string) bool {
		return !slices.Contains(chaos.Simple(), kind)
	})
	if len(kinds) == 0 {
		return f, false
	}
	f = Fault{Kind: kinds[d.Intn(len(kinds))], At: Fixed(at), For: Fixed(d.m.Lasting)}
	d.aim(&f, d.Intn(2) == 0)
	return f, true
}

// restartsAll reports whether a fault restarts every node. Beside it others cannot be: a container loses its link faults with a restart, and a node that
// is down has no connections to reset.
func restartsAll(kind string) bool { return kind == chaos.RestartAll || kind == chaos.Rolling }

// strike draws the faults of the next moment that the scenario has.
func (d *mixer) strike(at time.Duration) []Fault {
	a := &aimer{Rand: d.Rand, s: d.s, kinds: d.m.Kinds, at: at}
	for range 2 * len(mixAims()) { // the rest of one round, and another one
		if len(d.aims) == 0 {
			d.aims = mixAims()
		}
		i := d.Intn(len(d.aims))
		next := d.aims[i]
		d.aims = slices.Delete(d.aims, i, i+1)
		if faults := next.draw(a); len(faults) > 0 {
			return faults
		}
	}
	return nil
}

// aim gives a fault its target and what else its kind needs.
func (d *mixer) aim(f *Fault, leader bool) {
	roles := []string{TargetRaftLeader, TargetPartitionLeader, TargetFollower, TargetFollower}
	f.Target = roles[d.Intn(len(roles))]
	if leader {
		f.Target = TargetRaftLeader
	}
	switch k := chaos.KindOf(f.Kind); {
	case k.Targets == chaos.OnlyAll || k.Targets == chaos.UsuallyAll:
		f.Target = TargetAll
	case k.Targets == chaos.Pair:
		a, b := 1+d.Intn(d.s.Nodes), 1+d.Intn(d.s.Nodes-1)
		if b >= a {
			b++
		}
		f.Target = nodesTarget(min(a, b), max(a, b))
	case k.Class == chaos.Cutting && k.TakesClients():
		f.Clients = d.Intn(3) == 0
	}
	if f.Kind == chaos.ClockJump {
		if f.DrawStep(d.Rand); d.Intn(2) == 0 { // so that it meets every coordinator
			f.Target = TargetAll
		}
		f.Optional = f.Optional || len(d.m.Kinds) > 1 // only the run shows whether the server ignores it
		return
	}
	// A profile's server need not make the call in time.
	f.Optional = f.Optional || d.m.Watched && f.waitsForCall()
	for _, field := range chaos.KindOf(f.Kind).Fields {
		switch field.Name {
		case "request":
			from := d.s.steadyRequests(f.Kind)
			f.Request = from[d.Intn(len(from))]
		case "jitter":
			if f.OfRequests() { // some come within the client's next transaction, or after a rebalance
				f.Jitter = d.millis(0, 3*time.Second)
			}
		case "way":
			f.Way = ways[d.Intn(len(ways))]
		case "every":
			f.Every = d.millis(200*time.Millisecond, max(300*time.Millisecond, min(2*time.Second, f.For.Fixed/3))) // it comes more than once
		case "factor":
			f.Factor = int64(5 * (1 + d.Intn(10)))
		case "by":
			f.By = d.millis(20*time.Millisecond, 400*time.Millisecond)
		case "ppm":
			f.PPM = int64(20_000 * (1 + d.Intn(10)))
		case "bytes_per_second":
			f.BytesPerSecond = int64(20_000 * (1 + d.Intn(10)))
		}
	}
}
