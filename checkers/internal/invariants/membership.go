package invariants

import (
	"fmt"
	"slices"
	"time"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/history"
)

// The part of replication that says who may be in an ISR.

// drop is a node's decision that another lags or is dead.
type drop struct {
	by    *history.Event
	facts judge.Facts
	what  string
}

// requested checks a leader's request by its own figures. A replica joins with the high watermark
// and the start of the leader's epoch (KAFKA-7128), and leaves only after the lag time.
func (c *replication) requested(e *history.Event, r *history.ISRRequest) {
	at := judge.Replica{Partition: r.TopicPartition, Node: r.Replica}
	facts := judge.About(r.TopicPartition).InEpoch(r.LeaderEpoch).By(e.Node)
	lag := max(c.Run.SessionTimeout, int64(time.Second))
	switch {
	case r.Joins:
		c.decisions[at] = e
		if need := max(r.HighWatermark, r.EpochStart); r.ReplicaEnd < need && c.told.first(finding{kindJoinedEarly, at, r.LeaderEpoch}) {
			c.Violate(shown(kindJoinedEarly, e.Node, facts.At(r.ReplicaEnd, need-1), fmt.Sprintf(
				"n%d asked that n%d join the ISR of %s at offset %d, though the high watermark was %d and its leader epoch %d began at offset %d",
				e.Node, r.Replica, r.TopicPartition, r.ReplicaEnd, r.HighWatermark, r.LeaderEpoch, r.EpochStart), e))
		}
	case r.Behind < lag || r.ReplicaEnd == r.LogEnd:
		if c.told.first(finding{kindDroppedEarly, at, r.LeaderEpoch}) {
			c.Violate(shown(kindDroppedEarly, e.Node, facts, fmt.Sprintf(
				"n%d asked that n%d leave the ISR of %s, though it did not lag: it was at offset %d of %d, and had everything %s ago; %s are allowed",
				e.Node, r.Replica, r.TopicPartition, r.ReplicaEnd, r.LogEnd, length(r.Behind), length(lag)), e))
		}
	default:
		c.dropped(drop{e, facts, fmt.Sprintf("asked that n%d leave the ISR of %s", r.Replica, r.TopicPartition)})
	}
}

func (c *replication) session(e *history.Event, s *history.Session) {
	c.sessions.changed(e, s)
	facts := judge.Facts{}.By(e.Node)
	switch {
	case s.Silent == 0:
	case s.Silent < c.Run.SessionTimeout:
		if c.told.first(finding{kind: kindDroppedEarly, Replica: judge.Replica{Node: e.Node}}) {
			c.Violate(shown(kindDroppedEarly, e.Node, facts, fmt.Sprintf("n%d ended the session of n%d after %s of silence; the session timeout is %s",
				e.Node, s.Broker, length(s.Silent), length(c.Run.SessionTimeout)), e))
		}
	default:
		c.dropped(drop{e, facts, fmt.Sprintf("ended the session of n%d", s.Broker)})
	}
}

func (c *replication) dropped(d drop) {
	if c.Traits().VirtualTime { // a real machine may hold up any node
		c.drops = append(c.drops, d)
	}
}

// dropsInQuiet does not rely on a node's figures: without faults, nobody lags or dies.
func (c *replication) dropsInQuiet() {
	if !c.MayTrustClocks() {
		return
	}
	quiet := c.Quiet()
	for _, d := range c.drops {
		if judge.Inside(quiet, judge.Window{From: d.by.Time - int64(time.Second), To: d.by.Time + int64(time.Second)}) {
			c.Violate(shown(kindDroppedEarly, d.by.Node, d.facts, fmt.Sprintf("n%d %s, though no fault was active", d.by.Node, d.what), d.by))
		}
	}
}

// sessions follows which brokers a controller took for dead when it proposed. That is what a fenced
// broker is in Kafka.
type sessions struct {
	expired   map[judge.Boot][]*history.Event
	proposals map[attempt]proposal
	isr       map[judge.Partition][]int32
	index     uint64
	found     []choice
}

type attempt struct {
	judge.Boot
	number uint64
}

type proposal struct {
	by      *history.Event
	expired []*history.Event
}

// choice is a committed change that gave an expired broker a place in the ISR.
type choice struct {
	expiry, proposal, entry *history.Event
	change                  *history.PartitionChange
}

func newSessions() sessions {
	return sessions{expired: map[judge.Boot][]*history.Event{}, proposals: map[attempt]proposal{}, isr: map[judge.Partition][]int32{}}
}

func brokerOf(session *history.Event) int32 { return session.Body.(*history.Session).Broker }

func (s *sessions) changed(e *history.Event, b *history.Session) {
	list := slices.DeleteFunc(slices.Clone(s.expired[bootOf(e)]), func(x *history.Event) bool { return brokerOf(x) == b.Broker })
	if b.Silent > 0 {
		list = append(list, e)
	}
	s.expired[bootOf(e)] = list
}

// proposed keeps elections that replace a leader, and changes that leaders have asked for. A
// planned move keeps its ISR.
func (s *sessions) proposed(e *history.Event, p *history.Propose) {
	elects := p.Command == "set_partition_leader" && (p.Cause == "elect" || p.Cause == history.CauseExpiry || p.Cause == "shutdown")
	if expired := s.expired[bootOf(e)]; len(expired) > 0 && p.Outcome == history.ProposeAccepted && (elects || p.Cause == "alter_partition") {
		s.proposals[attempt{bootOf(e), p.Attempt}] = proposal{e, expired}
	}
}

func (s *sessions) applied(e *history.Event, a *history.Apply) {
	if a.Index <= s.index {
		return
	}
	s.index = a.Index
	key := attempt{judge.Boot{Node: a.Proposer, Number: a.ProposerBoot}, a.Attempt}
	p := s.proposals[key]
	delete(s.proposals, key)
	for i := range a.Changes {
		ch := &a.Changes[i]
		at := judge.Partition{Topic: ch.Topic, Partition: ch.Partition}
		for _, expiry := range p.expired {
			id := brokerOf(expiry)
			stays := a.Cause == "alter_partition" && slices.Contains(s.isr[at], id)
			if ch.Leader != judge.NoPartitionLeader && slices.Contains(ch.ISR, id) && !stays && len(s.found) < judge.MaxViolations {
				s.found = append(s.found, choice{expiry, p.by, e, ch})
			}
		}
		if s.isr[at] = ch.ISR; ch.Gone {
			delete(s.isr, at)
		}
	}
}

// expiredChosen reports those choices. A node that stood still gives every broker a new session
// without a word, so it needs a simulation in which nothing held the controller up.
func (c *replication) expiredChosen() {
	if !c.Traits().VirtualTime || !c.MayTrustClocks() {
		return
	}
	for _, x := range c.sessions.found {
		controller := x.proposal.Node
		heldUp := slices.ContainsFunc(c.Faults(), func(f *history.Fault) bool {
			class := chaos.KindOf(f.Kind).Class
			return (class == chaos.Freezing || class == chaos.Slowing) && slices.Contains(f.Nodes, controller) &&
				f.Asked-int64(time.Second) <= x.proposal.Time && (f.Healed == 0 || x.proposal.Time <= f.Healed+c.Run.SessionTimeout+int64(time.Second))
		})
		at, index := judge.Partition{Topic: x.change.Topic, Partition: x.change.Partition}, x.entry.Body.(*history.Apply).Index
		if heldUp || !c.told.first(finding{kind: kindExpiredChosen, Replica: judge.Replica{Partition: at, Node: brokerOf(x.expiry)}}) {
			continue
		}
		facts := judge.About(at).InEpoch(x.change.LeaderEpoch).By(controller)
		facts.Index = index
		c.Violate(shown(kindExpiredChosen, controller, facts, fmt.Sprintf("the controller n%d chose n%d for the ISR of %s (leader n%d, entry %d), though it had ended that broker's session",
			controller, brokerOf(x.expiry), at, x.change.Leader, index), x.expiry, x.proposal, x.entry))
	}
}
