package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// AddPartitionsToTxn tells the transaction's coordinator of partitions before the producer writes
// to them (KIP-98). Clients send versions up to 3; later ones are for brokers (KIP-890).
func AddPartitionsToTxn(
	transactionalID string, by history.ProducerEpoch, topic string, partitions ...int32,
) *kmsg.AddPartitionsToTxnRequest {
	return &kmsg.AddPartitionsToTxnRequest{
		TransactionalID: transactionalID,
		ProducerID:      by.ID,
		ProducerEpoch:   by.Epoch,
		Topics:          []kmsg.AddPartitionsToTxnRequestTopic{{Topic: topic, Partitions: partitions}},
	}
}
