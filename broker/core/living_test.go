package core

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/bugs"
)

// listed are the brokers that a node tells clients of, by Metadata and by DescribeCluster, which must agree.
func (c *testCluster) listed(ask int32) []int32 {
	c.t.Helper()
	var ids, described []int32
	req := kmsg.NewPtrMetadataRequest()
	req.Version = 12
	for _, b := range call[*kmsg.MetadataResponse](c, ask, req).Brokers {
		ids = append(ids, b.NodeID)
	}
	for _, b := range call[*kmsg.DescribeClusterResponse](c, ask, kmsg.NewPtrDescribeClusterRequest()).Brokers {
		described = append(described, b.NodeID)
	}
	if !slices.Equal(ids, described) {
		c.t.Fatalf("n%d: Metadata lists %v, DescribeCluster %v", ask, ids, described)
	}
	return ids
}

func TestClientsAreToldOfLivingBrokersOnly(t *testing.T) {
	c := newTestCluster(t, bugs.Set{}, func(x *Config) { x.ElectionInterval = 12 * time.Second }) // sessions of 6 s
	c.waitReady()
	createTopic(c, 1, "orders", 3)
	dead := c.leader()%3 + 1
	var living []int32
	for id := int32(1); id <= 3; id++ {
		if id != dead {
			living = append(living, id)
		}
	}
	c.kill(dead)
	c.run(time.Second)
	for _, id := range living {
		if got := c.listed(id); len(got) != 3 {
			t.Errorf("n%d lists %v while the session of n%d lasts", id, got, dead)
		}
	}
	c.run(6 * time.Second)
	for _, id := range living {
		if got := c.listed(id); !slices.Equal(got, living) {
			t.Errorf("n%d lists %v, want %v: n%d is dead", id, got, living, dead)
		}
	}
	c.start(dead)
	c.waitReady()
	c.run(time.Second)
	for id := int32(1); id <= 3; id++ {
		if got := c.listed(id); len(got) != 3 {
			t.Errorf("n%d lists %v: all live", id, got)
		}
	}

	c.stop(dead) // in order: nobody waits for its session to end
	c.run(c.nodes[living[0]].core.cfg.heartbeatEvery())
	for _, id := range living {
		if got := c.listed(id); !slices.Equal(got, living) {
			t.Errorf("n%d lists %v, want %v: n%d has ended", id, got, living, dead)
		}
	}
}

// The controller decides who lives: a broker that another one cannot reach may lead partitions, and clients may reach it.
func TestABrokerThatOnlySomeReachIsListed(t *testing.T) {
	c := newTestCluster(t, bugs.Set{}, nil)
	c.waitReady()
	a := c.leader()%3 + 1
	b := a%3 + 1
	c.cut[[2]int32{a, b}], c.cut[[2]int32{b, a}] = true, true
	c.run(5 * time.Second)
	if c.nodes[a].core.sessionLive(b) {
		t.Fatal("the two still hear each other")
	}
	if got := c.listed(a); len(got) != 3 {
		t.Errorf("n%d lists %v: the controller hears all", a, got)
	}
}

// The records of a topic's only replica cannot be reached while it is dead: clients learn that, and not an address that nobody answers at.
func TestAPartitionOfADeadBrokerHasNoLeader(t *testing.T) {
	c := newTestCluster(t, bugs.Set{}, nil)
	c.waitReady()
	dead := c.leader()%3 + 1
	req := kmsg.NewPtrCreateTopicsRequest()
	req.Version, req.TimeoutMillis = 7, 5000
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.NumPartitions, topic.ReplicationFactor = "alone", -1, -1
	topic.ReplicaAssignment = []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Partition: 0, Replicas: []int32{dead}}}
	req.Topics = append(req.Topics, topic)
	if r := call[*kmsg.CreateTopicsResponse](c, 1, req); r.Topics[0].ErrorCode != errNone {
		t.Fatalf("creating the topic: code %d", r.Topics[0].ErrorCode)
	}
	c.kill(dead)
	c.run(3 * time.Second)
	p := describe(c, c.leader(), "alone").Topics[0].Partitions[0]
	if p.Leader != -1 || p.ErrorCode != errLeaderNotAvailable || !slices.Equal(p.Replicas, []int32{dead}) || !slices.Equal(p.OfflineReplicas, []int32{dead}) {
		t.Errorf("%+v", p)
	}
}

// At a cluster's first start, a broker's session begins before it has registered its address.
func TestALeaderThatHasNotRegisteredIsNotNamed(t *testing.T) {
	c := newTestCluster(t, bugs.Set{}, func(x *Config) { x.ElectionInterval, x.InitialLeader = time.Minute, InitialLeaderBalanced })
	c.kill(3)
	c.waitReady()
	if r := createTopic(c, 1, "orders", 3); r.Topics[0].ErrorCode != errNone {
		t.Fatalf("creating the topic: code %d", r.Topics[0].ErrorCode)
	}
	resp := describe(c, 1, "orders")
	chosen := 0
	for i, p := range resp.Topics[0].Partitions {
		if c.nodes[1].core.state.Topic("orders").Partitions[i].Leader == 3 {
			chosen++
			if p.Leader != -1 || p.ErrorCode != errLeaderNotAvailable {
				t.Errorf("%+v, with the brokers %+v", p, resp.Brokers)
			}
		}
	}
	if chosen == 0 {
		t.Error("n3 leads nothing, so this shows nothing")
	}
}
