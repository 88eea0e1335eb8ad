package traffic

import (
	"bytes"
	"compress/gzip"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/tap"
)

var invoices = [16]byte{7}

// site is a watch with one connection.
type site struct {
	*Watch
	rule tap.Referee
	gone chan struct{}
	ops  chan *history.Operation
	sent []int
}

func newSite() *site {
	s := &site{gone: make(chan struct{}), ops: make(chan *history.Operation, 1000)}
	s.Watch = New(Config{
		Own: "own", Tokens: "soak1a2b3c", Topics: map[[16]byte]string{invoices: "invoices"},
		Record: func(op *history.Operation) {
			select {
			case s.ops <- op:
			default:
			}
		},
		Sent: func(n int) { s.sent = append(s.sent, n) },
	})
	s.Boot(1, true)
	s.rule = s.Intercept("n1", s.gone)
	return s
}

func raw(body kmsg.Request) *tap.Request {
	var tags []byte
	if body.IsFlexible() {
		tags = []byte{0}
	}
	return &tap.Request{Client: "shop", Key: body.Key(), Version: body.GetVersion(), Rest: body.AppendTo(tags)}
}

// produce has the tokens 3 and 4, compressed.
func produce(version int16) *kmsg.ProduceRequest {
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	_, _ = z.Write(bytes.Repeat([]byte("soak1a2b3c000004 soak1a2b3c000003 "), 20))
	z.Close()
	batch := kmsg.RecordBatch{Length: int32(49 + packed.Len()), Magic: 2, Attributes: 1, ProducerID: -1, Records: packed.Bytes()}
	return &kmsg.ProduceRequest{Version: version, Acks: -1, Topics: []kmsg.ProduceRequestTopic{
		{Topic: "invoices", TopicID: invoices, Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: 2, Records: batch.AppendTo(nil)}}},
	}}
}

func TestAWriteIsRecordedWithItsTokensAndTheBrokersCode(t *testing.T) {
	for _, version := range []int16{3, 9, 13} {
		s, request := newSite(), raw(produce(version))
		s.rule(request).Answered(s.refusal(s.decode(request), Action{Refuse: kerr.NotLeaderForPartition.Code}))
		op := <-s.ops
		got := op.Payload().(*history.AppRequestOp)
		if len(got.Batches) != 1 || got.Batches[0].String() != "invoices-2" || !slices.Equal(got.Batches[0].Tokens, []int{3, 4}) ||
			got.Code != kerr.NotLeaderForPartition.Code || op.Outcome != history.Unknown || !slices.Equal(s.sent, []int{3, 4}) {
			t.Errorf("version %d: %s %+v; sent %v", version, op.Outcome, got, s.sent)
		}
	}
}

func TestARejectionTellsOtherTopicsToRetry(t *testing.T) {
	for topic, want := range map[string]*kerr.Error{"invoices": kerr.InvalidRecord, "audit": kerr.NotEnoughReplicas} {
		s := newSite()
		r := s.decode(raw(produce(13)))
		if got := r.codeOf(s.refusal(r, Action{Refuse: kerr.InvalidRecord.Code, RefuseOnly: topic})); got != want.Code {
			t.Errorf("if %s is rejected, invoices gets %d", topic, got)
		}
	}
}

func TestAHeldWriteOfADeadClientReachesNoBroker(t *testing.T) {
	s := newSite()
	defer s.Aim(5, func(*Request) Action {
		close(s.gone)
		return Action{Hold: true}
	})()
	ruling, op := s.rule(raw(produce(9))), <-s.ops
	if got := op.Payload().(*history.AppRequestOp); !ruling.Drop || s.sent != nil || op.Outcome != history.Failed || got.Fate != history.FateDropped || got.Fault != 5 {
		t.Errorf("dropped %t, sent %v, %s %+v", ruling.Drop, s.sent, op.Outcome, got)
	}
}

func TestOnlyACommitThatMovesCounts(t *testing.T) {
	s := newSite()
	for _, offset := range []int64{5, 5, 6} {
		request := raw(&kmsg.OffsetCommitRequest{Version: 9, Group: "billing", Topics: []kmsg.OffsetCommitRequestTopic{
			{Topic: "orders", Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: offset}}},
		}})
		if answered := s.rule(request).Answered; answered != nil {
			answered(s.refusal(s.decode(request), Action{}))
		}
	}
	if f := s.Facts(); f.Commits != 2 || len(s.ops) != 2 || !slices.Equal(f.Groups, []string{"billing"}) {
		t.Errorf("%d commits, %d recorded, groups %v", f.Commits, len(s.ops), f.Groups)
	}
}

func FuzzAnyRequestCanBeRefusedOrPassed(f *testing.F) {
	f.Add(int16(0), int16(9), raw(produce(9)).Rest)
	f.Add(int16(8), int16(99), []byte{1})
	f.Add(int16(kmsg.ShareAcknowledge), int16(1), raw(&kmsg.ShareAcknowledgeRequest{Version: 1}).Rest)
	f.Fuzz(func(t *testing.T, key, version int16, rest []byte) {
		s := newSite()
		defer close(s.gone)
		refusable := false
		s.Aim(1, func(r *Request) Action {
			if refusable = slices.Contains(Refusable, r.Request); refusable {
				return Action{Refuse: kerr.NotCoordinator.Code}
			}
			return Action{}
		})
		if ruling := s.rule(&tap.Request{Key: key, Version: version, Rest: rest}); (ruling.Respond != nil) != refusable {
			t.Errorf("refusable %t, response %v", refusable, ruling.Respond)
		}
	})
}

func TestCommitsThatMoveBackAreRecorded(t *testing.T) {
	s := newSite()
	commit := func(body kmsg.Request) *history.AppRequestOp {
		t.Helper()
		request := raw(body)
		if answered := s.rule(request).Answered; answered != nil {
			answered(s.refusal(s.decode(request), Action{}))
		}
		if len(s.ops) == 0 {
			t.Fatalf("not recorded: %+v", body)
		}
		return (<-s.ops).Payload().(*history.AppRequestOp)
	}
	for _, offset := range []int64{9, 4, 6} {
		commit(&kmsg.OffsetCommitRequest{Version: 9, Group: "billing", Topics: []kmsg.OffsetCommitRequestTopic{
			{Topic: "orders", Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: offset}}},
		}})
	}
	for version, generation := range map[int16]int32{2: -1, 3: 5} {
		got := commit(&kmsg.TxnOffsetCommitRequest{Version: version, Group: "billing", ProducerID: 7, Generation: 5, Topics: []kmsg.TxnOffsetCommitRequestTopic{
			{Topic: "orders", Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: 6}}},
		}})
		if *got.Producer != 7 || *got.Generation != generation {
			t.Errorf("version %d: producer %d, generation %d", version, *got.Producer, *got.Generation)
		}
	}
	if f := s.Facts(); f.Commits != 2 {
		t.Errorf("%d commits have moved an offset forward", f.Commits)
	}
}

func TestAShareGroupsAcknowledgementsAndRedeliveriesAreRecorded(t *testing.T) {
	s := newSite()
	fetch := &kmsg.ShareFetchRequest{Version: 1, Topics: []kmsg.ShareFetchRequestTopic{{TopicID: invoices, Partitions: []kmsg.ShareFetchRequestTopicPartition{{
		AcknowledgementBatches: []kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch{
			{FirstOffset: 0, LastOffset: 4, AcknowledgeTypes: []int8{1}},
			{FirstOffset: 5, LastOffset: 8, AcknowledgeTypes: []int8{2, 2, 0, 3}},
		},
	}}}}}
	response := &kmsg.ShareFetchResponse{Version: 1, Topics: []kmsg.ShareFetchResponseTopic{{TopicID: invoices, Partitions: []kmsg.ShareFetchResponseTopicPartition{{
		AcquiredRecords: []kmsg.ShareFetchResponseTopicPartitionAcquiredRecord{{FirstOffset: 5, LastOffset: 6, DeliveryCount: 2}, {FirstOffset: 9, LastOffset: 9, DeliveryCount: 1}},
	}}}}}
	s.rule(raw(fetch)).Answered(response.AppendTo([]byte{0}))
	at := history.TopicPartition{Topic: "invoices"}
	want := []history.AppShared{
		{TopicPartition: at, First: 0, Last: 4, Ack: history.AppAccept}, {TopicPartition: at, First: 5, Last: 6, Ack: history.AppRelease},
		{TopicPartition: at, First: 8, Last: 8, Ack: history.AppReject}, {TopicPartition: at, First: 5, Last: 6, Delivery: 2},
	}
	if op := <-s.ops; op.Outcome != history.OK || !slices.Equal(op.Payload().(*history.AppRequestOp).Shared, want) {
		t.Errorf("%s %+v", op.Outcome, op.Payload())
	}
}
