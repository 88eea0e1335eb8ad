package history

import (
	"fmt"
	"math"
)

// KindLastEpoch is the kind of operation by which a transactional id shows that it has got old.
const KindLastEpoch PayloadKind = "last-epoch"

// LastEpoch is the highest producer epoch that Kafka gives to a transactional id. The one above it
// is for the markers that end its transaction. After that, the id gets another producer id.
const LastEpoch = math.MaxInt16 - 1

// AgeingClient is the client id that only raises epochs. Its successes are counted, and not kept.
const AgeingClient = "soak-ageing"

// LastEpochOp says that a producer has tried to end a transaction in one of its last epochs. The
// requests and their results are operations of their own.
type LastEpochOp struct {
	TransactionalID string        `json:"transactional_id"`
	Producer        ProducerEpoch `json:"producer"`
	Ending          string        `json:"ending"`          // in words: "a timeout"
	Older           bool          `json:"older,omitempty"` // it spoke the protocol before KIP-890
}

// PayloadKind implements Payload.
func (*LastEpochOp) PayloadKind() PayloadKind { return KindLastEpoch }

// Validate implements Payload.
func (*LastEpochOp) Validate() error { return nil }

// Describe implements Payload.
func (l *LastEpochOp) Describe(*Operation) (asked, answered string) {
	return fmt.Sprintf("ends a transaction of %s by %s", l.Producer, l.Ending), "done"
}

// Class implements Payload. It cannot fail.
func (*LastEpochOp) Class(*Operation) string { return "" }
