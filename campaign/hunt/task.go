package hunt

import (
	"cmp"
	"fmt"
	"time"

	"soak/campaign/servers"
	"soak/history"
	"soak/internal/english"
	"soak/results"
	"soak/results/gate"
	"soak/results/huntreport"
)

// Task is one run of a hunt. It travels as JSON.
type Task struct {
	Part Part   `json:"part"`
	Seed uint64 `json:"seed,omitempty"`
	// Length is that of a search or a night, or the limit of a repeat. A trial of extremes
	// begins no attempt after it.
	Length time.Duration `json:"length,omitempty"`
	Step   *servers.Step `json:"step,omitempty"`
	// Avoid leaves out what provokes the known bugs of Kafka.
	Avoid bool `json:"avoid,omitempty"`
	// Quick is the first search of a hunt, which restarts no node.
	Quick bool `json:"quick,omitempty"`
	// Anew begins a finished sweep again.
	Anew   bool                `json:"anew,omitempty"`
	Repeat *huntreport.Finding `json:"repeat,omitempty"`
	// Alone repeats a run that a busy machine has left undecided, with no other run beside it.
	Alone bool `json:"alone,omitempty"`
	// Like is the part whose run a comparison makes: the probe, the search, the default run or a
	// repeat.
	Like       Part `json:"like,omitempty"`
	OnBaseline bool `json:"on_baseline,omitempty"`

	// beside is a pointer, as released programs may compare tasks.
	beside *[]*huntreport.Finding
	needs  time.Duration // an estimate
	began  time.Time
}

// kind is the part whose run the task makes.
func (t *Task) kind() Part { return cmp.Or(t.Like, t.Part) }

// failuresBeside are the other unsettled failures of the run that a comparison repeats.
func (t *Task) failuresBeside() []*huntreport.Finding {
	if t.beside == nil {
		return nil
	}
	return *t.beside
}

func (t *Task) surveys() bool { return t.Step != nil && t.Step.Survey }

// looksForNews reports whether what the task's run shows may be a failure that nobody has seen.
func (t *Task) looksForNews() bool { return t.Repeat == nil && t.Part != comparePart }

// isTurn reports whether the task counts when the parts take turns.
func (t *Task) isTurn() bool { return !t.surveys() && !t.Quick && !t.Alone }

// Words say what the task tries, as in "seed 3" or "32 values".
func (t *Task) Words() string {
	switch {
	case t.Part == comparePart:
		return t.comparisonWords()
	case t.Repeat != nil:
		return t.Repeat.Name()
	case t.Alone:
		return fmt.Sprintf("seed %d again, alone", t.Seed)
	case t.Part == probePart:
		return "all checks"
	case t.surveys():
		return "survey"
	case t.Step != nil && t.Step.Trial != nil && len(t.Step.Trial.Values) == 1:
		return t.Step.Trial.Values[0].String()
	case t.Step != nil && t.Step.Trial != nil:
		return english.Plural(len(t.Step.Trial.Values), "value")
	case t.Step != nil && t.Step.Points != nil:
		return english.Plural(len(t.Step.Points), "point")
	}
	return fmt.Sprint("seed ", t.Seed)
}

func (t *Task) comparisonWords() string {
	what := "the " + string(t.Like)
	if t.Repeat != nil {
		what = t.Repeat.Name()
	}
	if t.OnBaseline {
		return what + " on the baseline"
	}
	return what + " again"
}

// Endings of a task without a verdict.
const (
	// Refused says that the server cannot have this part, at least for now.
	Refused huntreport.Verdict = "refused"
	// Interrupted says that the hunt has ended first, and nothing was violated.
	Interrupted huntreport.Verdict = "interrupted"
)

// Outcome is what came of a task. It travels as JSON.
type Outcome struct {
	Verdict huntreport.Verdict `json:"verdict"`
	Why     string             `json:"why,omitempty"` // it has no verdict
	// Trouble says that no part can test this server.
	Trouble *servers.Trouble `json:"trouble,omitempty"`
	Folder  string           `json:"folder,omitempty"` // its name; "" if it is not kept
	Took    time.Duration    `json:"took"`

	Findings []huntreport.Finding `json:"findings,omitempty"`
	// Anomalies would be findings, but a busy machine may explain them.
	Anomalies []huntreport.Finding `json:"anomalies,omitempty"`
	// Examples are the keys of the findings for which this run's folder is kept.
	Examples []string `json:"examples,omitempty"`
	// Situations are checksums of what the run has met. The journal has only the new ones.
	Situations []uint32         `json:"situations,omitempty"`
	Learned    *servers.Learned `json:"learned,omitempty"`
	Starved    bool             `json:"starved,omitempty"`
	CutShort   bool             `json:"cut_short,omitempty"` // by the hunt's end
	Blocked    bool             `json:"blocked,omitempty"`   // a failure or a refusal has ended it early

	// Clients say which library has worked in which mode.
	Clients []history.ClientResult `json:"clients,omitempty"`

	// NewLines of the server's code are those that no earlier run has executed.
	NewLines int `json:"new_lines,omitempty"`

	// Of the probe: the checks that worked in all versions, and the wrong results.
	Working []string           `json:"working,omitempty"`
	Wrong   []gate.ProbeResult `json:"wrong,omitempty"`
	// Unsafe are the unsafe settings of the user's files. They are not among the findings.
	Unsafe []history.UnsafeSetting `json:"unsafe,omitempty"`
	// Clean says that a repeat has reached its failure's situation, and not the failure.
	Clean bool `json:"clean,omitempty"`
	// NotOffered is what that failure needs, and the baseline lacks.
	NotOffered string `json:"not_offered,omitempty"`
	// ShownBeside says by key whether that run has shown the other failures that it could judge.
	ShownBeside map[string]bool `json:"shown_beside,omitempty"`
	// LossUnjudged says that a violated run could not tell whether records were lost.
	LossUnjudged bool `json:"loss_unjudged,omitempty"`
	// Of the probe: the versions that each check has passed in, and the checks that could not be
	// made.
	Passed   map[string][]int16 `json:"passed,omitempty"`
	Untested []string           `json:"untested,omitempty"`

	Build    string          `json:"build,omitempty"`
	Settings string          `json:"settings,omitempty"` // a digest of the user's
	Version  string          `json:"version,omitempty"`
	Subject  results.Subject `json:"subject,omitzero"`

	isWhole bool // the run came to its end
}

func (o *Outcome) server() testedServer { return testedServer{o.Build, o.Settings} }

func (o *Outcome) isJudged() bool {
	return o.Verdict == huntreport.Holds || o.Verdict == huntreport.Violated
}
