// Package search looks for bugs that nobody has described. It generates sequences of requests from
// kmsg's schemas, sends each to two servers, and compares the responses. Package run calls it.
//
//	o := search.Options{Server: mine, Second: reference, Replicas: 3, For: time.Minute}
//	report, err := search.Run(ctx, o)
//
// # The way of a sequence
//
//  1. The second server plays first. The generator draws each step from what a client would know
//     by then (world): a move chooses objects, and roles fill the fields of the version (schema).
//     Reads follow each change.
//  2. A step has symbols instead of ids, epochs and offsets, so it plays on any server. A response
//     becomes a view, in which such values are replaced by what they mean.
//  3. The server under test plays the same steps. It repeats a read until the views agree, or until
//     a lag must have ended. After a restart, it is also compared with itself.
//  4. The table lawful says what a correct server may do differently. For the rest, package
//     clientharm says what clients do (consequence.go).
//  5. A difference that harms them is repeated on fresh objects, shrunk, and confirmed twice with
//     patience (inquire.go). Findings of one defect are joined (symptoms.go).
//  6. One that does not come again is a finding if the server's own responses prove it. Otherwise
//     it is kept as unconfirmed (unrepeated.go).
//
// A play whose request fails has the service checked (service.go). If that has stopped, the search
// reports only the stop, looks for its cause on new nodes, and goes on without it (stopped.go).
//
// Sequences with groups of KIP-848, share groups or ACLs are ruled: package protocolrules judges
// them, so they need no second server (ruled.go).
//
// The suite of `soak gate` plays fixed sequences instead: the corpus (corpus.go, tests.go,
// batch.go).
//
// It must not predict any other response: the second server is its only model.
package search

import (
	"errors"
	"time"

	"soak/history"
	"soak/history/failure"
	"soak/internal/kafka/clientharm"
)

// ErrUnsearchable is for a server that does not say what it offers, or where its brokers are.
var ErrUnsearchable = errors.New("it cannot be searched")

// Options say what to search, and for how long.
type Options struct {
	Server Cluster // under test
	Second Cluster // what it is compared with; it has as many brokers

	Replicas int  // that each topic gets
	Restarts bool // the server keeps its data when it is stopped or killed, so these are steps
	// Outages also makes it a step that one broker is down. It is the last of Server.Brokers and of
	// Second.Brokers, and both must serve without it.
	Outages bool
	// SharedStorage: any broker may serve any partition, whatever its replicas are.
	SharedStorage bool
	// Exact makes a difference a violation even if it harms no client.
	Exact bool
	// Releases of Kafka limit the versions that are sent to their own. "" among them is no limit.
	Releases []string
	// Avoid leaves out what triggers these known bugs of Kafka, such as "KAFKA-16310".
	Avoid []string
	// Without are features that the server is known to lack: "idempotence", "groups", "transactions".
	Without []string
	// NoCommitMetadata makes it harmless that OffsetFetch lacks the metadata of a commit.
	NoCommitMetadata bool

	Seed      uint64
	For       time.Duration // after this time no sequence begins; 0: no limit
	Sequences int           // at most; 0: no limit
	FailFast  bool          // end at the first harmful finding, and do not shrink it
	// Steps replaces the search by this one sequence, as in Finding.Steps.
	Steps []string
	// Tests replaces the search by these tests of the Corpus.
	Tests []string
	// OldSymptoms has what a baseline has shown in these tests, as the function of that name writes
	// it.
	OldSymptoms []string
	// Finding is the signature that Steps test. Other differences before their last step are passed
	// over then.
	Finding string
	// Shrink is how long a finding of Steps is shrunk.
	Shrink time.Duration
	// Confirm is how long after For a search that has a finding still confirms others; 0: 30 s.
	Confirm time.Duration

	Progress func(Progress) // about once a second; may be nil
	Found    func(Finding)  // for each finding, once it is shrunk; may be nil
}

// Progress says how far a search has come.
type Progress struct {
	Sequences, Requests int
	Harmful, Harmless   int           // findings
	Doing               string        // such as "restarting the nodes"; "": sending sequences
	Added               time.Duration // to Options.For, as the cluster has stopped serving
}

// Harm is the kind of a difference.
type Harm string

// The kinds. Their order decides among findings with the same consequence.
const (
	// StoppedServing is a cluster that has stopped for good, wholly or in one function.
	StoppedServing Harm = "stopped-serving"

	Crash      Harm = "crash"       // a node ends
	Forgotten  Harm = "forgotten"   // the server's own responses differ before and after a restart
	Unanswered Harm = "unanswered"  // no response, a closed connection, or unreadable bytes
	Refused    Harm = "refused"     // it refuses a valid request
	Unguarded  Harm = "unguarded"   // it accepts what it must refuse
	WrongValue Harm = "wrong-value" // a field of a successful response is wrong
	WrongError Harm = "wrong-error" // its error code makes clients do the wrong thing
	Harmless   Harm = "harmless"    // no violation
)

// Finding is a difference between the two servers, with the steps that have shown it.
type Finding struct {
	Harm     Harm
	Request  string  // kmsg's name of the request whose response differs; "" for some crashes
	Field    string  // as "Topics.Partitions.Offset"; "" if there was no response
	Versions []int16 // of the request, in which it was seen
	// Signature is the same for the same difference, with any seed. It has no spaces.
	Signature string
	Sentence  string // one line for people
	Seen      int    // in how many sequences
	ByRule    bool   // it breaks a rule of the protocol, whatever a second server does
	Starved   bool   // it depends on a wait, and a node or Soak lacked a processor when it was repeated
	// Unconfirmed says that it did not repeat, and that the responses alone do not prove it.
	Unconfirmed bool

	Impact      clientharm.Harm
	Consequence string   // what clients do; of a Harmless one, the reason why it is so
	Also        []string // the sentences of the defect's other symptoms
	Details     []string // what else is known of a stop, a sentence each
	Aliases     []string // the kinds and signatures of those, as "wrong-value:Fetch.HighWatermark"

	Facts failure.Facts // for lists of failures

	Steps       []string // the shrunk sequence, a line for each step
	Sent        []string // the same with literal values
	Minimal     bool     // no step can go
	Got, Wanted string   // the last step's responses: of the server, and of the second one
	GoTest      string   // that sends the steps; "" if none could be written

	defectKey string
	onlyOlder bool // current clients send a version without the difference
	outdated  bool // so do all supported releases of the Java client and librdkafka
}

// Tally counts the requests of one kind and version that the server advertises.
type Tally = history.SearchTally

// Report is the result of a search.
type Report struct {
	Sequences, Requests, Restarts int
	Unrepeated                    int       // differences that did not come again on fresh objects
	Open                          int       // differences or given steps that were left undecided
	Situations, NewInLastMinute   int       // pairs of a choice and its response that the server has shown
	SituationSums                 []byte    // see history.Search
	Findings                      []Finding // the worst first
	UnconfirmedHangs              []string  // sentences of requests without a response, which there was no time to repeat
	Tallies                       []Tally
	Tries                         []failure.Try // of Options.Tests
	Notes                         []string
}
