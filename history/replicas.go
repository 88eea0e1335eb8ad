package history

import "fmt"

// KindReplicas is the kind of operation of the workload replicas.
const KindReplicas PayloadKind = "replicas"

// SingleReplicaTopic ends the name of that workload's topic. It never holds a record.
const SingleReplicaTopic = "replicas.single"

// ReplicasOp is what one node says about its own replicas. It has either Ends, or the other fields.
type ReplicasOp struct {
	Ends []LogEnd       `json:"ends,omitempty"`
	Led  []LedPartition `json:"led,omitempty"`
	// Unled are the partitions without a leader whose only replica is on this node.
	Unled []TopicPartition `json:"unled,omitempty"`
}

// LogEnd is the log end offset of a leader or a follower.
type LogEnd struct {
	TopicPartition
	End int64 `json:"end"`
}

// LedPartition is a partition as its leader describes it.
type LedPartition struct {
	TopicPartition
	LeaderEpoch int32   `json:"leader_epoch"`
	High        int64   `json:"high"` // the high watermark, read before the ISR; 0 if it is unknown
	ISR         []int32 `json:"isr"`
}

// PayloadKind implements Payload.
func (*ReplicasOp) PayloadKind() PayloadKind { return KindReplicas }

// Validate implements Payload.
func (*ReplicasOp) Validate() error { return nil }

// Describe implements Payload.
func (r *ReplicasOp) Describe(*Operation) (asked, answered string) {
	if len(r.Ends) > 0 {
		return "asks a node where its logs end", fmt.Sprintf("it tells that for %d", len(r.Ends))
	}
	return "asks a node which partitions it leads", fmt.Sprintf("it leads %d", len(r.Led))
}

// Class implements Payload.
func (*ReplicasOp) Class(*Operation) string { return "" }
