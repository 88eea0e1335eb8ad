package transition

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"soak/history"
	"soak/internal/kafka/state"
)

// A node creates or deletes replicas "at once" if it is so many within so long. The load makes
// single partitions; more come together when a node catches up with the metadata.
const (
	several = 3
	atOnce  = int64(200 * time.Millisecond)
)

// Sighting is a transition that has just come.
type Sighting struct {
	Name      history.Transition
	Node      int32
	Topic     string // with Partition; "" if it concerns none
	Partition int32
	Since     int64 // when it began, if it takes several steps; else when it came
}

// Aim is the sighting as a fault records it.
func (s Sighting) Aim(now int64) *history.Aim {
	a := &history.Aim{Transition: s.Name, Node: s.Node, Time: now}
	if s.Topic != "" {
		a.Partition = fmt.Sprintf("%s-%d", s.Topic, s.Partition)
	}
	return a
}

// Watcher follows the events of one run.
type Watcher struct {
	topics []string        // the record topics
	server *history.Server // nil for the reference broker

	partitions map[history.TopicPartition]*partition
	reader     state.Reader
	appliedBy  map[int32]uint64 // the newest entry of each node: after a restart it applies old ones again
	raftTerm   uint64
	raftLeader int32
	bursts     map[burstID]*burst

	now   int64
	found []Sighting
}

type burstID struct {
	name history.Transition
	node int32
}

// burst counts the replicas that a node has created or deleted since an instant.
type burst struct {
	since int64
	count int
}

// NewWatcher watches a cluster with these record topics.
func NewWatcher(topics []string, server *history.Server) *Watcher {
	return &Watcher{
		topics: topics, server: server,
		partitions: map[history.TopicPartition]*partition{}, appliedBy: map[int32]uint64{}, bursts: map[burstID]*burst{},
	}
}

// Concerns reports whether an event can mean anything to a watcher.
func Concerns(e *history.Event) bool {
	switch b := e.Body.(type) {
	case *history.Started, *history.RoleChange, *history.LeaderCheck, *history.Apply, *history.Snapshot, *history.PartitionSeen, *history.TransitionSeen:
		return true
	case *history.Partition:
		return ofReplica(e.Node, b) != ""
	}
	return false
}

// See takes the next event, and returns the transitions in it. The slice is valid until the next
// call.
func (w *Watcher) See(now int64, e *history.Event) []Sighting {
	w.now, w.found = now, w.found[:0]
	switch b := e.Body.(type) {
	case *history.TransitionSeen:
		w.observed(b)
	case *history.Started:
		w.infer(Sighting{Name: history.NodeStarted, Node: e.Node})
	case *history.RoleChange:
		w.role(e.Node, b)
	case *history.LeaderCheck:
		if b.Role == history.RoleLeader && b.Term >= w.raftTerm {
			w.infer(Sighting{Name: history.LeadersChecked, Node: e.Node})
		}
	case *history.Snapshot:
		w.snapshot(e.Node, b)
	case *history.Partition:
		if name := ofReplica(e.Node, b); name == history.Truncating || name != "" && slices.Contains(w.topics, b.Topic) {
			w.infer(Sighting{Name: name, Node: e.Node, Topic: b.Topic, Partition: b.Partition})
		}
	case *history.PartitionSeen:
		w.change(state.Polled(b, e.Time).AsListed())
	case *history.Apply:
		w.apply(e, b)
	}
	return w.found
}

func (w *Watcher) add(s Sighting) {
	s.Since = cmp.Or(s.Since, w.now)
	w.found = append(w.found, s)
}

// infer adds what follows from an event, unless the server logs it: its own line is closer.
func (w *Watcher) infer(s Sighting) {
	if s.Name == history.NodeStarted || !logs(w.server, string(s.Name)) {
		w.add(s)
	}
}

func (w *Watcher) observed(b *history.TransitionSeen) {
	s := Sighting{Name: b.What, Node: b.Of, Topic: b.Topic, Partition: b.Partition}
	if b.What == history.CreatingReplicas || b.What == history.DeletingReplicas {
		w.count(s)
		return
	}
	w.add(s)
}

// count takes one replica that a node has created or deleted.
func (w *Watcher) count(s Sighting) {
	id := burstID{s.Name, s.Node}
	b := w.bursts[id]
	if b == nil || w.now-b.since > atOnce {
		b = &burst{since: w.now}
		w.bursts[id] = b
	}
	if b.count++; b.count == several {
		w.add(s)
	}
}

func ofReplica(node int32, b *history.Partition) history.Transition {
	switch {
	case b.Cause == "truncation" || b.Cause == history.CauseRestart:
		return history.Truncating
	case b.Cause == "boot" && b.Role == "follower" && !slices.Contains(b.ISR, node):
		return history.CatchingUp
	}
	return ""
}

func (w *Watcher) role(node int32, b *history.RoleChange) {
	if b.Role != history.RoleLeader || b.Term <= w.raftTerm {
		return
	}
	if w.raftLeader != 0 && w.raftLeader != node {
		w.infer(Sighting{Name: history.RaftLeaderChanged, Node: node})
	}
	w.raftTerm, w.raftLeader = b.Term, node
}

func (w *Watcher) snapshot(node int32, b *history.Snapshot) {
	switch b.What {
	case history.SnapshotTaken:
		w.infer(Sighting{Name: history.TakingSnapshot, Node: node})
	case history.SnapshotInstalled:
		w.infer(Sighting{Name: history.InstallingSnapshot, Node: node})
	}
}

// apply takes a raft entry. Every node reports it, and the first report counts for the cluster.
// Node 0 has read it from a metadata log.
func (w *Watcher) apply(e *history.Event, b *history.Apply) {
	node := e.Node
	if b.Outcome != history.Applied {
		return
	}
	if node != 0 && b.Index > w.appliedBy[node] {
		w.appliedBy[node] = b.Index
		w.replicas(node, b)
	}
	states, fresh := w.reader.Read(e)
	if !fresh {
		return
	}
	switch {
	case b.Command == "register_broker":
		if id, err := strconv.ParseInt(strings.TrimPrefix(b.Key, "broker-"), 10, 32); err == nil {
			w.infer(Sighting{Name: history.NodeRegistered, Node: int32(id)})
		}
	case b.Command == "create_topic" && len(b.Changes) > 0:
		w.infer(Sighting{Name: history.TopicCreated, Node: b.Changes[0].Leader, Topic: b.Changes[0].Topic, Partition: b.Changes[0].Partition})
	case b.Command == "delete_topic" && len(b.Changes) > 0:
		w.infer(Sighting{Name: history.TopicDeleted, Node: cmp.Or(node, b.Changes[0].Leader), Topic: b.Changes[0].Topic, Partition: b.Changes[0].Partition})
	}
	for _, next := range states {
		w.change(next)
	}
}

// replicas counts those that a node creates or deletes by an entry.
func (w *Watcher) replicas(node int32, b *history.Apply) {
	for _, c := range b.Changes {
		s := Sighting{Node: node, Topic: c.Topic, Partition: c.Partition}
		switch {
		case c.Gone:
			s.Name = history.DeletingReplicas
		case (b.Command == "create_topic" || b.Command == "add_partitions") && slices.Contains(c.Replicas, node):
			s.Name = history.CreatingReplicas
		default:
			continue
		}
		w.count(s)
	}
}
