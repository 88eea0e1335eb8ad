package core

import (
	"slices"
	"time"

	"soak/broker/bugs"
	"soak/broker/meta"
	"soak/history"
)

// elector is the leader-election service. It runs on every node's timer and is gated by AmILeader: the gate alone keeps
// followers quiet, though they see sessions expire as well.
type elector struct {
	timer *timer
	// under marks the partitions whose SetPartitionLeader of this term is under way. A time-out does not clear it; applying it or
	// losing the leadership does.
	under     map[PartitionID]bool
	shrink    map[PartitionID]bool  // the same for the controller's ISR changes
	checked   uint64                // term in which the first check after the own-term entry was considered
	quiet     int                   // interval checks in a row that found nothing to do
	moves     []*leaderMove         // planned changes of leader, in the order in which they began
	lastMove  uint64                // number of the last, in this boot
	stuck     map[PartitionID]int32 // partition epochs in which a planned change was called off: the next is made at once
	replacing int                   // handovers to eligible replicas that are under way; elections wait for them
	acted     bool                  // something was proposed since the last interval check
	handedAt  map[PartitionID]int64 // when each leader was elected; only with bugs.NoElectionAfterHandover
}

// rebalanceAfter is the number of quiet interval checks after which leaderships go back to the preferred replicas.
const rebalanceAfter = 3

func (n *Node) initElector() {
	n.elector.under = map[PartitionID]bool{}
	n.elector.shrink = map[PartitionID]bool{}
	n.elector.stuck = map[PartitionID]int32{}
	n.elector.handedAt = map[PartitionID]int64{}
	n.armElector()
}

func (n *Node) armElector() {
	n.elector.timer.cancel()
	n.elector.timer = n.after(n.cfg.ElectionInterval, func() {
		n.leaderCheck(history.CauseInterval)
		n.armElector()
	})
}

// mayElect is the service's gate: the question is "am I the leader", with its own-term entry applied, not "has the group a leader".
func (n *Node) mayElect() bool {
	if n.cfg.Bugs.Has(bugs.ElectorGateHasLeader) || n.cfg.Bugs.Has(bugs.ForwardHidesError) {
		_, known, _ := n.LeaderStatus()
		if known && !n.AmILeader() {
			n.bugHit(n.gateBug())
		}
		return known
	}
	if n.cfg.Bugs.Has(bugs.CachedIsLeader) {
		return n.AmILeader() && n.appliedTerm != 0
	}
	return n.AmILeader() && n.ownTermApplied()
}

func (n *Node) gateBug() bugs.Bug {
	if n.cfg.Bugs.Has(bugs.ElectorGateHasLeader) {
		return bugs.ElectorGateHasLeader
	}
	return bugs.ForwardHidesError
}

// electorExpiry is called when sessions have expired in this node's table.
func (n *Node) electorExpiry() { n.leaderCheck(history.CauseExpiry) }

// electorSessionBack is called when a broker is heard again: partitions without a leader need not wait for the next check.
func (n *Node) electorSessionBack() {
	if n.AmILeader() && n.ownTermApplied() && n.leaderless() {
		n.leaderCheck(history.CauseExpiry)
	}
}

// electorReady is called when an entry of the present term is applied on a node that may elect: on the controller that is its
// own-term entry. The interval begins anew; if a partition's leader has no
// live session by now (it often expired before this leader existed) the check is made at once.
func (n *Node) electorReady() {
	if n.elector.checked == n.role.Term {
		return
	}
	n.elector.checked = n.role.Term
	n.elector.quiet = 0
	n.armElector()
	if n.leaderless() || n.deadMember() {
		n.leaderCheck(history.CauseExpiry)
	}
}

// electorFollowUp is called after entries were applied: what they changed (a refused election, a registration, a topic created meanwhile) can
// leave a partition to a dead leader that no expiry will speak of any more. It must not wait for the next interval.
func (n *Node) electorFollowUp() {
	for at, p := range n.state.Partitions() {
		if !n.elector.under[at.ID()] && n.needsLeader(p) {
			n.leaderCheck(history.CauseExpiry)
			return
		}
	}
}

// electorLost is called when this node is no longer the leader of the term it led.
func (n *Node) electorLost() {
	n.elector.under = map[PartitionID]bool{}
	n.elector.shrink = map[PartitionID]bool{}
	n.elector.quiet = 0
	n.elector.stuck = map[PartitionID]int32{}
	n.forgetMoves()
}

// leaderless reports whether a partition is led by nobody, or by a broker without a live session.
func (n *Node) leaderless() bool {
	for _, p := range n.state.Partitions() {
		if n.needsLeader(p) {
			return true
		}
	}
	return false
}

func (n *Node) needsLeader(p *meta.Partition) bool {
	if p.Leader == meta.NoLeader {
		return slices.ContainsFunc(p.ISR, n.replicaLive)
	}
	return !n.replicaLive(p.Leader)
}

// deadMember reports whether an ISR holds a broker without a live session beside its living leader.
func (n *Node) deadMember() bool {
	for _, p := range n.state.Partitions() {
		if len(p.ISR) > 1 && len(n.liveReplicas(p.ISR)) < len(p.ISR) {
			return true
		}
	}
	return false
}

// leaderCheck looks at every partition's leader (its broker's session, never idleness) and proposes what must change.
func (n *Node) leaderCheck(cause string) {
	if !n.mayElect() {
		return
	}
	n.noteRole()
	reported, attempts := len(n.out.Events), n.attempt
	n.emit(&history.LeaderCheck{Term: n.role.Term, Role: n.role.Role, Cause: cause})
	for at, p := range n.state.Partitions() {
		if n.checkPartition(at, p, cause) {
			n.elector.acted = true
		}
	}
	switch {
	case cause == history.CauseInterval:
		n.rebalanceIfQuiet()
	case n.attempt > attempts && len(n.out.Events) == reported+1:
		n.retract() // all that it proposed are repeats, which go unreported
	}
}

// checkPartition reports whether it found something to do.
func (n *Node) checkPartition(at meta.Place, p *meta.Partition, cause string) bool {
	live := n.liveReplicas(p.ISR)
	if p.Leader != meta.NoLeader && n.replicaLive(p.Leader) {
		if len(live) < len(p.ISR) {
			n.controllerShrink(at, p, live, cause)
			return true
		}
		return false
	}
	if n.cfg.Bugs.Has(bugs.NoElectionAfterHandover) && n.diedAfterHandover(at.ID(), p.Leader) {
		n.bugHit(bugs.NoElectionAfterHandover)
		return false
	}
	why := "elect"
	if cause != history.CauseInterval {
		why = cause
	}
	// Without a live member of the ISR none leads until one lives again. That is proposed once,
	// with the ISR unchanged.
	leader, isr := meta.NoLeader, p.ISR
	preference := n.preference(p)
	if n.cfg.Bugs.Has(bugs.ElectISR0Blind) {
		if leader = p.ISR[0]; !slices.Contains(live, leader) {
			n.bugHit(bugs.ElectISR0Blind)
		}
	} else if i := slices.IndexFunc(preference, func(r int32) bool { return slices.Contains(live, r) }); i >= 0 {
		leader, isr = preference[i], live
	}
	if leader == meta.NoLeader && p.Leader == meta.NoLeader {
		return false
	}
	n.setLeader(at, leader, isr, ctlInfo{cause: why}, ignored)
	return true
}

// diedAfterHandover reports whether a leader was last heard within 2 s of its election.
func (n *Node) diedAfterHandover(id PartitionID, leader int32) bool {
	const window = 2 * time.Second
	handedAt, wasHanded := n.elector.handedAt[id]
	if !wasHanded || leader == meta.NoLeader {
		return false
	}
	session := n.sessionOf(leader)
	return !session.leaving && session.heard-handedAt < int64(window)
}

// preference is the order in which replicas are asked to lead.
func (n *Node) preference(p *meta.Partition) []int32 {
	if n.cfg.Bugs.Has(bugs.ConcentrateLeaders) && slices.Contains(p.Replicas, n.cfg.ID) {
		if p.Replicas[0] != n.cfg.ID {
			n.bugHit(bugs.ConcentrateLeaders)
		}
		return append([]int32{n.cfg.ID}, p.Replicas...)
	}
	return p.Replicas
}

// ignored is for proposals whose outcome shows in the state.
func ignored(proposalResult) {}

// setLeader proposes a partition's leader. done is called once. Where an election of the partition
// is under way, none is begun: this one is lost.
func (n *Node) setLeader(at meta.Place, leader int32, isr []int32, info ctlInfo, done func(proposalResult)) {
	id, p := at.ID(), at.Topic.Partitions[at.Partition]
	if n.elector.under[id] || n.elector.replacing > 0 {
		done(proposalResult{lost: true})
		return
	}
	isr = slices.Clone(isr)
	slices.Sort(isr)
	change := &meta.SetLeader{At: meta.At{PartitionID: id, Name: at.Topic.Name, ExpectedEpoch: p.PartitionEpoch}, Leader: leader, ISR: isr}
	n.noteRole() // before it is marked: a change of role forgets what is under way
	n.elector.under[id] = true
	n.propose(info, change, func(a proposalResult) {
		delete(n.elector.under, id)
		done(a)
	})
	if n.elector.under[id] && n.cfg.Bugs.Has(bugs.ElectedBeforeCommit) {
		n.bugHit(bugs.ElectedBeforeCommit)
		n.emit(&history.Claim{What: "elected", Key: change.Key(), Index: n.applied, Leader: leader, LeaderEpoch: p.LeaderEpoch + 1})
	}
}

// controllerShrink takes members whose sessions have expired, and those that are about to end, out of an ISR whose leader lives.
func (n *Node) controllerShrink(at meta.Place, p *meta.Partition, live []int32, cause string) {
	id := at.ID()
	if n.elector.shrink[id] || n.elector.under[id] {
		return
	}
	if cause != causeShutdown {
		cause = "expiry"
	}
	n.noteRole()
	n.elector.shrink[id] = true
	n.propose(ctlInfo{cause: cause}, &meta.ChangeISR{
		At: meta.At{PartitionID: id, Name: at.Topic.Name, ExpectedEpoch: p.PartitionEpoch}, LeaderEpoch: p.LeaderEpoch, ISR: live,
	}, func(proposalResult) { delete(n.elector.shrink, id) })
}

// electorApplied lets go of what any node's applied command has settled.
func (n *Node) electorApplied(cmd *meta.Command) {
	if s, ok := cmd.Do.(*meta.SetLeader); ok {
		delete(n.elector.under, s.PartitionID)
		if n.cfg.Bugs.Has(bugs.NoElectionAfterHandover) {
			n.elector.handedAt[s.PartitionID] = n.now
		}
	}
}

// rebalanceIfQuiet moves leaderships back to replicas[0] from the third quiet interval check on, so that the controller,
// which new topics prefer, does not end up leading everything.
func (n *Node) rebalanceIfQuiet() {
	if n.elector.acted || n.liveCount() < len(n.cfg.Peers) {
		n.elector.acted, n.elector.quiet = false, 0
		return
	}
	n.elector.quiet++
	if n.elector.quiet < rebalanceAfter || !n.AmILeader() {
		return
	}
	for at, p := range n.state.Partitions() {
		preferred := n.preference(p)[0]
		if p.Leader != preferred && slices.Contains(p.ISR, preferred) && n.replicaLive(preferred) {
			n.moveLeader(at, preferred, ctlInfo{cause: "rebalance"}, ignored)
		}
	}
}
