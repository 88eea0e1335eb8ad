package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// AddOffsetsToTxn tells the transaction's coordinator of a group before TxnOffsetCommit (KIP-98).
// The newer protocol of transactions does without it (KIP-890).
func AddOffsetsToTxn(
	transactionalID string, by history.ProducerEpoch, group string,
) *kmsg.AddOffsetsToTxnRequest {
	return &kmsg.AddOffsetsToTxnRequest{
		TransactionalID: transactionalID,
		ProducerID:      by.ID,
		ProducerEpoch:   by.Epoch,
		Group:           group,
	}
}
