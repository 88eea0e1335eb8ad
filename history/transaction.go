package history

import (
	"errors"
	"fmt"
)

// The kinds of operation of transactions. Operation.Client names the producer's process: a
// successor has another name, and the same transactional id.
const (
	KindTransaction   PayloadKind = "transaction"
	KindTxnRequest    PayloadKind = "txn-request"
	KindTxnRead       PayloadKind = "txn-read"
	KindStableOffsets PayloadKind = "stable-offsets"
)

// TxnID names a transaction in the run, and in each of its records. The zero value names none.
type TxnID struct {
	Producer uint32 `json:"producer"` // stands for a transactional id, from 1
	Number   uint32 `json:"number"`   // from 1, without gaps, across the id's successors
}

// String is "T2.17".
func (t TxnID) String() string { return fmt.Sprintf("T%d.%d", t.Producer, t.Number) }

// TxnResult is what is known of a transaction's end.
type TxnResult string

// The results. A refused retry says nothing about an earlier attempt.
const (
	TxnCommitted TxnResult = "committed" // an attempt to commit succeeded
	TxnAborted   TxnResult = "aborted"   // no commit was ever sent
	TxnUnknown   TxnResult = "unknown"
)

// TxnWrite is a transaction's records for one partition, with dense indexes from Index.
type TxnWrite struct {
	TopicPartition
	Index   int32   `json:"index"` // counts the transaction's records, from 0
	Count   int32   `json:"count"`
	Outcome Outcome `json:"outcome"` // ok: all were acknowledged; else unknown
}

// String is "3 records to out-1".
func (w TxnWrite) String() string {
	if w.Count == 1 {
		return fmt.Sprintf("1 record to %s", w.TopicPartition)
	}
	return fmt.Sprintf("%d records to %s", w.Count, w.TopicPartition)
}

// TransactionOp is a whole transaction, recorded when its client will send nothing more for it.
// Consumers may have read its records before that. It is ok if it ended as the workload meant it
// to. A producer commits only if all its writes were acknowledged.
type TransactionOp struct {
	Txn             TxnID      `json:"txn"`
	TransactionalID string     `json:"transactional_id"`
	Writes          []TxnWrite `json:"writes,omitempty"`
	Compression     string     `json:"compression,omitempty"` // "": none
	Timeout         int64      `json:"timeout"`               // its transaction timeout, ns

	Result      TxnResult `json:"result"`
	CommitAsked int64     `json:"commit_asked,omitempty"` // when the first commit was written, Unix ns
	// Fenced: the workload started a successor while it was open, so it is meant to fail.
	Fenced bool `json:"fenced,omitempty"`
	// Abandoned: the workload left it open, to time out or because the load had ended.
	Abandoned bool `json:"abandoned,omitempty"`

	// A pipeline's transaction also commits these offsets of this group.
	Group   string            `json:"group,omitempty"`
	Offsets []PartitionOffset `json:"offsets,omitempty"`
}

// PayloadKind implements Payload.
func (*TransactionOp) PayloadKind() PayloadKind { return KindTransaction }

// Validate implements Payload.
func (t *TransactionOp) Validate() error {
	switch {
	case t.Txn.Producer == 0 || t.Txn.Number == 0:
		return errors.New("a transaction has no number")
	case t.Result != TxnCommitted && t.Result != TxnAborted && t.Result != TxnUnknown:
		return fmt.Errorf("a transaction has the result %q", t.Result)
	}
	for _, w := range t.Writes {
		if w.Index < 0 || w.Count < 1 {
			return errors.New("a transaction has a write without records")
		}
	}
	return nil
}

// Class implements Payload. A rebalance aborts a pipeline's transaction in a healthy cluster.
func (t *TransactionOp) Class(*Operation) string {
	if t.Fenced || t.Abandoned || t.Group != "" {
		return ""
	}
	return "transactions"
}

// Describe implements Payload.
func (t *TransactionOp) Describe(*Operation) (asked, answered string) {
	asked = fmt.Sprintf("transaction %s writes %s", t.Txn, worded(t.Writes))
	if len(t.Offsets) > 0 {
		asked += ", and commits " + worded(t.Offsets)
	}
	return asked, string(t.Result)
}

// ProducerEpoch is the identity that a coordinator gives to a producer. ID is -1 for none.
type ProducerEpoch struct {
	ID    int64 `json:"id"`
	Epoch int16 `json:"epoch"`
}

// String is "producer 7, epoch 2".
func (p ProducerEpoch) String() string { return fmt.Sprintf("producer %d, epoch %d", p.ID, p.Epoch) }

// TxnRequestOp is an attempt of InitProducerId, AddPartitionsToTxn, AddOffsetsToTxn, EndTxn or of a
// transactional Produce.
type TxnRequestOp struct {
	Attempt
	TransactionalID string `json:"transactional_id"`
	// Txn is the transaction that its client had open when it wrote the request.
	Txn        TxnID            `json:"txn,omitzero"`
	Sent       ProducerEpoch    `json:"sent"`
	Granted    *ProducerEpoch   `json:"granted,omitempty"` // by InitProducerId, or by EndTxn from v5 on
	Commit     bool             `json:"commit,omitempty"`  // of EndTxn; false: abort
	Partitions []TopicPartition `json:"partitions,omitempty"`
}

// PayloadKind implements Payload.
func (*TxnRequestOp) PayloadKind() PayloadKind { return KindTxnRequest }

// Describe implements Payload.
func (r *TxnRequestOp) Describe(op *Operation) (asked, answered string) {
	asked, answered = r.words(op)+": ", "acknowledged"
	switch {
	case r.Request == RequestInitProducerID:
		asked += r.TransactionalID
	case r.Request == RequestEndTxn && r.Commit:
		asked += fmt.Sprintf("commit %s (%s)", r.Txn, r.Sent)
	case r.Request == RequestEndTxn:
		asked += fmt.Sprintf("abort %s (%s)", r.Txn, r.Sent)
	case len(r.Partitions) > 0:
		asked += fmt.Sprintf("%s for %s (%s)", worded(r.Partitions), r.Txn, r.Sent)
	default:
		asked += fmt.Sprintf("%s (%s)", r.Txn, r.Sent)
	}
	if r.Granted != nil {
		answered = "gets " + r.Granted.String()
	}
	return asked, answered
}

// TxnSpan is records of one transaction and epoch, with consecutive offsets, indexes and sources.
type TxnSpan struct {
	Offset   int64         `json:"offset"`
	Count    int32         `json:"count"`
	Txn      TxnID         `json:"txn"`
	Index    int32         `json:"index"`
	Producer ProducerEpoch `json:"producer"` // as the batch's header says
	// Source is the offset of the record that a pipeline made the first of these from, in the
	// partition of its input that has the same number. -1: these are no pipeline's.
	Source int64 `json:"source"`
}

// TxnReadOp is what a read_committed consumer was given of one partition by one poll. Complete is
// after the records came. A failed one is a fetch's error, and has no records. It names no
// partition if the error is about the whole consumer, as a quota's wait is.
//
// The final read comes after every TransactionOp. It reads each partition once, in order, from its
// start to its last stable offset, and its last piece of each has End.
type TxnReadOp struct {
	TopicPartition
	Spans []TxnSpan   `json:"spans,omitempty"`
	Bad   []BadRecord `json:"bad,omitempty"`
	Final bool        `json:"final,omitempty"`
	End   bool        `json:"end,omitempty"`
	// With End: the last stable offset, up to which all was read, and the high watermark.
	Stable int64 `json:"stable,omitempty"`
	High   int64 `json:"high,omitempty"`
	// Remote: the client went back to an offset that its leader had only in tiered storage.
	Remote bool `json:"remote,omitempty"`
	// With Remote: the offset that was fetched, and the next one to read. Older runs have neither.
	From int64 `json:"from,omitempty"`
	To   int64 `json:"to,omitempty"`
}

// PayloadKind implements Payload.
func (*TxnReadOp) PayloadKind() PayloadKind { return KindTxnRead }

// Validate implements Payload.
func (r *TxnReadOp) Validate() error {
	for _, s := range r.Spans {
		if s.Count < 1 {
			return errors.New("a read has a span without records")
		}
	}
	return nil
}

// Class implements Payload. Reads that brought neither records nor an error are not recorded.
func (*TxnReadOp) Class(*Operation) string { return "" }

// String is "T2.17 at offsets 40 to 42".
func (s TxnSpan) String() string {
	return fmt.Sprintf("%s at offsets %d to %d", s.Txn, s.Offset, s.Offset+int64(s.Count)-1)
}

// Describe implements Payload.
func (r *TxnReadOp) Describe(*Operation) (asked, answered string) {
	asked = fmt.Sprintf("reads %s with read_committed", r.TopicPartition)
	if r.Topic == "" {
		asked = "reads with read_committed"
	}
	if r.Remote {
		asked += ", from tiered storage"
	}
	if r.To > 0 {
		asked += fmt.Sprintf(", at offsets %d to %d", r.From, r.To-1)
	}
	if r.Final {
		asked = "final read: " + asked
	}
	return asked, "gets " + worded(r.Spans)
}

// StableOffset is how far a read_committed consumer can read a partition. The high watermark is
// asked first, so it is never the later of the two.
type StableOffset struct {
	TopicPartition
	Stable int64 `json:"stable"`
	High   int64 `json:"high"`
}

// String is "out-1 stable at 40 of 55".
func (s StableOffset) String() string {
	return fmt.Sprintf("%s stable at %d of %d", s.TopicPartition, s.Stable, s.High)
}

// StableOffsetsOp is a look at the last stable offsets of the topics that transactions write to.
// It has the partitions whose leaders answered.
type StableOffsetsOp struct {
	Partitions []StableOffset `json:"partitions,omitempty"`
	// AbortInterval is how often coordinators look for timed-out transactions, ns. 0: not known.
	AbortInterval int64 `json:"abort_interval,omitempty"`
	// Ended is when every transactional id had been initialised anew after healing, which ends all
	// transactions that a coordinator knows. Unix ns; 0: not yet.
	Ended int64 `json:"ended,omitempty"`
}

// PayloadKind implements Payload.
func (*StableOffsetsOp) PayloadKind() PayloadKind { return KindStableOffsets }

// Validate implements Payload.
func (*StableOffsetsOp) Validate() error { return nil }

// Class implements Payload.
func (*StableOffsetsOp) Class(*Operation) string { return "" }

// Describe implements Payload.
func (s *StableOffsetsOp) Describe(*Operation) (asked, answered string) {
	return "asks for the last stable offsets", worded(s.Partitions)
}
