package history

import (
	"fmt"
	"slices"
)

// CarriedOver is the command of an Apply that no server has committed. A round of a night begins
// with it. It stands for all entries up to its index, and has the partitions that they have left.
const CarriedOver = "carried_over"

// KindOldData is the kind of operation by which a round looks at what lasts all night.
const KindOldData PayloadKind = "old-data"

// OldPart is what an OldDataOp looks at.
type OldPart string

// The parts.
const (
	OldRecords  OldPart = "records"  // the operation's node is read
	OldOffset   OldPart = "offset"   // the group's committed offset is fetched
	OldProducer OldPart = "producer" // it writes once more
	OldMember   OldPart = "member"   // it receives that write, and commits
)

// OldDataOp is a look at one partition of the topic that lasts all night, after a round's final
// read. It carries what earlier rounds were told, so that a round can be judged alone.
type OldDataOp struct {
	Part      OldPart `json:"part"`
	Topic     string  `json:"topic"`
	Partition int32   `json:"partition"`
	Since     int64   `json:"since,omitempty"` // when the topic was created, Unix ns

	Acked      []Span `json:"acked,omitempty"`
	Read       []Span `json:"read,omitempty"`
	Idempotent bool   `json:"idempotent,omitempty"`
	Gone       bool   `json:"gone,omitempty"` // the cluster keeps saying that it has no such topic

	// Committed is the last acknowledged commit, and Tried the last that was sent.
	Committed int64 `json:"committed,omitempty"`
	Tried     int64 `json:"tried,omitempty"`
	Fetched   int64 `json:"fetched,omitempty"`
}

// Missing counts the acknowledged records that were not read at their offsets, and names the first.
func (o *OldDataOp) Missing() (count, first int64) {
	for _, a := range o.Acked {
		for i := range int64(a.Count) {
			has := func(r Span) bool {
				within := a.Offset + i - r.Offset
				return within >= 0 && within < int64(r.Count) && r.Seq+uint64(within) == a.Seq+uint64(i)
			}
			if slices.ContainsFunc(o.Read, has) {
				continue
			}
			if count++; count == 1 {
				first = a.Offset + i
			}
		}
	}
	return count, first
}

// OffsetKept reports whether the fetched offset is one that the group may have.
func (o *OldDataOp) OffsetKept() bool { return o.Committed <= o.Fetched && o.Fetched <= o.Tried }

// PayloadKind implements Payload.
func (*OldDataOp) PayloadKind() PayloadKind { return KindOldData }

// Validate implements Payload. The bound keeps a damaged file from taking hours to judge.
func (o *OldDataOp) Validate() error {
	const most = 10_000_000
	var records int64
	for _, s := range o.Acked {
		if records += int64(s.Count); s.Count < 0 || records > most {
			return fmt.Errorf("a span of %d old records", s.Count)
		}
	}
	return nil
}

// Describe implements Payload.
func (o *OldDataOp) Describe(*Operation) (asked, answered string) {
	asked = fmt.Sprintf("looks at the old %s of %s-%d", o.Part, o.Topic, o.Partition)
	switch o.Part {
	case OldRecords:
		missing, _ := o.Missing()
		return asked, fmt.Sprintf("%d are missing", missing)
	case OldOffset:
		return asked, fmt.Sprintf("it is %d, and %d was committed", o.Fetched, o.Committed)
	}
	return asked, "it works"
}

// Class implements Payload.
func (*OldDataOp) Class(*Operation) string { return "" }
