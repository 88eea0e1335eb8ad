package night

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"

	"go.yaml.in/yaml/v4"

	"soak/history"
	"soak/internal/input/runfiles"
)

// Outcome of a round.
type Outcome string

// The outcomes. The first three are those of verdict.json.
const (
	Holds        Outcome = "holds"
	Violated     Outcome = "violated"
	Inconclusive Outcome = "inconclusive"
	Unjudged     Outcome = "unjudged" // it has no verdict, or the harness failed
)

// Round is what stays of a round when its folder is pruned.
type Round struct {
	Number  int     `json:"number"`           // from 1
	Folder  string  `json:"folder,omitempty"` // within the night's folder, with slashes
	Start   int64   `json:"start,omitempty"`  // Unix ns
	End     int64   `json:"end,omitempty"`
	Outcome Outcome `json:"outcome"`
	Why     string  `json:"why,omitempty"` // it does not hold

	Held []string `json:"held,omitempty"` // ids of checkers
	Open []string `json:"open,omitempty"` // those that lack evidence
	// Broken are the violated checkers, and Noted the others that have excuses or differences.
	Broken []Verdict `json:"broken,omitempty"`
	Noted  []Verdict `json:"noted,omitempty"`

	// What the round went without, as in verdict.json.
	Gaps       []history.Gap `json:"gaps,omitempty"`
	NotOffered []string      `json:"not_offered,omitempty"`
	Avoided    []string      `json:"avoided,omitempty"`
	// AvoidedBugs are as in run.json.
	AvoidedBugs []string `json:"avoided_bugs,omitempty"`

	Faults map[string]int `json:"faults,omitempty"` // confirmed ones, by kind
	// LatePairs are the pairs of late message and transition that it had, each once.
	LatePairs []string `json:"late_pairs,omitempty"`
	Workloads []string `json:"workloads,omitempty"`

	Measured
}

// Verdict is a checker's part of verdict.json. It keeps one violation of each kind and symptom.
type Verdict struct {
	Checker     string            `json:"checker"`
	Outcome     Outcome           `json:"outcome"`
	Violations  []json.RawMessage `json:"violations,omitempty"`
	Totals      json.RawMessage   `json:"totals,omitempty"`
	Excused     []json.RawMessage `json:"excused,omitempty"`
	Differences []string          `json:"differences,omitempty"`
	Missing     []string          `json:"missing,omitempty"`
}

// IsJudged reports whether no evidence is missing. A user may accept a violation, but not that.
func (r *Round) IsJudged() bool {
	return r.Outcome == Holds || (r.Outcome == Violated && len(r.Open) == 0)
}

// RoundOf sums up the folder of a finished round, which lies directly in the night's folder.
// Otherwise the caller corrects Folder. What cannot be read makes the round Unjudged, unless it is
// violated. A round that has no folder is written by hand: Round{Number, Outcome: Unjudged, Why}.
func RoundOf(dir string, number int, spared int32) Round {
	r := Round{Number: number, Folder: filepath.Base(dir), Outcome: Unjudged}
	if err := errors.Join(r.readVerdict(dir), r.readRun(dir, spared)); err != nil && r.Outcome != Violated {
		r.Outcome, r.Why = Unjudged, err.Error()
	}
	return r
}

func (r *Round) readVerdict(dir string) error {
	text, err := runfiles.Read(filepath.Join(dir, "verdict.json"))
	if errors.Is(err, fs.ErrNotExist) {
		return errors.New("it has no verdict")
	}
	var report struct {
		Outcome      Outcome
		Sentence     string
		HarnessError string `json:"harness_error"`
		Gaps         []history.Gap
		Verdicts     []Verdict
		NotOffered   []string `json:"not_offered"`
		Avoided      []string
	}
	if err == nil {
		err = json.Unmarshal(text, &report)
	}
	if err != nil {
		return fmt.Errorf("reading its verdict: %w", err)
	}
	if r.Outcome = report.Outcome; r.Outcome != Holds {
		r.Why = report.Sentence
	}
	r.NotOffered, r.Avoided = report.NotOffered, report.Avoided
	for _, v := range report.Verdicts {
		if v.Outcome != Violated && len(v.Excused)+len(v.Differences) > 0 {
			r.Noted = append(r.Noted, v)
		}
		switch v.Outcome {
		case Holds:
			r.Held = append(r.Held, v.Checker)
		case Violated:
			v.Violations = firstOfEach(v.Violations)
			r.Broken = append(r.Broken, v)
			if len(v.Missing) > 0 {
				r.Open = append(r.Open, v.Checker)
			}
		case Inconclusive:
			r.Open = append(r.Open, v.Checker)
		}
	}
	r.Gaps = report.Gaps
	if r.Outcome == Inconclusive && len(r.Open) == 0 && len(r.Held) > 0 { // its gaps become the night's
		r.Outcome, r.Why = Holds, ""
	}
	if report.HarnessError != "" {
		return errors.New("the harness failed: " + report.HarnessError)
	}
	return nil
}

func firstOfEach(violations []json.RawMessage) []json.RawMessage {
	type sort struct {
		Kind  string
		Facts struct{ Symptom string }
	}
	seen := map[sort]bool{}
	return slices.DeleteFunc(violations, func(text json.RawMessage) bool {
		var s sort
		again := json.Unmarshal(text, &s) == nil && seen[s]
		seen[s] = true
		return again
	})
}

func (r *Round) readRun(dir string, spared int32) error {
	run, err := history.ReadRun(dir)
	if err != nil {
		return err
	}
	r.AvoidedBugs = run.AvoidedBugs
	for _, p := range run.Phases {
		if r.End = max(r.End, p.Start, p.End); r.Start == 0 {
			r.Start = p.Start
		}
	}
	var scenario struct{ Workloads map[string]any }
	if err := yaml.Unmarshal([]byte(run.ScenarioYAML), &scenario); err != nil {
		return fmt.Errorf("reading its scenario: %w", err)
	}
	r.Workloads = slices.Sorted(maps.Keys(scenario.Workloads))
	return r.measure(dir, run, spared)
}
