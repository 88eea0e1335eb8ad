package txn

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Describe answers for one id of DescribeTransactions.
func (c *Coordinator) Describe(id string, done func(kmsg.DescribeTransactionsResponseTransactionState)) {
	a, code := c.describe(c.ids[id])
	c.answer(code, func(code int16) {
		if code != errNone {
			a = kmsg.NewDescribeTransactionsResponseTransactionState()
		}
		a.TransactionalID, a.ErrorCode = id, code
		done(a)
	})
}

func (c *Coordinator) describe(t *transaction) (kmsg.DescribeTransactionsResponseTransactionState, int16) {
	a := kmsg.NewDescribeTransactionsResponseTransactionState()
	if t == nil {
		return a, errIDNotFound
	}
	a.State, a.TimeoutMillis, a.StartTimestamp = stateNames[t.State], t.Timeout, -1
	a.ProducerID, a.ProducerEpoch = t.Producer.ID, t.Producer.Epoch
	if t.State != empty {
		a.StartTimestamp = time.Duration(t.Began).Milliseconds()
	}
	for _, part := range t.parts {
		name, exists := c.cluster.TopicName(part)
		if !exists {
			continue
		}
		i := slices.IndexFunc(a.Topics, func(x kmsg.DescribeTransactionsResponseTransactionStateTopic) bool { return x.Topic == name })
		if i < 0 {
			i, a.Topics = len(a.Topics), append(a.Topics, kmsg.DescribeTransactionsResponseTransactionStateTopic{Topic: name})
		}
		a.Topics[i].Partitions = append(a.Topics[i].Partitions, part.Partition)
	}
	return a, errNone
}

// List lists the ids that pass a request's filters.
func (c *Coordinator) List(req *kmsg.ListTransactionsRequest) []kmsg.ListTransactionsResponseTransactionState {
	states, producers := slices.Sorted(slices.Values(req.StateFilters)), slices.Sorted(slices.Values(req.ProducerIDFilters))
	var listed []kmsg.ListTransactionsResponseTransactionState
	for _, t := range c.all() {
		_, inState := slices.BinarySearch(states, stateNames[t.State])
		_, ofProducer := slices.BinarySearch(producers, t.Producer.ID)
		young := req.Version >= 1 && req.DurationFilterMillis >= 0 && time.Duration(c.host.Now()-t.Began).Milliseconds() <= req.DurationFilterMillis
		if (inState || len(states) == 0) && (ofProducer || len(producers) == 0) && !young {
			listed = append(listed, kmsg.ListTransactionsResponseTransactionState{
				TransactionalID: t.id, ProducerID: t.Producer.ID, TransactionState: stateNames[t.State],
			})
		}
	}
	return listed
}

// UnknownStates are the filters that name no state.
func UnknownStates(filters []string) []string {
	return slices.DeleteFunc(slices.Clone(filters), func(name string) bool { return slices.Contains(stateNames, name) })
}
