package checkers

import (
	"fmt"
	"slices"
	"strings"

	"soak/checkers/internal/coverage"
	"soak/checkers/internal/judge"
	"soak/history"
	"soak/internal/text/english"
)

// ReportFormat is the version of verdict.json.
const ReportFormat = 1

// Report is the judgement of a run: verdict.json.
type Report struct {
	Format       int     `json:"format"`
	Run          string  `json:"run"`
	Outcome      Outcome `json:"outcome"`
	Sentence     string  `json:"sentence"`
	HarnessError string  `json:"harness_error,omitempty"` // why the harness failed
	// Gaps are the parts that the user asked for, and that the run has left out.
	Gaps     []history.Gap `json:"gaps,omitempty"`
	Verdicts []Verdict     `json:"verdicts"`
	Notes    []string      `json:"notes,omitempty"`

	// LeftOut is "" if the run had all faults of its scenario. Else it says what the run had:
	// "only 2 of the scenario's 10 faults".
	LeftOut string `json:"left_out,omitempty"`
	// Rounds is "" unless the run is a night in rounds: "42 of 48 rounds hold". SlowHarm then says
	// what was compared from round to round, and what could not be.
	Rounds   string `json:"rounds,omitempty"`
	SlowHarm string `json:"slow_harm,omitempty"`
	// NotOffered is what the scenario asks for and the server lacks. The run went without it.
	NotOffered []string `json:"not_offered,omitempty"`
	// Avoided is what the run left out because it provokes known bugs, with their ids.
	Avoided []string `json:"avoided,omitempty"`
	// Untested is what the run's disk faults could not reach: "writes through io_uring".
	Untested []string `json:"untested,omitempty"`
	// NeverSent names in a few words what the server advertises, and neither load nor search has sent.
	NeverSent string `json:"never_sent,omitempty"`

	// Throttled says in a few words that a quota made the load lighter; "" if none did.
	Throttled string `json:"throttled,omitempty"`
	// StarvedPercent is the share of the run in which the machine was short of CPU.
	StarvedPercent int `json:"starved_percent,omitempty"`
	// LapsedFaults counts the faults that ended before Soak healed them.
	LapsedFaults int `json:"lapsed_faults,omitempty"`

	// Causes are in Sentence too. The first one explains the most.
	Causes []Cause `json:"causes,omitempty"`
	// Unsafe and Unexercised are about the user's file of settings.
	Unsafe      []history.UnsafeSetting `json:"unsafe_settings,omitempty"`
	Unexercised []history.Unexercised   `json:"unexercised_settings,omitempty"`
}

// ExitCode of a command that judged the run: 1 violated, 4 the harness failed, 3 inconclusive, 0
// holds. If several apply, the first in this order counts.
func (r *Report) ExitCode() int {
	switch {
	case r.Outcome == Violated:
		return 1
	case r.HarnessError != "":
		return 4
	case r.Outcome == Holds:
		return 0
	}
	return 3
}

// newReport sums up the verdicts of a run.
func newReport(s *judge.Shared, verdicts []Verdict, notes history.Notes) *Report {
	run := s.Run
	r := &Report{Format: ReportFormat, Run: run.ID, HarnessError: run.HarnessError, Verdicts: verdicts}
	r.Notes = append(append(r.Notes, run.Notes...), notes.Lines()...)
	r.Untested = judge.UntestedOnDisk(s.Faults())
	r.StarvedPercent = s.StarvedPercent()
	r.LapsedFaults = countLapsed(s.Faults())
	r.Gaps = run.Gaps
	if !run.Adapts {
		r.Gaps = history.AddGaps(r.Gaps, diskGaps(r.Untested)...)
	}
	r.conclude()
	if name, named := judge.Software(run); named && r.Outcome == Holds {
		r.Sentence = attachedSentence(run, name, r.Verdicts) + coverage.SettingsCaveat(run)
	}
	if run.App != nil && r.Outcome == Holds {
		r.Sentence = appSentence(run.App, r.Verdicts)
	}
	r.nameSearch(run)
	r.Unsafe, r.Unexercised = s.Traits().Unsafe, s.Traits().Unexercised
	r.nameCauses(s)
	r.nameDisks(s)
	r.nameUnreached()
	r.nameLeftOut(run, s.Faults())
	if r.NotOffered = run.NotOffered; len(r.NotOffered) > 0 && r.Outcome == Holds {
		r.Sentence += "; not offered: " + strings.Join(r.NotOffered, ", ")
	}
	if r.Avoided = run.Avoided; len(r.Avoided) > 0 && r.Outcome == Holds {
		r.Sentence += "; left out for known bugs: " + strings.Join(r.Avoided, ", ")
	}
	for _, v := range r.Verdicts {
		if len(v.Differences) > 0 && r.Outcome == Holds {
			r.Sentence += "; differs from Kafka: " + strings.Join(v.Differences, "; ")
		}
	}
	if r.Outcome != Violated { // there it would read as the cause
		r.Sentence += judge.ExcusedWords(r.Verdicts)
	}
	r.nameQuotas(s)
	return r
}

// nameQuotas adds throttling to a report. Its note comes first, because terminals show only a few.
func (r *Report) nameQuotas(s *judge.Shared) {
	note, short := s.Throttling()
	if note == "" {
		return
	}
	r.Notes, r.Throttled = slices.Insert(r.Notes, 0, note), short
	if r.Outcome != Violated { // there it would read as the cause
		r.Sentence += "; " + short
	}
}

// conclude gives the report its outcome, and a sentence that begins with the harm or the gaps.
func (r *Report) conclude() {
	of := map[Outcome][]*Verdict{}
	for i := range r.Verdicts {
		v := &r.Verdicts[i]
		of[v.Outcome] = append(of[v.Outcome], v)
	}
	gaps := r.AllGaps()
	r.Outcome = Decide(r.Harm(), gaps)
	switch {
	case r.Outcome == Violated:
		r.Sentence = said(of[Violated])
	case r.Outcome == Inconclusive && len(gaps[0].Checkers) == 0:
		r.Sentence = gaps[0].What
		if more := len(gaps) - 1; more > 0 {
			r.Sentence += "; and " + judge.Plural(int64(more), "more gap")
		}
	case r.Outcome == Inconclusive:
		// Coverage names what the run lacks. Other checkers are mostly inconclusive for the same
		// reason.
		for _, v := range of[Inconclusive] {
			if v.Checker == Coverage {
				of[Inconclusive] = []*Verdict{v}
				break
			}
		}
		r.Sentence = said(of[Inconclusive])
	default:
		r.Sentence = fmt.Sprintf("%s hold", judge.Plural(int64(len(of[Holds])), "checker"))
		if len(of[Holds]) == 1 {
			r.Sentence = "1 checker holds"
		}
		if n := len(of[NotApplicable]); n > 0 {
			r.Sentence += fmt.Sprintf(", %d not judged", n)
		}
	}
}

// said is the reason of the first verdict, and the names of the other checkers with this outcome.
func said(vs []*Verdict) string {
	s := vs[0].Checker + ": " + vs[0].Reason
	if others := vs[1:]; len(others) > 0 {
		s += "; also " + english.Join(others, ", ", func(v *Verdict) string { return v.Checker })
	}
	return s
}
