package history

import (
	"errors"
	"fmt"
	"slices"
)

// Kinds of operation of the workload tiered.
const (
	KindTierRange PayloadKind = "tier-range"
	KindTierRead  PayloadKind = "tier-read"
)

// TierRangeOp is three offsets that a leader gave for a tiered log, asked for in this order.
type TierRangeOp struct {
	TopicPartition
	Start int64 `json:"start"`
	Local int64 `json:"local"` // the first offset on the leader's own disk
	High  int64 `json:"high"`
}

// PayloadKind implements Payload.
func (*TierRangeOp) PayloadKind() PayloadKind { return KindTierRange }

// Validate implements Payload.
func (*TierRangeOp) Validate() error { return nil }

// Describe implements Payload.
func (p *TierRangeOp) Describe(*Operation) (asked, answered string) {
	return fmt.Sprintf("asks for the earliest, the earliest local and the latest offset of %s", p.TopicPartition),
		fmt.Sprintf("%d, %d and %d", p.Start, p.Local, p.High)
}

// Class implements Payload. Only successes are recorded.
func (*TierRangeOp) Class(*Operation) string { return "" }

// TierReadOp is a fetch of old offsets of a tiered log.
type TierReadOp struct {
	TopicPartition
	From      int64       `json:"from"`
	To        int64       `json:"to"`    // the next offset to read
	Local     int64       `json:"local"` // as in TierRangeOp, from the same node just before
	MaxBytes  int32       `json:"max_bytes"`
	Committed bool        `json:"committed,omitempty"` // with read_committed
	Spans     []Span      `json:"spans,omitempty"`
	Bad       []BadRecord `json:"bad,omitempty"`
}

// PayloadKind implements Payload.
func (*TierReadOp) PayloadKind() PayloadKind { return KindTierRead }

// Validate implements Payload.
func (p *TierReadOp) Validate() error {
	if slices.ContainsFunc(p.Spans, func(s Span) bool { return s.Count < 1 }) {
		return errors.New("a read has a span without records")
	}
	return nil
}

// Describe implements Payload.
func (p *TierReadOp) Describe(*Operation) (asked, answered string) {
	asked = fmt.Sprintf("fetches %d bytes of %s from offset %d", p.MaxBytes, p.TopicPartition, p.From)
	if p.From < p.Local {
		asked += ", from tiered storage"
	}
	return asked, fmt.Sprintf("the records below offset %d", p.To)
}

// Class implements Payload. Only fetches that brought something are recorded.
func (*TierReadOp) Class(*Operation) string { return "" }
