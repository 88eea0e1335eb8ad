package clientharm

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/testkit/foreign"
)

// wrongValue is a deviation that the proxy can make, in each response to a request.
type wrongValue struct {
	request   kmsg.Key
	path      string // as in Field, with dots
	deviation Deviation
	tour      tour
	change    change // of the path's last field; nil: special makes the deviation
}

var deviationNames = map[Deviation]string{
	Missing: "missing", Extra: "extra", Placeholder: "placeholder", Unset: "unset", Empty: "empty", Lower: "lower", Higher: "higher", Other: "other",
}

func (w wrongValue) name() string {
	return fmt.Sprint(w.request.Name(), ".", w.path, "-", deviationNames[w.deviation])
}

func (w wrongValue) field() Field {
	f := Field{Request: w.request.Request(), Path: strings.Split(w.path, "."), Deviation: w.deviation}
	switch w.name() { // what the tour has asked or got, where the table looks at it
	case "Metadata.Topics-placeholder", "Metadata.Topics-extra":
		f.Request = &kmsg.MetadataRequest{Topics: make([]kmsg.MetadataRequestTopic, 1)}
	case "OffsetFetch.Partitions-placeholder":
		f.Request = &kmsg.OffsetFetchRequest{Topics: make([]kmsg.OffsetFetchRequestTopic, 1)}
	case "DeleteTopics.Topics.Topic-unset":
		f.Request = &kmsg.DeleteTopicsRequest{TopicNames: []string{"topic"}}
	case "JoinGroup.Members-extra":
		f.Response = &kmsg.JoinGroupResponse{LeaderID: "another member"}
	case "CreateTopics.Topics.Configs.Source-lower":
		topic := kmsg.CreateTopicsResponseTopic{Configs: make([]kmsg.CreateTopicsResponseTopicConfig, 1)}
		f.Response = &kmsg.CreateTopicsResponse{Topics: []kmsg.CreateTopicsResponseTopic{topic}}
	}
	return f
}

func (w wrongValue) quirk() foreign.Quirk {
	if w.change == nil {
		return special[w.name()]
	}
	path := w.field().Path
	return foreign.OnResponse(func(resp kmsg.Response) {
		switch last := path[len(path)-1]; {
		case kmsg.Key(resp.Key()) != w.request:
		case path[0] == "Records":
			inBatches(resp, batchFields[last], w.change)
		default:
			visit(resp, last, w.change)
		}
	})
}

var batchFields = map[string]string{
	"LeaderEpoch": "PartitionLeaderEpoch", "ProducerID": "ProducerID", "ProducerEpoch": "ProducerEpoch",
	"Sequence": "FirstSequence", "Transactional": "Attributes",
}

// wrongValues has each harmless row of fieldTable, and the rows that clients have refuted.
var wrongValues = []wrongValue{
	{kmsg.Fetch, "ThrottleMillis", Lower, recordsTour, set(-5)},
	{kmsg.Metadata, "Topics.TopicID", Unset, recordsTour, zero},
	{kmsg.CreateTopics, "Topics.TopicID", Unset, adminTour, zero},
	{kmsg.Produce, "LogStartOffset", Higher, recordsTour, set(7)},
	{kmsg.Produce, "ErrorRecords", Extra, recordsTour, nil},

	{kmsg.Fetch, "Records.LeaderEpoch", Lower, recordsTour, zero},
	{kmsg.Fetch, "Records.LeaderEpoch", Unset, recordsTour, set(-1)},
	{kmsg.Fetch, "Records.ProducerID", Unset, recordsTour, set(-1)},
	{kmsg.Fetch, "Records.ProducerEpoch", Higher, recordsTour, add(3)},
	{kmsg.Fetch, "Records.Sequence", Lower, recordsTour, zero},
	{kmsg.Fetch, "Records.Transactional", Other, recordsTour, set(16)},
	{kmsg.Fetch, "LastStableOffset", Unset, recordsTour, set(-1)},
	{kmsg.Fetch, "LogStartOffset", Higher, recordsTour, set(1)},
	{kmsg.Fetch, "LogStartOffset", Unset, recordsTour, set(-1)},
	{kmsg.Fetch, "Response", Extra, recordsTour, nil},
	{kmsg.Fetch, "DivergingEpoch.EndOffset", Extra, recordsTour, set(0)},
	{kmsg.Fetch, "SnapshotID.Epoch", Extra, recordsTour, set(0)},

	{kmsg.ListOffsets, "LeaderEpoch", Lower, recordsTour, zero},
	{kmsg.ListOffsets, "LeaderEpoch", Unset, recordsTour, set(-1)},
	{kmsg.OffsetFetch, "LeaderEpoch", Lower, recordsTour, zero},
	{kmsg.OffsetFetch, "LeaderEpoch", Unset, recordsTour, set(-1)},
	{kmsg.OffsetForLeaderEpoch, "LeaderEpoch", Lower, recordsTour, zero},
	{kmsg.OffsetForLeaderEpoch, "LeaderEpoch", Higher, recordsTour, add(3)},

	{kmsg.Metadata, "ClusterID", Unset, adminTour, zero},
	{kmsg.Metadata, "ClusterID", Other, recordsTour, set("another")},
	{kmsg.Metadata, "OfflineReplicas", Extra, recordsTour, set([]int32{1})},
	{kmsg.Metadata, "Topics", Placeholder, adminTour, withoutItems("ErrorCode", int64(kerr.UnknownTopicOrPartition.Code))},
	{kmsg.Metadata, "Topics", Extra, recordsTour, nil},
	{kmsg.Metadata, "LeaderEpoch", Unset, recordsTour, set(-1)},
	{kmsg.DescribeCluster, "ClusterID", Empty, adminTour, zero},
	{kmsg.DescribeCluster, "EndpointType", Lower, adminTour, zero},

	{kmsg.FindCoordinator, "NodeID", Lower, groupTour, zero},
	{kmsg.JoinGroup, "ProtocolType", Unset, pairTour, zero},
	{kmsg.SyncGroup, "ProtocolType", Unset, pairTour, zero},
	{kmsg.SyncGroup, "Protocol", Unset, pairTour, zero},
	{kmsg.JoinGroup, "Members", Extra, pairTour, nil},
	{kmsg.JoinGroup, "Generation", Higher, groupTour, nil},
	{kmsg.JoinGroup, "SkipAssignment", Unset, groupTour, zero},
	{kmsg.JoinGroup, "Members.InstanceID", Unset, groupTour, zero},
	{kmsg.JoinGroup, "Members.InstanceID", Empty, pairTour, set("")},
	{kmsg.LeaveGroup, "Members", Missing, pairTour, noItems},
	{kmsg.LeaveGroup, "Members", Extra, pairTour, extraItem("MemberID", "another")},

	{kmsg.OffsetFetch, "Partitions", Placeholder, groupTour, withoutItems("Offset", -1)},
	{kmsg.OffsetFetch, "Topics", Placeholder, groupTour, nil},
	{kmsg.OffsetFetch, "Metadata", Unset, recordsTour, zero},
	{kmsg.OffsetCommit, "Topics", Missing, recordsTour, noItems},
	{kmsg.OffsetCommit, "Partitions", Extra, recordsTour, extraItem("Partition", 7)},
	{kmsg.TxnOffsetCommit, "Partitions", Extra, transactionTour, extraItem("Partition", 7)},
	{kmsg.InitProducerID, "ProducerID", Higher, recordsTour, add(1 << 40)},
	{kmsg.InitProducerID, "ProducerEpoch", Higher, recordsTour, add(3)},

	{kmsg.CreateTopics, "Topics", Extra, adminTour, extraItem("Topic", "another")},
	{kmsg.CreatePartitions, "Topics", Extra, adminTour, extraItem("Topic", "another")},
	{kmsg.DeleteTopics, "Topics", Extra, adminTour, extraItem("Topic", "another")},
	{kmsg.IncrementalAlterConfigs, "Resources", Extra, adminTour, extraItem("ResourceName", "another")},
	{kmsg.CreateTopics, "Topics", Placeholder, adminTour, withoutItems("ErrorCode", int64(kerr.InvalidReplicationFactor.Code))},
	{kmsg.DeleteGroups, "Groups", Extra, adminTour, extraItem("Group", "another")},
	{kmsg.DeleteRecords, "Topics", Extra, adminTour, extraItem("Topic", "another")},
	{kmsg.CreateTopics, "Topics.NumPartitions", Unset, adminTour, set(-1)},
	{kmsg.CreateTopics, "Topics.ReplicationFactor", Unset, adminTour, set(-1)},
	{kmsg.CreateTopics, "Topics.Configs", Missing, adminTour, noItems},
	{kmsg.CreateTopics, "Topics.Configs.Value", Other, adminTour, set("another")},
	{kmsg.CreateTopics, "Topics.Configs.Source", Lower, adminTour, zero},
	{kmsg.DeleteTopics, "Topics.TopicID", Other, adminTour, set([16]byte{7})},
	{kmsg.DeleteTopics, "Topics.Topic", Unset, adminTour, zero},
	{kmsg.ElectLeaders, "Topics", Missing, adminTour, noItems},
	{kmsg.ElectLeaders, "Topics", Extra, adminTour, extraItem("Topic", "another")},
	{kmsg.DescribeConfigs, "Resources", Extra, adminTour, extraItem("ResourceName", "another")},
	{kmsg.DescribeConfigs, "Resources.Configs", Extra, adminTour, extraItem("Name", "another")},
	{kmsg.DescribeConfigs, "Resources.Configs.ReadOnly", Other, adminTour, set(true)},
	{kmsg.DescribeConfigs, "Resources.Configs.Source", Lower, adminTour, zero},
	{kmsg.DescribeConfigs, "Resources.Configs.Source", Higher, adminTour, set(4)},
	{kmsg.DescribeConfigs, "Resources.Configs.ConfigType", Other, adminTour, set(1)},

	{kmsg.DescribeGroups, "Groups.ProtocolType", Other, groupTour, set("range")},
	{kmsg.DescribeGroups, "Groups.ProtocolType", Empty, groupTour, zero},
	{kmsg.ListGroups, "Groups.ProtocolType", Other, groupTour, set("range")},
	{kmsg.ListGroups, "Groups.ProtocolType", Empty, groupTour, zero},
	{kmsg.DescribeGroups, "Groups.Protocol", Empty, groupTour, zero},
	{kmsg.DescribeGroups, "Groups.Members.ClientHost", Empty, groupTour, zero},
	{kmsg.DescribeGroups, "Groups.Members.ProtocolMetadata", Empty, groupTour, noItems},
	{kmsg.DescribeGroups, "Groups", Extra, groupTour, extraItem("Group", "another")},
	{kmsg.DescribeTransactions, "TransactionStates.TimeoutMillis", Lower, transactionTour, zero},
	{kmsg.ListTransactions, "TransactionStates.ProducerID", Unset, transactionTour, set(-1)},
	{kmsg.DescribeProducers, "ActiveProducers.LastTimestamp", Unset, transactionTour, set(-1)},
}

// untried says why no tour can get the value of a harmless row, by the row's sentence.
var untried = map[string]string{
	"a producer may keep its id with a new epoch":             "a producer names its own id only after a failed transaction",
	"clients take a topic that is left out for a missing one": "the reference broker has no DescribeTopicPartitions",
}

// special has the deviations that are more than a change of one field.
var special = map[string]foreign.Quirk{
	"Fetch.Response-extra": foreign.OnRequest(func(req *kmsg.FetchRequest) { req.MaxWaitMillis = 10 }),
	"Produce.ErrorRecords-extra": foreign.OnResponse(func(resp *kmsg.ProduceResponse) {
		if p := &resp.Topics[0].Partitions[0]; p.ErrorCode != 0 {
			p.ErrorRecords = []kmsg.ProduceResponseTopicPartitionErrorRecord{{ErrorMessage: new("it has no key")}}
		}
	}),
	"OffsetFetch.Topics-placeholder": func(req kmsg.Request, next foreign.Handler) (kmsg.Response, error) {
		resp, err := next(req)
		if fetch, is := req.(*kmsg.OffsetFetchRequest); is && fetch.Groups[0].Topics == nil && err == nil {
			none := []kmsg.OffsetFetchResponseGroupTopicPartition{{Offset: -1, LeaderEpoch: -1}}
			group := &resp.(*kmsg.OffsetFetchResponse).Groups[0]
			group.Topics = append(group.Topics, kmsg.OffsetFetchResponseGroupTopic{Topic: "another", Partitions: none})
		}
		return resp, err
	},
	"Metadata.Topics-extra": foreign.OnResponse(func(resp *kmsg.MetadataResponse) {
		if len(resp.Topics) > 0 {
			extra := resp.Topics[0]
			extra.Topic, extra.TopicID = new("another"), [16]byte{7}
			resp.Topics = append(resp.Topics, extra)
		}
	}),
	"JoinGroup.Members-extra": foreign.OnResponse(func(resp *kmsg.JoinGroupResponse) {
		if resp.ErrorCode == 0 && resp.LeaderID != resp.MemberID {
			resp.Members = []kmsg.JoinGroupResponseMember{{MemberID: resp.LeaderID}}
		}
	}),
	"JoinGroup.Generation-higher": func(req kmsg.Request, next foreign.Handler) (kmsg.Response, error) {
		visit(req, "Generation", add(-5))
		resp, err := next(req)
		visit(resp, "Generation", add(5))
		return resp, err
	},
}

// passingError is a code that the first of some requests gets.
type passingError struct {
	name  string
	tour  tour
	table Consequence
	quirk func() foreign.Quirk
}

var toursOfRequests = map[kmsg.Key]tour{
	kmsg.Produce: recordsTour, kmsg.Fetch: recordsTour, kmsg.ListOffsets: recordsTour, kmsg.OffsetForLeaderEpoch: recordsTour,
	kmsg.Metadata: recordsTour, kmsg.OffsetCommit: recordsTour, kmsg.OffsetFetch: recordsTour,
	kmsg.FindCoordinator: pairTour, kmsg.JoinGroup: pairTour, kmsg.SyncGroup: pairTour, kmsg.Heartbeat: pairTour,
	kmsg.InitProducerID: transactionTour, kmsg.AddPartitionsToTxn: transactionTour, kmsg.AddOffsetsToTxn: transactionTour,
	kmsg.TxnOffsetCommit: transactionTour, kmsg.EndTxn: transactionTour,
}

// likelyCodes are those that a server may send for a passing trouble. Where the table calls one of
// them harmless, the clients get it.
var likelyCodes = errorCodes{
	kerr.UnknownServerError, kerr.RequestTimedOut, kerr.UnknownTopicOrPartition, kerr.LeaderNotAvailable, kerr.NotLeaderForPartition,
	kerr.KafkaStorageError, kerr.CoordinatorLoadInProgress, kerr.CoordinatorNotAvailable, kerr.NotCoordinator,
}

func passingErrors() (all []passingError) {
	add := func(request kmsg.Key, level string, code int16, table Consequence) {
		all = append(all, passingError{
			name: request.Name() + level + "-" + CodeName(code), tour: toursOfRequests[request], table: table,
			quirk: func() foreign.Quirk { return refusingOnce(request, code, level != "") },
		})
	}
	for request := range toursOfRequests {
		for _, e := range likelyCodes {
			if c := OfOneError(request, e.Code); c.Harm == None {
				add(request, "", e.Code, c)
			}
		}
	}
	for _, e := range (errorCodes{kerr.UnstableOffsetCommit, kerr.CoordinatorLoadInProgress}) {
		add(kmsg.OffsetFetch, ".Partitions", e.Code, OfOnePartitionError(kmsg.OffsetFetch, e.Code))
	}
	slices.SortFunc(all, func(a, b passingError) int { return strings.Compare(a.name, b.name) })
	return all
}

// refusingOnce puts the code where Kafka puts such errors: in the items, if the response has any.
func refusingOnce(request kmsg.Key, code int16, inPartitions bool) foreign.Quirk {
	items := map[kmsg.Key]string{kmsg.Metadata: "Topics", kmsg.FindCoordinator: "Coordinators", kmsg.OffsetFetch: "Groups"}[request]
	if inPartitions || items == "" {
		items = "Partitions"
	}
	var refused atomic.Bool
	return func(req kmsg.Request, next foreign.Handler) (resp kmsg.Response, err error) {
		if kmsg.Key(req.Key()) != request || refused.Load() {
			return next(req)
		}
		resp = req.ResponseKind()
		hasItems := reflect.ValueOf(resp).Elem().FieldByName("Topics").IsValid()
		if find, is := req.(*kmsg.FindCoordinatorRequest); is {
			hasItems = len(find.CoordinatorKeys) > 0
		}
		if !hasItems {
			refused.Store(true)
			visit(resp, "ErrorCode", set(code))
			return resp, nil
		}
		resp, err = next(req) // for the names of the items
		visit(resp, items, func(list reflect.Value) {
			for i := range list.Len() {
				refused.Store(true)
				list.Index(i).FieldByName("ErrorCode").SetInt(int64(code))
				for _, payload := range []string{"Topics", "Partitions", "RecordBatches"} {
					visit(list.Index(i).Addr().Interface(), payload, noItems)
				}
			}
		})
		return resp, err
	}
}
