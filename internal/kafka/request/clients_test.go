package request

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// nonZeroFields prints the fields of a message that are not zero, without its version.
func nonZeroFields(v reflect.Value) string {
	var parts []string
	switch {
	case v.Kind() == reflect.Pointer:
		return nonZeroFields(v.Elem())
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			field, name := v.Field(i), v.Type().Field(i).Name
			empty := field.IsZero() || field.Kind() == reflect.Slice && field.Len() == 0
			if !empty && name != "Version" {
				parts = append(parts, name+":"+nonZeroFields(field))
			}
		}
		return "{" + strings.Join(parts, " ") + "}"
	case v.Kind() == reflect.Slice || v.Kind() == reflect.Array:
		if v.Type().Elem().Kind() == reflect.Uint8 {
			return fmt.Sprintf("%x", v)
		}
		for i := range v.Len() {
			parts = append(parts, nonZeroFields(v.Index(i)))
		}
		return "[" + strings.Join(parts, " ") + "]"
	}
	return fmt.Sprint(v)
}

var (
	a1 = history.TopicPartition{Topic: "a", Partition: 1}
	a2 = history.TopicPartition{Topic: "a", Partition: 2}
	b3 = history.TopicPartition{Topic: "b", Partition: 3}
)

func TestABrokerDecodesTheRequestsOfClients(t *testing.T) {
	static := history.Membership{Group: "g", Member: "m", Instance: "i", Generation: 4}
	dynamic := history.Membership{Group: "g", Member: "d", Generation: 4}
	producer := history.ProducerEpoch{ID: 7, Epoch: 2}
	offsets := []history.PartitionOffset{{TopicPartition: a1, Offset: 10}, {TopicPartition: a2, Offset: 20}, {TopicPartition: b3, Offset: 30}}
	joined := &kmsg.JoinGroupResponse{Members: []kmsg.JoinGroupResponseMember{{MemberID: "m"}, {MemberID: "d"}}}
	session := ShareSession{Group: "g", MemberID: "m", Epoch: 3}
	acks := SharePartition{Partition: 1, AcknowledgementBatches: []AcknowledgementBatch{{FirstOffset: 5, LastOffset: 6, AcknowledgeTypes: []int8{1}}}}

	produce := Produce(a1, []byte{1})
	AddToProduce(produce, a2, []byte{2})
	AddToProduce(produce, b3, []byte{3})
	fetch := Fetch(900)
	AddToFetch(fetch, b3, 1, 1)
	fetch.Topics = fetch.Topics[:0] // as a consumer does between two fetches
	AddToFetch(fetch, a1, 10, 300).CurrentLeaderEpoch = 5
	AddToFetch(fetch, a2, 20, 300)
	twoGroups := OffsetFetch("g", false, a1)
	SetOffsetFetchGroups(twoGroups, "h", "g")
	shareFetch := ShareFetch(session, [16]byte{1}, acks, SharePartition{Partition: 2})
	ForgetInShareFetch(shareFetch, [16]byte{1}, []int32{3})

	for _, c := range []struct {
		req     kmsg.Request
		version int16
		want    string // a part of what the broker decodes
	}{
		{produce, 3, "{Acks:-1 Topics:[{Topic:a Partitions:[{Partition:1 Records:01} {Partition:2 Records:02}]} {Topic:b Partitions:[{Partition:3 Records:03}]}]}"},
		{produce, 12, "{Topic:b Partitions:[{Partition:3 Records:03}]}"},
		{fetch, 4, "MaxBytes:900 SessionEpoch:-1 Topics:[{Topic:a Partitions:[{Partition:1 CurrentLeaderEpoch:-1 FetchOffset:10"},
		{fetch, 12, "Partitions:[{Partition:1 CurrentLeaderEpoch:5 FetchOffset:10 LastFetchedEpoch:-1 LogStartOffset:-1 PartitionMaxBytes:300"},
		{fetch, 12, "} {Partition:2 CurrentLeaderEpoch:-1 FetchOffset:20"},
		{ListOffsets(Earliest, a1, a2), 1, "{ReplicaID:-1 Topics:[{Topic:a Partitions:[{Partition:1 CurrentLeaderEpoch:-1 Timestamp:-2 MaxNumOffsets:1} {Partition:2"},
		{ListOffsets(Latest, a1, b3), 10, "{Topic:b Partitions:[{Partition:3 CurrentLeaderEpoch:-1 Timestamp:-1 MaxNumOffsets:1}]}] TimeoutMillis:30000}"},
		{OffsetCommit(NonMember("g"), nil, offsets[0]), 2, "{Group:g Generation:-1 RetentionTimeMillis:-1 Topics:[{Topic:a Partitions:[{Partition:1 Offset:10 Timestamp:-1 LeaderEpoch:-1}]}]}"},
		{OffsetCommit(static, new("x"), offsets...), 9, "Generation:4 MemberID:m InstanceID:i"},
		{OffsetCommit(static, new("x"), offsets...), 9, "{Partition:2 Offset:20 Timestamp:-1 LeaderEpoch:-1 Metadata:x}]} {Topic:b"},
		{twoGroups, 7, "{Group:g Topics:[{Topic:a Partitions:[1]}]}"},
		{twoGroups, 9, "{Groups:[{Group:h MemberEpoch:-1 Topics:[{Topic:a Partitions:[1]}]} {Group:g MemberEpoch:-1 Topics:[{Topic:a Partitions:[1]}]}]}"},
		{JoinGroup(dynamic, time.Second, time.Minute, Subscribe("range", "a")), 1, "{Group:g SessionTimeoutMillis:1000 RebalanceTimeoutMillis:60000 MemberID:d ProtocolType:consumer Protocols:[{Name:range Metadata:000000000001000161ffffffff}]}"},
		{JoinGroup(static, time.Second, time.Minute), 9, "MemberID:m InstanceID:i"},
		{Heartbeat(dynamic), 4, "{Group:g Generation:4 MemberID:d}"},
		{Heartbeat(static), 4, "{Group:g Generation:4 MemberID:m InstanceID:i}"},
		{LeaveGroup(static, dynamic), 2, "{Group:g MemberID:m}"},
		{LeaveGroup(static, dynamic), 5, "{Group:g Members:[{MemberID:m InstanceID:i} {MemberID:d}]}"},
		{SyncGroup(dynamic, new("range")), 0, "{Group:g Generation:4 MemberID:d}"},
		{SyncGroup(static, new("range"), AssignNothing(joined)...), 5, "InstanceID:i ProtocolType:consumer Protocol:range GroupAssignment:[{MemberID:m MemberAssignment:000000000000ffffffff} {MemberID:d"},
		{DescribeGroups("g", "h"), 6, "{Groups:[g h]}"},
		{ListGroups("Stable"), 4, "{StatesFilter:[Stable]}"},
		{DeleteRecords(500, offsets...), 2, "{Topics:[{Topic:a Partitions:[{Partition:1 Offset:10} {Partition:2 Offset:20}]} {Topic:b Partitions:[{Partition:3 Offset:30}]}] TimeoutMillis:500}"},
		{InitProducerID("", 0), 4, "{ProducerID:-1 ProducerEpoch:-1}"},
		{InitProducerID("t", time.Second), 0, "{TransactionalID:t TransactionTimeoutMillis:1000 "},
		{OffsetForLeaderEpoch("a", EpochQuery{Partition: 1, CurrentLeaderEpoch: 5, LeaderEpoch: 3}), 4, "{ReplicaID:-1 Topics:[{Topic:a Partitions:[{Partition:1 CurrentLeaderEpoch:5 LeaderEpoch:3}]}]}"},
		{AddPartitionsToTxn("t", producer, "a", 1, 2), 3, "{TransactionalID:t ProducerID:7 ProducerEpoch:2 Topics:[{Topic:a Partitions:[1 2]}]}"},
		{AddOffsetsToTxn("t", producer, "g"), 3, "{TransactionalID:t ProducerID:7 ProducerEpoch:2 Group:g}"},
		{EndTxn("t", producer, true), 5, "{TransactionalID:t ProducerID:7 ProducerEpoch:2 Commit:true}"},
		{TxnOffsetCommit("t", producer, static, new("x"), offsets...), 0, "{Partition:2 Offset:20 LeaderEpoch:-1 Metadata:x}]} {Topic:b"},
		{TxnOffsetCommit("t", producer, static, nil, offsets[0]), 3, "{TransactionalID:t Group:g ProducerID:7 ProducerEpoch:2 Generation:4 MemberID:m InstanceID:i Topics:[{Topic:a Partitions:[{Partition:1 Offset:10 LeaderEpoch:-1}]}]}"},
		{DeleteGroups("g"), 2, "{Groups:[g]}"},
		{OffsetDelete("g", a2), 0, "{Group:g Topics:[{Topic:a Partitions:[{Partition:2}]}]}"},
		{DescribeProducers(a1, a2, b3), 0, "{Topics:[{Topic:a Partitions:[1 2]} {Topic:b Partitions:[3]}]}"},
		{DescribeTransactions("t"), 0, "{TransactionalIDs:[t]}"},
		{ListTransactions("Ongoing"), 1, "{StateFilters:[Ongoing] DurationFilterMillis:-1}"},
		{ConsumerGroupHeartbeat(static), 1, "{Group:g MemberID:m MemberEpoch:4 InstanceID:i RebalanceTimeoutMillis:-1}"},
		{ConsumerGroupDescribe("g"), 1, "{Groups:[g]}"},
		{ShareGroupHeartbeat("g", "m", LeaveEpoch, "a"), 1, "{GroupID:g MemberID:m MemberEpoch:-1 SubscribedTopicNames:[a]}"},
		{ShareGroupDescribe("g"), 1, "{GroupIDs:[g]}"},
		{shareFetch, 1, "{GroupID:g MemberID:m ShareSessionEpoch:3 "},
		{shareFetch, 2, "[{Partition:1 AcknowledgementBatches:[{FirstOffset:5 LastOffset:6 AcknowledgeTypes:[1]}]} {Partition:2}]}] ForgottenTopicsData:[{TopicID:01000000000000000000000000000000 Partitions:[3]}]}"},
		{ShareAcknowledge(session, [16]byte{1}), 1, "{GroupID:g MemberID:m ShareSessionEpoch:3}"},
		{ShareAcknowledge(session, [16]byte{1}, acks), 2, "Partitions:[{Partition:1 AcknowledgementBatches:[{FirstOffset:5 LastOffset:6"},
		{StreamsGroupHeartbeat(static), 0, "{Group:g MemberID:m MemberEpoch:4 InstanceID:i RebalanceTimeoutMillis:-1"},
	} {
		decoded := InVersion(c.version, kmsg.RequestForKey(c.req.Key()))
		if err := decoded.ReadFrom(InVersion(c.version, c.req).AppendTo(nil)); err != nil {
			t.Fatal(err)
		}
		if got := nonZeroFields(reflect.ValueOf(decoded)); !strings.Contains(got, c.want) {
			t.Errorf("%T in version %d is\n%s, and lacks\n%s", c.req, c.version, got, c.want)
		}
	}
}

func TestResultsAreFoundByPartition(t *testing.T) {
	resp := &kmsg.ProduceResponse{Topics: []kmsg.ProduceResponseTopic{
		{Topic: "a", Partitions: []kmsg.ProduceResponseTopicPartition{{Partition: 3, BaseOffset: 10}}},
		{Topic: "b", Partitions: []kmsg.ProduceResponseTopicPartition{{Partition: 3, BaseOffset: 30}}},
	}}
	if got, ok := ReadProduce(resp).Of(b3); !ok || got.BaseOffset != 30 {
		t.Errorf("%s has %+v, %v", b3, got, ok)
	}
	if got, ok := ReadProduce(resp).Of(a1); ok {
		t.Errorf("%s has %+v", a1, got)
	}
	for _, notOne := range []kmsg.Response{nil, (*kmsg.ProduceResponse)(nil), resp} {
		if got, ok := ReadProduce(notOne).Sole(); ok {
			t.Errorf("%+v has the sole result %+v", notOne, got)
		}
	}
	resp.Topics = resp.Topics[:1]
	if got, ok := ReadProduce(resp).Sole(); !ok || got.BaseOffset != 10 {
		t.Errorf("the sole result is %+v, %v", got, ok)
	}
}

func TestCommittedOffsetsAreReadFromEachVersion(t *testing.T) {
	older := &kmsg.OffsetFetchResponse{ErrorCode: 14, Topics: []kmsg.OffsetFetchResponseTopic{
		{Topic: "a", Partitions: []kmsg.OffsetFetchResponseTopicPartition{{Partition: 1, Offset: 10}}},
	}}
	newer := &kmsg.OffsetFetchResponse{Version: 8, Groups: []kmsg.OffsetFetchResponseGroup{SoleGroup("", older)}}
	const want = "{Topics:[{Topic:a Partitions:[{Partition:1 Offset:10}]}] ErrorCode:14}"
	for _, resp := range []kmsg.Response{older, newer} {
		if got := nonZeroFields(reflect.ValueOf(ReadOffsetFetch(resp))); got != want {
			t.Errorf("version %d gives %s", resp.GetVersion(), got)
		}
	}
}

func TestEachReaderNamesThePartition(t *testing.T) {
	fetched := &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{
		{Topic: "a", Partitions: []kmsg.FetchResponseTopicPartition{{Partition: 1, ErrorCode: 6}}},
	}}
	listed := &kmsg.ListOffsetsResponse{Topics: []kmsg.ListOffsetsResponseTopic{
		{Topic: "a", Partitions: []kmsg.ListOffsetsResponseTopicPartition{{Partition: 1, ErrorCode: 6}}},
	}}
	deleted := &kmsg.DeleteRecordsResponse{Topics: []kmsg.DeleteRecordsResponseTopic{
		{Topic: "a", Partitions: []kmsg.DeleteRecordsResponseTopicPartition{{Partition: 1, ErrorCode: 6}}},
	}}
	epochs := &kmsg.OffsetForLeaderEpochResponse{Topics: []kmsg.OffsetForLeaderEpochResponseTopic{
		{Topic: "a", Partitions: []kmsg.OffsetForLeaderEpochResponseTopicPartition{{Partition: 1, ErrorCode: 6}}},
	}}
	producers := &kmsg.DescribeProducersResponse{Topics: []kmsg.DescribeProducersResponseTopic{
		{Topic: "a", Partitions: []kmsg.DescribeProducersResponseTopicPartition{{Partition: 1, ErrorCode: 6}}},
	}}
	for _, results := range []any{
		ReadFetch(fetched), ReadListOffsets(listed), ReadDeleteRecords(deleted),
		ReadOffsetForLeaderEpoch(epochs), ReadDescribeProducers(producers),
	} {
		got := nonZeroFields(reflect.ValueOf(results))
		if !strings.HasPrefix(got, "[{TopicPartition:{Topic:a Partition:1} Result:{") || !strings.Contains(got, "ErrorCode:6") {
			t.Errorf("%T is %s", results, got)
		}
	}
}

func TestMembersAndProducersAreRead(t *testing.T) {
	joined := &kmsg.JoinGroupResponse{MemberID: "m", LeaderID: "other", Generation: 4}
	for _, c := range []struct{ got, want any }{
		{ReadJoinGroup(joined, "g"), history.Membership{Group: "g", Member: "m", Generation: 4}},
		{Member("g", "m", nil), history.Membership{Group: "g", Member: "m"}},
		{Member("g", "m", new("i")), history.Membership{Group: "g", Member: "m", Instance: "i"}},
		{ReadInitProducerID(&kmsg.InitProducerIDResponse{ProducerID: 7, ProducerEpoch: 2}), history.ProducerEpoch{ID: 7, Epoch: 2}},
		{Heartbeat(Member("g", "m", nil)).InstanceID, (*string)(nil)},
		{InitProducerID("", 0).TransactionalID, (*string)(nil)},
	} {
		if c.got != c.want {
			t.Errorf("got %+v, want %+v", c.got, c.want)
		}
	}
}
