package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// EndTxn asks the coordinator to commit or to abort the producer's transaction (KIP-98). Version 5
// belongs to the newer protocol of transactions, and raises the producer's epoch (KIP-890).
func EndTxn(transactionalID string, by history.ProducerEpoch, commit bool) *kmsg.EndTxnRequest {
	return &kmsg.EndTxnRequest{
		TransactionalID: transactionalID,
		ProducerID:      by.ID,
		ProducerEpoch:   by.Epoch,
		Commit:          commit,
	}
}
