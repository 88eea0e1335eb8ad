package history

import (
	"fmt"
	"time"
)

// Kinds of operation of the workload retention.
const (
	KindAgedWrite PayloadKind = "aged-write"
	KindLogRange  PayloadKind = "log-range"
)

// AgedWriteOp is an acknowledged record whose timestamp the client chose.
type AgedWriteOp struct {
	TopicPartition
	Offset int64 `json:"offset"`
	Fate   Aging `json:"fate"`
}

// AgingRetention is the retention.ms of the workload's topics. It is below Kafka's segment.ms, so
// that expired and young records share a segment.
const AgingRetention = 48 * time.Hour

// Aging is what a topic's settings ask for a record.
type Aging string

// The fates of records.
const (
	AgingExpired   Aging = "expired"   // it is older than retention.ms, as are all in its partition
	AgingYoung     Aging = "young"     // it is younger, and follows expired records or lies in a closed segment
	AgingCompacted Aging = "compacted" // it is older, but has a key of its own in a topic that is only compacted
	AgingSurplus   Aging = "surplus"   // it has a segment of its own, which exceeds retention.bytes once another follows
)

// PayloadKind implements Payload.
func (*AgedWriteOp) PayloadKind() PayloadKind { return KindAgedWrite }

// Validate implements Payload.
func (*AgedWriteOp) Validate() error { return nil }

// Describe implements Payload.
func (p *AgedWriteOp) Describe(*Operation) (asked, answered string) {
	return fmt.Sprintf("writes a record (%s) to %s-%d", p.Fate, p.Topic, p.Partition), fmt.Sprintf("offset %d", p.Offset)
}

// Class implements Payload. Only successes are recorded.
func (*AgedWriteOp) Class(*Operation) string { return "" }

// LogRangeOp is two successful ListOffsets at one node: first the earliest, then the latest offset.
type LogRangeOp struct {
	TopicPartition
	Start int64 `json:"start"`
	High  int64 `json:"high"`
}

// PayloadKind implements Payload.
func (*LogRangeOp) PayloadKind() PayloadKind { return KindLogRange }

// Validate implements Payload.
func (*LogRangeOp) Validate() error { return nil }

// Describe implements Payload.
func (p *LogRangeOp) Describe(*Operation) (asked, answered string) {
	return fmt.Sprintf("asks for the earliest and the latest offset of %s-%d", p.Topic, p.Partition), fmt.Sprintf("%d and %d", p.Start, p.High)
}

// Class implements Payload. Only successes are recorded.
func (*LogRangeOp) Class(*Operation) string { return "" }
