package transactions

import (
	"context"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/clientprotocol"
	"soak/internal/kafka/decompress"
	"soak/internal/kafka/request"
	"soak/workloads/transactions/internal/script"
)

const fetchBytes = 1 << 20

var errNoRecords = errors.New("the leader sends no records")

// finalRead reads each partition up to its last stable offset. It sends its own fetches: a consumer
// does not tell how far it has come through aborted records. Then it waits for the readers.
func (a *actor) finalRead(ctx context.Context, ends []history.StableOffset) error {
	client, err := a.site.Line(script.FinalReader).Client()
	if err != nil {
		return err
	}
	defer client.Close()
	written := positions{}
	for _, end := range ends {
		for from := int64(0); from < end.Stable; {
			err := retry(ctx, func(ctx context.Context) error {
				invoke := a.env.Now()
				records, next, err := a.fetch(ctx, client, end.TopicPartition, from, fetchBytes)
				if errors.Is(err, errNoRecords) && !a.env.Topics[0].Tiered { // a remote read may be late
					records, next, err = a.skipWithheld(ctx, client, end, from)
				}
				if err == nil {
					read := script.ReadOf(end.TopicPartition, records)
					read.Final, from = true, next
					written.pass(end.TopicPartition, records)
					a.record(script.FinalReader, invoke, read)
				}
				return err
			})
			if err != nil {
				a.env.Note("the final read of %s stopped at offset %d of %d: %v", end.TopicPartition, from, end.Stable, err)
				return nil
			}
		}
		a.record(script.FinalReader, a.env.Now(), &history.TxnReadOp{TopicPartition: end.TopicPartition, Final: true, End: true, Stable: end.Stable, High: end.High})
	}
	a.awaitReaders(ctx, written)
	return nil
}

// skipWithheld gets past aborted records on a server that drops them itself, and writes no markers.
// A read of uncommitted records shows how far they reach. If a committed one is among them, the
// checkers miss it, as any consumer would.
func (a *actor) skipWithheld(
	ctx context.Context, client *kgo.Client, end history.StableOffset, from int64,
) (records []*kgo.Record, next int64, err error) {
	const readUncommitted = 0
	// Half the bytes keep this read within what the empty one has covered.
	_, behind, err := a.fetchAt(ctx, client, readUncommitted, end.TopicPartition, from, fetchBytes/2)
	if err != nil {
		return nil, 0, err
	}
	records, next, err = a.fetch(ctx, client, end.TopicPartition, from, fetchBytes)
	if errors.Is(err, errNoRecords) {
		return nil, min(behind, end.Stable), nil
	}
	return records, next, err
}

// fetch asks a partition's leader for committed records. Without an error, next is above from.
func (a *actor) fetch(ctx context.Context, client *kgo.Client, p history.TopicPartition, from int64, maxBytes int32) (records []*kgo.Record, next int64, err error) {
	return a.fetchAt(ctx, client, request.ReadCommitted, p, from, maxBytes)
}

func (a *actor) fetchAt(
	ctx context.Context, client *kgo.Client, isolation int8, p history.TopicPartition, from int64, maxBytes int32,
) (records []*kgo.Record, next int64, err error) {
	meta, err := a.admin.Metadata(ctx, p.Topic)
	if err != nil {
		return nil, 0, err
	}
	detail, known := meta.Topics[p.Topic].Partitions[p.Partition]
	if !known || detail.Leader < 0 {
		return nil, 0, errors.New("it has no leader")
	}
	req := request.Fetch(maxBytes)
	req.IsolationLevel = isolation
	request.AddToFetch(req, p, from, maxBytes).CurrentLeaderEpoch = detail.LeaderEpoch
	req.Topics[0].TopicID = meta.Topics[p.Topic].ID
	response, err := client.Broker(int(detail.Leader)).Request(ctx, clientprotocol.Limited(req))
	if err != nil {
		return nil, 0, err
	}
	if err := kerr.ErrorForCode(response.(*kmsg.FetchResponse).ErrorCode); err != nil {
		return nil, 0, err
	}
	answer, answered := request.ReadFetch(response).Sole()
	if !answered {
		return nil, 0, errors.New("the answer lacks the partition")
	}
	if isolation == request.ReadCommitted && answer.LastStableOffset <= from && len(answer.RecordBatches) == 0 {
		return nil, 0, errors.New("the leader's last stable offset is behind") // as after a failover
	}
	answer.AbortedTransactions = distinct(answer.AbortedTransactions)
	options := kgo.ProcessFetchPartitionOpts{Offset: from, IsolationLevel: kgo.ReadCommitted(), Topic: p.Topic, Partition: p.Partition}
	got, next := kgo.ProcessFetchPartition(options, &answer, decompress.Franz{}, nil)
	if got.Err == nil && next <= from {
		got.Err = errNoRecords
	}
	return got.Records, next, got.Err
}

type aborted = kmsg.FetchResponseTopicPartitionAbortedTransaction

// distinct names each aborted transaction once. A broker may find one in both a remote and a local
// segment. Java's consumer does not mind, but franz-go would drop the producer's next transaction.
func distinct(list []aborted) []aborted {
	seen := map[[2]int64]bool{}
	return slices.DeleteFunc(list, func(a aborted) bool {
		key := [2]int64{a.ProducerID, a.FirstOffset}
		again := seen[key]
		seen[key] = true
		return again
	})
}
