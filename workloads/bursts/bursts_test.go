package bursts

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/workloads/connect"
	"soak/workloads/lane/live"
	"soak/workloads/protocol"
	"soak/workloads/workload"
)

// server accepts every request after a millisecond, and notes which ones overlap.
type server struct {
	workload.Connector

	mu      sync.Mutex
	pending map[kmsg.Key][]string // the objects of the requests in progress
	// The requests of which all clients had one in progress, for one object or for as many.
	same, different map[kmsg.Key]bool
	topics, groups  map[string]bool
}

func (*server) Access() (map[int32]string, connect.Access) {
	return map[int32]string{1: ""}, connect.Access{}
}
func (*server) NewClient(...kgo.Opt) (*kgo.Client, error) { return kgo.NewClient() } // never used
func (*server) Values() protocol.Values                   { return protocol.Values{} }

func (s *server) Ask(_ context.Context, _ *kgo.Client, _ int32, req kmsg.Request, _ time.Duration) (kmsg.Response, bool, error) {
	key := kmsg.Key(req.Key())
	s.mu.Lock()
	resp, object := s.respond(req)
	s.pending[key] = append(s.pending[key], object)
	if len(s.pending[key]) == clientCount {
		objects := len(slices.Compact(slices.Sorted(slices.Values(s.pending[key]))))
		s.same[key] = s.same[key] || objects == 1
		s.different[key] = s.different[key] || objects == clientCount
	}
	s.mu.Unlock()
	time.Sleep(time.Millisecond)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.pending[key] = s.pending[key][1:]
	return resp, true, nil
}

func (s *server) respond(req kmsg.Request) (resp kmsg.Response, object string) {
	resp = req.ResponseKind()
	switch r := req.(type) {
	case *kmsg.ApiVersionsRequest:
		versions := resp.(*kmsg.ApiVersionsResponse)
		for key := range int16(kmsg.DeleteGroups) {
			versions.ApiKeys = append(versions.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: key, MaxVersion: 20})
		}
	case *kmsg.MetadataRequest:
		topic := kmsg.MetadataResponseTopic{Topic: new("bursts")}
		for p := range int32(clientCount) {
			topic.Partitions = append(topic.Partitions, kmsg.MetadataResponseTopicPartition{Partition: p, Leader: 1})
		}
		resp = &kmsg.MetadataResponse{Topics: []kmsg.MetadataResponseTopic{topic}}
	case *kmsg.FindCoordinatorRequest:
		object = r.CoordinatorKey
		resp = &kmsg.FindCoordinatorResponse{NodeID: 1, Coordinators: []kmsg.FindCoordinatorResponseCoordinator{{Key: object, NodeID: 1}}}
	case *kmsg.CreateTopicsRequest:
		object = r.Topics[0].Topic
		s.topics[object] = true
		resp = &kmsg.CreateTopicsResponse{Topics: make([]kmsg.CreateTopicsResponseTopic, 1)}
	case *kmsg.DeleteTopicsRequest:
		object = *r.Topics[0].Topic
		delete(s.topics, object)
	case *kmsg.ProduceRequest:
		object = fmt.Sprint(r.Topics[0].Partitions[0].Partition)
	case *kmsg.OffsetCommitRequest:
		object = r.Group
		s.groups[object] = true
	case *kmsg.JoinGroupRequest:
		object = r.Group
	}
	return resp, object
}

func runFor(t *testing.T, load time.Duration, s workload.Settings) *server {
	server := &server{pending: map[kmsg.Key][]string{}, same: map[kmsg.Key]bool{}, different: map[kmsg.Key]bool{}, topics: map[string]bool{}, groups: map[string]bool{}}
	synctest.Test(t, func(t *testing.T) {
		actor, err := live.Actor(&workload.Env{Connector: server, Now: func() int64 { return time.Now().UnixNano() }}, s.(*settings))
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), load)
		defer cancel()
		for _, err := range []error{actor.Run(ctx), actor.Finish(t.Context()), actor.Close(t.Context())} {
			if err != nil {
				t.Error(err)
			}
		}
	})
	return server
}

var all = &settings{Every: time.Second, Groups: true, ProducerIDs: true, Transactions: true, Topics: true}

func TestAllClientsSendEachCommonRequestAtOnce(t *testing.T) {
	s := runFor(t, 40*time.Second, all)
	for _, key := range []kmsg.Key{
		kmsg.Produce, kmsg.Fetch, kmsg.ListOffsets, kmsg.Metadata, kmsg.OffsetCommit, kmsg.OffsetFetch, kmsg.FindCoordinator,
		kmsg.JoinGroup, kmsg.SyncGroup, kmsg.Heartbeat, kmsg.LeaveGroup, kmsg.DescribeGroups, kmsg.ListGroups,
		kmsg.InitProducerID, kmsg.CreateTopics, kmsg.DeleteTopics,
	} {
		if !s.same[key] {
			t.Errorf("no burst of %s for one object", key.Name())
		}
	}
	for _, key := range []kmsg.Key{kmsg.Produce, kmsg.OffsetCommit, kmsg.JoinGroup, kmsg.CreateTopics, kmsg.DeleteTopics} {
		if !s.different[key] {
			t.Errorf("no burst of %s for different objects", key.Name())
		}
	}
	if len(s.groups) < 90 {
		t.Errorf("only %d groups got their first commits", len(s.groups))
	}
	if len(s.topics) != 1 {
		t.Errorf("the topics %v are left", s.topics)
	}
}

func TestAServerGetsNoBurstOfAFeatureThatItLacks(t *testing.T) {
	for lacked, key := range map[workload.Feature]kmsg.Key{
		workload.Groups: kmsg.OffsetCommit, workload.Idempotence: kmsg.InitProducerID, workload.TopicDeletion: kmsg.DeleteTopics,
	} {
		s := runFor(t, 20*time.Second, all.Lacking(lacked))
		if _, sent := s.pending[key]; sent || !s.same[kmsg.Produce] {
			t.Errorf("without %s: %s was sent: %t", lacked, key.Name(), sent)
		}
	}
}
