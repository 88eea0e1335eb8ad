package history

import (
	"errors"
	"fmt"
	"slices"

	"github.com/goccy/go-json"
)

// PayloadKind names a kind of operation in run folders. It never changes once it is released.
type PayloadKind string

// Payload is the request and the answer of one kind of operation. It is a pointer to a struct that
// encoding/json can write and read.
type Payload interface {
	PayloadKind() PayloadKind
	// Validate refuses what no client can have recorded. It guards readers against damaged files,
	// and must accept every answer of a cluster, however wrong.
	Validate() error
	// Describe words the request, and the answer if the outcome is ok.
	Describe(op *Operation) (asked, answered string)
	// Class names the operations whose failures count together, in the plural: "offset commits".
	// It is "" for an operation that may fail in a healthy cluster.
	Class(op *Operation) string
}

// payloads is the table of the kinds that have no field of their own in Operation.
var payloads = kindsOf(
	func() Payload { return new(AppInputOp) },
	func() Payload { return new(AppOutputOp) },
	func() Payload { return new(AppRequestOp) },
	func() Payload { return new(AppEventOp) },
	func() Payload { return new(AppWriteOp) },
	func() Payload { return new(MemberOp) },
	func() Payload { return new(GroupRequestOp) },
	func() Payload { return new(AssignmentOp) },
	func() Payload { return new(DeliveryOp) },
	func() Payload { return new(OffsetCommitOp) },
	func() Payload { return new(OffsetFetchOp) },
	func() Payload { return new(GroupEndOp) },
	func() Payload { return new(TransactionOp) },
	func() Payload { return new(TxnRequestOp) },
	func() Payload { return new(TxnReadOp) },
	func() Payload { return new(StableOffsetsOp) },
	func() Payload { return new(IncarnationOp) },
	func() Payload { return new(IncarnationWriteOp) },
	func() Payload { return new(IncarnationReadOp) },
	func() Payload { return new(KeyedTopicOp) },
	func() Payload { return new(KeyedWriteOp) },
	func() Payload { return new(KeyedEndOp) },
	func() Payload { return new(KeyedReadOp) },
	func() Payload { return new(KeyedLookupOp) },
	func() Payload { return new(AdminOp) },
	func() Payload { return new(ProducerIDOp) },
	func() Payload { return new(SequencedOp) },
	func() Payload { return new(AgedWriteOp) },
	func() Payload { return new(LogRangeOp) },
	func() Payload { return new(CensusOp) },
	func() Payload { return new(ReplicasOp) },
	func() Payload { return new(TierRangeOp) },
	func() Payload { return new(TierReadOp) },
	func() Payload { return new(ShareStepOp) },
	func() Payload { return new(ShareWriteOp) },
	func() Payload { return new(ShareFetchOp) },
	func() Payload { return new(ShareAckOp) },
	func() Payload { return new(RoundOp) },
	func() Payload { return new(OldDataOp) },
	func() Payload { return new(ChangeOp) },
	func() Payload { return new(LookOp) },
	func() Payload { return new(LastEpochOp) },
	func() Payload { return new(ClientCopyOp) },
	func() Payload { return new(Pair) },
	func() Payload { return new(UserClientOp) },
)

// knownPayload is a line of the table.
type knownPayload struct {
	kind  PayloadKind
	empty func() Payload
}

func kindsOf(empties ...func() Payload) (out []knownPayload) {
	for _, empty := range empties {
		out = append(out, knownPayload{empty().PayloadKind(), empty})
	}
	return out
}

// RegisterPayload adds a kind of another module. Call it before any run begins or is read.
func RegisterPayload(empty func() Payload) {
	if kind := empty().PayloadKind(); kind == "" || kind.Known() {
		panic(fmt.Sprintf("history: the kind of operation %q is empty or taken", kind))
	}
	payloads = append(payloads, kindsOf(empty)...)
}

// Known reports whether the kind is in this program's table.
func (k PayloadKind) Known() bool { return k.empty() != nil }

func (k PayloadKind) empty() Payload {
	for _, p := range payloads {
		if p.kind == k {
			return p.empty()
		}
	}
	return nil
}

// PayloadUse says that a run records operations of a kind from the table.
type PayloadUse struct {
	Kind    PayloadKind `json:"kind"`
	Minimum int64       `json:"minimum,omitempty"` // with fewer that are ok, the run is inconclusive
}

// Records reports whether the run's workloads record a kind from the table.
func (r *Run) Records(kind PayloadKind) bool {
	return slices.ContainsFunc(r.Payloads, func(u PayloadUse) bool { return u.Kind == kind })
}

// Tagged holds a payload from the table. In JSON it is {"KIND": {…}}.
type Tagged struct{ Payload Payload }

// Tag prepares a payload for Operation.Tagged.
func Tag(p Payload) *Tagged { return &Tagged{p} }

// MarshalJSON implements json.Marshaler.
func (t *Tagged) MarshalJSON() ([]byte, error) {
	if t.Payload == nil {
		return nil, errors.New("the payload is missing")
	}
	return json.Marshal(map[PayloadKind]Payload{t.Payload.PayloadKind(): t.Payload})
}

// UnmarshalJSON implements json.Unmarshaler.
func (t *Tagged) UnmarshalJSON(data []byte) error {
	var byKind map[PayloadKind]json.RawMessage
	if err := json.Unmarshal(data, &byKind); err != nil {
		return err
	}
	if len(byKind) != 1 {
		return fmt.Errorf("a payload is of %d kinds", len(byKind))
	}
	for kind, fields := range byKind {
		if t.Payload = kind.empty(); t.Payload == nil {
			return fmt.Errorf("this version of soak does not know operations of the kind %q", kind)
		}
		if err := json.Unmarshal(fields, t.Payload); err != nil {
			return fmt.Errorf("a payload of the kind %q: %w", kind, err)
		}
	}
	return nil
}

// Payload returns what the operation asks, nil if nothing.
func (op *Operation) Payload() Payload {
	p, _ := op.payload()
	return p
}

// payload also counts how many are set: a valid operation has one.
func (op *Operation) payload() (p Payload, set int) {
	take := func(is bool, field Payload) {
		if is {
			p, set = field, set+1
		}
	}
	take(op.Produce != nil, op.Produce)
	take(op.Meta != nil, op.Meta)
	take(op.Create != nil, op.Create)
	take(op.Drain != nil, op.Drain)
	take(op.Consume != nil, op.Consume)
	if op.Tagged != nil {
		take(op.Tagged.Payload != nil, op.Tagged.Payload)
	}
	return p, set
}
