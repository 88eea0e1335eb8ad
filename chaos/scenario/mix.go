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
	Aimed  int      // one busy period in so many kills a leader in a moment that matters (see Drawer.Death); 0: none

	// Lasting is how long the only fault of every third busy period lasts: longer than what waits for a
	// node that is away. 0: there are no such periods.
	Lasting time.Duration

	// Of the other busy periods, one in so many has faults that are aimed at transitions (see
	// Drawer.Transition); 0: none. Only limits the transitions; nil: all that the server shows.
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
// Aimed periods are an exception to all this: they have the faults of one moment (see Death).
func (s *Scenario) Drawn(seed uint64) *Scenario {
	c := s.clone()
	c.drawSettings(seed)
	m := c.Mix
	c.Mix = Mix{}
	if len(m.ownKinds()) == 0 { // there is no mix, or the server has only faults that come beside others
		return c
	}
	c.newMixer(m, seed).layPeriods()
	c.addLeakRounds(m)
	c.LeftOut = s.lacking(seed, c)
	c.SortFaults()
	return c
}

// longFault is the length from which on a fault surely meets a check of the election service.
func (s *Scenario) longFault() time.Duration {
	return max(s.SessionTimeout+s.ElectionInterval+windowSlack, leaderWindow)
}

// mixer is the policy of a mix. It draws the periods one after the other.
type mixer struct {
	*Drawer
	m      Mix
	period time.Duration
	kinds  []string // whose turn is still to come
	busy   int      // periods that have faults, so far
	others int      // busy periods that were neither lasting nor aimed

	// beside adds moves and late messages. Its stream is its own, so a server without them gets the
	// same other faults from a seed.
	beside   *Drawer
	hasMoved bool
}

func (s *Scenario) newMixer(m Mix, seed uint64) *mixer {
	policy := Policy{
		Kinds: m.ownKinds(), Server: m.Server, Only: m.Only, Watched: m.Watched,
		// The run loop resolves roles to nodes that are free, and that a night does not spare.
		Targets: []string{TargetRaftLeader, TargetPartitionLeader, TargetFollower, TargetFollower},
		By:      Delay{20 * time.Millisecond, 400 * time.Millisecond},
		Every:   Delay{200 * time.Millisecond, 2 * time.Second},
		Factors: []int64{5, 10, 20, 30, 50},
	}
	least := s.longFault() * 3 / 2
	if m.Aimed > 0 {
		least = s.longFault() * 7 / 2 // the death of a leader follows on another fault
	}
	return &mixer{
		Drawer: s.NewDrawer(gen.Stream(seed, "mix"), policy),
		beside: s.NewDrawer(gen.Stream(seed, "beside the mix"), Policy{Kinds: m.Kinds, Server: m.Server}),
		m:      m, period: max(m.Period.In(s.ElectionInterval), least),
	}
}

func (d *mixer) layPeriods() {
	quiet := -1 // which of the next periods, for each round of m.Quiet
	at := time.Duration(d.s.Steady)*d.s.ElectionInterval + d.s.ElectionInterval/4
	end := d.s.drawnFor(d.m)
	for i := 0; at+d.period <= end && len(d.s.Faults) < maxMixSteps; i++ {
		if d.m.Quiet > 1 && i%d.m.Quiet == 0 {
			quiet = i + d.Intn(d.m.Quiet)
		}
		if i == quiet {
			at += d.period
			continue
		}
		at += d.layPeriod(at, end-at)
	}
}

// layPeriod draws the faults of the period that begins at an instant, and returns how long it is.
func (d *mixer) layPeriod(at, left time.Duration) time.Duration {
	d.busy++
	away := KindsWhere(d.Kinds, func(k chaos.Kind) bool { return slices.Contains(chaos.Simple(), k.Name) })
	whole := d.m.Lasting * 3 / 2
	mayLast := whole > 0 && whole <= left && len(away) > 0
	switch {
	case mayLast && d.busy%3 == 0:
		d.lay(at, []Fault{d.fault(gen.Pick(d, away...), d.m.Lasting, false, d.OneIn(2))})
		return whole
	case d.m.Aimed > 0 && d.busy%d.m.Aimed == 0:
		d.lay(at+d.Millis(0, time.Second), d.Death())
		return d.period
	}
	d.others++
	var filled time.Duration
	if d.m.Transitions > 0 && d.others%d.m.Transitions == 0 {
		for _, group := range d.Fill(d.period, left, d.Transition) {
			d.lay(at+filled, group)
			filled += d.Length(group)
		}
	}
	if filled == 0 {
		d.layPlain(at)
	}
	if d.Server != nil { // only a slow server makes a period longer than the others
		return max(filled, d.period)
	}
	return d.period
}

// layPlain draws faults that are over by two thirds of their period.
func (d *mixer) layPlain(at time.Duration) {
	long, room := d.s.longFault(), d.period*2/3
	count := min(1+d.Intn(d.m.Most), max(1, int(room/long))) // each may last long
	overlap := count > 1 && d.OneIn(3)
	share := room / time.Duration(count)
	var group []Fault
	for i := range count {
		kind := takeTurn(d.Rand, &d.kinds, d.Kinds)
		lasts := d.Millis(share/4, share*2/3)
		if overlap && i > 0 && !restartsAll(kind) && !restartsAll(group[len(group)-1].Kind) {
			f := d.fault(kind, lasts, true, false)
			f.At, f.Overlap = Fixed(group[len(group)-1].At.Fixed+d.Millis(200*time.Millisecond, time.Second)), true
			group = append(group, f)
			continue
		}
		d.lay(at, group)
		onLeader := i == 0 && d.busy%2 == 1
		if d.OneIn(2) || onLeader {
			lasts = max(lasts, long)
		}
		group = []Fault{d.fault(kind, lasts, lasts < long, onLeader)}
		group[0].At = Fixed(share*time.Duration(i) + d.Millis(0, share/4))
	}
	d.lay(at, group)
}

func (d *mixer) fault(kind string, lasts time.Duration, brief, onLeader bool) Fault {
	f := d.Fault(kind, lasts, brief)
	if onLeader && f.Target != TargetAll && OfSomeNodes(chaos.KindOf(kind)) {
		f.Target = TargetRaftLeader
	}
	return f
}

// lay gives the first group a move, so that a short run has one too. Half of the groups get late
// messages. The others still show how the cluster recovers from one fault alone.
func (d *mixer) lay(at time.Duration, group []Fault) {
	if len(group) == 0 {
		return
	}
	if d.m.Moves && d.m.MovesBeside() && (!d.hasMoved || d.beside.OneIn(movesIn)) {
		group, d.hasMoved = d.beside.withMove(group), true
	}
	if slices.ContainsFunc(d.m.Kinds, holds) && d.beside.OneIn(2) {
		group = d.beside.WithLateMessages(group)
	}
	d.Lay(at, group)
}

// restartsAll reports whether a fault restarts every node. No other can be beside it: a container
// loses its link faults with a restart, and a node that is down has no connections to reset.
func restartsAll(kind string) bool {
	k := chaos.KindOf(kind)
	return k.Restarts() && !OfSomeNodes(k)
}
