package main

import (
	"context"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
)

// checkpointEvery is long enough for a zombie to join its group again before it commits.
const checkpointEvery = 12 * time.Second

// checkpoints commits its transaction seldom, with the offsets and with the group's metadata. But
// it keeps the transaction open when it loses its partitions. With "outside", its transactions have
// only the offsets.
func (s service) checkpoints(ctx context.Context) {
	id := fmt.Sprint("billing-", os.Getpid())
	consumer := must(kgo.NewClient(s.member(kgo.DisableAutoCommit())...))
	transactor := must(kgo.NewClient(s.options(kgo.TransactionalID(id), kgo.MaxVersions(kversion.V3_9_0()))...))
	writer := transactor
	if slices.Contains(os.Args, "outside") {
		writer = must(kgo.NewClient(s.options()...))
	}
	for ctx.Err() == nil {
		check(transactor.BeginTransaction())
		next := copyFor(ctx, checkpointEvery, consumer, writer)
		if len(next) > 0 {
			end := sendOffsets(transactor, id, consumer, next)
			if writer != transactor { // franz-go would not end a transaction without records
				check(kerr.ErrorForCode(must(end.RequestWith(work, transactor)).ErrorCode))
			}
		}
		check(transactor.EndTransaction(work, kgo.TryCommit))
	}
}

// copyFor returns the next offset of each partition that had orders.
func copyFor(ctx context.Context, length time.Duration, consumer, writer *kgo.Client) map[int32]int64 {
	ctx, cancel := context.WithTimeout(ctx, length)
	defer cancel()
	next := map[int32]int64{}
	for ctx.Err() == nil {
		var invoices []*kgo.Record
		for _, order := range consumer.PollFetches(ctx).Records() {
			invoices = append(invoices, kgo.SliceRecord(order.Value))
			next[order.Partition] = order.Offset + 1
		}
		check(writer.ProduceSync(work, invoices...).FirstErr())
	}
	return next
}

// sendOffsets returns the request that would commit the transaction.
func sendOffsets(transactor *kgo.Client, id string, consumer *kgo.Client, next map[int32]int64) *kmsg.EndTxnRequest {
	producer, epoch, err := transactor.ProducerID(work)
	check(err)
	add := &kmsg.AddOffsetsToTxnRequest{TransactionalID: id, ProducerID: producer, ProducerEpoch: epoch, Group: "billing"}
	check(kerr.ErrorForCode(must(add.RequestWith(work, transactor)).ErrorCode))
	topic := kmsg.TxnOffsetCommitRequestTopic{Topic: "orders"}
	for partition, offset := range next {
		topic.Partitions = append(topic.Partitions, kmsg.TxnOffsetCommitRequestTopicPartition{Partition: partition, Offset: offset, LeaderEpoch: -1})
	}
	commit := &kmsg.TxnOffsetCommitRequest{
		TransactionalID: id, ProducerID: producer, ProducerEpoch: epoch, Group: "billing", Topics: []kmsg.TxnOffsetCommitRequestTopic{topic},
	}
	commit.MemberID, commit.Generation = consumer.GroupMetadata()
	check(kerr.ErrorForCode(must(commit.RequestWith(work, transactor)).Topics[0].Partitions[0].ErrorCode))
	return &kmsg.EndTxnRequest{TransactionalID: id, ProducerID: producer, ProducerEpoch: epoch, Commit: true}
}
