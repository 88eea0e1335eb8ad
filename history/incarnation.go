package history

import (
	"fmt"
)

// The kinds of operation of the workload recreate. An incarnation is a topic from its creation to
// its deletion. Those of one name differ in their topic id.
const (
	KindIncarnation      PayloadKind = "incarnation"
	KindIncarnationWrite PayloadKind = "incarnation-write"
	KindIncarnationRead  PayloadKind = "incarnation-read"
)

// IncarnationStep is a part of an incarnation's life.
type IncarnationStep string

// The steps, in their order. All but StepLive repeat their requests until they succeed.
const (
	StepCreate    IncarnationStep = "create"    // until its id is known
	StepWrite     IncarnationStep = "write"     // until each partition has acknowledged a record
	StepReplicate IncarnationStep = "replicate" // until each replica has these records
	StepVerify    IncarnationStep = "verify"    // until the leaders were read from offset 0 to the last acknowledged record
	StepLive      IncarnationStep = "live"      // its whole life. It is recorded before the first request to delete it
	StepDelete    IncarnationStep = "delete"
)

// Steps of the setting offsets. Each is one request, and is recorded only if it succeeds.
const (
	StepFetchOffset  IncarnationStep = "fetch-offset" // from a coordinator that knows the incarnation
	StepCommitOffset IncarnationStep = "commit-offset"
)

var stepWords = map[IncarnationStep]string{
	StepCreate: "creates", StepWrite: "awaits a write to each partition of", StepReplicate: "awaits all replicas of",
	StepVerify: "reads back", StepLive: "is about to delete", StepDelete: "deletes",
	StepFetchOffset: "fetches the committed offset of", StepCommitOffset: "commits an offset of",
}

// IncarnationOp is one step, with all its requests. If the run ends first, its outcome is unknown,
// and its error says what was missing.
type IncarnationOp struct {
	Topic   string          `json:"topic"`
	TopicID string          `json:"topic_id,omitempty"` // hex; "" if the creation did not succeed
	Step    IncarnationStep `json:"step"`

	OffsetOf string `json:"offset_of,omitempty"` // StepFetchOffset: the id for which the offset was committed
}

// PayloadKind implements Payload.
func (*IncarnationOp) PayloadKind() PayloadKind { return KindIncarnation }

// Validate implements Payload.
func (p *IncarnationOp) Validate() error {
	if stepWords[p.Step] == "" {
		return fmt.Errorf("the step %q", p.Step)
	}
	return nil
}

// Describe implements Payload.
func (p *IncarnationOp) Describe(*Operation) (asked, answered string) {
	answered = "done"
	if p.OffsetOf != "" {
		answered = "gets that of " + IncarnationName(p.Topic, p.OffsetOf)
	}
	return stepWords[p.Step] + " topic " + IncarnationName(p.Topic, p.TopicID), answered
}

// Class implements Payload. A step does not fail; it only takes long.
func (*IncarnationOp) Class(*Operation) string { return "" }

// IncarnationName is a topic or partition with the beginning of its topic id.
func IncarnationName(name, id string) string {
	if id == "" {
		return name
	}
	return fmt.Sprintf("%s (id %s)", name, id[:min(8, len(id))])
}

// Stamp identifies a record of the workload recreate within its topic name.
type Stamp struct {
	Writer uint32 `json:"writer"`
	Number uint64 `json:"number"` // of the record. An idempotent writer's retries keep it
	Send   uint32 `json:"send"`   // of the request that carried it; it rises with each
}

// IncarnationWriteOp is one request with one record. It names its topic by name, so it may reach
// another incarnation than the one that was meant.
type IncarnationWriteOp struct {
	TopicPartition
	TopicID string `json:"topic_id"` // that was meant
	Stamp
	Idempotent bool  `json:"idempotent,omitempty"`
	Pending    bool  `json:"pending,omitempty"` // it got no answer, so it may arrive at any later time
	Offset     int64 `json:"offset"`            // -1 unless it was acknowledged with one
}

// PayloadKind implements Payload.
func (*IncarnationWriteOp) PayloadKind() PayloadKind { return KindIncarnationWrite }

// Validate implements Payload.
func (p *IncarnationWriteOp) Validate() error { return checkPartitionNumber(p.Partition) }

// Describe implements Payload.
func (p *IncarnationWriteOp) Describe(*Operation) (asked, answered string) {
	return fmt.Sprintf("sends record %d of writer %d to %s", p.Number, p.Writer, IncarnationName(p.TopicPartition.String(), p.TopicID)),
		fmt.Sprintf("acknowledged at offset %d", p.Offset)
}

// Class implements Payload. Writers go on while their topic is deleted.
func (*IncarnationWriteOp) Class(*Operation) string { return "" }

// IncarnationReadOp is a fetch by topic id that a replica has answered.
type IncarnationReadOp struct {
	TopicPartition
	TopicID    string          `json:"topic_id"`
	From       int64           `json:"from"`
	High       int64           `json:"high"`                   // the replica's high watermark; it may give records above it
	OutOfRange bool            `json:"out_of_range,omitempty"` // its log does not hold From
	Records    []StampedRecord `json:"records,omitempty"`
}

// StampedRecord is a record as it was read.
type StampedRecord struct {
	Offset int64 `json:"offset"`
	Stamp
	Bad string `json:"bad,omitempty"` // as BadRecord.Why; then it has no stamp
}

// PayloadKind implements Payload.
func (*IncarnationReadOp) PayloadKind() PayloadKind { return KindIncarnationRead }

// Validate implements Payload.
func (p *IncarnationReadOp) Validate() error { return checkPartitionNumber(p.Partition) }

// Describe implements Payload.
func (p *IncarnationReadOp) Describe(*Operation) (asked, answered string) {
	asked = fmt.Sprintf("fetches %s from offset %d", IncarnationName(p.TopicPartition.String(), p.TopicID), p.From)
	switch {
	case p.OutOfRange:
		return asked, "the offset is out of range"
	case len(p.Records) == 0:
		return asked, fmt.Sprintf("gets no records, high watermark %d", p.High)
	}
	return asked, fmt.Sprintf("gets offsets %d to %d, high watermark %d", p.Records[0].Offset, p.Records[len(p.Records)-1].Offset, p.High)
}

// Class implements Payload. Refused fetches are not recorded.
func (*IncarnationReadOp) Class(*Operation) string { return "" }

func checkPartitionNumber(n int32) error {
	if n < 0 || n > maxPartition {
		return fmt.Errorf("partition %d", n)
	}
	return nil
}
