package history

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"
)

// Promise is what an application says of its delivery.
type Promise string

// The promises.
const (
	AtLeastOnce Promise = "at-least-once"
	ExactlyOnce Promise = "exactly-once"
	AtMostOnce  Promise = "at-most-once"
)

// App describes a run that tests a user's application, and not the cluster. Soak follows each
// record by a token in it, which the history names by its number.
type App struct {
	Command     []string `json:"command"` // without the passwords that Soak recognises
	Promise     Promise  `json:"promise"`
	Inputs      []string `json:"inputs,omitempty"` // topics; none: a command hands the tokens over
	Outputs     []string `json:"outputs"`          // topics, and AppSink
	TokenPrefix string   `json:"token_prefix"`
	// UUIDPrefix begins the tokens if the input has them only in the form of a UUID.
	UUIDPrefix   string   `json:"uuid_prefix,omitempty"`
	DeadLetters  string   `json:"dead_letters,omitempty"` // one of Outputs
	Dependencies []string `json:"dependencies,omitempty"` // their names
	Instances    int      `json:"instances,omitempty"`    // 0: one
	Ordered      bool     `json:"ordered,omitempty"`      // it promises order by key
	Chosen       bool     `json:"chosen,omitempty"`       // the user has named the faults
	// Count names the output's field that counts each key's records. With it, no token is followed:
	// a record is output once its key's count has reached it.
	Count string `json:"count,omitempty"`

	// The rest is known when the run has ended.
	Faults   []AppFault `json:"faults,omitempty"`   // all that were planned, in order
	Traffic  []string   `json:"traffic,omitempty"`  // what its requests showed of its settings
	Warnings []string   `json:"warnings,omitempty"` // what its developer should know, whatever the verdict
	GaveUp   string     `json:"gave_up,omitempty"`  // why the test could not go on
	Advice   string     `json:"advice,omitempty"`   // what to do about that
}

// AppSink stands for the output that a user's command prints. No topic can have this name.
const AppSink = "the sink"

// AppLog is the application's standard output and error, in a run folder. A line begins with its
// time, in RFC 3339.
const AppLog = "logs/app.log"

// Token is the text of the token with this number.
func (a *App) Token(number int) string {
	return fmt.Sprintf("%s%06d", cmp.Or(a.UUIDPrefix, a.TokenPrefix), number)
}

// AppFault is a fault that was planned for an application.
type AppFault struct {
	Name string `json:"name"`
	ID   int    `json:"id,omitempty"` // of its Fault; 0: it was not tried
	// Target tells apart the faults of one name, as "write 2 to db".
	Target string `json:"target,omitempty"`
	// Missed says why it was not tried, or did not hit.
	Missed string `json:"missed,omitempty"`
	// Needed is set if the run proves too little without a hit.
	Needed bool `json:"needed,omitempty"`
}

// The kinds of operation of a run with an App.
const (
	KindAppInput   PayloadKind = "app-input"
	KindAppOutput  PayloadKind = "app-output"
	KindAppRequest PayloadKind = "app-request"
	KindAppEvent   PayloadKind = "app-event"
	KindAppWrite   PayloadKind = "app-write"
)

// AppInputOp is a token that Soak gave the application. Only one that is ok is owed.
type AppInputOp struct {
	Token int `json:"token"`
	// At is its place in an input topic. Without a topic, a command handed it over.
	At PartitionOffset `json:"at,omitzero"`
	// Probe is set if the application may skip the token: it is not known to be ready, or the
	// record is invalid and has no place to go.
	Probe bool `json:"probe,omitempty"`
	// Sample numbers the user's samples from 0. Each may take its own way through the application.
	Sample  int  `json:"sample,omitempty"`
	Invalid bool `json:"invalid,omitempty"`
	Key     int  `json:"key,omitempty"` // from 1, if keys repeat
}

// PayloadKind implements Payload.
func (*AppInputOp) PayloadKind() PayloadKind { return KindAppInput }

// Validate implements Payload.
func (p *AppInputOp) Validate() error { return checkTokens(p.Token) }

// Class implements Payload. A write may fail while the application is down.
func (*AppInputOp) Class(*Operation) string { return "" }

// Describe implements Payload.
func (p *AppInputOp) Describe(*Operation) (asked, answered string) {
	if p.At.Topic == "" {
		return fmt.Sprintf("hands token %d to the application", p.Token), "accepted"
	}
	return fmt.Sprintf("writes token %d to %s", p.Token, p.At.TopicPartition), fmt.Sprintf("offset %d", p.At.Offset)
}

// AppOutputOp is a token that Soak found in the application's output.
type AppOutputOp struct {
	Token int `json:"token"`
	// At has the Topic AppSink for a sink. If order is judged, Offset grows with each read, and
	// with the token's rank in it.
	At PartitionOffset `json:"at"`
	// Copies is 1 for a record. Of a sink it is the change since the last read, and may be negative.
	Copies int `json:"copies"`
	// Same is set if an earlier record of the topic has this token, key and value.
	Same bool `json:"same,omitempty"`
	// Key is a checksum of the record's key, if order is judged.
	Key uint32 `json:"key,omitempty"`
}

// PayloadKind implements Payload.
func (*AppOutputOp) PayloadKind() PayloadKind { return KindAppOutput }

// Validate implements Payload.
func (p *AppOutputOp) Validate() error { return checkTokens(p.Token) }

// Class implements Payload.
func (*AppOutputOp) Class(*Operation) string { return "" }

// Describe implements Payload.
func (p *AppOutputOp) Describe(*Operation) (asked, answered string) {
	if p.At.Topic == AppSink {
		return "reads " + AppSink, fmt.Sprintf("token %d: %+d", p.Token, p.Copies)
	}
	return "reads " + p.At.TopicPartition.String(), fmt.Sprintf("token %d at offset %d", p.Token, p.At.Offset)
}

// AppRequestOp is a write, a commit, an acknowledgement or a transaction's end that the application
// sent. The outcome is the broker's. It is failed, too, if a fault kept the request from the
// broker.
type AppRequestOp struct {
	Request Request `json:"request"`
	Boot    int     `json:"boot"`            // of the application, from 1
	Fault   int     `json:"fault,omitempty"` // that hit it
	Fate    Fate    `json:"fate,omitempty"`
	Code    int16   `json:"code,omitempty"` // the first error code of the response

	Batches []AppBatch        `json:"batches,omitempty"` // of a Produce: those with tokens or counts
	Acks    int16             `json:"acks,omitempty"`
	Offsets []PartitionOffset `json:"offsets,omitempty"` // of a commit
	Abort   bool              `json:"abort,omitempty"`   // of an EndTxn

	// Older runs lack the rest.
	Producer *int64 `json:"producer,omitempty"` // of a TxnOffsetCommit or an EndTxn
	// Generation is that of a commit. It is -1 without the metadata of a group's member.
	Generation *int32 `json:"generation,omitempty"`
	// Shared is what a share group's member has acknowledged, and what the response has delivered
	// again.
	Shared []AppShared `json:"shared,omitempty"`
}

// AppShared is what became of a range of records in a share group. Either Ack or Delivery is set.
type AppShared struct {
	TopicPartition
	First    int64  `json:"first"`
	Last     int64  `json:"last"`
	Ack      AppAck `json:"ack,omitempty"`
	Delivery int16  `json:"delivery,omitempty"` // 2 for the second
}

// AppAck is a type of acknowledgement that ends a delivery.
type AppAck string

// The types.
const (
	AppAccept  AppAck = "accept"
	AppRelease AppAck = "release"
	AppReject  AppAck = "reject"
)

// FateRefused is that of a request to which a fault responded with an error code. No broker saw it.
const FateRefused Fate = "refused"

// AppBatch is what a Produce request has for one partition.
type AppBatch struct {
	TopicPartition
	Tokens        []int `json:"tokens"`
	Producer      int64 `json:"producer"` // -1: it is not idempotent
	Epoch         int16 `json:"epoch,omitempty"`
	Sequence      int32 `json:"sequence,omitempty"`
	Transactional bool  `json:"transactional,omitempty"`
}

// PayloadKind implements Payload.
func (*AppRequestOp) PayloadKind() PayloadKind { return KindAppRequest }

// Validate implements Payload.
func (p *AppRequestOp) Validate() error {
	for _, b := range p.Batches {
		if err := checkTokens(b.Tokens...); err != nil {
			return err
		}
	}
	return nil
}

// Class implements Payload.
func (*AppRequestOp) Class(*Operation) string { return "" }

// Describe implements Payload.
func (p *AppRequestOp) Describe(*Operation) (asked, answered string) {
	asked = "the application sends " + string(p.Request)
	if len(p.Offsets) > 0 {
		asked += " of " + worded(p.Offsets)
	}
	return asked, "ok"
}

// AppWriteOp is what the application sent to a dependency before it got a response, if that had
// tokens. It is ok if a response came, whatever that said, and failed if a fault held it.
type AppWriteOp struct {
	Dependency string `json:"dependency"`
	Tokens     []int  `json:"tokens"`
	Fault      int    `json:"fault,omitempty"` // that hit it
	Fate       Fate   `json:"fate,omitempty"`
}

// PayloadKind implements Payload.
func (*AppWriteOp) PayloadKind() PayloadKind { return KindAppWrite }

// Validate implements Payload.
func (p *AppWriteOp) Validate() error { return checkTokens(p.Tokens...) }

// Class implements Payload.
func (*AppWriteOp) Class(*Operation) string { return "" }

// Describe implements Payload.
func (p *AppWriteOp) Describe(*Operation) (asked, answered string) {
	return fmt.Sprintf("the application sends the tokens %v to %s", p.Tokens, p.Dependency), "a response"
}

// AppChange is a step in the test of an application.
type AppChange string

// What happens to the application's processes.
const (
	AppStarted    AppChange = "started"  // Offsets are those that its groups have committed
	AppResumed    AppChange = "resumed"  // Offsets has the first that it fetched of a partition
	AppRejoined   AppChange = "rejoined" // in a rebalance; Offsets: its commit just before
	AppKilled     AppChange = "killed"
	AppSignalled  AppChange = "signalled"  // SIGTERM was sent
	AppTerminated AppChange = "terminated" // by SIGTERM
	AppExited     AppChange = "exited"     // by itself
	AppFrozen     AppChange = "frozen"
	AppThawed     AppChange = "thawed"
	AppStalled    AppChange = "stalled"
	// AppHung says that the partitions in Offsets gave no output for Waited, from the operation's
	// Invoke on, and that a restart then cured that. Detail has the last lines of the log.
	AppHung AppChange = "hung"
)

// How far the test has got.
const (
	// AppCalm ends the time without faults. Token is the last that it judges.
	AppCalm AppChange = "calm"
	// AppDone says that the application has dealt with every token up to Token, and that its output
	// was read to the end. Offsets are the committed ones. Missing tokens were awaited for Waited.
	AppDone AppChange = "done"
	// AppInputLost says that the input topic no longer has Token.
	AppInputLost AppChange = "input-lost"
	// AppInputRepeated says that an input topic has Token more than once.
	AppInputRepeated AppChange = "input-repeated"
	// AppInputJoined says that Token is in further inputs too, at Offsets.
	AppInputJoined AppChange = "input-joined"
	// AppParked says that Token is in the topic Detail, which got none without faults, and which the
	// application does not read: a dead letter in a topic that the user has not named.
	AppParked AppChange = "parked"
	// AppCounted has the last Counts, once the application has dealt with the tokens up to Token and
	// no later one is written. Counts that were too low were awaited for Waited.
	AppCounted AppChange = "counted"
	// AppCommitsAborted says that the application tried to commit a transaction of Producer, which
	// Soak had aborted. Detail is the transactional id.
	AppCommitsAborted AppChange = "commits-aborted"
)

// AppEventOp is such a step.
type AppEventOp struct {
	Change  AppChange         `json:"change"`
	Boot    int               `json:"boot,omitempty"`
	Token   int               `json:"token,omitempty"`
	Offsets []PartitionOffset `json:"offsets,omitempty"`
	Detail  string            `json:"detail,omitempty"`

	// Committed is what OffsetFetch told the application before it resumed.
	Committed []PartitionOffset `json:"committed,omitempty"`
	Waited    time.Duration     `json:"waited,omitempty"`
	Producer  int64             `json:"producer,omitempty"`
	Counts    []int             `json:"counts,omitempty"` // of the keys 1, 2, …
}

// PayloadKind implements Payload.
func (*AppEventOp) PayloadKind() PayloadKind { return KindAppEvent }

// Validate implements Payload.
func (p *AppEventOp) Validate() error {
	if p.Change == "" {
		return errors.New("an application's event names no change")
	}
	return nil
}

// Class implements Payload.
func (*AppEventOp) Class(*Operation) string { return "" }

// Describe implements Payload.
func (p *AppEventOp) Describe(*Operation) (asked, answered string) {
	return "the application: " + string(p.Change), p.Detail
}

func checkTokens(numbers ...int) error {
	if i := slices.IndexFunc(numbers, func(n int) bool { return n < 1 }); i >= 0 {
		return fmt.Errorf("token %d", numbers[i])
	}
	return nil
}
