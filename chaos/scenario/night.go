package scenario

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"soak/chaos"
	"soak/history"
	"soak/workloads/catalogue"
	"soak/workloads/gen"
	"soak/workloads/workload"
)

// This file makes the scenarios of a run in rounds. InRounds comes before the scenario is adapted
// to its server, and a Night draws from the result.

const (
	shortestRound = 30 * time.Second
	// roundSteady is the load before a round's first fault: errors-quiet leaves out the first 10 s.
	roundSteady = 16 * time.Second
	// roundIntervals leaves room for the ten that coverage needs, as each election costs some.
	roundIntervals = 30
	// searchEvery is of how many rounds one has the search.
	searchEvery = 4
)

// InRounds returns the scenario of one round, and how many rounds fill the scenario's time. Unless
// the flags set them, interval and session shrink with a short round.
func (s *Scenario) InRounds(length time.Duration, asked Flags) (_ *Scenario, rounds int, err error) {
	switch {
	case len(s.Mix.Kinds) == 0 || len(s.Faults) > 0 || s.Liveness.On():
		return nil, 0, &Error{Msg: "--round draws each round anew, so the scenario " + s.Name + " needs a mix and no written faults", Hint: "soak run nightly --round 10m"}
	case length < shortestRound:
		return nil, 0, &Error{Msg: fmt.Sprintf("--round %s leaves no time for a fault", length), Hint: fmt.Sprint("give it ", shortestRound, " or more; 10m suits a night")}
	case length > s.load():
		return nil, 0, &Error{Msg: fmt.Sprintf("--round %s is longer than the run, which has %s", length, s.load()), Hint: "lower --round, or raise --duration"}
	}
	c := s.clone()
	if fits := (length / roundIntervals).Truncate(100 * time.Millisecond); asked.ElectionInterval == 0 && fits < c.ElectionInterval {
		c.ElectionInterval = fits
		c.SessionTimeout = cmp.Or(asked.SessionTimeout, min(c.SessionTimeout, max(3*time.Second, fits/2)))
	}
	c.Steady = max(c.Steady, int((roundSteady+c.ElectionInterval-1)/c.ElectionInterval))
	c.Duration, c.Intervals, c.LeftOut, c.Minimums = length, 0, LeftOut{}, history.Minimums{}
	return c, int(s.load() / length), nil
}

// WithAllWorkloads adds what the scenario full has, and every other workload of the catalogue that
// works with its defaults. The rate of records stays the scenario's own.
func (s *Scenario) WithAllWorkloads() (*Scenario, error) {
	full, err := Load(foreign[0])
	if err != nil {
		return nil, err
	}
	c := s.clone()
	c.Controllers, c.Adapt, c.AvoidKnownBugs = full.Controllers, full.Adapt, full.AvoidKnownBugs
	c.Search = Search{For: min(full.Search.For, s.load()/4), Sequences: full.Search.Sequences}
	c.makeRoom(full.Workloads)
	for _, k := range catalogue.Kinds() {
		settings, inFull := full.Workloads.settings(k)
		if hasField(k) {
			continue
		}
		if !inFull {
			alone, err := Parse(k.Name, []byte("intervals: 10\ntopics: [{name: orders}]\nworkloads: {produce: {}, "+k.Name+": {}}"))
			if err != nil { // it needs more than its name, as a topic of a certain sort
				continue
			}
			settings, _ = alone.Workloads.settings(k)
		}
		c.tryWorkload(k.Name, settings)
	}
	c.Workloads = c.Workloads.allOptional()
	return c, nil
}

// makeRoom lightens the basic load, or all workloads together would starve Kafka on two cores. Each
// write wakes every follower and consumer, so the records travel in fewer and larger batches.
func (s *Scenario) makeRoom(full Workloads) {
	const (
		fewestWrites  = 12   // a second
		writesOfRound = 3000 // errors-quiet needs 100 of each producer, and faults fill most of a round
		largestBatch  = 50
	)
	w := &s.Workloads
	writes := max(fewestWrites, writesOfRound/int(s.load()/time.Second))
	w.Produce.Batch = max(w.Produce.Batch, min(largestBatch, w.Produce.Rate/writes))
	w.Metadata.Rate = min(w.Metadata.Rate, full.Metadata.Rate)
	w.Consume.Readers = min(w.Consume.Readers, full.Consume.Readers)
}

// hasField reports whether a workload is one of the basic load, which every round has.
func hasField(k workload.Kind) bool {
	s, _ := new(Workloads).settings(k)
	return s != nil
}

// tryWorkload gives a workload these settings, unless the rest of the scenario rules them out.
func (s *Scenario) tryWorkload(name string, settings workload.Settings) {
	before := s.Workloads
	s.Workloads = before.With(name, settings)
	if _, err := Parse(s.Name, s.YAML()); err != nil {
		s.Workloads = before
	}
}

// allOptional lets a server that lacks something do without those workloads that need it.
func (w Workloads) allOptional() Workloads {
	for _, c := range w.Active() {
		if !hasField(c.Kind) {
			w = w.With(c.Name, c.Settings)
			w.More.byName[c.Name] = entry{c.Settings, true}
		}
	}
	return w
}

// WithAllFaults has the mix draw every kind that it can, of those that pass.
func (s *Scenario) WithAllFaults(passes func(kind string) bool) *Scenario {
	c := s.clone()
	c.Mix.Kinds = slices.DeleteFunc(mixables(), func(kind string) bool { return !passes(kind) })
	return c
}

// Night draws its rounds one after the other. The same fields give the same rounds.
type Night struct {
	From   *Scenario // of InRounds, adapted to the server; its settings are drawn, and its mix is not
	Seed   uint64
	Rounds int
	// Varied rounds have half of the workloads each, often with drawn settings.
	Varied bool
	// Alone says that no second cluster may run beside the night's, so only the last round searches.
	Alone bool

	drawn int
	tried map[string]int // in how many rounds, by kind of fault and by workload
}

// Spared is the node that is not restarted before the last round; 0 if there is none.
func (n *Night) Spared() int32 {
	if n.From.Nodes < 2 || n.Rounds < 2 {
		return 0
	}
	return int32(1 + n.Seed%uint64(n.From.Nodes))
}

// Next draws a round, whose topics have names of their own.
func (n *Night) Next() (_ *Scenario, seed uint64) {
	if n.drawn++; n.tried == nil {
		n.tried = map[string]int{}
	}
	r := gen.Stream(n.Seed, fmt.Sprint("round ", n.drawn))
	seed, last := r.Uint64()>>11, n.drawn == n.Rounds
	s := n.From.clone()
	s.Name, s.Description = fmt.Sprint("round-", n.drawn), fmt.Sprintf("round %d of %d of %s with the seed %d", n.drawn, n.Rounds, n.From.Name, n.Seed)
	for i := range s.Topics {
		s.Topics[i].Name = fmt.Sprintf("r%d.%s", n.drawn, s.Topics[i].Name)
	}
	if !last && (n.Alone || n.drawn%searchEvery != searchEvery/2) {
		s.Search = Search{}
	}
	if n.Varied {
		n.chooseWorkloads(r, s)
		n.chooseAge(s)
		n.chooseCopies(s)
	}
	periods := s.fitPeriods()
	n.chooseFaults(r, s, periods, !last && n.Spared() != 0)
	s = s.drawnAsRound(seed)
	for _, kind := range s.FaultKinds() {
		n.tried[kind]++
	}
	return s, seed
}

// leastTried orders names by how often the night has had them. Chance decides among equals.
func (n *Night) leastTried(r *gen.Rand, names []string) (ordered []string) {
	for _, i := range r.Perm(len(names)) {
		ordered = append(ordered, names[i])
	}
	slices.SortStableFunc(ordered, func(a, b string) int { return n.tried[a] - n.tried[b] })
	return ordered
}

func (n *Night) chooseWorkloads(r *gen.Rand, s *Scenario) {
	var names []string
	for _, c := range s.Workloads.Optional() {
		names = append(names, c.Name)
	}
	// One more than half, so that the halves do not stay apart.
	names = n.leastTried(r, names)
	kept := min(len(names), len(names)/2+1)
	for _, name := range names[kept:] {
		s.Workloads = s.Workloads.Without(name)
	}
	sketch := workload.Sketch{}
	for _, c := range n.From.Workloads.Active() {
		sketch.Offered = append(sketch.Offered, c.Requires()...)
	}
	for _, c := range s.Workloads.Optional() {
		if n.tried[c.Name]++; c.DrawReal.Settings != nil && n.tried[c.Name] > 1 && !r.OneIn(3) {
			s.tryWorkload(c.Name, c.DrawReal.Settings(r, sketch))
		}
		sketch.Used = append(sketch.Used, c.Requires()...)
	}
}

// fitPeriods shortens the mix's period for a short round, and returns how many there are.
func (s *Scenario) fitPeriods() int {
	room := s.load() - time.Duration(s.Steady+1)*s.ElectionInterval
	period := max(min(s.Mix.Period.In(s.ElectionInterval), room), s.longFault()*3/2)
	periods := max(1, int(room/period))
	if s.Mix.Period = Fixed(period); periods < s.Mix.Quiet {
		s.Mix.Quiet = 0
	}
	return periods
}

// chooseFaults leaves the mix about as many kinds as it has time for.
func (n *Night) chooseFaults(r *gen.Rand, s *Scenario, periods int, sparing bool) {
	kinds := slices.DeleteFunc(slices.Clone(s.Mix.Kinds), func(kind string) bool {
		k := chaos.KindOf(kind)
		restartsAll := k.Restarts() && k.Targets == chaos.OnlyAll
		return holds(kind) || sparing && restartsAll
	})
	if len(kinds) == 0 { // the run loop spares the node all the same, or gives the fault up
		return
	}
	kinds = n.leastTried(r, kinds)
	chosen := slices.Clone(kinds[:min(len(kinds), periods+1)])
	// Without a failover the other kinds find little. Faults are aimed at transitions only with kills.
	if slices.Contains(kinds, chaos.Kill) && !slices.Contains(chosen, chaos.Kill) && (periods > 2 || r.OneIn(2)) {
		chosen = append(chosen, chaos.Kill)
	}
	// A correct server survives a lost disk only while all other replicas are in their places.
	if slices.ContainsFunc(chosen, func(kind string) bool { return chaos.Needs(kind, chaos.DataFolder) }) {
		chosen, s.Mix.Most = slices.DeleteFunc(chosen, moves), 1
	}
	beside := slices.DeleteFunc(slices.Clone(s.Mix.Kinds), func(kind string) bool { return !holds(kind) })
	s.Mix.Kinds = append(chosen, beside...)
}

// drawnAsRound draws the mix. The round then ends with its last fault and not by the clock, so that
// a slow server does not cut it short.
func (s *Scenario) drawnAsRound(seed uint64) *Scenario {
	const tries = 20
	length, load := s.load(), s.Workloads
	s.Workloads = s.certain() // so that faults may hit the requests of all workloads
	drawn := s.Drawn(seed)
	for try := uint64(1); drawn.certainFaults() == 0 && try < tries; try++ {
		s.Duration = max(s.Duration, length+time.Duration(try/2)*s.ElectionInterval)
		drawn = s.Drawn(seed + try)
	}
	drawn.Workloads, drawn.Duration, drawn.Intervals = load, 0, int(length/s.ElectionInterval)
	if s.Mix.Server == nil { // the reference broker counts no interval during an election
		drawn.Intervals = drawn.Intervals * 5 / 6
	}
	drawn.LeftOut = LeftOut{}
	for i := range drawn.Faults {
		if f := &drawn.Faults[i]; f.Target == TargetRaftLeader && s.Controllers > 0 { // no other could take over
			f.Target = TargetPartitionLeader
		}
	}
	// Only the run shows whether a server can move replicas, or follows a step of its clock.
	unsure := func(f Fault) bool { return moves(f.Kind) || f.Kind == chaos.ClockJump }
	certain := drawn.WithFaults(slices.DeleteFunc(slices.Clone(drawn.Faults), unsure)).certainFaults()
	drawn.Minimums = history.Minimums{
		Intervals: drawn.Intervals, Faults: max(1, certain), AckedRecords: load.Produce.Rate * int(roundSteady/time.Second) / 2,
	}
	return drawn
}
