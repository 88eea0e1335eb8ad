package judge

import (
	"fmt"
	"slices"
	"strings"

	"soak/history"
	"soak/history/traffic"
)

// Outcome of a checker, and of a whole run.
type Outcome int

const (
	// Inconclusive is the zero value: the evidence does not suffice, and the reason names what is missing.
	Inconclusive Outcome = iota
	Holds
	Violated
	// NotApplicable is shown as "not judged": the checker could not have failed in this run.
	NotApplicable
)

// outcomes are their names in JSON.
var outcomes = []string{Inconclusive: "inconclusive", Holds: "holds", Violated: "violated", NotApplicable: "not-applicable"}

// String is the outcome as people see it: "HOLDS", "NOT JUDGED".
func (o Outcome) String() string {
	if o < 0 || int(o) >= len(outcomes) {
		o = Inconclusive
	}
	if o == NotApplicable {
		return "NOT JUDGED"
	}
	return strings.ToUpper(outcomes[o])
}

// MarshalText is the outcome in JSON.
func (o Outcome) MarshalText() ([]byte, error) {
	if o < 0 || int(o) >= len(outcomes) {
		return nil, fmt.Errorf("no outcome has the number %d", int(o))
	}
	return []byte(outcomes[o]), nil
}

// UnmarshalText reads what MarshalText wrote.
func (o *Outcome) UnmarshalText(text []byte) error {
	i := slices.Index(outcomes, string(text))
	if i < 0 {
		return fmt.Errorf("no outcome is called %q", text)
	}
	*o = Outcome(i)
	return nil
}

// Violation is one thing that must not have happened.
type Violation struct {
	Kind       string   `json:"kind"`                 // for example "foreign-proposer"
	Sentence   string   `json:"sentence"`             // in plain words, without its time
	Time       int64    `json:"time"`                 // Unix ns, 0 if it has no instant
	Nodes      []int32  `json:"nodes,omitempty"`      // the nodes that did it, or where it was seen
	Faults     []int    `json:"faults,omitempty"`     // ids of the faults that were active
	Place      string   `json:"place,omitempty"`      // the kind of the last active fault, or the phase; set in a report
	Operations []string `json:"operations,omitempty"` // ids of the client operations concerned
	Evidence   []string `json:"evidence,omitempty"`   // events and operations as JSON lines, as few as needed
	Facts      Facts    `json:"facts,omitzero"`
}

// Measure is a count. Reports show it as seen/needed. Needed is 0 if there is no minimum.
type Measure struct {
	Name   string `json:"name"`
	Seen   int64  `json:"seen"`
	Needed int64  `json:"needed,omitempty"`
	Unit   string `json:"unit,omitempty"`
}

// Label is the name as people read it. The stored names stay, as comparisons match by them.
func (m Measure) Label() string {
	return strings.NewReplacer("raft leader changes", "controller changes", "raft leader", "active controller").Replace(m.Name)
}

// Verdict is the result of one checker.
type Verdict struct {
	Checker     string      `json:"checker"`
	Outcome     Outcome     `json:"outcome"`
	Reason      string      `json:"reason"`       // one sentence
	Checked     int64       `json:"checked"`      // how many things were checked
	CheckedWhat string      `json:"checked_what"` // what they are: "proposals"
	Violations  []Violation `json:"violations,omitempty"`
	Totals      Totals      `json:"totals,omitzero"`
	// Excused are the anomalies that the checker found, and that are no violations.
	Excused []Excused `json:"excused,omitempty"`
	// Differences from Kafka that do no harm. The guarantee was judged all the same.
	Differences []string `json:"differences,omitempty"`

	// Missing lists what the checker lacks. An inconclusive one that lacks one thing has it in Reason.
	Missing []string `json:"missing,omitempty"`
	// Situations, of coverage, tell how each situation of the scenario came about.
	Situations []string  `json:"situations,omitempty"`
	Measures   []Measure `json:"measures,omitempty"`
	Lacks      []string  `json:"lacks,omitempty"` // of coverage: why an injected bug could not show, in a few words
	// Pairs, of coverage, are the states and requests that have met an ordinary event.
	Pairs []string `json:"pairs,omitempty"`
	// Requests, of responses, count what the load has sent, in the order of keys and versions.
	Requests []traffic.Count `json:"requests,omitempty"`
	// Clients, of real-clients, say which library has worked in which mode.
	Clients []history.ClientResult `json:"clients,omitempty"`
}

// Checker judges one property. The feeding methods are called from one goroutine. Records of one
// kind come in the order of their file, but kinds may be mixed in any way. A checker may keep the
// pointers, but must not change the records.
type Checker interface {
	ID() string
	Event(*history.Event)
	Operation(*history.Operation)
	Fault(*history.Fault)
	// Violations are those found so far, in the order found. The call is cheap if nothing was found
	// since the last one.
	Violations() []Violation
	// Finish judges. It is called once, after the last record.
	Finish() Verdict
}

// Metered is a Checker that also needs the measurements of each second.
type Metered interface {
	Metric(*history.Metric)
}

// Info describes a checker for lists.
type Info struct {
	ID   string
	What string // its guarantee, in one sentence
	Live bool   // can judge during a run
	// Short is the guarantee as a label. It has at most 42 characters, to fit on a phone.
	Short string
	// Family is the same for checkers that see one defect from several sides: "records",
	// "leadership". For all others it is the ID.
	Family string
}

// Pictures are files that show a violation, by file name.
type Pictures map[string][]byte

// Unkept is the number of violations that were counted but not kept in the verdict.
func (v *Verdict) Unkept() int64 {
	for _, m := range v.Measures {
		if m.Name == measureViolations {
			return max(0, m.Seen-int64(len(v.Violations)))
		}
	}
	return 0
}
