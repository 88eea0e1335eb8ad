package judge

import "soak/history"

// OfApp is the evidence of a run that tests an application. Such a run has no other checkers, as
// Soak puts no load of its own on the cluster.
var OfApp = &Evidence{Profile: everyRun, Records: []history.PayloadKind{history.KindAppEvent}}

// Kinds of violation of an application's promise.
const (
	KindAppLost      = "record-lost"      // a record is missing in the application's output
	KindAppRepeated  = "record-repeated"  // a record is in the application's output too often
	KindAppReordered = "record-reordered" // the application's output has two records of one key in the wrong order
	KindAppHung      = "app-hung"         // the application gave no output until it was restarted
	KindAppCountLow  = "count-low"        // a key's last count is below the number of its records
	KindAppCountHigh = "count-high"       // a key's last count is above the number of its records
)

// AppFacts lead an application's developer from a violation to its fix. They are those of its first
// record.
type AppFacts struct {
	Token  string    `json:"token"`
	Steps  []AppStep `json:"steps"` // in the order of time
	Reason string    `json:"reason"`
	Remedy string    `json:"remedy"` // "": the evidence suggests none
}

// AppStep is something that happened to that record.
type AppStep struct {
	Time int64  `json:"time"` // Unix ns
	Text string `json:"text"`
}
