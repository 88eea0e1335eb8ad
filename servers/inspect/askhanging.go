package inspect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/internal/kafka/state"
	"soak/internal/text/english"
)

// No transaction may last longer than this setting of the brokers.
const (
	longestTxn      = "transaction.max.timeout.ms"
	usualLongestTxn = 15 * time.Minute
)

// absentID must not begin with "soak": Soak's user usually has all rights on that prefix.
const absentID = "no-such-transactional-id-asked-for-by-soak"

// askHanging finds the old open transactions that no coordinator will end, as in KIP-664.
func (l *looker) askHanging(ctx context.Context) {
	oldest := time.Now().Add(-l.c.longestTxn())
	old := maps.Clone(l.open)
	maps.DeleteFunc(old, func(_ openTxn, last time.Time) bool { return last.After(oldest) })
	if len(old) == 0 {
		return
	}
	// A coordinator that moves can be missed by one round of questions.
	var blind error
	for round := 0; round < 2 && len(old) > 0; round++ {
		blind = cmp.Or(l.dropKnown(ctx, old), blind)
	}
	// A coordinator forgets a partition only after its marker was written. So a transaction that is
	// open both before and after the questions has not just ended.
	old = l.stillOpen(ctx, old)
	if len(old) == 0 {
		return
	}
	if blind = cmp.Or(blind, l.unseenCoordinators(ctx)); blind != nil {
		first := slices.MinFunc(slices.Collect(maps.Keys(old)), compareTxns)
		l.gapOf(fmt.Sprintf("%s (%s, first in %s)", hangingGap, english.Count(len(old), "old open one"), first.TopicPartition), blind, seeTransactions)
		return
	}
	l.c.hanging = old
}

func compareTxns(a, b openTxn) int {
	return cmp.Or(state.ComparePartitions(a.TopicPartition, b.TopicPartition), cmp.Compare(a.start, b.start))
}

// longestTxn is the longest that any broker allows.
func (c *cluster) longestTxn() (longest time.Duration) {
	for value := range c.brokerValues(longestTxn) {
		if ms, err := strconv.ParseInt(value, 10, 32); err == nil {
			longest = max(longest, time.Duration(ms)*time.Millisecond)
		}
	}
	return cmp.Or(longest, usualLongestTxn)
}

// dropKnown removes the transactions whose coordinator knows that they have written to their
// partition. After an error, those that are left prove nothing.
func (l *looker) dropKnown(ctx context.Context, open opened) (blind error) {
	producers := map[int64]bool{}
	for t := range open {
		producers[t.producer] = true
	}
	for _, b := range l.c.brokers {
		for _, key := range []kmsg.Key{kmsg.ListTransactions, kmsg.DescribeTransactions} {
			if _, ok := l.Version(b.ID, key); !ok {
				return errors.New("the cluster does not know " + key.Name())
			}
		}
	}
	l.eachBroker(kmsg.ListTransactions, func(broker int32) {
		states, err := l.coordinated(ctx, broker, slices.Collect(maps.Keys(producers)))
		l.mu.Lock()
		defer l.mu.Unlock()
		blind = cmp.Or(blind, err)
		for _, s := range states {
			blind = cmp.Or(blind, kerr.ErrorForCode(s.ErrorCode))
			maps.DeleteFunc(open, func(t openTxn, _ time.Time) bool { return t.producer == s.ProducerID && includes(s, t.TopicPartition) })
		}
	})
	return blind
}

// includes reports whether the coordinator will write a marker to a partition.
func includes(s kmsg.DescribeTransactionsResponseTransactionState, p history.TopicPartition) bool {
	return slices.ContainsFunc(s.Topics, func(t kmsg.DescribeTransactionsResponseTransactionStateTopic) bool {
		return t.Topic == p.Topic && slices.Contains(t.Partitions, p.Partition)
	})
}

// coordinated asks a broker for the transactions of those producers that it coordinates.
func (l *looker) coordinated(ctx context.Context, broker int32, producers []int64) ([]kmsg.DescribeTransactionsResponseTransactionState, error) {
	list := request.ListTransactions()
	list.ProducerIDFilters = producers
	listed, err := list.RequestWith(ctx, l.broker(broker))
	if err := request.Err(listed, err); err != nil || len(listed.TransactionStates) == 0 {
		return nil, err
	}
	var ids []string
	for _, t := range listed.TransactionStates {
		ids = append(ids, t.TransactionalID)
	}
	described, err := request.DescribeTransactions(ids...).RequestWith(ctx, l.broker(broker))
	if err != nil {
		return nil, err
	}
	return described.TransactionStates, nil
}

// stillOpen asks the leaders again.
func (l *looker) stillOpen(ctx context.Context, before opened) opened {
	suspect := map[history.TopicPartition]bool{}
	for t := range before {
		suspect[t.TopicPartition] = true
	}
	still := opened{}
	l.eachBroker(kmsg.DescribeProducers, func(broker int32) {
		now := l.openAt(ctx, broker, slices.DeleteFunc(l.c.ledBy(broker), func(p history.TopicPartition) bool { return !suspect[p] }))
		l.mu.Lock()
		defer l.mu.Unlock()
		for t, last := range now {
			if _, was := before[t]; was {
				still[t] = last
			}
		}
	})
	return still
}

// unseenCoordinators says why the answers may lack a transaction, nil if they are complete. Brokers
// silently leave out the ids that the user may not see, and those of a partition that they do not
// lead.
func (l *looker) unseenCoordinators(ctx context.Context) error {
	if l.c.redpanda {
		return errors.New("they are not judged on Redpanda")
	}
	resp, err := request.DescribeTransactions(absentID).RequestWith(ctx, l.anyBroker())
	if err != nil {
		return err
	}
	if slices.Contains(request.Codes(resp), kerr.TransactionalIDAuthorizationFailed.Code) {
		return kerr.TransactionalIDAuthorizationFailed
	}
	i := slices.IndexFunc(l.c.topics, func(t topic) bool { return t.name == transTopic })
	if i < 0 {
		if slices.ContainsFunc(l.gaps, func(g Gap) bool { return g.What == hiddenTopics }) {
			return errors.New("it cannot be seen whether all of " + transTopic + " has a leader")
		}
		return nil
	}
	for _, p := range l.c.topics[i].partitions {
		if !slices.ContainsFunc(l.c.brokers, func(b Broker) bool { return b.ID == p.leader }) {
			return fmt.Errorf("the coordinator of %s is unavailable", l.c.topics[i].at(p.id))
		}
	}
	return nil
}
