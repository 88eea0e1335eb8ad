package families

import (
	"context"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
)

const topic, patience = "t", 10 * time.Second

// forgetful has every feature, accepts every change, and describes none.
type forgetful struct {
	// change may replace a response. It may be nil.
	change func(broker int32, req kmsg.Request, resp kmsg.Response) (kmsg.Response, error)
	drawn  []kmsg.Request
	count  int64 // of offsets, producers and tokens
}

func (*forgetful) Brokers() []int32 { return []int32{1, 2, 3} }

func (*forgetful) Versions(key kmsg.Key) (oldest, newest int16, listed bool) {
	return 0, key.Request().MaxVersion(), true
}

func (*forgetful) Disconnect(int32) {}

func (*forgetful) Leader(context.Context, history.TopicPartition) (int32, error) { return 1, nil }
func (*forgetful) Coordinator(context.Context, int8, string) (int32, error)      { return 2, nil }

func (f *forgetful) Exchange(_ context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	f.drawn = append(f.drawn, req)
	return f.respond(broker, req)
}

func (f *forgetful) Send(_ context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	if req.GetVersion() == 0 {
		req.SetVersion(req.MaxVersion())
	}
	resp, err := f.respond(broker, req)
	return resp, request.Err(resp, err)
}

func (f *forgetful) respond(broker int32, req kmsg.Request) (kmsg.Response, error) {
	resp := req.ResponseKind()
	f.count++
	f.fill(resp)
	if f.change != nil {
		return f.change(broker, req, resp)
	}
	return resp, nil
}

func (f *forgetful) fill(resp kmsg.Response) {
	switch r := resp.(type) {
	case *kmsg.ApiVersionsResponse:
		r.FinalizedFeatures = []kmsg.ApiVersionsResponseFinalizedFeature{{Name: "share.version", MaxVersionLevel: 2}}
	case *kmsg.MetadataResponse:
		r.Topics = []kmsg.MetadataResponseTopic{{Topic: new(topic)}}
		for i, broker := range f.Brokers() {
			r.Brokers = append(r.Brokers, kmsg.MetadataResponseBroker{NodeID: broker, Rack: new("a")})
			partition := kmsg.MetadataResponseTopicPartition{Partition: int32(i), Replicas: f.Brokers(), ISR: f.Brokers()}
			r.Topics[0].Partitions = append(r.Topics[0].Partitions, partition)
		}
	case *kmsg.DescribeTopicPartitionsResponse:
		partitions := make([]kmsg.DescribeTopicPartitionsResponseTopicPartition, Partitions)
		r.Topics = []kmsg.DescribeTopicPartitionsResponseTopic{{Partitions: partitions}}
	case *kmsg.DescribeLogDirsResponse:
		replicas := []kmsg.DescribeLogDirsResponseDirTopicPartition{{Partition: 0}, {Partition: 1}, {Partition: 2}}
		r.Dirs = []kmsg.DescribeLogDirsResponseDir{
			{Dir: "/a", Topics: []kmsg.DescribeLogDirsResponseDirTopic{{Topic: topic, Partitions: replicas}}}, {Dir: "/b"},
		}
	case *kmsg.DescribeQuorumResponse:
		r.Topics = []kmsg.DescribeQuorumResponseTopic{{Partitions: make([]kmsg.DescribeQuorumResponseTopicPartition, 1)}}
		for _, id := range f.Brokers() {
			voter := kmsg.DescribeQuorumResponseTopicPartitionReplicaState{ReplicaID: id, ReplicaDirectoryID: [16]byte{byte(id)}}
			r.Topics[0].Partitions[0].CurrentVoters = append(r.Topics[0].Partitions[0].CurrentVoters, voter)
			listeners := []kmsg.DescribeQuorumResponseNodeListener{{Host: "localhost"}}
			r.Nodes = append(r.Nodes, kmsg.DescribeQuorumResponseNode{NodeID: id, Listeners: listeners})
		}
	case *kmsg.ProduceResponse:
		r.Topics = []kmsg.ProduceResponseTopic{{Partitions: []kmsg.ProduceResponseTopicPartition{{BaseOffset: f.count}}}}
	case *kmsg.InitProducerIDResponse:
		r.ProducerID = 7
	case *kmsg.DescribeProducersResponse:
		open := []kmsg.DescribeProducersResponseTopicPartitionActiveProducer{{ProducerID: 7}}
		r.Topics = []kmsg.DescribeProducersResponseTopic{{Partitions: []kmsg.DescribeProducersResponseTopicPartition{{ActiveProducers: open}}}}
	case *kmsg.CreateDelegationTokenResponse:
		r.HMAC, r.ExpiryTimestamp = []byte{byte(f.count)}, time.Now().Add(24*time.Hour).UnixMilli()
	case *kmsg.ShareFetchResponse:
		acquired := []kmsg.ShareFetchResponseTopicPartitionAcquiredRecord{{FirstOffset: f.count}}
		r.Topics = []kmsg.ShareFetchResponseTopic{{Partitions: []kmsg.ShareFetchResponseTopicPartition{{AcquiredRecords: acquired}}}}
	}
}

// refusing gives each response of this kind an error code.
func refusing[R kmsg.Response](code *kerr.Error, set func(R, int16)) *forgetful {
	return changing(func(resp R) { set(resp, code.Code) })
}

func changing[R kmsg.Response](change func(R)) *forgetful {
	return &forgetful{change: func(_ int32, _ kmsg.Request, resp kmsg.Response) (kmsg.Response, error) {
		if typed, fits := resp.(R); fits {
			change(typed)
		}
		return resp, nil
	}}
}

// open is for a test in a synctest bubble.
func open(t *testing.T, name string, server Client, seed uint64) *Session {
	t.Helper()
	s, err := Open(t.Context(), Options{Client: server, Name: name, Seed: seed, Topic: topic, Patience: patience})
	if err != nil {
		t.Fatal(err)
	}
	return s
}
