package control

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos"
	"soak/drivers/ping"
	"soak/history"
	"soak/internal/kafka/request"
)

// askTime bounds one question to a node.
const askTime = 1500 * time.Millisecond

// maxPartitions bounds how many partitions a status shows.
const maxPartitions = 1000

// Status is how a cluster stands.
type Status struct {
	Info
	Leader     int32             `json:"leader"` // of raft: the controller; 0 if none is known
	Term       uint64            `json:"term"`
	State      []NodeStatus      `json:"state"`
	Partitions []PartitionStatus `json:"partitions,omitempty"`
	// PartitionsFrom is the node that told of the partitions; 0 where none could, and then PartitionsWhy says why.
	PartitionsFrom int32         `json:"partitions_from,omitempty"`
	PartitionsWhy  string        `json:"partitions_why,omitempty"`
	Omitted        int           `json:"omitted,omitempty"` // partitions that are not shown
	Faults         []FaultStatus `json:"faults"`
	// Ended are the last faults of requests that are over. One with a count ends by itself.
	Ended []FaultStatus `json:"ended,omitempty"`

	Groups  []GroupStatus  `json:"groups,omitempty"`
	Clients []ClientStatus `json:"clients,omitempty"`
}

// NodeStatus is how a node stands.
type NodeStatus struct {
	Node    int32  `json:"node"`
	Addr    string `json:"addr"`
	State   string `json:"state"`   // up, down, paused or cut
	Answers bool   `json:"answers"` // to clients
	Role    string `json:"role"`    // raft-leader, partition-leader or follower
	Faults  []int  `json:"faults,omitempty"`
}

// PartitionStatus is a partition as a node's metadata has it.
type PartitionStatus struct {
	Topic     string  `json:"topic"`
	Partition int32   `json:"partition"`
	Leader    int32   `json:"leader"` // -1: none
	Epoch     int32   `json:"leader_epoch"`
	Replicas  []int32 `json:"replicas"`
	ISR       []int32 `json:"isr"`
}

// FaultStatus is a fault as it stands.
type FaultStatus struct {
	history.Fault
	State string `json:"state"` // injecting, waiting (for a request to hit), active, healing
	// Ends is when it will be healed by itself, Unix ns; 0: when somebody says so.
	Ends int64 `json:"ends,omitempty"`
	// Seen is when it was last seen in effect, Unix ns.
	Seen int64 `json:"seen,omitempty"`
	// Trouble is what the last look, or the last try to heal it, ran into.
	Trouble string `json:"trouble,omitempty"`
}

// stand adds to faults what is known of them now.
func (s *Server) stand(faults ...history.Fault) []FaultStatus {
	now := s.cluster.Status()
	var all []FaultStatus
	for _, f := range faults {
		look := now.Looks[f.ID]
		st := FaultStatus{Fault: f, State: "active", Ends: now.Ends[f.ID], Seen: max(look.Seen, f.Effective), Trouble: cmp.Or(f.Error, look.Trouble)}
		if f.Healed == 0 {
			st.Evidence = slices.Concat(f.Evidence, look.Evidence)
		}
		switch {
		case f.HealAsked != 0:
			st.State = "healing"
		case f.Effective == 0 && slices.Contains(now.InEffect, f.ID):
			st.State = "waiting"
		case f.Effective == 0:
			st.State = "injecting"
		}
		if look.Lapsed && f.Lapsed == 0 {
			st.Lapsed = st.Seen
		}
		all = append(all, st)
	}
	return all
}

// Status looks at the cluster: its events, and what the nodes answer now.
func (s *Server) Status(ctx context.Context) Status {
	now := s.cluster.Status()
	st := Status{Info: s.info, Leader: now.RaftLeader, Term: now.Term, Faults: s.stand(s.cluster.Active()...), Ended: s.stand(s.lastHitting()...)}
	for _, known := range now.Nodes {
		n := NodeStatus{Node: known.ID, Addr: s.info.Bootstrap[s.entrance(known.ID)], Role: known.Role, State: "up"}
		for _, f := range st.Faults {
			if slices.Contains(f.Nodes, n.Node) && f.Request == "" { // that harms no node
				n.Faults = append(n.Faults, f.ID)
				n.State = worse(n.State, stateOf(f.Kind))
			}
		}
		if known.Down {
			n.State = "down"
		}
		st.State = append(st.State, n)
	}
	var all sync.WaitGroup
	for i := range st.State {
		if n := &st.State[i]; n.State != "down" {
			all.Go(func() { n.Answers = ping.Answered(ctx, n.Addr) == nil })
		}
	}
	all.Wait()
	s.partitions(ctx, &st)
	s.users(ctx, &st)
	return st
}

// entrance is the index of a node's address. A gateway has one for all.
func (s *Server) entrance(node int32) int { return min(int(node), len(s.info.Bootstrap)) - 1 }

// stateOf is what a fault of this kind makes of a node while it lasts; the down ones are seen by themselves.
func stateOf(kind string) string {
	switch chaos.KindOf(kind).Class {
	case chaos.Freezing:
		return "paused"
	case chaos.Cutting:
		return "cut"
	}
	return "up"
}

func worse(a, b string) string {
	known := []string{"up", "cut", "paused"}
	return known[max(slices.Index(known, a), slices.Index(known, b))]
}

// partitions asks the nodes that answer, one after the other, until one tells of the partitions.
func (s *Server) partitions(ctx context.Context, st *Status) {
	st.PartitionsWhy = "no node answers clients"
	for _, n := range st.State {
		if !n.Answers {
			continue
		}
		m, err := s.metadata(ctx, n.Node)
		if err != nil {
			st.PartitionsWhy = fmt.Sprintf("n%d: %v", n.Node, err)
			continue
		}
		st.PartitionsFrom, st.PartitionsWhy = n.Node, ""
		for id, p := range request.PartitionMetadata(m) {
			if len(st.Partitions) == maxPartitions {
				st.Omitted++
				continue
			}
			st.Partitions = append(st.Partitions, PartitionStatus{Topic: id.Topic, Partition: p.Partition, Leader: p.Leader, Epoch: p.LeaderEpoch, Replicas: p.Replicas, ISR: p.ISR})
		}
		slices.SortFunc(st.Partitions, func(a, b PartitionStatus) int {
			return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
		})
		return
	}
}

// metadata asks one node for everything that it knows.
func (s *Server) metadata(ctx context.Context, node int32) (*kmsg.MetadataResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	if s.ask != nil {
		return s.ask(ctx, node)
	}
	b := s.client.SeedBrokers()[s.entrance(node)]
	m, err := request.MetadataOfAll().RequestWith(ctx, b)
	if err != nil && ctx.Err() == nil { // the connection may be one of the node's last life
		m, err = request.MetadataOfAll().RequestWith(ctx, b)
	}
	if err != nil {
		return nil, fmt.Errorf("asking for its metadata: %w", err)
	}
	for _, t := range m.Topics {
		if t.ErrorCode == kerr.RequestTimedOut.Code { // it could not make sure; other errors are of the topic
			return nil, fmt.Errorf("asking for its metadata: %w", kerr.RequestTimedOut)
		}
	}
	if len(m.Brokers) == 0 {
		return nil, fmt.Errorf("asking for its metadata: it names no brokers yet")
	}
	return m, nil
}
