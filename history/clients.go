package history

import (
	"errors"
	"fmt"
)

// KindClientCopy is the kind of operation of the workload clients.
const KindClientCopy PayloadKind = "client-copy"

// ClientMode is a way in which an application consumes.
type ClientMode string

// The modes.
const (
	ModeClassic      ClientMode = "classic"
	ModeKIP848       ClientMode = "kip-848"
	ModeTransactions ClientMode = "transactions"
	ModeShare        ClientMode = "share"
	// ModeMixed is one group with members of all libraries, in both protocols.
	ModeMixed ClientMode = "mixed"
)

// ClientModes lists all modes.
func ClientModes() []ClientMode {
	return []ClientMode{ModeClassic, ModeKIP848, ModeTransactions, ModeShare, ModeMixed}
}

// ClientGroup is a client library in one mode. Without a mode, it stands for the whole library.
type ClientGroup struct {
	Library string     `json:"library"`
	Version string     `json:"version,omitempty"`
	Mode    ClientMode `json:"mode,omitempty"`
}

// Name is for people, as in "librdkafka 2.16.0 (share)".
func (g ClientGroup) Name() string {
	name := g.Library
	if g.Version != "" {
		name += " " + g.Version
	}
	if g.Mode != "" {
		name += " (" + string(g.Mode) + ")"
	}
	return name
}

// RecordRange has the numbers of input records from First to Last.
type RecordRange struct {
	First int32 `json:"first"`
	Last  int32 `json:"last"`
}

// ClientWait is a wait for a group to copy the last input, after the faults.
type ClientWait struct {
	Began  int64 `json:"began"`
	Ended  int64 `json:"ended"`
	Fresh  bool  `json:"fresh,omitempty"` // its processes were started for this wait
	Copied int   `json:"copied"`          // records, meanwhile
}

// ClientCopyOp is the whole work of one group, which copies numbered records to an output topic.
type ClientCopyOp struct {
	ClientGroup
	// Absent says why the group has not run. Nothing else is set then.
	Absent string `json:"absent,omitempty"`
	Pinned bool   `json:"pinned,omitempty"` // Soak's program has been run with this version
	// OlderTransactions keep their epoch, so a late request can tear them.
	OlderTransactions bool `json:"older_transactions,omitempty"`

	Waits []ClientWait `json:"waits,omitempty"`
	Error string       `json:"error,omitempty"` // the library's last one
	// Idle names a library of a mixed group that has copied nothing, with its last error.
	Idle string `json:"idle,omitempty"`
	// Due has the input up to the last records that the group has copied of each partition. It is
	// empty if the group has never caught up.
	Due   []RecordRange `json:"due,omitempty"`
	Acked []RecordRange `json:"acked,omitempty"` // the library has reported their copies as stored

	// These are as Soak's own reader has seen the output. Unread says why it has not.
	Topic      string        `json:"topic,omitempty"`
	Partitions int32         `json:"partitions,omitempty"` // a record is in its number modulo these
	Unread     string        `json:"unread,omitempty"`
	Found      []RecordRange `json:"found,omitempty"`
	Repeated   []RecordRange `json:"repeated,omitempty"` // it has them more often than the input
	Damage     string        `json:"damage,omitempty"`   // of the first copy that differs from its input
}

// PayloadKind implements Payload.
func (*ClientCopyOp) PayloadKind() PayloadKind { return KindClientCopy }

// Validate implements Payload.
func (p *ClientCopyOp) Validate() error {
	for _, ranges := range [][]RecordRange{p.Due, p.Acked, p.Found, p.Repeated} {
		var last int32
		for _, r := range ranges {
			if r.First <= last || r.Last < r.First {
				return errors.New("the numbers of a client's records do not ascend")
			}
			last = r.Last
		}
	}
	if p.Absent == "" && p.Partitions < 1 {
		return errors.New("a client's output topic has no partition")
	}
	return nil
}

// Describe implements Payload.
func (p *ClientCopyOp) Describe(*Operation) (asked, answered string) {
	asked = "has " + p.Name() + " copy a topic"
	if p.Absent != "" {
		return asked, "left out: " + p.Absent
	}
	return asked, fmt.Sprintf("it reports %d records as copied, and the output has %d", CountRecords(p.Acked), CountRecords(p.Found))
}

// Class implements Payload.
func (*ClientCopyOp) Class(*Operation) string { return "" }

// CountRecords adds up ranges.
func CountRecords(ranges []RecordRange) (count int64) {
	for _, r := range ranges {
		count += int64(r.Last) - int64(r.First) + 1
	}
	return count
}

// ClientOutcome is what a checker says of a ClientGroup.
type ClientOutcome string

// The outcomes.
const (
	ClientAbsent    ClientOutcome = "left out"
	ClientUndecided ClientOutcome = "undecided"
	ClientWorks     ClientOutcome = "works"
	ClientFails     ClientOutcome = "fails"
)

// ClientResult is a line of the table of libraries and modes.
type ClientResult struct {
	ClientGroup
	Outcome ClientOutcome `json:"outcome"`
	Why     string        `json:"why,omitempty"` // unless it works
}
