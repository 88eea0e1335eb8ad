package history

import (
	"fmt"
	"time"

	"soak/history/failure"
)

// Search is what came of a run's search: generated sequences of requests, which went to fresh nodes
// and to a second server.
type Search struct {
	// Alone says that the run had no load and no faults.
	Alone bool `json:"alone,omitempty"`
	// Given says that the scenario gave the steps, so nothing was generated.
	Given bool `json:"given,omitempty"`
	// Against names the second server: "the reference broker", "Kafka 4.4.0".
	Against string `json:"against"`
	// Lenient says why the second server is no standard; "" if it is one. A difference is then a
	// violation only if its steps also differ from the reference broker.
	Lenient Leniency `json:"lenient,omitempty"`

	// Start and End are Unix ns on the runner's clock. End is 0 if the runner ended before.
	Start int64 `json:"start,omitempty"`
	End   int64 `json:"end,omitempty"`
	// Cut says why the search did not begin, or did not come to its end.
	Cut string `json:"cut,omitempty"`

	Sequences  int `json:"sequences"`
	Requests   int `json:"requests"`
	Restarts   int `json:"restarts,omitempty"`
	Unrepeated int `json:"unrepeated,omitempty"` // differences that did not come again on fresh objects
	Open       int `json:"open,omitempty"`       // sequences that were left undecided
	Unkept     int `json:"unkept,omitempty"`     // findings beyond those that are kept

	// Situations counts the pairs of a generator's choice and its response that the server has shown.
	// NewSituations are those that it first showed in the search's last minute.
	Situations    int `json:"situations,omitempty"`
	NewSituations int `json:"new_situations,omitempty"`
	// SituationSums has a checksum of four bytes for each, so that a hunt can tell the new ones.
	SituationSums []byte `json:"situation_sums,omitempty"`

	// UnconfirmedData are the unconfirmed findings of 0.9.0 and earlier, which kept only a sentence.
	UnconfirmedData []string `json:"unconfirmed_data,omitempty"`
	// UnconfirmedHangs are requests without a response, which the search had no time to repeat.
	UnconfirmedHangs []string `json:"unconfirmed_hangs,omitempty"`

	Findings []SearchFinding `json:"findings,omitempty"` // the worst first
	Tallies  []SearchTally   `json:"tallies,omitempty"`
	// Tries has one for each test of the suite that the scenario names.
	Tries []failure.Try `json:"tries,omitempty"`
	// Probe is nil unless these tests are checks of the probe. It has each version that was judged.
	Probe *failure.Observation `json:"probe,omitempty"`

	// Extremes is nil unless the search has tried extreme settings instead of sequences. It then had
	// no second server, and the steps of its findings are settings.
	Extremes *ExtremesTrial `json:"extremes,omitempty"`
}

// Novelty says how much was new in the last minute. It is "" for a search of under two minutes,
// in which nearly all is.
func (s *Search) Novelty() string {
	if s.Situations == 0 || s.Given || time.Duration(s.End-s.Start) < 2*time.Minute {
		return ""
	}
	return fmt.Sprintf("%d of its %d situations were new in the last minute", s.NewSituations, s.Situations)
}

// Leniency is a reason why a difference from the second server need not be a defect.
type Leniency string

// The reasons.
const (
	AnotherBuild  Leniency = "another-build"  // the second server is the user's, too
	OtherSettings Leniency = "other-settings" // it lacks the user's settings
)

// SearchFinding is a difference between the two servers, with the steps that have shown it.
type SearchFinding struct {
	Harm      string  `json:"harm"` // a kind of the checker sequences, or "harmless"
	Request   string  `json:"request,omitempty"`
	Field     string  `json:"field,omitempty"`
	Versions  []int16 `json:"versions,omitempty"`
	Signature string  `json:"signature"` // the same with any seed
	Sentence  string  `json:"sentence"`
	Why       string  `json:"why,omitempty"` // it is harmless
	Seen      int     `json:"seen"`          // in how many sequences

	// Impact is the harm to clients: "data", "crash", "hang", "failure", "unknown" or "none". It is ""
	// in older runs.
	Impact string `json:"impact,omitempty"`
	// Consequence says what a client does: "a Java consumer skips to the end of the partition".
	Consequence string `json:"consequence,omitempty"`
	// Also are the sentences of the defect's other symptoms. Aliases are the failure names that those
	// would have alone.
	Also    []string `json:"also,omitempty"`
	Aliases []string `json:"aliases,omitempty"`

	// Facts are what lists of failures need. Older runs lack them.
	Facts failure.Facts `json:"facts,omitzero"`

	// Details are what else is known of a stop of service, a sentence each.
	Details []string `json:"details,omitempty"`

	// Starved says that it depends on a wait, and that a node or Soak lacked a processor.
	Starved bool `json:"starved,omitempty"`
	// Unconfirmed says that it did not repeat, and that the responses alone do not prove it.
	Unconfirmed bool `json:"unconfirmed,omitempty"`
	// Change says that it is only listed: see Search.Lenient.
	Change bool `json:"change,omitempty"`

	Steps   []string `json:"steps,omitempty"`
	Sent    []string `json:"sent,omitempty"`    // the steps with literal values
	Minimal bool     `json:"minimal,omitempty"` // no step can go
	Got     string   `json:"got,omitempty"`     // the response to the last step
	Wanted  string   `json:"wanted,omitempty"`  // that of the second server
	File    string   `json:"file,omitempty"`    // of the run's folder: a scenario with these steps
	Test    string   `json:"test,omitempty"`    // of the run's folder: a Go test with these steps
}

// Harmless reports whether clients cope with the difference.
func (f *SearchFinding) Harmless() bool { return f.Harm == "harmless" }

// Violates reports whether the finding fails its run.
func (f *SearchFinding) Violates() bool { return !f.Harmless() && !f.Change && !f.Undecided() }

// Undecided reports whether the finding would fail its run, if Soak could tell that it is real.
func (f *SearchFinding) Undecided() bool {
	return !f.Harmless() && !f.Change && (f.Starved || f.Unconfirmed)
}

// SearchTally counts the search's requests of one kind and version that the server advertises.
type SearchTally struct {
	Request    string `json:"request"`
	Version    int16  `json:"version"`
	Sent       int    `json:"sent,omitempty"`
	Succeeded  int    `json:"succeeded,omitempty"`
	Refused    int    `json:"refused,omitempty"`
	Unanswered int    `json:"unanswered,omitempty"`
	Compared   int    `json:"compared,omitempty"` // responses that were judged
	Why        string `json:"why,omitempty"`      // it is never sent, if there is a standing reason
}

// OnlySearches reports whether the run had a search, and neither load nor faults.
func (r *Run) OnlySearches() bool { return r.Search != nil && r.Search.Alone }
