package runloop

import (
	"slices"

	"soak/chaos/loop"
	"soak/chaos/scenario"
	"soak/chaos/transition"
	"soak/history"
	"soak/internal/kafka/state"
)

// view is what the loop knows of the cluster, from events and from what actors were answered.
type view struct {
	*state.Cluster // of the record topics

	nodes       int
	controllers int    // of their own, whose ids follow
	term        uint64 // highest seen in any event
	leader      int32  // raft leader of the highest term that had one; 0 if it is known to lead no more
	leaderTerm  uint64
	topics      uint64 // raft index of the newest creation or deletion of a topic

	coordinators loop.Coordinators

	raftUnseen bool // the server does not log who leads raft
	gateway    bool // it leads all partitions, as history.GatewayNode

	seenOf map[string]int32 // how many partitions brokers have named of each record topic
}

// seen is what an event meant, for counting and triggers.
type seen struct {
	intervalCheck bool // a periodic check by the raft leader in the highest term
	leaderCheck   bool // any check by the raft leader in the highest term
	isrShrunk     bool
	leaderChanged bool
	catchingUp    bool // a node begins its new boot as a follower outside of an ISR
	topicCreated  bool
	topicDeleted  bool
}

// is reports whether an event is what a fault waits for.
func (s seen) is(when string) bool {
	switch when {
	case scenario.WhenLeaderCheck:
		return s.leaderCheck
	case scenario.WhenISRShrunk:
		return s.isrShrunk
	case scenario.WhenLeaderChanged:
		return s.leaderChanged
	case scenario.WhenCatchingUp:
		return s.catchingUp
	case scenario.WhenTopicCreated:
		return s.topicCreated
	case scenario.WhenTopicDeleted:
		return s.topicDeleted
	}
	return false
}

func newView(s *scenario.Scenario) view {
	var partitions []history.TopicPartition
	for _, t := range s.Topics {
		for p := range t.Partitions {
			partitions = append(partitions, history.TopicPartition{Topic: t.Name, Partition: p})
		}
	}
	return view{
		Cluster:     state.NewCluster(partitions),
		nodes:       s.Nodes,
		controllers: s.Controllers,
		seenOf:      map[string]int32{},
	}
}

// Concerns reports whether an event changes what the loop knows, or may fire a fault. A caller need
// not pass on the others.
func (l *Loop) Concerns(e *history.Event) bool {
	if l.aims != nil && transition.Concerns(e) {
		return true
	}
	switch e.Body.(type) {
	case *history.Started, *history.Exit, *history.RoleChange, *history.LeaderCheck, *history.Apply, *history.PartitionSeen:
		return true
	case *history.Partition:
		// There are many, and only a fault that waits for them needs them.
		return l.faults.catching
	}
	return false
}

func (v *view) event(e *history.Event) seen {
	v.term = max(v.term, e.Term())
	isrShrunk := slices.ContainsFunc(v.Read(e), state.Change.ShrinksISR)
	switch b := e.Body.(type) {
	case *history.Exit:
		if v.leader == b.Of {
			v.leader = 0
		}
	case *history.RoleChange:
		return seen{leaderChanged: v.role(e.Node, b)}
	case *history.LeaderCheck:
		if b.Role == history.RoleLeader && b.Term == v.term {
			s := seen{leaderCheck: true, intervalCheck: b.Cause == history.CauseInterval}
			if !v.IsDown(e.Node) {
				s.leaderChanged = v.lead(e.Node, b.Term) // the event of its election may have been lost
			}
			return s
		}
	case *history.Apply:
		s := seen{isrShrunk: isrShrunk && !v.AllTopics}
		s.topicCreated, s.topicDeleted = v.topicChange(b)
		return s
	case *history.PartitionSeen:
		v.seenOf[b.Topic] = max(v.seenOf[b.Topic], b.Partition+1)
		return seen{isrShrunk: isrShrunk}
	case *history.Partition:
		return seen{catchingUp: v.catchingUp(e.Node, b)}
	}
	return seen{}
}

// Commands that create and delete topics.
const (
	createTopic = "create_topic"
	deleteTopic = "delete_topic"
)

// topicChange reports whether a topic has just been created or deleted. Every node applies the
// entry, some again after a restart: the first time counts.
func (v *view) topicChange(b *history.Apply) (created, deleted bool) {
	if b.Index <= v.topics || b.Outcome != history.Applied || b.Command != createTopic && b.Command != deleteTopic {
		return false, false
	}
	v.topics = b.Index
	return b.Command == createTopic, b.Command == deleteTopic
}

// catchingUp reports whether a node has just begun to follow a record partition in whose ISR it is
// not. Nodes report each replica at the beginning of a boot. The first boots are over before any
// fault waits.
func (v *view) catchingUp(node int32, b *history.Partition) bool {
	ours := v.Follows(history.TopicPartition{Topic: b.Topic, Partition: b.Partition})
	return ours && b.Cause == "boot" && b.Role == "follower" && !slices.Contains(b.ISR, node)
}

// firstDown is the lowest node or controller that is down, 0 if all run.
func (v *view) firstDown() int32 {
	for id := int32(1); int(id) <= v.nodes+v.controllers; id++ {
		if v.IsDown(id) {
			return id
		}
	}
	return 0
}

// role reports whether another node became raft leader.
func (v *view) role(node int32, b *history.RoleChange) bool {
	if b.Role != history.RoleLeader {
		// The leader itself says that it leads no more. (A former leader that wakes up late says nothing about the present one.)
		if v.leader == node && b.Term >= v.leaderTerm {
			v.leader = 0
		}
		return false
	}
	return v.lead(node, b.Term)
}

// lead takes note of a raft leader and reports whether another node led in an earlier term.
func (v *view) lead(node int32, term uint64) bool {
	if term < v.leaderTerm || node < 1 || int(node) > v.nodes+v.controllers {
		return false
	}
	changed := term > v.leaderTerm && v.leaderTerm != 0
	v.leader, v.leaderTerm = node, term
	return changed
}

// hasLeader reports whether a broker that exists leads a partition.
func (v *view) hasLeader(p history.TopicPartition) bool {
	c := v.Of(p)
	return c != nil && (c.Leader >= 1 && int(c.Leader) <= v.nodes || v.gateway && c.Leader == history.GatewayNode)
}

// led reports whether every record partition has a leader.
func (v *view) led() bool {
	for _, p := range v.Partitions {
		if !v.hasLeader(p) {
			return false
		}
	}
	return true
}

// whole reports whether the cluster is healthy: all nodes up, a raft leader, and every record
// partition led, with all its replicas in the ISR.
func (v *view) whole() bool {
	noRaftLeader := v.leader == 0 && !v.raftUnseen
	nodeAway := v.firstDown() != 0 || len(v.Silent) > 0
	if noRaftLeader || nodeAway || !v.led() {
		return false
	}
	for _, p := range v.Partitions {
		if !inSync(v.Of(p)) {
			return false
		}
	}
	return true
}

// leaders is the nodes that lead a record partition, ascending.
func (v *view) leaders() []int32 {
	var ids []int32
	for _, p := range v.Partitions {
		if c := v.Of(p); c != nil && c.Leader > 0 && !slices.Contains(ids, c.Leader) {
			ids = append(ids, c.Leader)
		}
	}
	slices.Sort(ids)
	return ids
}

// up is the nodes that run, ascending.
func (v *view) up() []int32 {
	return slices.DeleteFunc(v.all(), v.IsDown)
}

// followers is the running nodes that are not the raft leader; none while no leader is known.
func (v *view) followers() []int32 {
	if v.leader == 0 {
		return nil
	}
	return slices.DeleteFunc(v.up(), func(id int32) bool { return id == v.leader })
}

// roleOf names what a node is now, for the coverage of roles.
func (v *view) roleOf(node int32) string {
	switch {
	case node == v.leader:
		return scenario.TargetRaftLeader
	case slices.Contains(v.leaders(), node):
		return scenario.TargetPartitionLeader
	}
	return scenario.TargetFollower
}
