package run

import (
	"cmp"
	"encoding/binary"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/workloads/connect"
)

// answers describe a cluster with the brokers 0, 1, … and one topic, orders.
type answers struct {
	id           string
	brokers      int                      // 0: three
	voters, late []int32                  // without voters, DescribeQuorum is not offered
	roles        string                   // process.roles
	moving       bool                     // the only replica of orders is on its way from broker 0 to 1
	errors       map[kmsg.Key]*kerr.Error // for Metadata: the user sees only the prefix soak-

	coordinates      bool   // it knows the requests of groups and transactions
	olderLevel       bool   // it has not finalized transaction.version=2, and ends the connection at EndTxn 5
	garblesZero      bool   // it answers ApiVersions v0 in the layout of v3
	internalReplicas string // what Kafka's internal topics would get; "": they exist

	settings    map[string]string                               // of the brokers
	newReplicas int16                                           // the controller's default
	policy      func(kmsg.CreateTopicsRequestTopic) *kerr.Error // nil: none
}

// fakeKafka serves answers on loopback. Unlike kfake, it knows DescribeQuorum.
type fakeKafka struct {
	sync.Mutex
	answers
	listed []kmsg.MetadataResponseBroker
	asked  []kmsg.Key
	named  []string // in Metadata requests
}

// got reports whether one of these requests was sent.
func (f *fakeKafka) got(keys ...kmsg.Key) bool {
	f.Lock()
	defer f.Unlock()
	return slices.ContainsFunc(keys, func(k kmsg.Key) bool { return slices.Contains(f.asked, k) })
}

var coordinatorKeys = []kmsg.Key{
	kmsg.FindCoordinator, kmsg.JoinGroup, kmsg.SyncGroup, kmsg.Heartbeat, kmsg.LeaveGroup, kmsg.OffsetCommit, kmsg.OffsetFetch, kmsg.DeleteGroups,
	kmsg.InitProducerID, kmsg.AddPartitionsToTxn, kmsg.AddOffsetsToTxn, kmsg.TxnOffsetCommit, kmsg.EndTxn,
}

func serveFake(t *testing.T, a answers) (*fakeKafka, *connect.Cluster) {
	t.Helper()
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	f, addr := &fakeKafka{answers: a}, ""
	f.Lock()
	for id := range int32(cmp.Or(a.brokers, 3)) {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { l.Close() })
		addr = l.Addr().String()
		f.listed = append(f.listed, kmsg.MetadataResponseBroker{NodeID: id, Host: "127.0.0.1", Port: int32(l.Addr().(*net.TCPAddr).Port)})
		go func() {
			for c, err := l.Accept(); err == nil; c, err = l.Accept() {
				go f.serve(c)
			}
		}()
	}
	f.Unlock()
	to, err := connect.Open(t.Context(), connect.Options{Bootstrap: []string{addr}})
	if err != nil {
		t.Fatal(err)
	}
	return f, to
}

func (f *fakeKafka) serve(c net.Conn) {
	defer c.Close()
	be := binary.BigEndian
	for size := uint32(0); binary.Read(c, be, &size) == nil; {
		frame := make([]byte, size)
		if _, err := io.ReadFull(c, frame); err != nil {
			return
		}
		req := kmsg.RequestForKey(int16(be.Uint16(frame)))
		req.SetVersion(int16(be.Uint16(frame[2:])))
		out, body := slices.Clone(frame[:8]), frame[10+max(0, int16(be.Uint16(frame[8:]))):]
		if req.IsFlexible() { // both headers end with tags, except in ApiVersions' response
			if body = body[1:]; req.Key() != int16(kmsg.ApiVersions) {
				out = append(out, 0)
			}
		}
		if req.ReadFrom(body) != nil || req.Key() == int16(kmsg.EndTxn) && req.GetVersion() >= 5 && f.olderLevel {
			return
		}
		out = f.answer(req).AppendTo(out)
		be.PutUint32(out, uint32(len(out)-4))
		if _, err := c.Write(out); err != nil {
			return
		}
	}
}

func (f *fakeKafka) answer(req kmsg.Request) kmsg.Response {
	f.Lock()
	defer f.Unlock()
	resp, code := req.ResponseKind(), cmp.Or(f.errors[kmsg.Key(req.Key())], &kerr.Error{}).Code
	if create, is := req.(*kmsg.CreateTopicsRequest); !is || !create.ValidateOnly {
		f.asked = append(f.asked, kmsg.Key(req.Key()))
	}
	switch resp := resp.(type) {
	case *kmsg.FindCoordinatorResponse:
		resp.ErrorCode = code
	case *kmsg.HeartbeatResponse:
		resp.ErrorCode = cmp.Or(code, kerr.UnknownMemberID.Code)
	case *kmsg.JoinGroupResponse:
		resp.ErrorCode = code
	case *kmsg.AddOffsetsToTxnResponse:
		resp.ErrorCode = code
	case *kmsg.DeleteGroupsResponse:
		resp.Groups = []kmsg.DeleteGroupsResponseGroup{{ErrorCode: code}}
	case *kmsg.InitProducerIDResponse:
		resp.ErrorCode = code
	case *kmsg.EndTxnResponse:
		resp.ErrorCode = code
	case *kmsg.ApiVersionsResponse:
		if f.garblesZero && resp.Version == 0 {
			resp.Version = 3
		}
		if !f.olderLevel {
			resp.FinalizedFeaturesEpoch = 1
			resp.FinalizedFeatures = []kmsg.ApiVersionsResponseFinalizedFeature{{Name: "transaction.version", MaxVersionLevel: 2}}
		}
		for _, key := range coordinatorKeys {
			if f.coordinates {
				resp.ApiKeys = append(resp.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: int16(key), MaxVersion: max(1, map[kmsg.Key]int16{kmsg.EndTxn: 5}[key])})
			}
		}
		for key, newest := range map[kmsg.Key]int16{
			kmsg.ApiVersions: 3, kmsg.Metadata: 7, kmsg.ListOffsets: 1, kmsg.DescribeConfigs: 2, kmsg.CreateTopics: 5,
			kmsg.DeleteTopics: 3, kmsg.ListPartitionReassignments: 0, kmsg.DescribeQuorum: 1,
		} {
			if key != kmsg.DescribeQuorum || f.voters != nil {
				resp.ApiKeys = append(resp.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: int16(key), MaxVersion: newest})
			}
		}
	case *kmsg.MetadataResponse:
		resp.ControllerID = 0
		resp.Brokers, resp.ClusterID, resp.Topics = f.listed, new(f.id), f.topics(req.(*kmsg.MetadataRequest), code)
	case *kmsg.ListOffsetsResponse: // it needs the permission of Metadata
		code = cmp.Or(f.errors[kmsg.Metadata], kerr.UnknownTopicOrPartition).Code
		resp.Topics = []kmsg.ListOffsetsResponseTopic{{Partitions: []kmsg.ListOffsetsResponseTopicPartition{{ErrorCode: code}}}}
	case *kmsg.DescribeConfigsResponse:
		for _, r := range req.(*kmsg.DescribeConfigsRequest).Resources {
			resp.Resources = append(resp.Resources, kmsg.DescribeConfigsResponseResource{
				ErrorCode: code, ResourceType: r.ResourceType, ResourceName: r.ResourceName,
				Configs: []kmsg.DescribeConfigsResponseResourceConfig{
					{Name: "process.roles", Value: new(f.roles)}, {Name: "transaction.state.log.replication.factor", Value: new(f.internalReplicas)},
				},
			})
			answer := &resp.Resources[len(resp.Resources)-1]
			for name, value := range f.settings {
				answer.Configs = append(answer.Configs, kmsg.DescribeConfigsResponseResourceConfig{Name: name, Value: &value})
			}
		}
	case *kmsg.DescribeQuorumResponse:
		resp.ErrorCode, resp.Topics = code, f.quorum()
	case *kmsg.ListPartitionReassignmentsResponse:
		resp.ErrorCode, resp.Topics = code, []kmsg.ListPartitionReassignmentsResponseTopic{{
			Topic:      "orders",
			Partitions: []kmsg.ListPartitionReassignmentsResponseTopicPartition{{Replicas: []int32{1, 0}, AddingReplicas: []int32{1}, RemovingReplicas: []int32{0}}},
		}}
	case *kmsg.CreateTopicsResponse:
		for _, t := range req.(*kmsg.CreateTopicsRequest).Topics {
			answer := kmsg.CreateTopicsResponseTopic{Topic: t.Topic, ReplicationFactor: f.newReplicas}
			if f.policy != nil {
				answer.ErrorCode = cmp.Or(f.policy(t), &kerr.Error{}).Code
			}
			resp.Topics = append(resp.Topics, answer)
		}
	case *kmsg.DeleteTopicsResponse:
		resp.Topics = []kmsg.DeleteTopicsResponseTopic{{Topic: &req.(*kmsg.DeleteTopicsRequest).TopicNames[0], ErrorCode: code}}
	}
	return resp
}

func (f *fakeKafka) topics(req *kmsg.MetadataRequest, code int16) (topics []kmsg.MetadataResponseTopic) {
	all := []int32{0, 1, 2}[:len(f.listed)]
	p := kmsg.MetadataResponseTopicPartition{Replicas: all, ISR: all}
	if f.moving {
		p.Replicas, p.ISR = []int32{1, 0}, []int32{0}
	}
	if req.Topics == nil && code == 0 {
		req.Topics = []kmsg.MetadataRequestTopic{{Topic: new("orders")}}
	}
	for _, asked := range req.Topics {
		f.named = append(f.named, *asked.Topic)
		t := kmsg.MetadataResponseTopic{Topic: asked.Topic, Partitions: []kmsg.MetadataResponseTopicPartition{p}}
		if !strings.HasPrefix(*t.Topic, "soak-") {
			t.ErrorCode = code
		}
		if strings.HasPrefix(*t.Topic, "__") && f.internalReplicas != "" {
			t.ErrorCode = kerr.UnknownTopicOrPartition.Code
		}
		topics = append(topics, t)
	}
	return topics
}

func (f *fakeKafka) quorum() []kmsg.DescribeQuorumResponseTopic {
	p := kmsg.DescribeQuorumResponseTopicPartition{LeaderID: f.voters[0]}
	for _, id := range f.voters {
		v := kmsg.DescribeQuorumResponseTopicPartitionReplicaState{ReplicaID: id}
		if !slices.Contains(f.late, id) {
			v.LastFetchTimestamp = 60_000
		}
		p.CurrentVoters = append(p.CurrentVoters, v)
	}
	return []kmsg.DescribeQuorumResponseTopic{{Partitions: []kmsg.DescribeQuorumResponseTopicPartition{p}}}
}
