package hunt

import (
	"cmp"
	"fmt"
	"time"

	"soak/campaign/clusters"
	"soak/history"
	"soak/history/failure"
	"soak/internal/text/english"
	"soak/results"
	"soak/results/listing"
)

// Task is one run of a hunt. It travels as JSON.
type Task struct {
	Part Part   `json:"part"`
	Seed uint64 `json:"seed,omitempty"`
	// Length is that of a search or a night, or the limit of a repeat. A trial of extremes
	// begins no attempt after it.
	Length time.Duration  `json:"length,omitempty"`
	Step   *clusters.Step `json:"step,omitempty"`
	// Avoid leaves out what provokes the known bugs of Kafka.
	Avoid bool `json:"avoid,omitempty"`
	// Quick is the first search of a hunt, which restarts no node.
	Quick bool `json:"quick,omitempty"`
	// Confirm is how long after its Length a search may confirm what it has seen; 0: as usual.
	Confirm time.Duration `json:"confirm,omitempty"`
	// Anew begins a finished sweep again.
	Anew   bool             `json:"anew,omitempty"`
	Repeat *failure.Finding `json:"repeat,omitempty"`
	// Alone repeats a run that a busy machine has left undecided, with no other run beside it.
	Alone bool `json:"alone,omitempty"`
	// Group is the pattern of the suite's tests that both builds get.
	Group string `json:"group,omitempty"`
	// Like is the part whose run a comparison makes.
	Like       Part `json:"like,omitempty"`
	OnBaseline bool `json:"on_baseline,omitempty"`
	// Excerpt has a comparison look for its failure in a short part of the failed run.
	Excerpt bool `json:"excerpt,omitempty"`
	// Reduction is what a reduced run leaves out of the default run.
	Reduction reduction `json:"reduction,omitzero"`

	needs time.Duration // an estimate
	began time.Time
	// repeatedSchedule is that of the run which a comparison repeats.
	repeatedSchedule string
}

// schedule names the load and the faults of the task's run; see failure.Scope.Schedule. It has the
// seed, as a failure may need what only that seed draws.
func (t *Task) schedule() string {
	switch t.kind() {
	case repeatPart:
		if t.Excerpt {
			return excerptPrefix + t.Repeat.Folder + " for " + t.Repeat.Words()
		}
		return t.repeatedSchedule
	case defaultPart, shortPart, reducedPart, clientsPart, upgradePart, oldAgePart, randomPart, pointsPart:
		return fmt.Sprintf("%s, seed %d, avoid %t, %s", t.kind(), t.Seed, t.Avoid, t.Reduction.words())
	default:
		return ""
	}
}

// origin names a run that explores, and its copy on the baseline. It is "" for any other.
func (t *Task) origin() string {
	if t.Repeat != nil || t.surveys() {
		return ""
	}
	return fmt.Sprint(t.kind(), " ", t.Seed)
}

// needsMachine reports whether no other run may be under way beside the task's.
func (t *Task) needsMachine() bool { return t.Alone || t.Group != "" }

// isOfPlanner reports whether the task is a step of its part's campaign, and no second run of one.
func (t *Task) isOfPlanner() bool { return t.Step != nil && !t.Alone && !t.OnBaseline }

// kind is the part whose run the task makes.
func (t *Task) kind() Part { return cmp.Or(t.Like, t.Part) }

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
		return t.Repeat.Words()
	case t.Alone:
		return fmt.Sprintf("seed %d again, alone", t.Seed)
	case t.Part == probePart:
		return "all checks"
	case t.Group != "":
		return t.Group
	case t.Part == reducedPart:
		return t.Reduction.words()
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
		what = t.Repeat.Words()
	}
	if t.OnBaseline {
		return what + " on the baseline"
	}
	if t.Excerpt {
		return what + " in a shorter run"
	}
	return what + " again"
}

// Endings of a task without a verdict.
const (
	// Refused says that the server cannot have this part, at least for now.
	Refused listing.Verdict = "refused"
	// Interrupted says that the hunt has ended first, and nothing was violated.
	Interrupted listing.Verdict = "interrupted"
)

// Outcome is what came of a task. It travels as JSON.
type Outcome struct {
	failure.Observation

	Verdict listing.Verdict `json:"verdict"`
	Why     string          `json:"why,omitempty"` // it has no verdict
	// Trouble says that no part can test this server.
	Trouble  *clusters.Trouble `json:"trouble,omitempty"`
	Starved  bool              `json:"starved,omitempty"`
	CutShort bool              `json:"cut_short,omitempty"` // by the hunt's end
	Blocked  bool              `json:"blocked,omitempty"`   // a failure or a refusal has ended it early
	// Clean says that a repeat has come as far as the run that it follows, and has not shown what it
	// was made for.
	Clean bool `json:"clean,omitempty"`

	// Suite is nil unless the task had a Group.
	Suite *suiteResult `json:"suite,omitempty"`

	// FurtherStalls are those that get no repeat, as other runs have shown them too.
	FurtherStalls []failure.Finding `json:"further_stalls,omitempty"`

	// Situations are checksums of what the run has met. The journal has only the new ones.
	Situations []uint32          `json:"situations,omitempty"`
	Learned    *clusters.Learned `json:"learned,omitempty"`
	// NewLines of the server's code are those that no earlier run has executed.
	NewLines int `json:"new_lines,omitempty"`
	// Clients say which library has worked in which mode.
	Clients []history.ClientResult `json:"clients,omitempty"`
	// Unsafe are the unsafe settings of the user's files. They are not among the findings.
	Unsafe []history.UnsafeSetting `json:"unsafe,omitempty"`

	Version string          `json:"version,omitempty"`
	Subject results.Subject `json:"subject,omitzero"`

	isWhole  bool             // the run came to its end
	minimums map[string]int64 // what the run's coverage needed of each measure
}

func (o *Outcome) isJudged() bool {
	return o.Verdict == listing.Holds || o.Verdict == listing.Violated
}
