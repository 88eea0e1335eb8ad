// Package record is what the workload ends writes into a history.
package record

import (
	"fmt"

	"soak/history"
)

// KindEnd is the kind of EndOp.
const KindEnd history.PayloadKind = "end-offset"

// EndOp asks a partition's leader for the offset behind its last record.
type EndOp struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Epoch     int32  `json:"epoch"`           // a leader of another epoch refuses the request
	Final     bool   `json:"final,omitempty"` // asked after the last write
	End       int64  `json:"end"`
}

// PayloadKind implements history.Payload.
func (*EndOp) PayloadKind() history.PayloadKind { return KindEnd }

// Validate implements history.Payload.
func (e *EndOp) Validate() error {
	if e.Partition < 0 {
		return fmt.Errorf("partition %d", e.Partition)
	}
	return nil
}

// Describe implements history.Payload.
func (e *EndOp) Describe(*history.Operation) (asked, answered string) {
	return fmt.Sprintf("asks where %s-%d ends", e.Topic, e.Partition), fmt.Sprintf("at offset %d", e.End)
}

// Class implements history.Payload.
func (*EndOp) Class(*history.Operation) string { return "requests for end offsets" }
