package script

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"

	"soak/history"
	"soak/internal/kafka/operror"
	"soak/internal/kafka/request"
	"soak/workloads/internal/actor"
	"soak/workloads/internal/client"
	"soak/workloads/protocol"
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
	for _, r := range AddWrite(t.op, to, sources, t.of.ValueBytes) {
		w.values = append(w.values, r.Value)
	}
	return w
}

// send produces all writes that were added since the last call. They are of one topic, and of
// partitions that are new to the transaction. After an error the process must not write again.
func (t *transaction) send(writes []*write) error {
	err := t.addPartitions(writes)
	if err == nil && !t.of.env.Within(t.of.DeliveryTimeout, func() { err = t.deliver(writes) }) {
		err = fmt.Errorf("awaiting the acknowledgement of a write: %s %s", operror.NoAnswer, t.of.DeliveryTimeout)
	}
	if err == nil {
		for i := range t.op.Writes {
			t.op.Writes[i].Outcome = history.OK
		}
	}
	return err
}

// deliver sends one request to each leader, round after round, until no record is left.
func (t *transaction) deliver(writes []*write) error {
	var left []history.TopicPartition
	writeTo := map[history.TopicPartition]*write{}
	for _, w := range writes {
		left = append(left, w.to)
		writeTo[w.to] = w
	}
	done := func(p history.TopicPartition) bool { return len(writeTo[p].values) == 0 }
	failed := func(p history.TopicPartition) bool { return writeTo[p].batch != nil }
	for try := 0; ; try++ {
		var err error
		leaders := t.EachLeader(left, func(node int32, led []history.TopicPartition) {
			refused := t.produce(node, led, writeTo)
			err = cmp.Or(err, refused)
		})
		left = slices.DeleteFunc(left, done)
		if err != nil || len(left) == 0 {
			return err
		}
		if leaders == 0 || slices.ContainsFunc(left, failed) {
			t.PauseAfter(try)
		}
	}
}

// produce sends the next batch of each partition once. It returns only an error that no retry can
// fix.
func (t *transaction) produce(node int32, partitions []history.TopicPartition, writeTo map[history.TopicPartition]*write) error {
	req := request.EmptyProduce()
	req.TransactionID = &t.of.id
	req.TimeoutMillis = protocol.TimeoutMillis(actor.RequestTimeout)
	for _, p := range partitions {
		w := writeTo[p]
		if w.batch == nil {
			w.count = min(len(w.values), batchBytes/t.of.ValueBytes)
			w.batch = batchOf(w.values[:w.count], t.of.env.Now(), t.epoch, t.sequences[p], t.of.Codec(t.op.Txn.Producer))
		}
		request.AddToProduce(req, p, w.batch)
	}
	resp, _ := t.Send(node, req, 0) // without a response, no partition has a result
	results := request.ReadProduce(resp)
	var refused error
	for _, p := range partitions {
		result, answered := results.Of(p)
		switch w, code := writeTo[p], result.ErrorCode; {
		case !answered || protocol.StaleLeader(code) || code == protocol.CodeRequestTimedOut:
			t.ForgetLeader(p, node)
		case code == 0 || code == kerr.DuplicateSequenceNumber.Code:
			t.sequences[p] += int32(w.count)
			w.values, w.batch = w.values[w.count:], nil
			w.offset = result.BaseOffset
		case !client.Retriable(code):
			refused = cmp.Or(refused, client.CodeError(code))
		}
	}
	return refused
}
