// Package listing gives a series of runs its verdict, from the standing of each finding. Hunts,
// gates and campaigns all end here. docs/hunt.md has the rules.
//
//	verdict := listing.Decide(findings, gaps)
//
// It decides on findings, before any are joined into rows. The package is pure.
package listing

import (
	"fmt"
	"slices"

	"soak/history/failure"
	"soak/internal/text/exitcode"
	"soak/results/track"
)

// Verdict is that of a series, or of one of its runs.
type Verdict string

// The verdicts.
const (
	Holds         Verdict = "holds"
	Inconclusive  Verdict = "inconclusive"
	HarnessFailed Verdict = "harness-failed"
	Violated      Verdict = "violated"
)

var exitCodes = map[Verdict]int{
	Holds: exitcode.Holds, Inconclusive: exitcode.Inconclusive, HarnessFailed: exitcode.Harness, Violated: exitcode.Violated,
}

// ExitCode is that of a command with this verdict.
func (v Verdict) ExitCode() int { return exitCodes[v] }

// Worst is the verdict of a series whose parts have these. Without any, it holds.
func Worst(verdicts ...Verdict) Verdict {
	for _, v := range []Verdict{Violated, HarnessFailed, Inconclusive} {
		if slices.Contains(verdicts, v) {
			return v
		}
	}
	return Holds
}

// Standing is all that decides what a finding means for a verdict. The zero value is that of a
// finding which the tested build has shown, and which nobody has accepted.
type Standing struct {
	Presence   track.Presence   `json:"status,omitempty"`
	Comparison track.Comparison `json:"comparison,omitempty"`
	Accepted   string           `json:"accepted,omitempty"` // who answers for it
}

// Verdict is the verdict that a series would get if this were its only finding. A finding does not
// count if it is absent, accepted, or no worse than on the baseline. An undecided one makes the
// series inconclusive.
func (s Standing) Verdict() Verdict {
	isAbsent := s.Presence == track.Gone || s.Presence == track.Elsewhere
	isNoWorse := s.Comparison == track.Old || s.Comparison == track.SetAside
	switch {
	case isAbsent, isNoWorse, s.Accepted != "":
		return Holds
	case s.Presence == track.Unsure, s.Presence == track.Stall, s.Comparison == track.NotCompared:
		return Inconclusive
	}
	return Violated
}

// Decide gives a series the worst verdict that any of its findings or gaps calls for. A gap is
// something that was not judged; the caller leaves out those that the user has accepted.
func Decide(findings []Standing, gaps []failure.Gap) Verdict {
	verdict := Holds
	for _, standing := range findings {
		verdict = Worst(verdict, standing.Verdict())
	}
	for _, gap := range gaps {
		verdict = Worst(verdict, Inconclusive)
		if gap.OfHarness {
			verdict = Worst(verdict, HarnessFailed)
		}
	}
	return verdict
}

// TooFewJudged returns one gap if fewer than half of all runs were judged in full, as a series then
// says too little to hold. what names the runs in the gap's text, as in "seeds".
func TooFewJudged(what string, judged, all int) []failure.Gap {
	if 2*judged >= all {
		return nil
	}
	share := fmt.Sprintf("only %d of %d", judged, all)
	if judged == 0 {
		share = "none of the"
	}
	return []failure.Gap{{What: share + " " + what + " could be judged in full"}}
}
