package core

import (
	"reflect"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/meta"
)

func TestAnAnswerShowsNothingOfItsLastUse(t *testing.T) {
	answer := func(spares *Spares) *kmsg.FetchResponse {
		n, _ := logNode(t)
		n.cfg.Spares = spares
		req := kmsg.NewPtrFetchRequest()
		req.Version, req.ReplicaID = 12, debuggingConsumer
		req.Topics = []kmsg.FetchRequestTopic{
			{Topic: "orders", Partitions: make([]kmsg.FetchRequestTopicPartition, 1)},
			{Topic: "unknown", Partitions: make([]kmsg.FetchRequestTopicPartition, 2)},
		}
		n.onRequest(&ClientRequest{Conn: 1, Req: req})
		return n.out.Responses[0].Kmsg.(*kmsg.FetchResponse)
	}
	used := &kmsg.FetchResponse{ErrorCode: 1, SessionID: 2, Brokers: make([]kmsg.FetchResponseBroker, 1), Topics: make([]kmsg.FetchResponseTopic, 3)}
	used.Topics[0].Partitions = make([]kmsg.FetchResponseTopicPartition, 4)
	for i := range used.Topics[0].Partitions {
		p := &used.Topics[0].Partitions[i]
		p.RecordBatches, p.AbortedTransactions = []byte{1}, make([]kmsg.FetchResponseTopicPartitionAbortedTransaction, 1)
		p.UnknownTags.Set(1, []byte{1})
	}
	third := &used.Topics[0].Partitions[2]
	spares := &Spares{}
	spares.KeepAnswer(used)
	got, want := answer(spares), answer(nil)
	if got != used || &got.Topics[1].Partitions[1] != third {
		t.Error("the answer and its partitions were not used again")
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("the answer is %+v, want %+v", got, want)
	}
}

func TestATopicLeavesTheTableWithItsLastReplica(t *testing.T) {
	at := func(p int32) PartitionID { return PartitionID{Topic: meta.TopicID{1}, Partition: p} }
	table, low, high := replicaTable{}, &replica{id: at(0)}, &replica{id: at(2)}
	table.add(high)
	table.add(low)
	table.remove(low)
	for p, want := range map[int32]*replica{-1: nil, 0: nil, 1: nil, 2: high, 3: nil} {
		if got := table.get(at(p)); got != want {
			t.Errorf("partition %d has the replica %v, want %v", p, got, want)
		}
	}
	if table.remove(high); len(table) != 0 {
		t.Errorf("the table still holds %v", table)
	}
}
