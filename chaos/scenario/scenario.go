// Package scenario describes what a run does. It reads scenario files (strict YAML), holds the
// built-in scenarios, and applies the command line's flags.
//
//	s, err := scenario.Load("quick")                  // or the path of a YAML file
//	s, err = s.Resolve(scenario.Flags{Intervals: 10}) // as --intervals 10
//	s = s.Drawn(seed)                                 // a mix becomes explicit faults
//
// The run loop (chaos/runloop) carries out the result. The executed schedule of a run is a Scenario
// too: each fault has its time, nodes and role, so that it can be run again.
//
// The package starts nothing and reads no clock. Load reads one file at most.
package scenario

import (
	"slices"
	"time"

	"soak/chaos"
	"soak/history"
	"soak/servers"
	"soak/workloads/workload"
)

// Scenario is one run's plan. Parse and Load return one that is valid; Resolve applies flags.
type Scenario struct {
	Name             string
	Description      string
	Nodes            int           // ids are 1..Nodes; 1 to 9, but see Small
	Controllers      int           // controllers of their own; 0: each node is one as well
	OwnLayout        bool          // the user's settings decide about Nodes and Controllers
	ElectionInterval time.Duration // period of the leader-election service
	SessionTimeout   time.Duration // of a broker's session; at least 500 ms
	Flush            string        // the brokers' flush policy: "" (every record is synced before it counts) or "none"
	RetentionCheck   time.Duration // how often leaders delete what is past a topic's retention; 0: the brokers' own 30 s
	Intervals        int           // interval checks to count from the end of start; 0 only with a Duration
	Duration         time.Duration // 0, or: the run ends after this long, counted from the end of start
	Steady           int           // interval checks to count before the first fault
	Topics           []Topic       // record topics; never deleted in a run
	Workloads        Workloads
	Sim              Sim // the machine of a simulated run
	Faults           []Fault
	Mix              Mix      // faults that the seed draws; see Drawn
	Liveness         Liveness // after the faults
	Minimums         history.Minimums
	Search           Search // after the load; without Topics, instead of it

	// Client is the library of plain producers and auto-creating writers; "": kafka-go. The simulator
	// has its own clients and ignores it.
	Client history.Library

	// Settings are those of a profile's server: over the profile's own, and below the user's. They
	// never change after Parse, so copies of a scenario share them.
	Settings map[string]string

	// Draw is what the seed chooses besides faults. Thresholds are those of the reference broker, and
	// ProfileThresholds those of a profile's server, which give way to Settings and to the user's.
	Draw              Draw
	Thresholds        servers.Thresholds
	ProfileThresholds map[string]string

	// ClientProtocol is a release of Kafka, as "3.9": clients send no newer version of a request
	// than it knows. "": no limit.
	ClientProtocol string

	// Situations are what the scenario exists for: the history must show each of them.
	Situations []history.Situation

	// TimeLimit makes the scenario a small test, which ends after about this long whatever the cluster
	// does, and needs no more records than its minimums say. 0: it is none.
	TimeLimit time.Duration

	// Optional says that a run may go without any part of the scenario, and still hold.
	Optional bool
	// Adapt has a run on a profile leave out the workloads and faults that its server or the user's
	// settings rule out.
	Adapt bool
	// AvoidKnownBugs has a run on a profile leave out what provokes them: see Avoid.
	AvoidKnownBugs bool
	// AllFeatures gives the nodes of a profile its extra for the request families, such as racks.
	AllFeatures bool
	// DynamicQuorum has the controllers of a profile keep their voters in the metadata log.
	DynamicQuorum bool
	// CoordinatorReplication lowers the counts of replicas in a profile's settings. 0 leaves them.
	CoordinatorReplication int

	// Server is the name of the profile that an executed or shrunk schedule was made on; "": none.
	// OwnSettings says that this server had a user's settings.
	Server      string
	OwnSettings bool

	// TriedPairs are the pairs of message and transition that a campaign's earlier runs have had. A
	// fault that draws its message prefers others. Copies of a scenario share the list.
	TriedPairs []string

	LeftOut LeftOut
}

// FlushNone is the flush policy that leaves records to the kernel: they count once they are
// written, not once they are synced.
const FlushNone = "none"

const flushSync = "sync" // the default, as a file may name it

// Fault is one step of the schedule. It becomes due at At (from the end of start); with When, it fires at the first such event
// from then on. The run loop keeps faults apart unless Overlap is set.
type Fault struct {
	Kind    string
	Target  string // see ParseTarget
	At      Span
	When    string // "", one of the events below, a transition, or a situation
	For     Span   // lower bounds apply: see Window
	Brief   bool   // lasts For exactly, without the lower bounds
	Clients bool   // faults of links: those of clients as well
	chaos.Parameters
	Overlap bool // may begin while another fault is active or the cluster is not healthy
	Follows bool // it is due only once the fault before it is confirmed, and After that
	// Rest is the least time from the end of the fault before it, however late that was.
	Rest time.Duration

	// Until keeps the fault beyond For, until it or a later fault has brought this situation about.
	// It may name a transition instead: see KeptFor.
	Until history.Situation

	// Of a fault whose When is a transition: see AimedAt.
	After    Delay         // from the transition to the fault
	Optional bool          // the run goes on without the fault if its transition or request does not come
	Waited   time.Duration // in an executed schedule: from At to the transition

	// In an executed schedule: what was chosen.
	Nodes []int32
	Role  string // the role that the nodes had: "raft-leader", "partition-leader", "follower", "all"
}

// onRaftLeader reports whether the fault hits the raft leader for certain.
func (f Fault) onRaftLeader() bool {
	return !f.Optional && f.harmsNodes() && (f.Target == TargetRaftLeader || f.Target == TargetAll)
}

// Events that a fault can wait for.
const (
	WhenLeaderCheck   = "leader_check"   // the raft leader logged a check
	WhenISRShrunk     = "isr_shrunk"     // an ISR of a record partition lost a member
	WhenLeaderChanged = "leader_changed" // another node became raft leader
	WhenCatchingUp    = "catching_up"    // a restarted node follows a record partition and is not back in its ISR
	WhenTopicCreated  = "topic_created"  // the load created a topic: the first node has applied it
	WhenTopicDeleted  = "topic_deleted"  // the same of a deletion
)

// leaderWindow is how long a fault on the raft leader lasts at least: two raft election time-outs
// and a little more, so that the others can elect.
const leaderWindow = 3 * time.Second

// windowSlack is added to session + interval, so that a periodic check surely meets the expired
// session.
const windowSlack = 200 * time.Millisecond

// Window is how long the fault lasts, from its confirmation to the request to heal it: For, but at
// least session + interval + 200 ms, and at least 3 s on the raft leader. A Brief fault lasts
// exactly For.
func (s *Scenario) Window(f Fault, onRaftLeader bool) time.Duration {
	if f.Brief || f.holds() && (f.For != Span{} || f.Until != "") {
		return f.For.In(s.ElectionInterval)
	}
	if f.holds() && f.By > 0 {
		return f.By + f.Jitter
	}
	w := max(f.For.In(s.ElectionInterval), s.SessionTimeout+s.ElectionInterval+windowSlack)
	if onRaftLeader && f.harmsNodes() {
		w = max(w, leaderWindow)
	}
	return w
}

// ScheduleLength is the time from the end of start until the last fault's window would close if nothing were late.
func (s *Scenario) ScheduleLength() time.Duration {
	var end time.Duration
	for _, f := range s.Faults {
		end = max(end, f.At.In(s.ElectionInterval)+f.Waited+f.After.High+s.Window(f, f.Target == TargetRaftLeader))
	}
	return end
}

// ExpectedIntervals is how many election intervals the run lasts if nothing is late, and every leader checks in time.
func (s *Scenario) ExpectedIntervals() int {
	if s.Duration > 0 {
		return int(s.Duration / s.ElectionInterval)
	}
	return max(s.Intervals, int(s.ScheduleLength()/s.ElectionInterval))
}

// FaultKinds lists the kinds of the schedule and of the mix, each once, sorted: what a driver must be able to do.
func (s *Scenario) FaultKinds() []string {
	var kinds []string
	for _, f := range s.Faults {
		kinds = append(kinds, f.Kind)
	}
	kinds = append(kinds, s.Mix.ownKinds()...)
	slices.Sort(kinds)
	return slices.Compact(kinds)
}

// FaultsNeed reports whether one of the scenario's faults has one of these needs.
func (s *Scenario) FaultsNeed(oneOf chaos.Need) bool {
	return slices.ContainsFunc(s.FaultKinds(), func(kind string) bool { return chaos.Needs(kind, oneOf) })
}

// Expected estimates the whole run from start to the end of the drain, without judging. It
// leaves out a search that follows: see ExpectedInAll.
func (s *Scenario) Expected() time.Duration {
	const boot, recoverAndDrain = 4 * time.Second, 6 * time.Second
	start := boot + workload.PreparationOf(s.Workloads.Active())
	if s.OnlySearches() {
		return s.Search.Expected()
	}
	if s.Duration > 0 {
		return start + s.Duration + recoverAndDrain
	}
	load := time.Duration(s.Intervals) * s.ElectionInterval
	for _, f := range s.Faults {
		if f.onRaftLeader() {
			// A new leader's first check comes one interval after its election: half an interval is lost on average.
			load += 1500*time.Millisecond + s.ElectionInterval/2
		}
	}
	return start + max(load, s.ScheduleLength()) + recoverAndDrain
}

// clone copies deeply: Resolve and the loop never change the scenario that they were given.
func (s *Scenario) clone() *Scenario {
	c := *s
	c.Topics = slices.Clone(s.Topics)
	c.Liveness.Core = slices.Clone(s.Liveness.Core)
	c.Faults = slices.Clone(s.Faults)
	c.Search.Steps = slices.Clone(s.Search.Steps)
	c.Situations = slices.Clone(s.Situations)
	c.LeftOut.Kinds = slices.Clone(s.LeftOut.Kinds)
	c.Mix.Kinds, c.Mix.Only = slices.Clone(s.Mix.Kinds), slices.Clone(s.Mix.Only)
	for i := range c.Faults {
		c.Faults[i].Nodes = slices.Clone(c.Faults[i].Nodes)
	}
	return &c
}

// WithFaults is a copy of s with another schedule.
func (s *Scenario) WithFaults(faults []Fault) *Scenario {
	c := s.clone()
	c.Faults = slices.Clone(faults)
	return c
}

// whens are the events that a fault may wait for.
var whens = []string{WhenLeaderCheck, WhenISRShrunk, WhenLeaderChanged, WhenCatchingUp, WhenTopicCreated, WhenTopicDeleted}

// whenProblem says why an event can never come to a fault, and what to change; "" if it may.
func (s *Scenario) whenProblem(f Fault) (why, hint string) {
	w := s.Workloads
	switch f.When {
	case WhenCatchingUp:
		if !f.Overlap {
			return "nodes restart only because of other faults, and this one waits for their end", "overlap: true"
		}
	case WhenTopicCreated, WhenTopicDeleted:
		if w.Metadata.Rate == 0 && w.Autocreate.PerMinute == 0 {
			return "the load creates and deletes no topics", "workloads: {metadata: {}}"
		}
	}
	return "", ""
}

// Pinned reports whether the faults name their nodes, as those of an executed schedule do. The simulator
// does not choose others.
func (s *Scenario) Pinned() bool {
	return slices.ContainsFunc(s.Faults, func(f Fault) bool { return len(f.Nodes) > 0 })
}
