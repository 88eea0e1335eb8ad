package history

// Outcome of a client operation. Failed is used only where every attempt got an answer that surely
// means that nothing was done; everything else that is not ok is unknown.
type Outcome string

const (
	OK      Outcome = "ok"
	Failed  Outcome = "failed"
	Unknown Outcome = "unknown"
)

// Operation is one client operation: one line of history.jsonl. Exactly one of Produce, Meta, Create,
// Drain, Consume and Tagged is set; Payload returns it. Generator, client and checker share this
// one record: the generator fills in the request, the client the response.
// In between it is the client's alone.
//
// In a cluster with a broker 0, a write that went to an unknown node has the Node -1.
type Operation struct {
	ID       string  `json:"id"`                 // unique in the run
	Client   string  `json:"client,omitempty"`   // who asked, e.g. "produce-1"; a client has one operation of a kind at a time only where stated
	Node     int32   `json:"node"`               // node that was asked, of a send the one that it was last written to; 0 where nobody knows
	Invoke   int64   `json:"invoke"`             // Unix ns, before the request was handed to the client
	Complete int64   `json:"complete,omitempty"` // Unix ns, 0 if it never completed
	Outcome  Outcome `json:"outcome"`
	Error    string  `json:"error,omitempty"` // error text or Kafka error name, "" if ok

	// Library sent a write or an auto-creation. It is "" for other operations, in simulated runs,
	// and for a Go test's own clients.
	Library Library `json:"library,omitempty"`
	// Throttle is the wait in ns that a broker's quota imposed on the operation, or asked for in its
	// answer. 0: it was not throttled.
	Throttle int64 `json:"throttle,omitempty"`

	Produce *ProduceOp    `json:"produce,omitempty"`
	Meta    *MetaOp       `json:"meta,omitempty"`
	Create  *AutoCreateOp `json:"create,omitempty"`
	Drain   *DrainOp      `json:"drain,omitempty"`
	Consume *ConsumeOp    `json:"consume,omitempty"`
	Tagged  *Tagged       `json:"payload,omitempty"` // every other kind
}

// ProduceOp is a batch of records of one producer to one partition, with dense sequences from FirstSeq.
type ProduceOp struct {
	Topic       string  `json:"topic"`
	Partition   int32   `json:"partition"`
	Producer    uint32  `json:"producer"`
	Incarnation uint32  `json:"incarnation,omitempty"`
	FirstSeq    uint64  `json:"first_seq"`
	Count       int32   `json:"count"`
	Offsets     []int64 `json:"offsets,omitempty"` // of each record when ok (-1: acknowledged, offset unknown); nil otherwise
	Acked       int64   `json:"acked"`             // highest offset known acknowledged in this partition when the call was made, -1 none
	Acks        int16   `json:"acks"`
	Idempotent  bool    `json:"idempotent,omitempty"` // sent again, with the same sequence, until it was answered for good (KIP-98); otherwise sent once
	Disordered  bool    `json:"disordered,omitempty"` // an answer to it came behind that to a later request on the same connection

	// Retried: the batch of an idempotent producer was sent more than once.
	Retried bool `json:"retried,omitempty"`
	// Sent is when a plain producer's request left the client, in Unix ns. It is recorded only for
	// a slow answer: see NoteWait.
	Sent int64 `json:"sent,omitempty"`
	// Wire is an idempotent producer's last attempt. A plain success has none: see TrimWire.
	Wire *ProduceWire `json:"wire,omitempty"`
}

// ProduceWire is a batch as the server saw it. The producer and the sequences of a ProduceOp are
// Soak's own, and stand only in the records' values.
type ProduceWire struct {
	Producer ProducerEpoch `json:"producer"`
	Sequence int32         `json:"sequence"` // of the batch, which may begin with earlier records
	// Code is that of the last response. A client may take an error for success.
	Code int16 `json:"code,omitempty"`
}

// TrimWire drops Wire from an acknowledged write, unless it had an error, was retried, or began a
// raised epoch. The other writes are nearly all, and must fit into packs.
func (p *ProduceOp) TrimWire() {
	if w := p.Wire; w != nil && w.Code == 0 && !p.Retried && (w.Producer.Epoch == 0 || w.Sequence > 0) {
		p.Wire = nil
	}
}

// slowAnswer is half a second, in ns. Faster answers are nearly all, and miss no deadline.
const slowAnswer = 500e6

// NoteWait records when the request was sent, if it ended much later.
func (p *ProduceOp) NoteWait(sent, ended int64) {
	if ended-sent >= slowAnswer {
		p.Sent = sent
	}
}

// Kinds of metadata operation.
const (
	MetaCreate   = "create"
	MetaDelete   = "delete"
	MetaDescribe = "describe"   // is the topic there, and with which id
	MetaWrite    = "config_set" // a config value written as a register
	MetaRead     = "config_get"
)

// MetaOp is an operation on one topic name of the metadata workload.
type MetaOp struct {
	Kind    string `json:"kind"`
	Name    string `json:"name"`
	Config  string `json:"config,omitempty"`   // name of the config key, for config_set and config_get
	Value   string `json:"value,omitempty"`    // written, or read ("" for unset)
	Exists  bool   `json:"exists,omitempty"`   // describe: what was seen
	TopicID string `json:"topic_id,omitempty"` // describe and create: hex, "" if none
	Index   uint64 `json:"index,omitempty"`    // raft index echoed by the broker, 0 if none
	Code    int16  `json:"code"`               // Kafka error code of the answer

	Partitions  int32             `json:"partitions,omitempty"` // create: as asked
	Replication int16             `json:"replication,omitempty"`
	Configs     map[string]string `json:"configs,omitempty"` // create: topic configs as asked
	Owner       string            `json:"owner,omitempty"`   // workload: "setup", "metadata", "ready"
}

// AutoCreateOp is the first use of a topic, which creates it.
type AutoCreateOp struct {
	Topic string `json:"topic"`
	How   string `json:"how,omitempty"` // "metadata" (a single request straight to the node) or "writer" (kafka-go's Writer); "produce" up to 0.1.0
}

// DrainOp is a piece of the final read of one replica.
type DrainOp struct {
	Topic     string      `json:"topic"`
	Partition int32       `json:"partition"`
	Replica   int32       `json:"replica"`             // node read from
	From      int64       `json:"from"`                // first offset asked
	To        int64       `json:"to"`                  // next offset to read after this piece
	LogEnd    int64       `json:"log_end"`             // log end offset of that replica as known at the end of this piece, -1 unknown
	High      int64       `json:"high"`                // high watermark as it answered
	LogStart  int64       `json:"log_start,omitempty"` // the highest log start that it answered with: what lies below it could not be read, or not any more
	End       bool        `json:"end,omitempty"`       // the replica was read to its end
	Spans     []Span      `json:"spans,omitempty"`     // what was read, in offset order
	Bad       []BadRecord `json:"bad,omitempty"`
	Stretches []Stretch   `json:"stretches,omitempty"` // the bytes of what was read, in offset order

	// Gaps in the sequences of idempotent producers below the high watermark, in offset order.
	Gaps []SequenceGap `json:"gaps,omitempty"`
	// Markers are the offsets of intact markers that end a transaction, ascending.
	Markers []int64 `json:"markers,omitempty"`
}

// ConsumeOp is what one fetch of a consumer was given of one partition by its leader (the operation's Node). A fetch that brought no
// record is recorded where its high watermark says something: see workloads/protocol, Reading.
type ConsumeOp struct {
	Topic       string      `json:"topic"`
	Partition   int32       `json:"partition"`
	LeaderEpoch int32       `json:"leader_epoch"`    // that the fetch named, and the node answered in; -1: none was named
	From        int64       `json:"from"`            // offset asked
	To          int64       `json:"to"`              // next offset to read after it
	High        int64       `json:"high"`            // high watermark as it answered, -1 unknown
	Spans       []Span      `json:"spans,omitempty"` // what was given, in offset order
	Bad         []BadRecord `json:"bad,omitempty"`

	// StaleEpoch: the fetch named an old leader epoch on purpose, so the node must refuse it. It is
	// no read. It is ok if the node answered; Error is the refusal, "" if the node served it.
	StaleEpoch bool `json:"stale_epoch,omitempty"`

	Repeats uint64 `json:"repeats,omitempty"` // equal answers before it that were counted only
}

// Span is a run of records with consecutive offsets and consecutive sequences of one producer.
type Span struct {
	Offset      int64  `json:"offset"`
	Producer    uint32 `json:"producer"`
	Incarnation uint32 `json:"incarnation,omitempty"`
	Seq         uint64 `json:"seq"`
	Count       int32  `json:"count"`
}

// Stretch is whole batches that stand one behind the other on a replica, and a hash of their bytes as they were answered, headers included. Hashes of
// neighbours add up, modulo 2^64, to that of both together: so replicas that were read in different pieces can be compared.
type Stretch struct {
	From int64  `json:"from"` // offset of the first batch, which may lie below the piece's own beginning
	To   int64  `json:"to"`   // offset behind the last
	Hash uint64 `json:"hash,string"`
}

// SequenceGap is a batch of an idempotent producer that stands in a log without the one before it.
type SequenceGap struct {
	Offset  int64 `json:"offset"`  // of the batch
	Missing int32 `json:"missing"` // records of its producer before it, by their sequences
}

// BadRecord is a record whose value is not one that this run wrote to this partition.
type BadRecord struct {
	Offset int64  `json:"offset"`
	Why    string `json:"why,omitempty"` // "corrupt", "misrouted", "other run", "not ours"
}
