package transactions

import (
	"context"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/history"
	"soak/internal/kafka/clientprotocol"
	"soak/internal/kafka/request"
)

// sendOffsets adds the offsets after a poll to a transaction that will not commit. Java's client
// and librdkafka have often sent them by then, and franz-go never has. A refusal is no error. After
// any other error the process must be killed, as the request may still arrive.
func (t *transaction) sendOffsets(fetches kgo.Fetches) error {
	var offsets []history.PartitionOffset
	fetches.EachPartition(func(from kgo.FetchTopicPartition) {
		if n := len(from.Records); n > 0 {
			input := history.TopicPartition{Topic: from.Topic, Partition: from.Partition}
			offsets = append(offsets, history.PartitionOffset{TopicPartition: input, Offset: from.Records[n-1].Offset + 1})
		}
	})
	isCurrent := t.seen.IsCurrent()
	client, err := t.line.Client(clientprotocol.TxnOffsetsLike(t.client, isCurrent))
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.ctx, t.Timeout)
	defer cancel()
	if !isCurrent {
		added, err := request.AddOffsetsToTxn(t.op.TransactionalID, t.epoch, t.op.Group).RequestWith(ctx, client)
		if err != nil || added.ErrorCode != 0 {
			return err
		}
	}
	as := history.Membership{Group: t.op.Group}
	as.Member, as.Generation = t.client.GroupMetadata()
	_, err = request.TxnOffsetCommit(t.op.TransactionalID, t.epoch, as, new(t.op.Txn.String()), offsets...).RequestWith(ctx, client)
	return err
}
