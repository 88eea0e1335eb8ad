package gotest

import (
	"go/format"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/input/secret"
	"soak/internal/kafka/decompress"
	"soak/internal/kafka/request"
)

// The transcripts are of a server whose ids no other has, so only links make them pass.
const (
	prefix = "old-run-"
	topic  = prefix + "t"
	group  = prefix + "g"
)

var (
	began = time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC)
	oldID = [16]byte{1, 2, 3}
)

func create() *Step {
	req := &kmsg.CreateTopicsRequest{Version: 4, TimeoutMillis: 9000}
	req.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: topic, NumPartitions: 1, ReplicationFactor: 3}}
	return &Step{Request: req, Response: &kmsg.CreateTopicsResponse{}, To: Controller}
}

func produce(by history.ProducerEpoch, acks int16) *Step {
	b := request.Batch{By: by, Millis: began.UnixMilli() + 5, Codec: decompress.Zstd, Compress: decompress.Stored}
	b.Records = []kmsg.Record{{Value: []byte("<" + strings.Repeat("x", 500)), Headers: []kmsg.Header{{Key: "h", Value: []byte("`\n")}}}}
	req := request.Produce(history.TopicPartition{Topic: topic}, b.Encode())
	req.Version, req.Acks, req.TimeoutMillis = 9, acks, 9000
	return &Step{Request: req, Response: &kmsg.ProduceResponse{}, To: Leader}
}

func fetch(offset int64, wait int32) *Step {
	part := kmsg.NewFetchRequestTopicPartition()
	part.FetchOffset, part.PartitionMaxBytes = offset, 1<<20
	req := kmsg.NewPtrFetchRequest()
	req.Version, req.ReplicaID, req.MaxWaitMillis, req.MinBytes = 13, -1, wait, 1
	req.Topics = []kmsg.FetchRequestTopic{{Topic: topic, TopicID: oldID, Partitions: []kmsg.FetchRequestTopicPartition{part}}}
	return &Step{Request: req, Response: &kmsg.FetchResponse{}, To: Leader}
}

func join(member string, resp *kmsg.JoinGroupResponse) *Step {
	subscription := kmsg.ConsumerMemberMetadata{Topics: []string{topic}}
	req := &kmsg.JoinGroupRequest{Version: 5, Group: group, MemberID: member, ProtocolType: "consumer", SessionTimeoutMillis: 60000, RebalanceTimeoutMillis: 60000}
	req.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: subscription.AppendTo(nil)}}
	return &Step{Request: req, Response: resp, To: GroupCoordinator}
}

func samples() []Test {
	anonymous := history.ProducerEpoch{ID: -1}
	partition := Path{"Topics", 0, "Partitions", Key{"Partition", 0}}
	id := &Step{
		Request:  &kmsg.InitProducerIDRequest{Version: 2, ProducerID: -1},
		Response: &kmsg.InitProducerIDResponse{ProducerID: 777, ProducerEpoch: 40},
	}
	first := produce(history.ProducerEpoch{ID: 777, Epoch: 40}, -1)
	offset := append(partition[:4:4], "BaseOffset")
	long := fetch(0, 20000)
	long.Held = true
	away := produce(anonymous, -1)
	away.Elsewhere = true
	written := record{Time: began.UnixMilli() + 5, Value: []byte("<" + strings.Repeat("x", 500)), Headers: []kmsg.Header{{Key: "h", Value: []byte("`\n")}}}
	tests := []Test{
		{Name: "records", Steps: []*Step{create(), long, produce(anonymous, 0), {Collect: long}},
			Expect: Expect{That: Field, Path: append(partition[:4:4], Consumed{}), Value: []record{written}}},
		{Name: "batch", Steps: []*Step{create(), id, first, fetch(0, 0)},
			Expect: Expect{That: Field, Path: append(partition[:4:4], BatchAt{}, "FirstSequence"), Not: true, Value: -1}},
		{Name: "retry", Steps: []*Step{create(), id, first, {Nodes: RestartAll}, produce(history.ProducerEpoch{ID: 777, Epoch: 40}, -1)},
			Expect: Expect{That: Field, Path: offset, Value: Link{Step: first, Path: offset}}},
		{Name: "generation", Steps: []*Step{
			join("", &kmsg.JoinGroupResponse{ErrorCode: kerr.MemberIDRequired.Code, MemberID: "m-1", Generation: -1}),
			join("m-1", &kmsg.JoinGroupResponse{MemberID: "m-1", Generation: 70}),
			{Request: &kmsg.HeartbeatRequest{Version: 3, Group: group, MemberID: "m-1", Generation: 69}, To: GroupCoordinator},
		}, Expect: Expect{That: Code, Codes: []int16{kerr.IllegalGeneration.Code}}},
		{Name: "follower", Steps: []*Step{create(), away}, Expect: Expect{That: Code, Codes: []int16{kerr.NotLeaderForPartition.Code}}},
		{Name: "held", Steps: []*Step{create(), {Wait: time.Millisecond}, fetch(0, 20000)}, Expect: Expect{That: HeldBack}},
		{Name: "responds", Steps: []*Step{{Request: &kmsg.ListGroupsRequest{Version: 3}, To: GivenBroker, Broker: 2}}},
	}
	for i := range tests {
		tests[i].Prefix, tests[i].Began, tests[i].Brokers = prefix, began, []int32{7, 8, 9}
	}
	return tests
}

func TestValuesAreReadableAndLinked(t *testing.T) {
	source, err := Write(samples()...)
	if err != nil {
		t.Fatal(err)
	}
	if formatted, _ := format.Source([]byte(source)); string(formatted) != source {
		t.Error("gofmt changes the source")
	}
	if secret.Hide(source) != source {
		t.Error("a bug report would take a part of the source for a secret")
	}
	flat := strings.Join(strings.Fields(source), "")
	for _, want := range []string{
		`ProducerEpoch:initProducerID2.ProducerEpoch`, `Generation:joinGroup2.Generation-1`, `MemberID:joinGroup1.MemberID`,
		`topicID(prefix+"t")`, `"<"+strings.Repeat("x",500)`, `now+5`, `replicas(t,3)`, `kmsg.ConsumerMemberMetadata{Topics:`,
	} {
		if !strings.Contains(flat, want) {
			t.Errorf("it lacks %s", want)
		}
	}
	for _, unwanted := range []string{prefix, "777", "`", "ProducerID:-1,})", "funchasItem"} {
		if strings.Contains(flat, unwanted) {
			t.Errorf("it has %s", unwanted)
		}
	}
	if t.Failed() || testing.Verbose() {
		t.Log(source[:strings.Index(source, "// The rest")])
	}
}

func TestTextStaysText(t *testing.T) {
	evil := "x\n}\nfunc init() { panic(1) }\n//go:generate rm\r```\ufeff\x00\xff*/"
	req := &kmsg.DeleteGroupsRequest{Groups: []string{evil}}
	source, err := Write(Test{Name: evil, Comment: evil, Steps: []*Step{{Request: req, To: GroupCoordinator}}})
	if err != nil {
		t.Fatal(err)
	}
	for _, unwanted := range []string{"\nfunc init", "\n//go:", "`"} {
		if strings.Contains(source, unwanted) {
			t.Errorf("it has %q:\n%s", unwanted, source)
		}
	}
}

func TestBadTranscriptsAreRefused(t *testing.T) {
	later := create()
	for name, test := range map[string]Test{
		"no steps":    {},
		"no field":    {Steps: []*Step{create()}, Expect: Expect{That: Field, Path: Path{"Topics", "x);panic("}}},
		"no codes":    {Steps: []*Step{create()}, Expect: Expect{That: Code}},
		"no request":  {Steps: []*Step{{Wait: 1}}, Expect: Expect{That: Count}},
		"not held":    {Steps: []*Step{later, {Collect: later}}},
		"not earlier": {Steps: []*Step{later}, Expect: Expect{That: Field, Path: Path{"Topics"}, Value: Link{Step: create()}}},
	} {
		if _, err := Write(test); err == nil {
			t.Errorf("%s: no error", name)
		}
	}
}

func TestAPathReadsAMessage(t *testing.T) {
	resp := &kmsg.MetadataResponse{Topics: []kmsg.MetadataResponseTopic{{Topic: new("a")}, {Topic: new("b"), ErrorCode: 3}}}
	for _, c := range []struct {
		path Path
		want any
	}{
		{Path{"Topics", Key{"Topic", "b"}, "ErrorCode"}, int16(3)},
		{Path{"Topics", 0, "Topic"}, "a"},
		{Path{"Topics", Key{"Topic", "c"}, "ErrorCode"}, nil},
		{Path{"Topics", 2}, nil},
		{Path{"ClusterID"}, nil},
		{Path{"Groups", 0}, nil},
	} {
		if got := c.path.In(resp); got != c.want {
			t.Errorf("%v: got %v, want %v", c.path, got, c.want)
		}
	}
}
