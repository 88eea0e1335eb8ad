package request

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// InitProducerID asks for a producer ID and epoch (KIP-98). With a transactional ID it goes to the
// coordinator, which fences the ID's older producer and aborts its transaction. With "" it goes to
// any broker, which ignores the timeout of transactions.
//
// Version 3 can name the current ID and epoch, to raise the epoch (KIP-360); this request does not.
func InitProducerID(transactionalID string, timeout time.Duration) *kmsg.InitProducerIDRequest {
	req := kmsg.NewPtrInitProducerIDRequest()
	req.TransactionalID = nullIfEmpty(transactionalID)
	req.TransactionTimeoutMillis = int32(timeout.Milliseconds())
	return req
}

// InitIdempotent asks for a producer ID without a transactional ID. Kafka ignores its timeout, and
// client libraries send odd ones. This one also suits a server that checks it by mistake.
func InitIdempotent() *kmsg.InitProducerIDRequest { return InitProducerID("", 10*time.Second) }

// ReadInitProducerID returns the ID and the epoch. They mean nothing if the response has an error.
func ReadInitProducerID(resp kmsg.Response) history.ProducerEpoch {
	given := orEmpty[kmsg.InitProducerIDResponse](resp)
	return history.ProducerEpoch{ID: given.ProducerID, Epoch: given.ProducerEpoch}
}
