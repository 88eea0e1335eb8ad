// Package gotest turns literal exchanges with a faulty server into a Go test that needs only
// franz-go. The bug reports of the probe and of the search call it.
//
//	source, err := gotest.Write(gotest.Test{
//		Name: "fetch-beyond-end", Prefix: "soak-1-",
//		Steps: []*gotest.Step{
//			{Request: create, Response: created, To: gotest.Controller},
//			{Request: fetch, Response: fetched, To: gotest.Leader},
//		},
//		Expect: gotest.Expect{That: gotest.Code, Codes: []int16{kerr.OffsetOutOfRange.Code}},
//	})
//
// The test finds its server in KAFKA_BOOTSTRAP, and fails without it. It is skipped on a server
// that lacks a request's version, or has too few brokers. The package opens no connection, and must
// not decide what is right.
package gotest

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Test is a transcript, and what a correct server does at its end.
type Test struct {
	Name    string    // its letters and digits name the function
	Comment string    // any text
	Prefix  string    // of names; each run replaces it by a fresh one of the same length
	Began   time.Time // times within a year of it move with the test's clock
	Brokers []int32   // the server's broker ids, ascending
	Steps   []*Step
	Expect  Expect
}

// Step has one of Request, Collect, Wait and Nodes.
type Step struct {
	Request  kmsg.Request  // as sent, with its version
	Response kmsg.Response // nil: none came, and the test goes on without one
	To       Route
	Broker   int // for GivenBroker: an index of Test.Brokers
	// Elsewhere sends the request to a broker other than the one that To names.
	Elsewhere bool
	// Held goes on without the response. A later step may Collect it.
	Held bool
	// Lookup leaves the step out, unless a later one takes a value from its response.
	Lookup bool
	// MayFail lets the test go on after an error code, although Response has none.
	MayFail bool
	// Final are error codes that a correct server may give here for good, so they are not retried.
	Final []int16
	// FetchOffset says where the offset of a Fetch comes from. Member ids, generations, producer ids
	// and epochs, topic ids, leader epochs and broker ids are linked unasked.
	FetchOffset *Link

	Collect *Step // an earlier one that is Held
	Wait    time.Duration
	Nodes   NodeAction
}

// Route is the broker that gets a request. The request names the partition, group or transaction.
type Route int

// The routes.
const (
	AnyBroker Route = iota
	GivenBroker
	Controller
	Leader
	GroupCoordinator
	TransactionCoordinator
)

// NodeAction is what the shell command in KAFKA_RESTART must do. It finds it in KAFKA_ACTION.
type NodeAction string

// The actions.
const (
	RestartAll NodeAction = "restart-all"
	KillAll    NodeAction = "kill-and-start-all"
	StopLast   NodeAction = "stop-last"
	KillLast   NodeAction = "kill-last"
	StartLast  NodeAction = "start-last"
)

// Path leads to a value in a message. An element is a field's name, an index, a Key, a BatchAt, or
// Consumed: Path{"Topics", 0, "Partitions", Key{"Partition", 1}, "HighWatermark"}.
type Path []any

// Key chooses the item of a list whose field has a value. The value may be a Link.
type Key struct {
	Field string
	Value any
}

// Consumed follows a partition of a Fetch response. It is the list of records that a consumer
// gets, with the fields Offset, Time, Key, Value and Headers.
type Consumed struct{}

// BatchAt follows a partition of a Fetch response. It is the kmsg.RecordBatch that has an offset.
type BatchAt struct{ Offset int64 }

// Link is a value of an earlier step's response, or a number that differs from it. An expectation
// may also link to the last step.
type Link struct {
	Step *Step
	Path Path
	Plus int64
}

// Expect is about the last step. A request that only reads is repeated for some seconds until it
// holds.
type Expect struct {
	That Subject
	Not  bool // the opposite is expected; for Field, Count and Has
	Path Path // for Field, Count and Has

	// Value is a Link, or a literal: nil, a number, a bool, a string, bytes, a topic id, a struct of
	// kmsg, or a list of those. Bytes equal a string, and null differs from empty.
	Value any
	Codes []int16 // for Code: any of them; 0 is success
}

// Subject is what an expectation looks at.
type Subject int

// The subjects.
const (
	Responds Subject = iota // a readable response comes, and the brokers still answer afterwards
	Survives                // the brokers still answer afterwards, with or without a response
	HeldBack                // no response comes for two seconds, and the connection stays open
	Code                    // the response's first error code
	Field                   // the value at Path
	Count                   // the number of items at Path
	Has                     // the list at Path has the item that Value, a Key, chooses
)
