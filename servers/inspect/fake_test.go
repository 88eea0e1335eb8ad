package inspect

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// fake is a cluster that answers as Kafka does. Tests change what they are about.
type fake struct {
	id       string
	active   int32 // the controller that Metadata names
	brokers  []Broker
	silent   []silent // brokers that are taken for up
	topics   []kmsg.MetadataResponseTopic
	defaults map[int32]settings  // of each broker
	own      map[string]settings // of topics
	voters   map[int32]int64     // controllers, and when they last asked for news (ms)
	leader   int32               // of the controllers
	dirs     []kmsg.DescribeLogDirsResponseDir
	moving   []kmsg.ListPartitionReassignmentsResponseTopic
	refused  map[kmsg.Key]*kerr.Error // requests for which permission is missing
	unknown  map[kmsg.Key]bool        // requests that the brokers do not know
	open     map[kmsg.Key]bool        // requests that they do not answer
	newest   int16                    // version of all requests; 0: the newest
	txns     []*fakeTxn
	features kmsg.ApiVersionsResponse

	onlyReached int32 // the broker that gets each ListOffsets; 0: a partition's leader gets it

	starts    map[history.TopicPartition]int64
	newestAt  map[history.TopicPartition]time.Time        // the largest timestamps
	committed map[string]map[history.TopicPartition]int64 // by group; broker 2 is their coordinator

	observers   []int32 // of the controllers' quorum
	observerAge int64   // of their last fetch, in ms
	validates   int16   // replicas that the controller would give a topic; 0: the user may not ask

	mu    sync.Mutex
	asked map[kmsg.Key]int
}

// healthy is a cluster of three brokers, which are controllers too, in which there is nothing to fix.
func healthy() *fake {
	f := &fake{
		defaults: map[int32]settings{}, own: map[string]settings{}, voters: map[int32]int64{}, leader: 2, active: 1,
		refused: map[kmsg.Key]*kerr.Error{}, unknown: map[kmsg.Key]bool{}, asked: map[kmsg.Key]int{},
	}
	for id := int32(1); id <= 3; id++ {
		f.brokers = append(f.brokers, Broker{ID: id, Address: fmt.Sprintf("kafka-%d:9092", id), Release: "4.3"})
		f.defaults[id] = settings{unclean: "false", minISR: "2", newReplicas: "3", offsetCopies: "3", transCopies: "3", cleanup: "delete",
			offsetsRetention: "10080", retentionTime: "604800000", retentionSize: "-1"}
		f.voters[id] = 1_000_000
	}
	f.topic(offsetsTopic, "1,2,3 1,2,3").own[offsetsTopic] = settings{cleanup: "compact"}
	return f.topic("orders", "1,2,3 1,2,3", "2,3,1 1,2,3").topic("payments", "3,1,2 1,2,3")
}

// topic adds a topic. A partition is written as its replicas and its in-sync replicas; without the latter it has no leader.
func (f *fake) topic(name string, partitions ...string) *fake {
	t := kmsg.NewMetadataResponseTopic()
	t.Topic = &name
	for i, words := range partitions {
		replicas, isr, _ := strings.Cut(words, " ")
		p := kmsg.NewMetadataResponseTopicPartition()
		p.Partition, p.Replicas, p.ISR, p.Leader = int32(i), numbers(replicas), numbers(isr), -1
		if len(p.ISR) > 0 {
			p.Leader = p.ISR[0]
		}
		t.Partitions = append(t.Partitions, p)
	}
	f.topics = append(f.topics, t)
	return f
}

func numbers(list string) []int32 {
	var out []int32
	for _, w := range strings.Split(list, ",") {
		if n, err := strconv.Atoi(w); err == nil {
			out = append(out, int32(n))
		}
	}
	return out
}

// gone removes a broker, as the cluster does when one has failed.
func (f *fake) gone(id int32) *fake {
	f.brokers = slices.DeleteFunc(f.brokers, func(b Broker) bool { return b.ID == id })
	return f
}

func (f *fake) look(t *testing.T) *Report {
	t.Helper()
	l := &looker{asker: f, c: cluster{brokers: slices.Clone(f.brokers), silent: f.silent}}
	r, err := l.look(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func (f *fake) Version(_ int32, key kmsg.Key) (int16, bool) {
	if f.unknown[key] {
		return 0, false
	}
	if f.newest > 0 {
		return f.newest, true
	}
	return kmsg.RequestForKey(int16(key)).MaxVersion(), true
}

func (f *fake) ask(_ context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.asked[kmsg.Key(req.Key())]++
	if f.open[kmsg.Key(req.Key())] {
		return nil, context.DeadlineExceeded
	}
	code := int16(0)
	if e := f.refused[kmsg.Key(req.Key())]; e != nil {
		code = e.Code
	}
	if resp := f.retention(broker, req, code); resp != nil {
		return resp, nil
	}
	if resp := f.transactions(broker, req, code); resp != nil {
		return resp, nil
	}
	switch req := req.(type) {
	case *kmsg.ApiVersionsRequest:
		return &f.features, nil
	case *kmsg.MetadataRequest:
		return f.metadata(req, code), nil
	case *kmsg.DescribeQuorumRequest:
		resp := req.ResponseKind().(*kmsg.DescribeQuorumResponse)
		resp.ErrorCode = code
		p := kmsg.NewDescribeQuorumResponseTopicPartition()
		p.LeaderID = f.leader
		for id, at := range f.voters {
			v := kmsg.NewDescribeQuorumResponseTopicPartitionReplicaState()
			v.ReplicaID, v.LastFetchTimestamp = id, at
			p.CurrentVoters = append(p.CurrentVoters, v)
		}
		for _, id := range f.observers {
			p.Observers = append(p.Observers, kmsg.DescribeQuorumResponseTopicPartitionReplicaState{ReplicaID: id, LastFetchTimestamp: f.voters[f.leader] - f.observerAge})
		}
		resp.Topics = []kmsg.DescribeQuorumResponseTopic{{Topic: "__cluster_metadata", Partitions: []kmsg.DescribeQuorumResponseTopicPartition{p}}}
		return resp, nil
	case *kmsg.ListPartitionReassignmentsRequest:
		resp := req.ResponseKind().(*kmsg.ListPartitionReassignmentsResponse)
		resp.ErrorCode, resp.Topics = code, f.moving
		if f.unknown[kmsg.DescribeQuorum] && broker != f.active { // ZooKeeper
			resp.ErrorCode, resp.Topics = kerr.NotController.Code, nil
		}
		return resp, nil
	case *kmsg.DescribeLogDirsRequest:
		resp := req.ResponseKind().(*kmsg.DescribeLogDirsResponse)
		resp.ErrorCode = code
		if broker == 1 {
			resp.Dirs = f.dirs
		}
		return resp, nil
	case *kmsg.DescribeConfigsRequest:
		return f.configs(broker, req, code), nil
	case *kmsg.CreateTopicsRequest:
		if req.ValidateOnly && f.validates > 0 {
			return &kmsg.CreateTopicsResponse{Topics: []kmsg.CreateTopicsResponseTopic{{Topic: req.Topics[0].Topic, ReplicationFactor: f.validates}}}, nil
		}
	}
	return nil, fmt.Errorf("an inspection must not send %T", req)
}

func (f *fake) metadata(req *kmsg.MetadataRequest, code int16) kmsg.Response {
	resp := req.ResponseKind().(*kmsg.MetadataResponse)
	resp.ControllerID, resp.ClusterID = f.active, &f.id
	for _, b := range f.brokers {
		resp.Brokers = append(resp.Brokers, kmsg.MetadataResponseBroker{NodeID: b.ID})
	}
	for _, s := range f.silent {
		resp.Brokers = append(resp.Brokers, kmsg.MetadataResponseBroker{NodeID: s.id})
	}
	if req.Topics == nil {
		resp.Topics = f.topics
		return resp
	}
	for _, t := range req.Topics {
		answer := kmsg.NewMetadataResponseTopic()
		answer.Topic, answer.ErrorCode = t.Topic, kerr.UnknownTopicOrPartition.Code
		if code != 0 && !strings.HasPrefix(*t.Topic, "soak-") { // the manual grants that prefix
			answer.ErrorCode = code
		}
		resp.Topics = append(resp.Topics, answer)
	}
	return resp
}

func (f *fake) configs(broker int32, req *kmsg.DescribeConfigsRequest, code int16) kmsg.Response {
	resp := req.ResponseKind().(*kmsg.DescribeConfigsResponse)
	for _, r := range req.Resources {
		answer := kmsg.NewDescribeConfigsResponseResource()
		answer.ResourceType, answer.ResourceName, answer.ErrorCode = r.ResourceType, r.ResourceName, code
		for _, name := range r.ConfigNames {
			c := kmsg.NewDescribeConfigsResponseResourceConfig()
			value, is := f.defaults[broker][name]
			c.Name, c.Value, c.Source = name, &value, kmsg.ConfigSourceStaticBrokerConfig
			if own, has := f.own[r.ResourceName][name]; has && r.ResourceType == kmsg.ConfigResourceTypeTopic {
				c.Value, c.Source, is = &own, kmsg.ConfigSourceDynamicTopicConfig, true
			}
			if is && code == 0 {
				answer.Configs = append(answer.Configs, c)
			}
		}
		resp.Resources = append(resp.Resources, answer)
	}
	return resp
}
