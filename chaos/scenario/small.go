package scenario

import (
	"slices"
	"time"

	"soak/chaos"
	"soak/history"
)

// This file fits scenarios to clusters of one node or two.

// fullNodes is the smallest cluster that keeps a majority without one of its nodes.
const fullNodes = 3

// Small reports whether the cluster cannot spare a node. It must keep its records and come back,
// but it need not serve during a fault. Only a profile's server runs so.
func (s *Scenario) Small() bool { return s.Nodes > 0 && s.Nodes < fullNodes }

// shrink follows a flag that has made the cluster small. The last node stands in for those that
// are gone.
func (s *Scenario) shrink() {
	s.Liveness = Liveness{}
	s.shrinkStages()
	for i := range s.Faults {
		f := &s.Faults[i]
		t, _ := ParseTarget(f.Target) // Parse has checked it
		if t.Node > 0 {
			t.Nodes = []int32{t.Node}
		}
		for j, id := range t.Nodes {
			t.Nodes[j] = min(id, int32(s.Nodes))
		}
		switch targets, left := chaos.KindOf(f.Kind).Targets, slices.Compact(t.Nodes); {
		case len(left) == 0:
		case targets == chaos.Pair:
			f.Target = NodesTarget([]int32{1, 2})
		case targets == chaos.NotAll:
			f.Target = NodesTarget(left[:1])
		default:
			f.Target = NodesTarget(left)
		}
	}
	s.leaveOut(func(f Fault) bool { return s.Nodes == 1 && chaos.KindOf(f.Kind).Targets == chaos.Pair })
	m := &s.Minimums
	for _, n := range []*int{&m.AckedRecords, &m.MetaOps, &m.Rebalances, &m.Aborts} {
		*n = (*n + 1) / 2 // no work is done during a fault
	}
}

func (s *Scenario) leaveOut(such func(Fault) bool) {
	had := len(s.Faults)
	s.dropFaults(such)
	s.LeftOut.Faults += had - len(s.Faults)
}

// HasRoomFor reports whether the cluster has the nodes that a kind of fault takes. A single node
// has no links to others, and no second copy of what a disk loses.
func (s *Scenario) HasRoomFor(kind string) bool {
	return s.Nodes != 1 || !chaos.Needs(kind, chaos.PeerLinks|chaos.ReplicaMoves|chaos.DataFolder|chaos.LogFiles|chaos.SecondLogDir)
}

func needsMajority(name history.Situation) bool {
	return name == history.Failover || name == history.RaftFailover || name == history.LongOutage
}

// ofOneNode are the transitions that a node goes through without any other.
var ofOneNode = []history.Transition{
	history.NodeStarting, history.NodeRecovering, history.NodeRegistered, history.NodeStarted, history.CoordinatorLoading,
	history.TakingSnapshot, history.TopicCreated, history.TopicDeleted, history.ShuttingDown, history.ClosingLogs,
}

// withoutFailover takes out all that waits for other nodes to go on during a fault.
func (f *fitter) withoutFailover() {
	f.lacks(lackMajority, "with fewer than %d nodes, faults test what the server keeps, and that it comes back", fullNodes)
	lastReplica := []history.Situation{history.LastReplica, history.LastReplicaDown, history.StaleReplicaFirst, history.LossyReplicaFirst, history.MoveDisturbed}
	gone := func(name history.Situation) bool {
		return name != "" && (f.Nodes == 1 || !slices.Contains(lastReplica, name))
	}
	f.Situations = slices.DeleteFunc(f.Situations, gone)
	f.Faults = f.byTime()
	f.leaveOut(func(x Fault) bool {
		return gone(x.Awaited()) || x.AimedAt() != "" && !slices.Contains(ofOneNode, x.AimedAt())
	})
	f.oneAtATime()
	for i := range f.Faults {
		x := &f.Faults[i]
		if gone(x.Until) {
			x.Until = ""
		}
		if x.When == WhenISRShrunk || x.When == WhenLeaderChanged {
			x.When = ""
		}
		if f.Nodes == 1 && !f.hitsController(*x) {
			x.onTheOnlyNode()
		}
	}
	m := &f.Minimums
	m.LeaderFaults, m.LeaderChanges, m.GroupFailovers, m.TxnFailovers, m.ShareFailovers = 0, 0, 0, 0, 0
}

// oneAtATime leaves out the faults that would begin while another has stopped the cluster. They
// would find no target, or no traffic to confirm them. One that would meet the recovery waits.
func (s *Scenario) oneAtATime() {
	var stoppedUntil time.Duration
	byTime := func(f Fault) bool { return f.Overlap && f.AimedAt() == "" && f.Awaited() == "" }
	s.leaveOut(func(f Fault) bool {
		at := f.At.In(s.ElectionInterval)
		if byTime(f) && at < stoppedUntil {
			return true
		}
		if chaos.Lone(f.Kind) {
			stoppedUntil = at + s.Window(f, false)
		}
		return false
	})
	for i := 1; i < len(s.Faults); i++ {
		if f := &s.Faults[i]; byTime(*f) && s.Faults[i-1].harmsNodes() {
			f.Overlap = false
		}
	}
}

// onTheOnlyNode aims a fault at the node that has every role. A network partition has nobody to
// cut it off from, so a kill takes it away instead.
func (f *Fault) onTheOnlyNode() {
	switch t, _ := ParseTarget(f.Target); {
	case t.Companion != "" || t.Role == TargetAll:
		return
	case ofEvent(f.Target):
		f.Target = TargetEventNode
	default:
		f.Target = "n1"
	}
	if chaos.Needs(f.Kind, chaos.Isolation) {
		f.Kind, f.Clients = chaos.Kill, false
	}
}
