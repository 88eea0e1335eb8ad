package situation

import (
	"cmp"
	"fmt"
	"iter"
	"slices"

	"soak/chaos"
	"soak/history"
	"soak/internal/kafka/state"
)

// Timeline is what situations are recognised by. All times are Unix ns.
type Timeline struct {
	Controllers int // dedicated ones, beside Nodes

	Bounds Bounds
	Nodes  int
	Topics []history.TopicInfo // the record topics
	Faults []*history.Fault
	Now    int64 // faults without an end have lasted until then

	// Unclean are the topics whose settings ask for the election of a stale replica. If none was
	// elected, the loss that they allow was not tested.
	Unclean []string

	// Writes are the completed writes to a partition, in any order.
	Writes func(Partition) iter.Seq[*history.Operation]

	states    map[Partition][]leaderState
	elections []election
	topics    topics
	reader    state.Reader
}

// Partition is one of a record topic.
type Partition struct {
	Topic  string
	Number int32
}

func (p Partition) String() string { return fmt.Sprintf("%s-%d", p.Topic, p.Number) }

// leaderState is a partition's leader from a time on.
type leaderState struct {
	since    int64
	leader   int32 // negative: none
	replicas []int32
	added    []int32 // by a reassignment, and not in sync yet
}

// election is a node that became raft leader.
type election struct {
	time int64
	node int32
}

// Event takes the next event. Of a raft entry, which every node reports, the first report counts.
func (t *Timeline) Event(e *history.Event) {
	switch b := e.Body.(type) {
	case *history.RoleChange:
		if b.Role == history.RoleLeader {
			t.elections = append(t.elections, election{e.Time, e.Node})
		}
	case *history.Apply:
		if b.Outcome != history.Applied { // another node may yet apply it
			return
		}
	}
	states, _ := t.reader.Read(e)
	for _, next := range states {
		t.change(next.AsListed())
		if next.Poll == nil {
			t.topics.change(e.Time, next.PartitionChange)
		}
	}
}

// change takes the next state of a record partition, if its leader or its replicas differ.
func (t *Timeline) change(next state.Partition) {
	p := Partition{next.Topic, next.Partition}
	if !slices.ContainsFunc(t.Topics, func(topic history.TopicInfo) bool { return topic.Name == p.Topic }) {
		return
	}
	if t.states == nil {
		t.states = map[Partition][]leaderState{}
	}
	s := leaderState{since: next.Time, leader: next.Leader, replicas: next.Replicas}
	if next.Poll != nil && (s.leader < 1 || int(s.leader) > t.Nodes) {
		s.leader = -1 // some servers name a broker that does not exist
	}
	old := t.states[p]
	n := len(old)
	if n > 0 && len(old[n-1].replicas) > 0 {
		s.added = old[n-1].adding(s.replicas, next.ISR)
	}
	if n == 0 || old[n-1].leader != s.leader || !slices.Equal(old[n-1].replicas, s.replicas) || !slices.Equal(old[n-1].added, s.added) {
		t.states[p] = append(old, s)
	}
}

// stateAt has no leader and no replicas before the partition was created.
func (t *Timeline) stateAt(p Partition, at int64) leaderState {
	for _, s := range slices.Backward(t.states[p]) {
		if s.since <= at {
			return s
		}
	}
	return leaderState{leader: -1}
}

// away is the time in which a fault surely kept its nodes from all others.
func (t *Timeline) away(f *history.Fault) (state.Window, bool) {
	return state.Window{From: f.Effective, To: cmp.Or(f.Lapsed, f.HealAsked, t.Now)}, f.Proven() && chaos.KindOf(f.Kind).Away() && len(f.Nodes) > 0
}

// keptAway finds the fault that keeps a node away at an instant.
func (t *Timeline) keptAway(node int32, at int64) *history.Fault {
	for _, f := range t.Faults {
		if w, ok := t.away(f); ok && w.Has(at) && slices.Contains(f.Nodes, node) {
			return f
		}
	}
	return nil
}
