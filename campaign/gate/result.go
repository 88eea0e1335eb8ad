package gate

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"soak/checkers"
	"soak/history"
	"soak/history/failure"
	"soak/internal/input/shard"
	"soak/results/known"
	"soak/results/listing"
	"soak/results/measure"
	"soak/results/narrate"
	"soak/results/observe"
)

// Format of gate.json.
const Format = 1

// Outcomes of attempts and repetitions, beside the words of verdicts.
const (
	Holds        = "holds"
	Violated     = "violated"
	KnownFailure = "known-failure" // violated, by known failures alone
	Crossed      = "threshold"     // a threshold was crossed
	NoData       = "no-data"       // a threshold's measure was not measured
	Inconclusive = "inconclusive"
	Harness      = "harness-failed"
	NotRun       = "not-run" // no time was left, or the gate was interrupted
)

// Exit codes, as those of every command.
const (
	exitHolds        = 0
	exitViolated     = 1
	exitInconclusive = 3
	exitHarness      = 4
)

// Result is what came of a gate: gate.json.
type Result struct {
	Format      int          `json:"format"`
	Name        string       `json:"name"`
	File        string       `json:"file"`
	Version     string       `json:"version,omitempty"`
	Started     time.Time    `json:"started"`
	Ended       time.Time    `json:"ended"`
	Exit        int          `json:"exit"`
	Outcome     string       `json:"outcome"`
	Sentence    string       `json:"sentence"`
	Interrupted string       `json:"interrupted,omitempty"` // the signal that ended it early
	Repetitions []Repetition `json:"repetitions"`
	Known       []KnownUse   `json:"known_failures,omitempty"`

	Build       string       `json:"label,omitempty"` // Plan.Label
	Part        string       `json:"part,omitempty"`  // says that only some repetitions were asked for
	Baseline    string       `json:"baseline,omitempty"`
	Comparisons []Comparison `json:"comparisons,omitempty"` // with the baseline
	Missing     string       `json:"missing,omitempty"`     // the shards that a merged gate lacks
	LeftOut     []string     `json:"left_out,omitempty"`    // Plan.LeftOut

	manifest shard.Manifest // of a shard
}

// KnownUse is a known failure and how many runs showed it.
type KnownUse struct {
	known.Entry
	Runs int `json:"runs"`
}

// Repetition is one of the runs that the file asks for, with every attempt at it.
type Repetition struct {
	Scenario string    `json:"scenario"`
	Driver   string    `json:"driver"`
	Bugs     []string  `json:"bugs,omitempty"`
	Server   string    `json:"server,omitempty"` // "": the reference broker
	Number   int       `json:"number"`           // from 1, of its scenario and driver
	Of       int       `json:"of"`
	Outcome  string    `json:"outcome"`
	Why      string    `json:"why"`
	Attempts []Attempt `json:"attempts,omitempty"`

	Client         history.Library `json:"client,omitempty"` // "": the gate file chose none
	ClientProtocol string          `json:"client_protocol,omitempty"`

	Entry int `json:"entry,omitempty"` // its position in the file's scenarios, from 1
}

// Name is the scenario, with the server and the client that the gate file chose.
func (r *Repetition) Name() string {
	name := r.Scenario
	if r.Server != "" {
		name += " of " + r.Server
	}
	if r.Client != "" {
		name += " (" + string(r.Client) + ")"
	}
	if r.ClientProtocol != "" {
		name += " (protocol of " + r.ClientProtocol + ")"
	}
	return name
}

// Words name a repetition.
func (r *Repetition) Words() string {
	words := r.Name() + " on " + r.Driver
	if len(r.Bugs) > 0 {
		words += " with " + strings.Join(r.Bugs, ", ")
	}
	return fmt.Sprintf("%s, repetition %d of %d", words, r.Number, r.Of)
}

// row is one attempt in a table, or a repetition without any.
type row struct {
	*Repetition
	Attempt *Attempt // nil: none was made
	Outcome string
	Why     string
	again   bool // another attempt followed
}

// Shown is the row's outcome in words.
func (x row) Shown() string {
	if x.again {
		return x.Outcome + ", tried again"
	}
	return x.Outcome
}

// rows are those of all tables: the last attempt of a repetition speaks for it.
func (r *Result) rows() []row {
	var out []row
	for i := range r.Repetitions {
		rep := &r.Repetitions[i]
		last := row{Repetition: rep, Outcome: rep.Outcome, Why: rep.Why}
		for k := range rep.Attempts {
			last.Attempt = &rep.Attempts[k]
			if k < len(rep.Attempts)-1 {
				out = append(out, row{Repetition: rep, Attempt: last.Attempt, Outcome: last.Attempt.Outcome, Why: last.Attempt.Why, again: true})
			}
		}
		out = append(out, last)
	}
	return out
}

// Attempt is one run.
type Attempt struct {
	Folder     string             `json:"folder,omitempty"`
	Run        string             `json:"run,omitempty"`
	Seed       uint64             `json:"seed,string"`
	Seconds    float64            `json:"seconds"`
	Outcome    string             `json:"outcome"`
	Why        string             `json:"why"`
	Retried    bool               `json:"retried,omitempty"` // another attempt followed, and this one does not count
	Failures   []FailureUse       `json:"failures,omitempty"`
	Gaps       []GapUse           `json:"gaps,omitempty"`
	Findings   []FindingUse       `json:"findings,omitempty"`
	Thresholds []ThresholdUse     `json:"thresholds,omitempty"`
	Measures   map[string]float64 `json:"measures,omitempty"` // those that are known
	LeftOut    string             `json:"left_out,omitempty"` // as in its verdict
	Excused    []checkers.Excuse  `json:"excused,omitempty"`  // those that its verdict has used
	Cases      []string           `json:"cases,omitempty"`    // what those have covered, as plurals
	Untested   []string           `json:"untested,omitempty"` // parts of the user's cluster that the run lacked

	// Rules and Assumed are about the user's files of settings, as in the run's description.
	Rules   history.RuleOutcomes `json:"rules,omitempty"`
	Assumed []string             `json:"assumed,omitempty"`

	// Unaccepted are the findings that fail the attempt, so that soak accept needs no run folder.
	Unaccepted []failure.Finding `json:"unaccepted,omitempty"`

	run    *history.Run
	report *checkers.Report
	seen   failure.Observation
	short  string // what the gate file asks for, and the run's own coverage does not
}

// FindingUse is a finding of an attempt.
type FindingUse struct {
	Signature string `json:"signature"`
	Checker   string `json:"checker"`
	Count     int64  `json:"count"`
	Sentence  string `json:"sentence"`
	Known     string `json:"known,omitempty"` // who answers for it
}

// ThresholdUse is a threshold and what an attempt measured.
type ThresholdUse struct {
	Measure   string   `json:"measure"`
	Threshold string   `json:"threshold"`
	Value     *float64 `json:"value"` // null: not measured
	Outcome   string   `json:"outcome"`
	Words     string   `json:"words"`
	When      string   `json:"when,omitempty"` // it was first crossed, if its measure has times
}

// Done is what the caller hands back of a run.
type Done struct {
	Folder   string
	Seed     uint64
	Took     time.Duration
	Run      *history.Run
	Report   *checkers.Report // nil: there is none
	Measures *measure.Measures
	Trouble  string // why there is no report, or why it cannot be measured
	Refusal  string // why the nodes did not start; it says more than their crash
}

// assess judges one attempt.
func (p *Plan) assess(e *Entry, d Done, now time.Time) Attempt {
	a := Attempt{Folder: d.Folder, Seed: d.Seed, Seconds: d.Took.Seconds(), run: d.Run, report: d.Report}
	if d.Run != nil {
		a.Run, a.Untested = d.Run.ID, untestedParts(d.Run)
	}
	if d.Run != nil && d.Run.Server != nil {
		a.Rules, a.Assumed = d.Run.Server.Rules, d.Run.Server.Assumed
	}
	if d.Report == nil {
		a.Outcome, a.Why = Harness, d.Trouble
		if a.Why == "" {
			a.Why = "the run has no verdict"
		}
		return a
	}
	a.LeftOut, a.Excused = d.Report.LeftOut, narrate.Excuses(d.Report)
	a.Cases = narrate.ExcusedCases(d.Report)
	a.seen = observe.Run(d.Folder, d.Run, d.Report)
	a.recordAcceptance(&p.Known, e.Scenario, now)
	openGaps := p.Known.OpenGaps(a.seen.Gaps, e.Scenario, now)
	a.Outcome, a.Why = a.verdict(openGaps)
	if d.Trouble != "" && a.Outcome != Violated {
		a.Outcome, a.Why = Harness, d.Trouble // a run whose records cannot be read has not passed
	}
	if d.Refusal != "" {
		a.Why = d.Refusal
	}
	if a.short = e.short(d.Report); a.short != "" && (a.Outcome == Holds || a.Outcome == KnownFailure) {
		a.Outcome, a.Why = Inconclusive, a.short
	}
	a.thresholds(e, d)
	return a
}

// excuseNames matches the clause of a verdict's sentence that only --verbose shows.
var excuseNames = regexp.MustCompile(`; excused: [^;]*`)

// verdict is the outcome before any threshold.
func (a *Attempt) verdict(openGaps []failure.Gap) (outcome, why string) {
	var standings []listing.Standing
	for _, f := range a.Failures {
		standings = append(standings, listing.Standing{Accepted: f.Known})
	}
	rep, entries := a.report, a.entries()
	if standings == nil && rep.Outcome == checkers.Violated { // it has kept no violation
		return Violated, rep.Sentence
	}
	switch decided := listing.Decide(standings, openGaps); {
	case decided == listing.Violated:
		worst := a.Failures[slices.IndexFunc(a.Failures, func(f FailureUse) bool { return f.Known == "" })]
		return Violated, worst.Words() + "; " + worst.Sentence
	case decided == listing.HarnessFailed:
		return Harness, rep.HarnessError
	case decided == listing.Inconclusive && len(entries) > 0:
		return Inconclusive, openGaps[0].What + " (beside a known failure)"
	case decided == listing.Inconclusive:
		return Inconclusive, excuseNames.ReplaceAllString(rep.Sentence, "")
	case len(entries) > 0 && rep.LeftOut != "":
		return KnownFailure, entries[0] + "; " + rep.LeftOut
	case len(entries) > 0:
		return KnownFailure, entries[0]
	case a.run != nil:
		return Holds, narrate.Narrator{Run: a.run}.Summary(rep, 0).OneLine()
	}
	return Holds, rep.Sentence
}

func (a *Attempt) thresholds(e *Entry, d Done) {
	if d.Measures != nil {
		a.Measures = map[string]float64{}
		for _, m := range measure.List() {
			if v := d.Measures.Value(m.Name); v.Known {
				a.Measures[m.Name] = v.Value
			}
		}
	}
	for _, t := range e.Thresholds {
		use := ThresholdUse{Measure: t.Measure.Name, Threshold: t.Text, Outcome: NoData}
		v := measure.Value{Why: d.Trouble}
		if d.Measures != nil {
			v = d.Measures.Value(t.Measure.Name)
		}
		switch {
		case !v.Known:
			use.Words = fmt.Sprintf("%s: no data: %s", t.Words(), v.Why)
		case t.Met(v.Value):
			use.Value, use.Outcome, use.Words = &v.Value, Holds, fmt.Sprintf("%s: %s", t.Words(), t.Measure.Unit.Format(v.Value))
		case t.whenMissed(d.Report) == NoData:
			use.Value = &v.Value
			use.Words = fmt.Sprintf("%s: it was %s, but the machine was short of CPU for %d %% of the run",
				t.Words(), t.Measure.Unit.Format(v.Value), d.Report.StarvedPercent)
		default:
			use.Value, use.Outcome, use.Words = &v.Value, Crossed, fmt.Sprintf("%s: it was %s", t.Words(), t.Measure.Unit.Format(v.Value))
			use.When = t.firstCrossed(d)
		}
		a.Thresholds = append(a.Thresholds, use)
	}
}

// whenMissed is the outcome of a run that has missed the threshold. A starved run says nothing
// about the server's speed.
func (t Threshold) whenMissed(r *checkers.Report) string {
	if r.IsMostlyStarved() && t.Measure.DependsOnSpeed() {
		return NoData
	}
	return Crossed
}

// worst gives the crossed thresholds of an attempt, or else those without data; "" if all are met.
func (a *Attempt) worst() (outcome, words string) {
	for _, want := range []string{Crossed, NoData} {
		var all []string
		for _, t := range a.Thresholds {
			if t.Outcome == want {
				all = append(all, t.Words)
			}
		}
		if all != nil {
			return want, strings.Join(all, "; ")
		}
	}
	return "", ""
}

// again reports whether the rules allow another attempt: nothing was found, and something is lacking.
func (a *Attempt) again() bool {
	crossed, _ := a.worst()
	foundMore := slices.ContainsFunc(a.Findings, func(f FindingUse) bool { return f.Checker != checkers.SafeSettings })
	return (a.Outcome == Inconclusive || a.Outcome == Harness) && crossed != Crossed && !foundMore
}

// mustKeepSeed reports whether a retry with another seed could pass over harm: the last attempt saw
// some that it could not decide, or a full disk has cut it short.
func (r *Repetition) mustKeepSeed() bool {
	last := &r.Attempts[len(r.Attempts)-1]
	metFullDisk := last.run != nil && last.run.DiskFull
	return metFullDisk || len(last.seen.Stalls) > 0
}

// conclude gives a repetition its outcome. What an earlier attempt found is not tried away.
func (r *Repetition) conclude() {
	for _, a := range r.Attempts {
		if a.Outcome == Violated {
			r.Outcome, r.Why = Violated, a.Why
			return
		}
	}
	for _, a := range r.Attempts {
		if o, words := a.worst(); o == Crossed {
			r.Outcome, r.Why = Crossed, words
			return
		}
	}
	last := r.Attempts[len(r.Attempts)-1]
	r.Outcome, r.Why = last.Outcome, last.Why
	if o, words := last.worst(); o == NoData && (r.Outcome == Holds || r.Outcome == KnownFailure) {
		r.Outcome, r.Why = NoData, words
	}
}

// verdictOf is what the outcome of a repetition or a comparison means for the gate.
func verdictOf(outcome string) listing.Verdict {
	switch outcome {
	case Violated, Crossed, Regression:
		return listing.Violated
	case Harness:
		return listing.HarnessFailed
	case Inconclusive, NoData, NotRun:
		return listing.Inconclusive
	}
	return listing.Holds
}

func exitOf(outcome string) int { return verdictOf(outcome).ExitCode() }

// Label is what a repetition's scenario was over all its repetitions: "flaky: violated 1 of 3". It changes nothing.
func (r *Result) Label(of *Repetition) string { return r.Labels()(of) }

// Labels is Label for many repetitions: it counts once.
func (r *Result) Labels() func(*Repetition) string {
	type alike struct{ name, driver, bugs string }
	sort := func(x *Repetition) alike { return alike{x.Name(), x.Driver, strings.Join(x.Bugs, ",")} }
	violated, all := map[alike]int{}, map[alike]int{}
	for i := range r.Repetitions {
		x := &r.Repetitions[i]
		all[sort(x)]++
		if x.Outcome == Violated {
			violated[sort(x)]++
		}
	}
	return func(of *Repetition) string {
		if s := sort(of); violated[s] > 0 && violated[s] < all[s] {
			return fmt.Sprintf("flaky: violated %d of %d", violated[s], all[s])
		}
		return ""
	}
}

// outcomes in the order in which they are told: the strongest first.
var outcomes = []string{Violated, Crossed, Harness, Inconclusive, NoData, NotRun, KnownFailure, Holds}

// sum gives the gate its exit code and its sentence.
func (r *Result) sum() {
	var verdicts []listing.Verdict
	if r.Missing != "" {
		verdicts = append(verdicts, listing.Inconclusive)
	}
	for i := range r.Repetitions {
		verdicts = append(verdicts, verdictOf(r.Repetitions[i].Outcome))
	}
	for _, c := range r.Comparisons {
		verdicts = append(verdicts, verdictOf(c.Outcome))
	}
	r.Exit = listing.Worst(verdicts...).ExitCode()
	r.Outcome = map[int]string{exitHolds: "passed", exitViolated: "failed", exitHarness: "harness-failed", exitInconclusive: "inconclusive"}[r.Exit]
	if r.Exit == exitHolds && !r.manifest.Part.Whole() {
		r.Outcome = outcomeOfShard
	}
	r.Sentence = r.Short().OneLine()
}
