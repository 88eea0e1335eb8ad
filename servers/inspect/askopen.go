package inspect

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
)

// The permissions that the search for hanging transactions needs, and its gap.
const (
	readOpen        = "Read on the topics that have open transactions"
	seeTransactions = "Describe on all transactional ids"
	hangingGap      = "hanging transactions"
)

// openTxn is a transaction as the leader of a partition knows it.
type openTxn struct {
	history.TopicPartition
	producer int64
	start    int64 // offset of its first record
}

// opened maps open transactions to the time of their last record, by the producer's clock.
type opened map[openTxn]time.Time

// askOpen learns the open transactions of all partitions whose leader answers.
func (l *looker) askOpen(ctx context.Context) {
	if !l.known(kmsg.ListOffsets) {
		l.gap(hangingGap, "the cluster does not know ListOffsets", "")
		return
	}
	l.open = opened{}
	l.eachBroker(kmsg.ListOffsets, func(broker int32) {
		found := l.openAt(ctx, broker, l.unstable(ctx, broker, l.c.ledBy(broker)))
		l.mu.Lock()
		defer l.mu.Unlock()
		maps.Copy(l.open, found)
	})
}

// unstable leaves out the partitions that surely have no old open transaction. Most are such, and
// their producers are many, and take a further permission to list.
func (l *looker) unstable(ctx context.Context, broker int32, places []history.TopicPartition) []history.TopicPartition {
	const (
		uncommitted, committed = 0, 1
		isolatedSince          = 2 // this version of ListOffsets came with transactions
	)
	if newest, _ := l.Version(broker, kmsg.ListOffsets); len(places) == 0 || newest < isolatedSince {
		return nil
	}
	// The end comes first, so that records which arrive in between do not look unstable.
	ends, err := l.ends(ctx, broker, places, uncommitted)
	var stable map[history.TopicPartition]int64
	if err == nil {
		stable, err = l.ends(ctx, broker, places, committed)
	}
	if err != nil {
		l.gapOf(hangingGap, err, "")
		return nil
	}
	return slices.DeleteFunc(places, func(p history.TopicPartition) bool {
		end, endKnown := ends[p]
		last, lastKnown := stable[p]
		return endKnown && lastKnown && last >= end
	})
}

// ends lists how far consumers may read. Partitions with an error are missing.
func (l *looker) ends(ctx context.Context, broker int32, places []history.TopicPartition, isolation int8) (map[history.TopicPartition]int64, error) {
	req := request.ListOffsets(request.Latest, places...)
	req.IsolationLevel = isolation
	resp, err := l.ask(ctx, broker, req)
	if err != nil {
		return nil, err
	}
	ends := map[history.TopicPartition]int64{}
	for _, p := range request.ReadListOffsets(resp) {
		if p.Result.ErrorCode == 0 {
			ends[p.TopicPartition] = p.Result.Offset
		}
	}
	return ends, nil
}

// openAt asks a leader for the open transactions of some partitions.
func (l *looker) openAt(ctx context.Context, broker int32, places []history.TopicPartition) opened {
	if len(places) == 0 {
		return nil
	}
	if _, ok := l.Version(broker, kmsg.DescribeProducers); !ok {
		l.gap(hangingGap, "transactions are open, and the cluster does not know DescribeProducers", "")
		return nil
	}
	resp, err := l.ask(ctx, broker, request.DescribeProducers(places...))
	if err != nil {
		l.gapOf(hangingGap, err, readOpen)
		return nil
	}
	found := opened{}
	for _, p := range request.ReadDescribeProducers(resp) {
		err := kerr.ErrorForCode(p.Result.ErrorCode)
		if err != nil && !errors.Is(err, kerr.UnknownTopicOrPartition) { // deleted meanwhile
			l.gapOf(hangingGap, err, readOpen)
		}
		for _, producer := range p.Result.ActiveProducers {
			if producer.CurrentTxnStartOffset >= 0 {
				txn := openTxn{p.TopicPartition, producer.ProducerID, producer.CurrentTxnStartOffset}
				found[txn] = time.UnixMilli(producer.LastTimestamp)
			}
		}
	}
	return found
}
