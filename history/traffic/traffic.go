// Package traffic is the record of the requests of Soak's own clients, as they passed between
// client and node. So it has the retries that a library hides.
//
// A night has too many requests to keep. Every error is kept, every long wait, every response that
// does not match its request, and all but the most frequent types of request. Of the rest there are
// samples and counts. The package holds the types and their file, and must not judge.
package traffic

import (
	"errors"
	"fmt"
	"slices"

	"github.com/goccy/go-json"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// Record is one line of history.TrafficFile. One of its fields is set.
type Record struct {
	Exchange *Exchange `json:"exchange,omitempty"`
	Tally    *Tally    `json:"tally,omitempty"`
	Clock    *Clock    `json:"clock,omitempty"`
	Count    *Count    `json:"count,omitempty"`
}

// Request is a type of request by its key in the protocol. In JSON it has its name.
type Request kmsg.Key

// String is "Produce".
func (r Request) String() string {
	if kmsg.Key(r) == kmsg.InitProducerID {
		return string(history.RequestInitProducerID)
	}
	return kmsg.NameForKey(int16(r))
}

// Names lists types of request by their keys, in alphabetical order.
func Names(keys []int16) (names []string) {
	for _, key := range keys {
		names = append(names, Request(key).String())
	}
	slices.Sort(names)
	return names
}

// MarshalText implements encoding.TextMarshaler.
func (r Request) MarshalText() ([]byte, error) { return []byte(r.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (r *Request) UnmarshalText(text []byte) error {
	for key := range Request(kmsg.MaxKey + 1) {
		if key.String() == string(text) {
			*r = key
			return nil
		}
	}
	return fmt.Errorf("no request is called %q", text)
}

// Ending says why a request got no response.
type Ending string

// The endings.
const (
	Abandoned Ending = "abandoned" // the client closed the connection
	Closed    Ending = "closed"    // a living node closed it, and no request on it allows that
	Broken    Ending = "broken"    // it ended in another way, or with the run
)

// Exchange is a request with what came of it. Exchanges are recorded when they end.
//
// Times are Unix ns on the runner's clock. In the simulator they are taken at the node: when it
// began to work on the request, and when the response left. Otherwise they are the client's.
type Exchange struct {
	Request Request `json:"request"`
	Version int16   `json:"version"`
	Node    int32   `json:"node"` // -1: not known
	Conn    uint64  `json:"conn"`
	Client  string  `json:"client,omitempty"` // its client id
	Sent    int64   `json:"sent"`
	Ended   int64   `json:"ended"`
	// Waited is how long it was the first on its connection while the client listened, in ns.
	Waited int64  `json:"waited,omitempty"`
	Ending Ending `json:"ending,omitempty"` // "": it was answered

	// Timeout is the time that the request names, in ms: its timeout, a fetch's longest wait, a
	// member's rebalance timeout or a transaction's timeout.
	Timeout int32 `json:"timeout,omitempty"`
	Acks    int16 `json:"acks,omitempty"`
	Stable  bool  `json:"stable,omitempty"`  // read_committed, or require_stable
	Replica bool  `json:"replica,omitempty"` // it reads any replica up to its log end
	Unclean bool  `json:"unclean,omitempty"` // the type of an election

	Group      string `json:"group,omitempty"`
	Member     string `json:"member,omitempty"`
	Instance   string `json:"instance,omitempty"`
	Generation int32  `json:"generation,omitempty"`
	Session    int32  `json:"session,omitempty"` // ms
	// Protocols are those that a JoinGroup offers, in its order.
	Protocols []Protocol `json:"protocols,omitempty"`

	TransactionalID string                `json:"transactional_id,omitempty"`
	Producer        history.ProducerEpoch `json:"producer,omitzero"`
	Commit          bool                  `json:"commit,omitempty"`

	Code    int16                  `json:"code,omitempty"`    // the error of the whole response
	Joined  *Joined                `json:"joined,omitempty"`  // by JoinGroup
	Granted *history.ProducerEpoch `json:"granted,omitempty"` // by InitProducerId or EndTxn
	// Items lack plain successes of writes, fetches, commits and metadata.
	Items      []Item     `json:"items,omitempty"`
	Mismatches []Mismatch `json:"mismatches,omitempty"`
}

// Is reports whether the request is of one of the types.
func (x *Exchange) Is(keys ...kmsg.Key) bool { return slices.Contains(keys, kmsg.Key(x.Request)) }

// OK reports whether it was answered without any error.
func (x *Exchange) OK() bool {
	return x.Ending == "" && x.Code == 0 && !slices.ContainsFunc(x.Items, func(it Item) bool { return it.Code != 0 })
}

// Protocol is an assignor with a member's metadata for it, such as its subscription.
type Protocol struct {
	Name     string `json:"name"`
	Metadata uint32 `json:"metadata"` // its CRC-32
}

// Joined is the response to a JoinGroup.
type Joined struct {
	Member     string   `json:"member"`
	Generation int32    `json:"generation"`
	Members    []string `json:"members,omitempty"` // only the leader gets them
}

// Item is a part of a request that has an error code of its own.
type Item struct {
	Key       string `json:"key,omitempty"` // a group, a transactional id or a member
	Topic     string `json:"topic,omitempty"`
	Partition int32  `json:"partition"` // -1: none
	ByID      bool   `json:"by_id,omitempty"`
	// Implied: the request does not name it, so what was asked of it is not known.
	Implied bool `json:"implied,omitempty"`

	Instance    string `json:"instance,omitempty"`     // of a member that leaves
	LeaderEpoch *int32 `json:"leader_epoch,omitempty"` // that the client believes in
	// Asked is an offset, the time of a ListOffsets, or a number of partitions.
	Asked    int64 `json:"asked,omitempty"`
	Replicas int16 `json:"replicas,omitempty"` // of a new topic
	Batch    Batch `json:"batch,omitzero"`
	// Known is the most that earlier responses had confirmed when the request was sent. For a
	// refused batch, earlier requests on its connection count too: a node takes them in order.
	Known Known `json:"known,omitzero"`

	Code     int16 `json:"code,omitempty"`
	Got      int64 `json:"got,omitempty"`       // the offset in the response
	LogStart int64 `json:"log_start,omitempty"` // -1: the response does not tell
}

// Batch is the head of what a producer sent to a partition.
type Batch struct {
	Producer history.ProducerEpoch `json:"producer"`
	Sequence int32                 `json:"sequence"`
	Records  int32                 `json:"records"`
	Bytes    int32                 `json:"bytes"`
	// Later counts the producer's batches behind this one that were sent before it ended, up to 5.
	Later int `json:"later,omitempty"`
	// Superseded: the producer had written to the partition in a higher epoch by then.
	Superseded bool `json:"superseded,omitempty"`
	// Once: no other copy of it had been sent by then. If false, that is not known.
	Once bool `json:"once,omitempty"`
}

// Known is a response that proves something of a partition. For a write, it acknowledged the
// producer's last batch of this epoch. For a read, it showed the highest committed offset.
type Known struct {
	Node     int32 `json:"node"`
	Sent     int64 `json:"sent"`
	Ended    int64 `json:"ended"`
	Offset   int64 `json:"offset"`             // of that batch, or the end of what was committed
	Sequence int32 `json:"sequence,omitempty"` // that follows that batch
}

// Mismatch is a way in which a response differs from what was asked.
type Mismatch struct {
	Kind      MismatchKind `json:"kind"`
	Topic     string       `json:"topic,omitempty"`
	Partition int32        `json:"partition"` // -1: none
	What      string       `json:"what"`      // goes on from "the response"
	// Field is the wrong one, as kmsg names it; "" if no single field is to blame.
	Field string `json:"field,omitempty"`
}

// MismatchKind sorts mismatches by the promise that they concern.
type MismatchKind string

// The kinds of mismatch.
const (
	Unreadable  MismatchKind = "unreadable"  // it cannot be decoded in the request's version
	Unasked     MismatchKind = "unasked"     // no request waits for it, or it overtook another
	WrongItems  MismatchKind = "items"       // one is missing, is there twice, or was not asked for
	Uncommitted MismatchKind = "uncommitted" // a later fetch shows that records were given too early
	BeyondMarks MismatchKind = "marks"       // its records, or its last stable offset, pass its marks
	WrongBounds MismatchKind = "bounds"      // offsets or sizes lie outside of what was asked
	WrongFields MismatchKind = "fields"      // its fields contradict each other, or the request
	Withheld    MismatchKind = "withheld"    // it shows that there are records, and has none
	Early       MismatchKind = "early"       // an empty fetch came before its wait was over
	SameEpoch   MismatchKind = "same-epoch"  // an EndTxn of version 5 or later raised no epoch
)

// Tally counts the requests since the last tally that have no Exchange.
type Tally struct {
	Time       int64 `json:"time"`
	Matched    int64 `json:"matched,omitempty"`    // successes without a mismatch
	Repeated   int64 `json:"repeated,omitempty"`   // the same as one that was kept just before
	Unanswered int64 `json:"unanswered,omitempty"` // after a short wait
	// Throttled counts all responses that asked their client to wait.
	Throttled int64 `json:"throttled,omitempty"`
}

// Count says what came of the requests of one type and version. As a record, it has those since
// the last such record that have no Exchange.
type Count struct {
	Request    Request `json:"request"`
	Version    int16   `json:"version"`
	Sent       int64   `json:"sent"` // the sum of the next three
	Succeeded  int64   `json:"succeeded,omitempty"`
	Refused    int64   `json:"refused,omitempty"`
	Unanswered int64   `json:"unanswered,omitempty"`
}

// Clock says how far a simulated node's clock is ahead from now on, to a millisecond.
type Clock struct {
	Time  int64  `json:"time"`
	Node  int32  `json:"node"`
	Boot  uint64 `json:"boot"`
	Seq   uint64 `json:"seq"` // of the node's next event
	Ahead int64  `json:"ahead"`
}

// Line is the record in JSON.
func (r *Record) Line() []byte {
	line, err := json.Marshal(r)
	if err != nil { // it has only fields that JSON can encode
		panic(fmt.Sprintf("traffic: encoding a record: %v", err))
	}
	return line
}

// Read visits the records of a run folder. It is no error if the folder has none. whole is false if
// the file's end is cut.
func Read(dir string, visit func(*Record)) (whole bool, err error) {
	notes, err := history.ReadLines(dir, history.TrafficFile, func(line []byte) error {
		r := new(Record)
		if err := json.Unmarshal(line, r); err != nil {
			return err
		}
		if *r == (Record{}) {
			return errors.New("the record is empty")
		}
		visit(r)
		return nil
	})
	return len(notes.Truncated) == 0, err
}
