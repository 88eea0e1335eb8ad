package core

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/bugs"
)

// neverLed creates a topic of 240 partitions that n1 leads, kills n1, and returns how many
// partitions have a new leader by then, and how many of these do not lead.
func neverLed(t *testing.T, set bugs.Set) (moved, idle int) {
	c := newTestCluster(t, set, func(cfg *Config) { cfg.InitialLeader = InitialLeaderBalanced })
	c.waitReady()
	req := kmsg.NewPtrCreateTopicsRequest()
	req.Version = 7
	rt := kmsg.NewCreateTopicsRequestTopic()
	rt.Topic, rt.NumPartitions, rt.ReplicationFactor = "archive", 240, 3
	req.Topics = append(req.Topics, rt)
	if r := call[*kmsg.CreateTopicsResponse](c, 1, req); r.Topics[0].ErrorCode != errNone {
		t.Fatalf("create: code %d", r.Topics[0].ErrorCode)
	}
	c.run(time.Second)
	before := part(c, "archive").LeaderEpoch
	c.kill(1)
	c.run(5 * time.Second)
	topic := c.nodes[2].core.state.Topic("archive")
	for i, p := range topic.Partitions {
		if p.Leader == 1 {
			t.Fatalf("archive-%d is still led by n1", i)
		}
		if p.LeaderEpoch > before {
			moved++
		}
		leader := c.nodes[p.Leader].core
		if leader.repl.parts.get(PartitionID{Topic: topic.ID, Partition: int32(i)}).role != replicaLeader {
			idle++
		}
	}
	return moved, idle
}

func TestEveryElectedReplicaLeads(t *testing.T) {
	if moved, idle := neverLed(t, bugs.Set{}); moved != 80 || idle != 0 {
		t.Errorf("%d partitions have a new leader, want 80; %d of them do not lead", moved, idle)
	}
}

func TestRoleChangeDroppedShows(t *testing.T) {
	if moved, idle := neverLed(t, bugs.Set{}.With(bugs.RoleChangeDropped)); moved != 80 || idle < 80-roleQueue || idle == 80 {
		t.Errorf("%d partitions have a new leader, want 80; %d of them do not lead, want %d or more", moved, idle, 80-roleQueue)
	}
}
