package control

import (
	"fmt"
	"maps"
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
	"soak/internal/kafka/state"
)

// Kinds of violation of balance that nothing excuses.
const (
	KindPlacement      = "placement"         // one live node is the preferred replica of at least 2 more partitions of a new topic than another node
	KindElectedTooMuch = "elected-too-often" // a partition had more than 4 new leader epochs, plus 2 for each disturbance
)

const (
	// quietChecks is how many quiet interval checks in a row another replica than the preferred one
	// may lead a partition. The broker moves the leader at the third. Two more leave time to apply
	// the entry.
	quietChecks = 5

	// electionsFree and electionsEach bound the leader epochs of a partition: a fixed number, and
	// some more for each disturbance. A disturbance is a fault, an expired session, a restart, a
	// raft term or a stall. Each moves a leader away and back at most.
	electionsFree = 4
	electionsEach = 2
)

// BalanceID is the id in verdicts.
const BalanceID = "balance"

// Balance is a line of the table of checkers.
var Balance = &judge.Entry{
	Info: judge.Info{
		ID: BalanceID, Family: BalanceID,
		Short: "leaders are balanced and rarely move",
		What:  "in fault-free time, every partition is led by its preferred replica; leaders change no more often than faults and other disturbances explain",
	},
	Needs: judge.LeaderPolicy,
	Kinds: judge.Kinds{
		judge.KindNotPreferred: "at_fault partition",
		KindPlacement:          "topic index",
		KindElectedTooMuch:     "partition leader_epoch index",
	},
	Aside: true,
	New:   newBalance,
}

// balance checks that leaders are where the broker should put them, and move only for a reason.
// Whether time was quiet depends on what the controller knew. So the checker replays the events of
// each node that acted as controller.
type balance struct {
	judge.Base
	members []int32
	clocks  state.Clocks

	snapshots []uint64 // indexes of the snapshots that replaced some node's state

	checks, quiet int64
	placed        int64
	disturbances  int64
	boots         map[judge.Boot]bool
	mostElections int64
	// restored is the state of all partitions at the index of each snapshot that replaced a node's
	// state.
	restored map[uint64]map[judge.Partition]history.PartitionChange
}

func newBalance(b judge.Base) judge.Checker {
	return &balance{Base: b, boots: map[judge.Boot]bool{}}
}

func (c *balance) Event(e *history.Event) {
	switch b := e.Body.(type) {
	case *history.Started:
		for _, id := range b.Nodes {
			if !slices.Contains(c.members, id) {
				c.members = append(c.members, id)
			}
		}
		if life := (judge.Boot{Node: e.Node, Number: e.Boot}); !c.boots[life] {
			c.boots[life] = true
			c.disturbances++
		}
	case *history.Session:
		if b.State != "live" {
			c.disturbances++
		}
	}
	if index, ok := judge.ReplacedBySnapshot(e); ok {
		c.snapshots = append(c.snapshots, index)
	}
}

// watched is a partition as a controller knew it.
type watched struct {
	history.PartitionChange
	checks int   // quiet interval checks in a row at which another replica than the preferred one led
	since  int64 // time of the check before the first of these
}

// controllerLife replays what one node knew in one boot.
type controllerLife struct {
	*balance
	at       judge.Boot
	parts    map[judge.Partition]*watched
	expired  map[int32]bool
	last     *history.Event // the last interval check
	restless bool           // something has changed since then, so the next check is not quiet
}

func (l *controllerLife) event(e *history.Event, gap bool) {
	if gap { // the missing events may have changed anything
		l.parts, l.last, l.restless = map[judge.Partition]*watched{}, nil, true
	}
	switch b := e.Body.(type) {
	case *history.Session:
		l.expired[b.Broker] = b.State != "live"
		l.restless = true
	case *history.StateHash:
	case *history.Snapshot:
		if index, ok := judge.ReplacedBySnapshot(e); ok {
			l.restore(index)
		}
	case *history.Apply:
		l.apply(e, b)
	case *history.LeaderCheck:
		l.check(e, b)
	}
}

// restore takes the partitions as the raft log made them up to a snapshot's index. Whether the
// snapshot holds the same is checked by metadata-agreement.
func (l *controllerLife) restore(index uint64) {
	l.parts, l.restless = map[judge.Partition]*watched{}, true
	for p, ch := range l.restored[index] {
		l.parts[p] = &watched{PartitionChange: ch}
	}
}

func (l *controllerLife) apply(e *history.Event, a *history.Apply) {
	if a.Outcome != history.Applied {
		return
	}
	for _, ch := range a.Changes {
		p := judge.Partition{Topic: ch.Topic, Partition: ch.Partition}
		if ch.Gone {
			delete(l.parts, p)
			continue
		}
		l.restless = l.restless || a.Command != judge.CreateTopicCommand && a.Cause != "rebalance"
		l.parts[p] = &watched{PartitionChange: ch}
	}
	if a.Command == judge.CreateTopicCommand && a.Cause != history.CausePlacedByClient && a.Proposer == l.at.Node && a.ProposerBoot == l.at.Number {
		l.placement(e, a)
	}
}

// placement checks that the preferred replicas of a new topic are spread evenly over the nodes that
// were live for the topic's creator. A topic whose creator learnt of the entry from a snapshot is
// not checked.
func (l *controllerLife) placement(e *history.Event, a *history.Apply) {
	l.placed++
	count := map[int32]int{}
	for _, id := range l.members {
		if !l.expired[id] {
			count[id] = 0
		}
	}
	for _, ch := range a.Changes {
		if len(ch.Replicas) > 0 {
			if _, live := count[ch.Replicas[0]]; live {
				count[ch.Replicas[0]]++
			}
		}
	}
	most, least := int32(0), int32(0)
	for _, id := range l.members {
		if n, live := count[id]; live {
			if most == 0 || n > count[most] {
				most = id
			}
			if least == 0 || n < count[least] {
				least = id
			}
		}
	}
	if most == 0 || count[most]-count[least] <= 1 {
		return
	}
	l.Report(KindPlacement, []int32{a.Proposer}, proposed(judge.Facts{Topic: a.Key}, a),
		fmt.Sprintf("of the %d partitions of %s n%d is the preferred replica of %d and n%d of %d", len(a.Changes), a.Key, most, count[most], least, count[least]), e)
}

// check counts quiet interval checks. A check is quiet if the same raft leader made the last one in
// the same term, all sessions are valid, all ISRs are full, no fault was active, and leaders were
// only moved to preferred replicas in between.
func (l *controllerLife) check(e *history.Event, b *history.LeaderCheck) {
	if b.Cause != history.CauseInterval || b.Role != history.RoleLeader {
		l.restless = l.restless || b.Cause != history.CauseInterval
		return
	}
	l.checks++
	before := l.last
	l.last = e
	quiet := !l.restless && before != nil && before.Body.(*history.LeaderCheck).Term == b.Term && len(l.members) > 0 && !l.faulty(l.clocks.TimeOf(before), l.clocks.TimeOf(e))
	l.restless = false
	for _, dead := range l.expired {
		quiet = quiet && !dead
	}
	for _, w := range l.parts {
		quiet = quiet && len(w.ISR) == len(w.Replicas)
	}
	if !quiet {
		for _, w := range l.parts {
			w.checks = 0
		}
		return
	}
	l.quiet++
	l.count(before.Time, e)
}

func (l *controllerLife) count(before int64, e *history.Event) {
	for _, p := range slices.SortedFunc(maps.Keys(l.parts), state.ComparePartitions) {
		w := l.parts[p]
		if len(w.Replicas) == 0 || w.Leader == w.Replicas[0] {
			w.checks = 0
			continue
		}
		if w.checks == 0 {
			w.since = before
		}
		if w.checks++; w.checks != quietChecks {
			continue
		}
		sentence := fmt.Sprintf("n%d led %s through %d fault-free checks of n%d, though its preferred replica n%d was in the ISR", w.Leader, p, w.checks, e.Node, w.Replicas[0])
		found := judge.Anomaly{Violation: judge.ShownBy(judge.KindNotPreferred, []int32{w.Leader}, judge.About(p).By(e.Node), sentence, e), During: judge.Window{From: w.since, To: e.Time}}
		l.Suspect(found)
	}
}

// faulty reports whether a fault was active at any time in a window.
func (c *balance) faulty(from, to int64) bool {
	return slices.ContainsFunc(c.ClusterFaults(), func(f *history.Fault) bool {
		return f.Asked != 0 && f.Asked <= to && (f.Healed == 0 || f.Healed >= from)
	})
}

// elections bounds how often a partition's leader epoch rose. A correct cluster stays far below the
// bound. It finds a broker that elects at every check.
func (c *balance) elections() {
	allowed := int64(electionsFree) + electionsEach*(c.disturbances+int64(len(c.ClusterFaults()))-int64(len(c.members)))
	now, rises := map[judge.Partition]int32{}, map[judge.Partition]int64{}
	c.Entries().InOrder(func(e *history.Event, a *history.Apply) {
		if a.Outcome != history.Applied {
			return
		}
		for _, ch := range a.Changes {
			p := judge.Partition{Topic: ch.Topic, Partition: ch.Partition}
			epoch, known := now[p]
			now[p] = ch.LeaderEpoch
			if ch.Gone || a.Command == judge.CreateTopicCommand {
				rises[p] = 0
				continue
			}
			if !known || ch.LeaderEpoch <= epoch {
				continue
			}
			before := rises[p]
			rises[p]++
			if a.Repeats > 0 { // elections that no node reported have raised it as well, each by one
				rises[p] = before + int64(ch.LeaderEpoch-epoch)
			}
			c.mostElections = max(c.mostElections, rises[p])
			if before <= allowed && rises[p] > allowed {
				c.Report(KindElectedTooMuch, []int32{a.Proposer}, proposed(judge.About(p).InEpoch(ch.LeaderEpoch), a),
					fmt.Sprintf("%s was given a new leader epoch %d times by entry %d; faults, expired sessions, restarts, stalls and raft terms explain at most %d", p, rises[p], a.Index, allowed), e)
			}
		}
	})
}

func (c *balance) Finish() judge.Verdict {
	slices.Sort(c.members)
	c.clocks = c.ReadClocks()
	c.disturbances += int64(len(c.Leaders().Terms()) + len(c.Stalls()))
	c.restored = c.Entries().PartitionsAt(c.snapshots)
	for _, b := range c.Events().Boots() {
		life := controllerLife{balance: c, at: b, parts: map[judge.Partition]*watched{}, expired: map[int32]bool{}}
		c.Events().Walk(b, func(e *history.Event, _ uint64, gap bool) { life.event(e, gap) })
	}
	c.elections()
	c.EarliestFirst()
	v := c.Verdict(c.checks+c.placed, "interval checks and topics created", "leaders were where they should be, and moved no more than disturbances explain",
		c.EventGaps())
	if c.Totals.Violations == 0 && c.checks+c.placed == 0 {
		v.Outcome, v.Reason = judge.NotApplicable, "the nodes do not report leader checks and new topics"
	}
	v.Measures = append(v.Measures, judge.Measure{Name: "quiet interval checks", Seen: c.quiet}, judge.Measure{Name: "topics placed", Seen: c.placed},
		judge.Measure{Name: "most elections of a partition", Seen: c.mostElections}, judge.Measure{Name: "disturbances", Seen: c.disturbances + int64(len(c.ClusterFaults())) - int64(len(c.members))})
	return v
}
