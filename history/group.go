package history

import (
	"errors"
	"fmt"
	"time"
)

// The kinds of operation of consumer groups. Operation.Client names the member's process: a
// replacement of a crashed member has another name.
const (
	KindMember       PayloadKind = "member"
	KindGroupRequest PayloadKind = "group-request"
	KindAssignment   PayloadKind = "assignment"
	KindDelivery     PayloadKind = "delivery"
	KindOffsetCommit PayloadKind = "offset-commit"
	KindOffsetFetch  PayloadKind = "offset-fetch"
	KindGroupEnd     PayloadKind = "group-end"
)

// GroupProtocol is how a group hands out its partitions.
type GroupProtocol string

// The protocols. The first two are classic.
const (
	ProtocolEager       GroupProtocol = "eager"
	ProtocolCooperative GroupProtocol = "cooperative"
	ProtocolConsumer    GroupProtocol = "consumer" // KIP-848
)

// MemberChange is what the workload did to a member.
type MemberChange string

// The changes of a member.
const (
	MemberStarted MemberChange = "started"
	MemberLeft    MemberChange = "left"    // it closed its client
	MemberCrashed MemberChange = "crashed" // its connections ended without a word
	MemberStalled MemberChange = "stalled" // it neither sends nor reads nor processes
	MemberResumed MemberChange = "resumed"
)

// MemberOp is a change of a member. It is always ok.
type MemberOp struct {
	Group    string        `json:"group"`
	Change   MemberChange  `json:"change"`
	Protocol GroupProtocol `json:"protocol"`
	Instance string        `json:"instance,omitempty"` // of a static member
	Session  int64         `json:"session"`            // its session timeout, ns
	Topics   []string      `json:"topics,omitempty"`   // that it subscribes to, when it starts
	Pipeline bool          `json:"pipeline,omitempty"` // it commits its offsets in transactions
}

// PayloadKind implements Payload.
func (*MemberOp) PayloadKind() PayloadKind { return KindMember }

// Validate implements Payload.
func (m *MemberOp) Validate() error { return namesGroup(m.Group) }

// Class implements Payload.
func (*MemberOp) Class(*Operation) string { return "" }

// Describe implements Payload.
func (m *MemberOp) Describe(*Operation) (asked, answered string) {
	return fmt.Sprintf("member of %s (%s)", m.Group, m.Protocol), string(m.Change)
}

func namesGroup(group string) error {
	if group == "" {
		return errors.New("the group has no name")
	}
	return nil
}

// Membership is who a request says that it comes from.
type Membership struct {
	Group    string `json:"group"`
	Member   string `json:"member,omitempty"`   // the id that the coordinator knows; "": no member
	Instance string `json:"instance,omitempty"` // of a static member
	// Generation is a classic group's generation, or the member epoch of KIP-848. -1: none.
	Generation int32 `json:"generation"`
}

// GroupRequestOp is an attempt of JoinGroup or LeaveGroup, or one of a heartbeat or FindCoordinator
// that failed or that a fault hit. An ok JoinGroup has the answer's member id and generation.
type GroupRequestOp struct {
	Attempt
	Membership
}

// PayloadKind implements Payload.
func (*GroupRequestOp) PayloadKind() PayloadKind { return KindGroupRequest }

// Describe implements Payload.
func (g *GroupRequestOp) Describe(op *Operation) (asked, answered string) {
	return fmt.Sprintf("%s: group %s", g.words(op), g.Group), fmt.Sprintf("generation %d", g.Generation)
}

// AssignmentOp is an attempt of SyncGroup, or a ConsumerGroupHeartbeat whose answer brought an
// assignment or another member epoch. Generation is the one in which the partitions are assigned.
type AssignmentOp struct {
	Attempt
	Membership
	Partitions []TopicPartition `json:"partitions,omitempty"` // all that the member may have, if ok
}

// PayloadKind implements Payload.
func (*AssignmentOp) PayloadKind() PayloadKind { return KindAssignment }

// Describe implements Payload.
func (a *AssignmentOp) Describe(op *Operation) (asked, answered string) {
	return fmt.Sprintf("%s: group %s", a.words(op), a.Group), fmt.Sprintf("is assigned %s in generation %d", worded(a.Partitions), a.Generation)
}

// DeliveryOp is records with consecutive offsets that a member has processed. It is always ok, and
// recorded before the member commits them.
type DeliveryOp struct {
	Group string `json:"group"`
	TopicPartition
	From int64 `json:"from"`
	To   int64 `json:"to"` // the offset behind the last record
	// Tenure changes whenever the member may have been given the partition anew. Within one tenure
	// of one member, offsets must rise.
	Tenure int64 `json:"tenure"`
	// Got is nil if only markers were read, and in runs before 0.4.0.
	Got *Delivered `json:"got,omitempty"`
}

// Delivered says which records a member got, in offset order. A transaction's marker is left out.
type Delivered struct {
	Spans []Span      `json:"spans,omitempty"`
	Bad   []BadRecord `json:"bad,omitempty"`
}

// PayloadKind implements Payload.
func (*DeliveryOp) PayloadKind() PayloadKind { return KindDelivery }

// Validate implements Payload.
func (d *DeliveryOp) Validate() error {
	if d.To <= d.From {
		return errors.New("a delivery has no records")
	}
	return namesGroup(d.Group)
}

// Class implements Payload.
func (*DeliveryOp) Class(*Operation) string { return "" }

// Describe implements Payload.
func (d *DeliveryOp) Describe(*Operation) (asked, answered string) {
	return "polls as a member of " + d.Group, fmt.Sprintf("processes offsets %d to %d of %s", d.From, d.To-1, d.TopicPartition)
}

// GroupOffset is a group's offset of a partition, as committed or as fetched. -1: it has none.
type GroupOffset struct {
	PartitionOffset
	Metadata string  `json:"metadata,omitempty"` // tells commits apart; kafka-go's Reader sends none
	Outcome  Outcome `json:"outcome"`            // for this partition
}

// OffsetCommitOp is an attempt of OffsetCommit or TxnOffsetCommit. The operation is ok if it is for
// each partition, and failed if it is for each.
type OffsetCommitOp struct {
	Attempt
	Membership
	Offsets []GroupOffset `json:"offsets"`
	// Txn is the transaction of a TxnOffsetCommit. The offsets count only if it commits.
	Txn TxnID `json:"txn,omitzero"`
}

// PayloadKind implements Payload.
func (*OffsetCommitOp) PayloadKind() PayloadKind { return KindOffsetCommit }

// Describe implements Payload.
func (c *OffsetCommitOp) Describe(op *Operation) (asked, answered string) {
	asked = fmt.Sprintf("%s: group %s commits %s", c.words(op), c.Group, worded(c.Offsets))
	if c.Member != "" {
		asked += fmt.Sprintf(", in generation %d", c.Generation)
	}
	return asked, "acknowledged"
}

// OffsetFetchOp is an attempt of OffsetFetch for one group. Offsets are those of the answer.
type OffsetFetchOp struct {
	Attempt
	Group   string        `json:"group"`
	Stable  bool          `json:"stable,omitempty"` // it asked for require_stable
	Final   bool          `json:"final,omitempty"`  // after healing, when nobody commits any more
	Offsets []GroupOffset `json:"offsets,omitempty"`
}

// PayloadKind implements Payload.
func (*OffsetFetchOp) PayloadKind() PayloadKind { return KindOffsetFetch }

// Describe implements Payload.
func (f *OffsetFetchOp) Describe(op *Operation) (asked, answered string) {
	return fmt.Sprintf("%s: group %s", f.words(op), f.Group), "gets " + worded(f.Offsets)
}

// GroupEndOp is the wait for a group to commit all that was written, after healing. It is ok if the
// group did. Otherwise new members of franz-go replace the old ones, and get a wait of their own:
// if they catch up, the old clients were at fault and not the cluster.
type GroupEndOp struct {
	Group    string            `json:"group"`
	Ends     []PartitionOffset `json:"ends,omitempty"`     // the high watermarks; none: they could not be read
	Behind   []PartitionOffset `json:"behind,omitempty"`   // the last known commits that are lower
	Replaced bool              `json:"replaced,omitempty"` // this is the wait for the new members
}

// PayloadKind implements Payload.
func (*GroupEndOp) PayloadKind() PayloadKind { return KindGroupEnd }

// Validate implements Payload.
func (e *GroupEndOp) Validate() error { return namesGroup(e.Group) }

// Class implements Payload.
func (*GroupEndOp) Class(*Operation) string { return "" }

// Describe implements Payload.
func (e *GroupEndOp) Describe(op *Operation) (asked, answered string) {
	asked = fmt.Sprintf("waits for %s to commit %s", e.Group, worded(e.Ends))
	if e.Replaced {
		asked += ", with new members"
	}
	return asked, fmt.Sprintf("done after %s", time.Duration(op.Complete-op.Invoke).Round(time.Millisecond))
}
