package simulated

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/operror"
	"soak/workloads/internal/actor"
	"soak/workloads/protocol"
	"soak/workloads/transactions/internal/script"
)

// batchBytes bounds the values of one batch, well below what brokers take.
const batchBytes = 512 << 10

// write is records for one partition. One batch of it is in flight at a time.
type write struct {
	to     history.TopicPartition
	values [][]byte // that are not acknowledged
	batch  []byte   // of the first count values; nil: not made yet
	count  int
	offset int64 // of the last acknowledged batch
}

// add makes a write, whose outcome is unknown until send has seen it acknowledged.
func (t *transaction) add(to history.TopicPartition, sources []int64) *write {
	w := &write{to: to}
	for _, r := range script.AddWrite(t.op, to, sources, t.of.ValueBytes) {
		w.values = append(w.values, r.Value)
	}
	return w
}

// send produces all writes that were added since the last call. They are of one topic, and of
// partitions that are new to the transaction. After an error the process must not write again.
func (t *transaction) send(writes []*write) error {
	err := t.addPartitions(writes)
	if err == nil && !t.of.env.Within(t.of.DeliveryTimeout, func() { err = t.deliver(slices.Clone(writes)) }) {
		err = fmt.Errorf("awaiting the acknowledgement of a write: %s %s", operror.NoAnswer, t.of.DeliveryTimeout)
	}
	if err == nil {
		for i := range t.op.Writes {
			t.op.Writes[i].Outcome = history.OK
		}
	}
	return err
}

// deliver sends one request to each leader, round after round, until nothing is left.
func (t *transaction) deliver(left []*write) (err error) {
	for try := 0; ; try++ {
		t.FindLeader(left[0].to)
		var nodes []int32
		led := map[int32][]*write{}
		for _, w := range left {
			if node := t.Leader(w.to); node != actor.NoLeader {
				if led[node] = append(led[node], w); len(led[node]) == 1 {
					nodes = append(nodes, node)
				}
			}
		}
		t.of.env.Each(len(nodes), func(i int) {
			if refused := t.produce(nodes[i], led[nodes[i]]); err == nil {
				err = refused
			}
		})
		if left = slices.DeleteFunc(left, func(w *write) bool { return len(w.values) == 0 }); err != nil || len(left) == 0 {
			return err
		}
		if len(nodes) == 0 || slices.ContainsFunc(left, func(w *write) bool { return w.batch != nil }) {
			t.BackOff(try)
		}
	}
}

// produce makes one attempt. It returns only an error that no retry can fix.
func (t *transaction) produce(node int32, writes []*write) (refused error) {
	topic := kmsg.ProduceRequestTopic{Topic: writes[0].to.Topic}
	for _, w := range writes {
		if w.batch == nil {
			w.count = min(len(w.values), batchBytes/t.of.ValueBytes)
			w.batch = batchOf(w.values[:w.count], t.of.env.Now(), t.epoch, t.sequences[w.to], t.of.Codec(t.op.Txn.Producer))
		}
		topic.Partitions = append(topic.Partitions, kmsg.ProduceRequestTopicPartition{Partition: w.to.Partition, Records: w.batch})
	}
	answer, _ := t.Send(node, &kmsg.ProduceRequest{
		TransactionID: &t.of.id, Acks: -1, TimeoutMillis: protocol.TimeoutMillis(actor.RequestTimeout), Topics: []kmsg.ProduceRequestTopic{topic},
	}, 0)
	for _, w := range writes {
		switch told := answerFor(answer, w.to); {
		case told == nil || protocol.StaleLeader(told.ErrorCode) || told.ErrorCode == protocol.CodeRequestTimedOut:
			t.Distrust(w.to, node)
		case told.ErrorCode == 0 || told.ErrorCode == kerr.DuplicateSequenceNumber.Code:
			t.sequences[w.to] += int32(w.count)
			w.values, w.batch, w.offset = w.values[w.count:], nil, told.BaseOffset
		case !actor.Passing(told.ErrorCode):
			refused = cmp.Or(refused, actor.Err(told.ErrorCode))
		}
	}
	return refused
}

func answerFor(answer kmsg.Response, p history.TopicPartition) *kmsg.ProduceResponseTopicPartition {
	if resp, ok := answer.(*kmsg.ProduceResponse); ok && len(resp.Topics) == 1 {
		for i, told := range resp.Topics[0].Partitions {
			if told.Partition == p.Partition {
				return &resp.Topics[0].Partitions[i]
			}
		}
	}
	return nil
}
