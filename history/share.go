package history

import (
	"errors"
	"fmt"
	"time"
)

// The kinds of operation of the workload share. It has one share group, and one topic.
const (
	KindShareStep  PayloadKind = "share-step"
	KindShareWrite PayloadKind = "share-write"
	KindShareFetch PayloadKind = "share-fetch"
	KindShareAck   PayloadKind = "share-ack"
)

// ShareGrace is how long after its time a lock may still be held. The workload waits so long for a
// missing record, and the checker accuses no sooner.
const ShareGrace = 5 * time.Second

// ShareStep is something that the workload does beside writing, fetching and acknowledging.
type ShareStep string

// The steps.
const (
	ShareStart   ShareStep = "start"   // the brokers have the group's settings; nobody has fetched yet
	ShareAdded   ShareStep = "added"   // the partition was added while the group consumed the topic
	ShareIdle    ShareStep = "idle"    // fetches of the empty partition succeeded throughout the operation
	ShareLocated ShareStep = "located" // a leader that has just stored state names Node as its share coordinator
	ShareCommit  ShareStep = "commit"  // the request to commit Txn
	ShareAbort   ShareStep = "abort"   // Txn is aborted or given up, and nobody will ask to commit it
	ShareTrim    ShareStep = "trim"    // the request to delete the records before Offset
	ShareEnd     ShareStep = "end"     // throughout the operation, members accepted all that they got
)

// ShareStepOp is one such step. Partition is 0 if the step is about none.
type ShareStepOp struct {
	Step  ShareStep `json:"step"`
	Group string    `json:"group"`
	TopicPartition
	Txn    uint32      `json:"txn,omitempty"`
	Offset int64       `json:"offset,omitempty"`
	Setup  *ShareSetup `json:"setup,omitempty"` // of ShareStart
}

// ShareSetup is how the group is set up. It always reads committed records only.
type ShareSetup struct {
	Members      int  `json:"members"`
	Latest       bool `json:"latest,omitempty"` // share.auto.offset.reset; else it is earliest
	Transactions bool `json:"transactions,omitempty"`
	Grows        bool `json:"grows,omitempty"` // partitions are to be added
	Idle         bool `json:"idle,omitempty"`  // partitions are to be polled while they are empty
	Attempts     int  `json:"attempts"`        // the limit of deliveries; 0: a broker has not shown it
	// Compacted says that compaction may remove the records for which Overwritten is true.
	Compacted bool `json:"compacted,omitempty"`
}

// Overwritten reports whether the record of this number shares its key with later ones. Those are
// a third, so that compaction leaves gaps inside batches and between them.
func (s *ShareSetup) Overwritten(record uint32) bool { return s.Compacted && record%3 == 0 }

// PayloadKind implements Payload.
func (*ShareStepOp) PayloadKind() PayloadKind { return KindShareStep }

// Validate implements Payload.
func (p *ShareStepOp) Validate() error {
	if (p.Step == ShareStart) != (p.Setup != nil) {
		return errors.New("the start of a share group, and no other step, must have a setup")
	}
	return checkPartitionNumber(p.Partition)
}

// Describe implements Payload.
func (p *ShareStepOp) Describe(*Operation) (asked, answered string) {
	switch p.Step {
	case ShareStart:
		from := "earliest"
		if p.Setup.Latest {
			from = "latest"
		}
		return fmt.Sprintf("sets the share group %s to begin at the %s offset", p.Group, from), "done"
	case ShareAdded:
		return fmt.Sprintf("adds the partition %s", p.TopicPartition), "done"
	case ShareIdle:
		return fmt.Sprintf("polls %s for the share group", p.TopicPartition), "no record, and no error"
	case ShareLocated:
		return fmt.Sprintf("asks for the share coordinator of %s", p.TopicPartition), "it is this node"
	case ShareTrim:
		return fmt.Sprintf("deletes the records of %s before offset %d", p.TopicPartition, p.Offset), "done"
	case ShareCommit, ShareAbort:
		return fmt.Sprintf("%ss transaction %d in %s", p.Step, p.Txn, p.Topic), "done"
	}
	return "waits for the last records of the share group " + p.Group, "done"
}

// Class implements Payload.
func (*ShareStepOp) Class(*Operation) string { return "" }

// ShareWriteOp is a batch that is sent once, with acks=all. Its records are numbered from First.
type ShareWriteOp struct {
	TopicPartition
	First  uint32 `json:"first"`
	Count  int32  `json:"count"`
	Txn    uint32 `json:"txn,omitempty"`   // the number of its transaction; 0: none
	Probe  bool   `json:"probe,omitempty"` // it only shows whether the group goes on, and nobody waits for it
	Offset int64  `json:"offset"`          // -1 unless it was acknowledged
}

// PayloadKind implements Payload.
func (*ShareWriteOp) PayloadKind() PayloadKind { return KindShareWrite }

// Validate implements Payload.
func (p *ShareWriteOp) Validate() error {
	const most = 1000
	if p.Count < 0 || p.Count > most {
		return fmt.Errorf("a batch for a share group has %d records", p.Count)
	}
	return checkPartitionNumber(p.Partition)
}

// Describe implements Payload.
func (p *ShareWriteOp) Describe(*Operation) (asked, answered string) {
	asked = fmt.Sprintf("sends the records %d to %d to %s", p.First, p.First+uint32(p.Count)-1, p.TopicPartition)
	if p.Txn != 0 {
		asked += fmt.Sprintf(", in transaction %d", p.Txn)
	}
	return asked, fmt.Sprintf("acknowledged at offset %d", p.Offset)
}

// Class implements Payload.
func (*ShareWriteOp) Class(*Operation) string { return "" }

// ShareRequest is one partition of a ShareFetch or ShareAcknowledge.
type ShareRequest struct {
	TopicPartition
	Member  int32 `json:"member"`  // numbers the member ids of the run
	Session int32 `json:"session"` // numbers its share sessions
	// LeaderEpoch is the latest in which any client has seen the node lead. Responses have none.
	LeaderEpoch int32 `json:"leader_epoch"`
	InSession   bool  `json:"in_session,omitempty"` // the node still had the session
	Code        int16 `json:"code,omitempty"`
}

// Validate implements Payload.
func (p *ShareRequest) Validate() error { return checkPartitionNumber(p.Partition) }

// Class implements Payload. Members lose sessions and locks on purpose.
func (*ShareRequest) Class(*Operation) string { return "" }

// ShareFetchOp is a fetch that acquired offsets, or was sent and did not succeed. If its outcome
// is unknown, it may have acquired any.
type ShareFetchOp struct {
	ShareRequest
	Lock     time.Duration   `json:"lock,omitempty"`
	Acquired []ShareAcquired `json:"acquired,omitempty"`
	Damage   string          `json:"damage,omitempty"` // why a part of the response cannot be read
}

// ShareAcquired is an offset that a member has acquired.
type ShareAcquired struct {
	Offset   int64  `json:"offset"`
	Record   uint32 `json:"record,omitempty"` // its number; 0: the response has none there, as at a marker
	Delivery int16  `json:"delivery"`         // the broker's count
}

// PayloadKind implements Payload.
func (*ShareFetchOp) PayloadKind() PayloadKind { return KindShareFetch }

// Describe implements Payload.
func (p *ShareFetchOp) Describe(*Operation) (asked, answered string) {
	offsets := make([]int64, len(p.Acquired))
	for i, a := range p.Acquired {
		offsets[i] = a.Offset
	}
	return fmt.Sprintf("fetches %s as member %d of the share group", p.TopicPartition, p.Member), fmt.Sprintf("acquires the offsets %v for %s", offsets, p.Lock)
}

// ShareAckOp is what a member says of offsets that it has acquired, alone or within a fetch.
type ShareAckOp struct {
	ShareRequest
	Accepted []int64 `json:"accepted,omitempty"`
	Released []int64 `json:"released,omitempty"`
	Rejected []int64 `json:"rejected,omitempty"`
	Renewed  []int64 `json:"renewed,omitempty"` // their locks begin anew
	Gaps     []int64 `json:"gaps,omitempty"`
}

// PayloadKind implements Payload.
func (*ShareAckOp) PayloadKind() PayloadKind { return KindShareAck }

// Describe implements Payload.
func (p *ShareAckOp) Describe(*Operation) (asked, answered string) {
	if p.Renewed != nil {
		return fmt.Sprintf("renews the locks of %v of %s as member %d", p.Renewed, p.TopicPartition, p.Member), "confirmed"
	}
	return fmt.Sprintf("accepts %v, releases %v and rejects %v of %s as member %d", p.Accepted, p.Released, p.Rejected, p.TopicPartition, p.Member), "confirmed"
}
