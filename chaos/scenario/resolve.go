package scenario

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"soak/chaos"
	"soak/internal/input/runspec"
	"soak/internal/kafka/clientprotocol"
)

// Flags are what the command line changes. A zero value means not given.
type Flags = runspec.Shape

// Limits by which flags change the minimums and the schedule. See Resolve.
const (
	fewestIntervals = 10               // coverage never accepts fewer
	fullSchedule    = 30               // with fewer intervals there is no time for all faults: the schedule is cut
	fullWork        = 60 * time.Second // with less load than this, the counts of work are lowered
)

// Resolve returns a copy with the flags applied. They change the minimums and the schedule like
// this:
//
//   - Counts of work are multiplied by min(1, time of the load / 60 s).
//   - With fewer than 30 intervals, and fewer than the scenario's own, the schedule keeps one kill, one
//     pause and one network partition, if possible one of them on the raft leader.
//     It also keeps one failover of each coordinator, and one fault of each kind on each request.
//     Unless the scenario is optional, it keeps one of each other kind, too.
//   - An upgrade in two stages keeps both, and has less time between them.
//   - Beside a mix, written faults that a shorter run does not reach are left out.
//   - Intervals are as asked, but at least 10. With a duration alone they are two thirds of those that
//     fit, since each election costs some, and at most the scenario's own.
//
// A run that is too short for its minimums is accepted: it ends inconclusive. Errors are of type
// *Error.
func (s *Scenario) Resolve(f Flags) (*Scenario, error) {
	c := s.clone()
	if f.Client != "" {
		c.Client = f.Client
	}
	if err := c.limitClients(f.ClientProtocol); err != nil {
		return nil, err
	}
	if err := c.shape(f); err != nil {
		return nil, err
	}
	if c.OnlySearches() {
		return c.resolveSearch(f)
	}
	wanted := s.withMainFaults()
	wanted.Client = c.Client
	c.AddGaps(wanted, Cause{Why: fmt.Sprintf("%d nodes are too few", c.Nodes), Advice: "leave out --nodes"})
	if f.Intervals == 0 && f.Duration == 0 && f.ElectionInterval == 0 {
		return c, nil
	}
	asked, load := s.Intervals, time.Duration(s.Intervals)*c.ElectionInterval
	switch {
	case f.Intervals > 0:
		asked, load = f.Intervals, time.Duration(f.Intervals)*c.ElectionInterval
		c.Intervals, c.Duration = f.Intervals, f.Duration
		c.Minimums.Intervals = max(fewestIntervals, asked)
		if !c.fits() {
			return nil, &Error{
				Msg:  fmt.Sprintf("%d intervals of %s take %s at least and do not fit into --duration %s", asked, c.ElectionInterval, load, f.Duration),
				Hint: "give one of --intervals and --duration, or a longer duration",
			}
		}
	case f.Duration > 0:
		asked = int(f.Duration / c.ElectionInterval)
		load = time.Duration(asked) * c.ElectionInterval
		c.Duration = f.Duration
		c.Intervals = intervalsOf(f.Duration, c.ElectionInterval, s.Intervals)
		c.Minimums.Intervals = max(fewestIntervals, c.Intervals)
	case !c.fits():
		return nil, &Error{
			Msg:  fmt.Sprintf("%d intervals of %s take %s at least and do not fit into the scenario's duration of %s", c.Intervals, c.ElectionInterval, load, c.Duration),
			Hint: "give --duration or --intervals as well",
		}
	case c.Duration > 0:
		load = c.Duration // which the interval does not change
	}
	c.scaleWork(load)
	c.scaleMix(s.load())
	if len(c.Mix.Kinds) > 0 {
		c.reachFaults(max(load, c.Duration))
	} else if c.upgradesInTwoStages() {
		c.hastenSecondStage(time.Duration(s.Intervals-asked) * c.ElectionInterval)
	} else if asked < fullSchedule && asked < s.Intervals {
		c.cutFaults(asked)
	}
	c.noteLeftOut(s)
	c.AddGaps(wanted, tooShort)
	return c, nil
}

var tooShort = Cause{Why: "the run is too short", Advice: "run for longer (--duration)"}

// limitClients applies --client-protocol.
func (s *Scenario) limitClients(release string) error {
	if err := clientprotocol.Check(release); err != nil {
		return &Error{Msg: "--client-protocol: " + err.Error(), Hint: "as in --client-protocol 3.9"}
	}
	s.ClientProtocol = cmp.Or(release, s.ClientProtocol)
	return nil
}

// fits reports whether the intervals asked for fit into the duration, if there is one.
func (s *Scenario) fits() bool {
	return s.Duration == 0 || time.Duration(s.Intervals) <= s.Duration/s.ElectionInterval
}

// intervalsOf is how many intervals to ask for if only a duration is given: two thirds of those
// that fit, since each election costs some, and no more than most.
func intervalsOf(d, interval time.Duration, most int) int {
	return int(min(int64(most), int64(d/interval)*2/3))
}

// shape applies what concerns the cluster: nodes, interval, session.
func (c *Scenario) shape(f Flags) *Error {
	bad := func(flag string, value any, want string) *Error {
		return &Error{Msg: fmt.Sprintf("%s %v: want %s", flag, value, want), Hint: "leave it out for the scenario's own"}
	}
	switch {
	case f.Intervals < 0 || f.Intervals > maxIntervals:
		return bad("--intervals", f.Intervals, "at least 1")
	case f.Duration < 0 || f.Duration > maxDuration:
		return bad("--duration", f.Duration, "more than 0 and at most "+maxDuration.String())
	case f.ElectionInterval != 0 && (f.ElectionInterval < minInterval || f.ElectionInterval > maxInterval):
		return bad("--election-interval", f.ElectionInterval, fmt.Sprintf("between %s and %s", minInterval, maxInterval))
	case f.SessionTimeout != 0 && (f.SessionTimeout < minSession || f.SessionTimeout > maxInterval):
		return bad("--session-timeout", f.SessionTimeout, fmt.Sprintf("between %s and %s", minSession, maxInterval))
	case f.Nodes != 0 && (f.Nodes < minNodes || f.Nodes > maxNodes):
		return bad("--nodes", f.Nodes, fmt.Sprintf("between %d and %d", minNodes, maxNodes))
	}
	if f.ElectionInterval > 0 {
		// The session scales with the interval, as the broker's default of one half does.
		ratio := int64(c.SessionTimeout) * 1000 / int64(c.ElectionInterval)
		c.SessionTimeout = min(maxInterval, max(minSession, f.ElectionInterval/1000*time.Duration(ratio)))
		c.ElectionInterval = f.ElectionInterval
	}
	if f.SessionTimeout > 0 {
		c.SessionTimeout = f.SessionTimeout
	}
	if f.Nodes > 0 {
		if err := c.refuseRenumbering(f.Nodes); err != nil {
			return err
		}
		own := c.Nodes
		c.Nodes = f.Nodes
		for i := range c.Faults {
			c.Faults[i].widen(own, f.Nodes)
			// Of an executed schedule: nodes that a smaller cluster does not have are chosen anew.
			if slices.ContainsFunc(c.Faults[i].Nodes, func(id int32) bool { return int(id) > f.Nodes }) {
				c.Faults[i].Nodes, c.Faults[i].Role = nil, ""
			}
		}
		for i := range c.Topics {
			if r := int(c.Topics[i].Replication); r == own || r > f.Nodes { // one with fewer replicas keeps them
				c.Topics[i].Replication = int16(f.Nodes)
			}
			c.Topics[i].MinInsyncReplicas = min(c.Topics[i].MinInsyncReplicas, int16(f.Nodes))
		}
		if c.Small() && f.Nodes < own {
			c.shrink()
		}
	}
	if msg := c.coreProblem(); msg != "" {
		return &Error{Msg: fmt.Sprintf("liveness: core: %s: %s", NodesTarget(c.Liveness.Core), msg), Hint: "leave out --nodes or change the scenario's core"}
	}
	for i, fault := range c.Faults {
		t, err := ParseTarget(fault.Target)
		if err != nil {
			return &Error{Msg: err.Error()}
		}
		if msg := c.targetProblem(t); msg != "" {
			return &Error{Msg: fmt.Sprintf("fault %d: target %q: %s", i+1, fault.Target, msg), Hint: "raise --nodes or change the scenario"}
		}
	}
	return nil
}

// scaleWork lowers the counts of work to what the load's time allows, rounded up. A count that is
// asked for at all stays at least 1: a run that saw no such work has not tested it.
func (c *Scenario) scaleWork(load time.Duration) {
	if load >= fullWork {
		return
	}
	scale := func(n *int) {
		if *n > 0 {
			*n = max(1, int((int64(*n)*int64(load/time.Millisecond)+int64(fullWork/time.Millisecond)-1)/int64(fullWork/time.Millisecond)))
		}
	}
	m := &c.Minimums
	scale(&m.AckedRecords)
	scale(&m.MetaOps)
	scale(&m.MetaOverlaps)
	scale(&m.AutoCreated)
	scale(&m.Rebalances)
	scale(&m.Aborts)
	scale(&m.SessionExpiries)
	scale(&m.TxnTimeouts)
}

// scaleMix lowers the minimums of faults if a mix has less time than the scenario gives it: fewer
// periods draw fewer faults.
func (c *Scenario) scaleMix(own time.Duration) {
	load := c.load()
	if len(c.Mix.Kinds) == 0 || load >= own {
		return
	}
	m := &c.Minimums
	for _, n := range []*int{&m.Faults, &m.LongFaults, &m.LeaderFaults, &m.LeaderChanges} {
		*n = int(int64(*n) * int64(load/time.Millisecond) / int64(own/time.Millisecond))
	}
	m.Faults = max(m.Faults, 1)
	c.oneFailover()
}

// oneFailover is what a run with fewer faults still asks of each coordinator.
func (c *Scenario) oneFailover() {
	m := &c.Minimums
	m.GroupFailovers, m.TxnFailovers, m.ShareFailovers = min(m.GroupFailovers, 1), min(m.TxnFailovers, 1), min(m.ShareFailovers, 1)
}

// reachFaults leaves out what begins after the load.
func (c *Scenario) reachFaults(load time.Duration) {
	var reached []Fault
	for _, f := range c.Faults {
		if f.At.In(c.ElectionInterval) < load {
			reached = append(reached, f)
		}
	}
	c.Faults = reached
}

// cutFaults keeps the first kill, the first pause and the first network partition, if possible one
// of them on the raft leader, and spreads them over the intervals there are.
func (c *Scenario) cutFaults(intervals int) {
	var kept []int
	onLeader := false
	for _, kind := range chaos.Simple() {
		if i := c.first(kind, ""); i >= 0 {
			kept = append(kept, i)
			onLeader = onLeader || c.Faults[i].Target == TargetRaftLeader
		}
	}
	for k := 0; k < len(kept) && !onLeader; k++ {
		if i := c.first(c.Faults[kept[k]].Kind, TargetRaftLeader); i >= 0 {
			kept[k], onLeader = i, true
		}
	}
	kept = c.keepEachPart(append(kept, c.decisive()...))
	for i := 0; i < len(c.Faults) && len(kept) == 0; i++ {
		kept = append(kept, i) // a schedule of other kinds keeps its first
	}
	if len(kept) == 0 {
		return
	}
	slices.Sort(kept)
	kept = slices.Compact(kept)
	faults := make([]Fault, len(kept))
	for i, k := range kept {
		faults[i] = c.Faults[k]
	}
	// They begin where the scenario's first one does. The run loop delays each until the cluster is healthy.
	first := faults[0].At.In(c.ElectionInterval)
	room := max(time.Duration(intervals)*c.ElectionInterval-first, time.Duration(len(faults))*c.ElectionInterval)
	for i := range faults[1:] {
		at := first + room*time.Duration(i+1)/time.Duration(len(faults))
		faults[i+1].At = Intervals(int64(at * 1000 / c.ElectionInterval))
	}
	c.Faults = faults
	if c.Controllers > 0 && len(c.Situations) == 0 {
		return // written for a real server, and nothing says that the lost faults were not the decisive ones
	}
	m := &c.Minimums
	m.Faults = min(m.Faults, len(faults))
	m.LongFaults = min(m.LongFaults, 2, len(faults))
	m.LeaderFaults = min(m.LeaderFaults, 1)
	m.LeaderChanges = min(m.LeaderChanges, 1)
	c.oneFailover()
}

// decisive are the indexes of faults that no other stands in for: the first that deposes each
// coordinator, and the first of each kind on each type of request.
func (c *Scenario) decisive() []int {
	var out []int
	for _, role := range coordinators {
		if i := slices.IndexFunc(c.Faults, role.deposedBy); i >= 0 {
			out = append(out, i)
		}
	}
	for i, f := range c.Faults {
		alike := func(o Fault) bool { return o.Kind == f.Kind && o.Request == f.Request }
		if f.OfRequests() && slices.IndexFunc(c.Faults, alike) == i {
			out = append(out, i)
		}
	}
	return out
}

// first is the index of the first fault of a kind, and with a target if one is given; -1 if there is none. One that waits for a restarted
// node does not count: it would wait in vain if the fault that restarts the node were cut.
func (c *Scenario) first(kind, target string) int {
	return slices.IndexFunc(c.Faults, func(f Fault) bool {
		return f.Kind == kind && (target == "" || f.Target == target) && f.standsAlone()
	})
}
