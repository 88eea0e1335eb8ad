package judge

import (
	"fmt"
	"time"

	"soak/history"
)

// Facts are what a violation's sentence says, as data. A fact is absent if it does not apply to the
// kind, or if the evidence does not show it. Verdicts of older versions have none.
type Facts struct {
	// AtFault are the nodes whose own action or answer broke the guarantee. Violation.Nodes also has
	// those that only saw it. For a lost record it is the node that acknowledged it.
	AtFault []int32 `json:"at_fault,omitempty"`
	// Cause is the id of the fault that led to the violation. It need not be among Violation.Faults:
	// a record is often lost by a kill that follows its acknowledgement.
	Cause *int `json:"cause,omitempty"`
	// PossibleCauses stands instead of Cause if the evidence leaves several faults.
	PossibleCauses []int `json:"possible_causes,omitempty"`

	Group     string    `json:"group,omitempty"`
	Topic     string    `json:"topic,omitempty"`
	Partition *int32    `json:"partition,omitempty"`
	Offsets   *Range    `json:"offsets,omitempty"`
	Records   int64     `json:"records,omitempty"` // may be fewer than Offsets spans
	Producer  *Producer `json:"producer,omitempty"`

	Term        uint64 `json:"term,omitempty"`  // of raft
	Index       uint64 `json:"index,omitempty"` // in the raft log
	LeaderEpoch *int32 `json:"leader_epoch,omitempty"`

	Bound time.Duration `json:"bound,omitempty"` // the time that was allowed
	Took  time.Duration `json:"took,omitempty"`  // the time that was taken
	// Unfinished says that the end was not seen, so Took is a lower bound.
	Unfinished bool `json:"unfinished,omitempty"`

	// Retried says that the acknowledgement answered a retry: the batch had been sent before.
	Retried bool `json:"retried,omitempty"`

	// Takeover is the first later leader whose log lacked the records.
	Takeover *LogChange `json:"takeover,omitempty"`
	// Truncation is the first replica that truncated the records.
	Truncation *LogChange `json:"truncation,omitempty"`

	// Symptom tells different defects of one kind apart, in words that are the same in every run:
	// a request with its error code, or the beginning of a panic's message.
	Symptom string `json:"symptom,omitempty"`
	// Due is the error code that a correct server would have given instead, if only one would do.
	Due string `json:"due,omitempty"`
	// Field is the wrong field of a response, as kmsg names it.
	Field string `json:"field,omitempty"`
	// FormerSymptom is the symptom that earlier releases gave it. Users' files may have that name.
	FormerSymptom string `json:"former_symptom,omitempty"`

	// CodePlace is the function of the server that has crashed or thrown: "Partition.makeLeader".
	CodePlace string `json:"code_place,omitempty"`
	// Logged are the reports of a programming error, by all nodes.
	Logged []Logging `json:"logged,omitempty"`
	// ControllerFault says that the error has made Kafka's active controller resign.
	ControllerFault bool `json:"controller_fault,omitempty"`
	// Overwritten says that other records were acknowledged at the offsets of acknowledged records,
	// and that the final read has not found both.
	Overwritten bool `json:"overwritten,omitempty"`

	// Transaction is the one that broke. The evidence has its requests.
	Transaction *history.TxnID `json:"transaction,omitempty"`
	// Request is the id of the late or unanswered attempt that is blamed for it.
	Request string `json:"request,omitempty"`
	// KnownFlaw is the id of the bug in package kafkabugs whose sign the evidence shows.
	KnownFlaw string `json:"known_flaw,omitempty"`

	// Gateway says that the node 0 of this violation's run is a gateway.
	Gateway bool `json:"gateway,omitempty"`

	// Round is the round of a night in which it happened. Ids of faults and operations are those of
	// that round's folder.
	Round int `json:"round,omitempty"`

	// App is set if a user's application broke its promise.
	App *AppFacts `json:"app,omitempty"`
	// Stop is set if the cluster stopped serving under the load.
	Stop *StopFacts `json:"stop,omitempty"`
	// Deadlock is set if a thread dump has shown one. The violation's time is then that of the
	// node's silence, and Logged has that of the dump.
	Deadlock *DeadlockFacts `json:"deadlock,omitempty"`
	// Sequence is set if the run's search found the violation.
	Sequence *history.SearchFinding `json:"sequence,omitempty"`
}

// Logging says which node logged something, and when.
type Logging struct {
	Node int32 `json:"node"`
	Time int64 `json:"time"` // Unix ns
}

// StopFacts say in words what was seen of a cluster that stopped serving.
type StopFacts struct {
	Works   string   `json:"works"`             // what still did
	Restart string   `json:"restart"`           // whether one helped
	Threads []string `json:"threads,omitempty"` // where those of each node were blocked
	Logged  string   `json:"logged,omitempty"`  // the first new line in the logs; package results reads it
}

// DeadlockFacts say what a deadlocked node may have held up.
type DeadlockFacts struct {
	// Led are its partitions whose ISR was short, as "orders-0".
	Led []string `json:"led,omitempty"`
}

// GivenTwice is the symptom of different records that were acknowledged at one offset, if no fault
// or change of leader has removed the first.
const GivenTwice = "given twice"

// Range is the offsets from First to Last, both included.
type Range struct {
	First int64 `json:"first"`
	Last  int64 `json:"last"`
}

// Producer names records by their sender and their sequences, both ends included.
type Producer struct {
	ID          uint32 `json:"id"`
	Incarnation uint32 `json:"incarnation"`
	FirstSeq    uint64 `json:"first_seq"`
	LastSeq     uint64 `json:"last_seq"`
}

// LogChange is a replica's state when it became the leader, or after it truncated its log.
type LogChange struct {
	Node        int32 `json:"node"`
	Time        int64 `json:"time"` // Unix ns
	LeaderEpoch int32 `json:"leader_epoch"`
	LogEnd      int64 `json:"log_end"`
}

// Totals sum up all violations of a verdict, including those that it does not keep.
type Totals struct {
	Violations int64            `json:"violations"`
	Kinds      map[string]int64 `json:"kinds"` // violations of each kind
	Lost       Lost             `json:"lost,omitzero"`
	// KeepsEachSymptom says that violations were dropped, but one of each kind and symptom is kept.
	KeepsEachSymptom bool `json:"keeps_each_symptom,omitempty"`
}

// Lost sums up the acknowledged records that were lost.
type Lost struct {
	Records    int64    `json:"records"`
	Partitions []string `json:"partitions"` // "orders-0", by topic and number
	From       int64    `json:"from"`       // Unix ns: the first acknowledgement of a lost record
	To         int64    `json:"to"`         // the last one
}

// Subject is the partition ("orders-0") or else the topic concerned; "" if there is none.
func (f Facts) Subject() string {
	if f.Partition == nil {
		return f.Topic
	}
	return fmt.Sprintf("%s-%d", f.Topic, *f.Partition)
}
