package history

import "fmt"

// Kinds of operation of the workload retries.
const (
	KindProducerID PayloadKind = "producer-id"
	KindSequenced  PayloadKind = "sequenced-write"
)

// ProducerIDOp is a successful InitProducerId without a transactional id.
type ProducerIDOp struct {
	Producer ProducerEpoch `json:"producer"`
}

// PayloadKind implements Payload.
func (*ProducerIDOp) PayloadKind() PayloadKind { return KindProducerID }

// Validate implements Payload.
func (*ProducerIDOp) Validate() error { return nil }

// Describe implements Payload.
func (p *ProducerIDOp) Describe(*Operation) (asked, answered string) {
	return "asks for a new producer id", fmt.Sprintf("id %d, epoch %d", p.Producer.ID, p.Producer.Epoch)
}

// Class implements Payload. Only successes are recorded.
func (*ProducerIDOp) Class(*Operation) string { return "" }

// SequencedOp is one attempt at a batch of a partition's only producer.
type SequencedOp struct {
	TopicPartition
	Producer ProducerEpoch `json:"producer"`
	Sequence int32         `json:"sequence"`
	Count    int32         `json:"count"`
	Again    bool          `json:"again,omitempty"` // the batch has an earlier or a concurrent attempt
	Code     int16         `json:"code,omitempty"`
	Offset   int64         `json:"offset"` // -1: the response names none
}

// PayloadKind implements Payload.
func (*SequencedOp) PayloadKind() PayloadKind { return KindSequenced }

// Validate implements Payload.
func (*SequencedOp) Validate() error { return nil }

// Describe implements Payload.
func (p *SequencedOp) Describe(*Operation) (asked, answered string) {
	asked = fmt.Sprintf("writes sequence %d of producer %d, epoch %d, to %s-%d", p.Sequence, p.Producer.ID, p.Producer.Epoch, p.Topic, p.Partition)
	return asked, fmt.Sprintf("offset %d", p.Offset)
}

// Class implements Payload. Some batches are meant to be refused.
func (*SequencedOp) Class(*Operation) string { return "" }
