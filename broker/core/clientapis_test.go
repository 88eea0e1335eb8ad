package core

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/bugs"
)

// What clients of other people ask for, and stumble over if it is not as Kafka has it.

func TestEveryNodeFindsTheSameCoordinator(t *testing.T) {
	c := newTestCluster(t, bugs.Set{}, nil)
	c.waitReady()
	for keyType := range int8(2) {
		want := coordinatorOf(c, keyType, "x")
		for id := int32(1); id <= 3; id++ {
			r := call[*kmsg.FindCoordinatorResponse](c, id, &kmsg.FindCoordinatorRequest{Version: 4, CoordinatorType: keyType, CoordinatorKeys: []string{"x"}})
			if a := r.Coordinators[0]; a.ErrorCode != errNone || a.NodeID != want || a.Port != 9090+want {
				t.Errorf("n%d, type %d: %+v, want n%d", id, keyType, a, want)
			}
		}
	}
	const share = 2
	if r := call[*kmsg.FindCoordinatorResponse](c, 1, &kmsg.FindCoordinatorRequest{Version: 3, CoordinatorType: share}); r.ErrorCode != errInvalidRequest {
		t.Errorf("a share coordinator: code %d", r.ErrorCode)
	}
}

func TestACoordinatorsTopicCannotBeCreated(t *testing.T) {
	c := newTestCluster(t, bugs.Set{}, nil)
	c.waitReady()
	for keyType, name := range []string{GroupsTopic, TransactionsTopic} {
		before := createTopic(c, 1, name, 1).Topics[0].ErrorCode
		coordinatorOf(c, int8(keyType), "x")
		if after := createTopic(c, 1, name, 1).Topics[0].ErrorCode; before != errInvalidTopic || after != errTopicExists {
			t.Errorf("%s: code %d before its first use, %d after it", name, before, after)
		}
	}
}

func TestANewTopicsConfigsAreAnswered(t *testing.T) {
	c := newTestCluster(t, bugs.Set{}, nil)
	c.waitReady()
	req := kmsg.NewPtrCreateTopicsRequest()
	req.Version, req.TimeoutMillis = 7, 5000
	add := func(name string, configs ...string) {
		n := kmsg.NewCreateTopicsRequestTopic()
		n.Topic, n.NumPartitions, n.ReplicationFactor = name, 1, 3
		for i := 0; i < len(configs); i += 2 {
			x := kmsg.NewCreateTopicsRequestTopicConfig()
			x.Name, x.Value = configs[i], &configs[i+1]
			n.Configs = append(n.Configs, x)
		}
		req.Topics = append(req.Topics, n)
	}
	add("orders", "retention.ms", "5000", "compression.type", "producer", "message.timestamp.type", "CreateTime")
	add("__debezium-heartbeat.srv")
	add("__consumer_offsets")
	add("twice")
	add("twice", "retention.ms", "1")
	r := call[*kmsg.CreateTopicsResponse](c, 1, req)
	var codes []int16
	for _, rt := range r.Topics {
		codes = append(codes, rt.ErrorCode)
	}
	if !slices.Equal(codes, []int16{errNone, errNone, errInvalidTopic, errInvalidRequest, errInvalidRequest}) {
		t.Fatalf("codes %v", codes)
	}
	got := map[string]string{}
	for _, x := range r.Topics[0].Configs {
		got[x.Name] = *x.Value
	}
	if len(got) != len(topicConfigs) || got["retention.ms"] != "5000" || got["min.insync.replicas"] != "2" {
		t.Errorf("configs %v", got)
	}
	if c.nodes[1].core.state.Topic("twice") != nil {
		t.Error("a topic that was named twice was created")
	}
}

func TestConfigsOfABroker(t *testing.T) {
	c := newTestCluster(t, bugs.Set{}, nil)
	c.waitReady()
	ask := func(kind kmsg.ConfigResourceType, name string, keys []string) kmsg.DescribeConfigsResponseResource {
		req := kmsg.NewPtrDescribeConfigsRequest()
		req.Version = 4
		q := kmsg.NewDescribeConfigsRequestResource()
		q.ResourceType, q.ResourceName, q.ConfigNames = kind, name, keys
		req.Resources = append(req.Resources, q)
		return call[*kmsg.DescribeConfigsResponse](c, 3, req).Resources[0]
	}
	one := ask(kmsg.ConfigResourceTypeBroker, "3", []string{"default.replication.factor"})
	if len(one.Configs) != 1 || *one.Configs[0].Value != "3" || !one.Configs[0].ReadOnly {
		t.Errorf("%+v", one)
	}
	createTopic(c, 1, "orders", 1)
	if all := ask(kmsg.ConfigResourceTypeTopic, "orders", []string{}); len(all.Configs) != len(topicConfigs) {
		t.Errorf("no names gave %d configs", len(all.Configs))
	}
}

// More replicas in sync than there are cannot be asked for: Kafka takes the smaller number.
func TestMinISRAboveTheNumberOfReplicas(t *testing.T) {
	c, lead := newTopicCluster(t, nil, "min.insync.replicas", "5")
	if r := call[*kmsg.ProduceResponse](c, lead, produceRequest("orders", -1, 3*time.Second, "a")); r.Topics[0].Partitions[0].ErrorCode != errNone {
		t.Errorf("code %d", r.Topics[0].Partitions[0].ErrorCode)
	}
}

func TestPartitionsWithUnequalReplicasAreRefused(t *testing.T) {
	c := newTestCluster(t, bugs.Set{}, nil)
	c.waitReady()
	req := kmsg.NewPtrCreateTopicsRequest()
	req.Version, req.TimeoutMillis = 7, 5000
	q := kmsg.NewCreateTopicsRequestTopic()
	q.Topic, q.NumPartitions, q.ReplicationFactor = "orders", -1, -1
	for p, replicas := range [][]int32{{1, 2, 3}, {1}} {
		q.ReplicaAssignment = append(q.ReplicaAssignment, kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: int32(p), Replicas: replicas})
	}
	req.Topics = append(req.Topics, q)
	if r := call[*kmsg.CreateTopicsResponse](c, 1, req); r.Topics[0].ErrorCode != errInvalidAssignment {
		t.Errorf("code %d", r.Topics[0].ErrorCode)
	}
}
