package hunt

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"soak/campaign/child"
	"soak/campaign/clusters"
	"soak/campaign/suite"
	"soak/history/failure"
	"soak/internal/text/exitcode"
	"soak/results/huntreport"
	"soak/results/listing"
	"soak/results/scoreboard"
	"soak/results/track"
	"soak/results/words"
)

// This file runs one group of the suite on both builds, and turns its board into a hunt's rows.

func (s *Server) runSuite(ctx context.Context, runs child.Runner, t Task) Outcome {
	tests, err := suite.Choose(suite.BuiltIn(), []string{t.Group})
	if err != nil {
		return without(listing.HarnessFailed, err)
	}
	board, err := suite.Run(ctx, suite.Options{
		Tests: tests, Build: s.tested, Base: s.baseline.tested, Board: scoreboard.Board{Baseline: "the baseline"},
		Accepted: scoreboard.Acceptance{File: s.known, Now: time.Now()},
		Runs:     runs, Jobs: s.jobs, Work: filepath.Join(runs.Out, baselineFolder, "suite"),
		Cache: filepath.Join(filepath.Dir(runs.Out), suite.CacheFolder), // gates with the same --out share it
		Say: func(format string, args ...any) {
			runs.Watch(child.Progress{Type: "phase", Phase: strings.Join(strings.Fields(fmt.Sprintf(format, args...)), " ")})
		},
	})
	o := outcomeOfBoard(board, &t, s.baseline.digests.Release == s.digests.Release)
	if ctx.Err() == nil { // the hunt's end only leaves the group to the next hunt
		o.Suite.noteUnfinished(t.Group, board.WhyUnfinished())
	}
	if err == nil || o.Verdict == listing.Violated {
		return o
	}
	isOfBaseline, result := errors.Is(err, suite.ErrOnBaseline), o.Suite
	o = without(listing.HarnessFailed, err)
	if isOfBaseline {
		o.Verdict = listing.Inconclusive
	}
	o.Suite = result
	if t.Part == probePart { // it comes first, so it shows whether both builds start at all
		o.Trouble = clusters.TroubleOf(err)
		if isOfBaseline {
			o.Trouble.Code = exitcode.Usage
		}
	}
	return o
}

// noteUnfinished gives a group that lacks results a row, so that the hunt cannot hold without them.
func (r *suiteResult) noteUnfinished(group, why string) {
	if why == "" || slices.ContainsFunc(r.Rows, isUncompared) {
		return
	}
	row := huntreport.Finding{Parts: []string{string(suitePart)}}
	row.ID, row.Rank = scoreboard.NoVerdictID+":"+group, failure.UnknownHarm
	row.Sentence, row.Facts.Title = why, "The tests of "+group+" have not compared the builds"
	row.Presence, row.Comparison = track.FirstSeen, track.NotCompared
	r.Rows = append(r.Rows, row)
}

var comparisonsOfStandings = map[scoreboard.Standing]track.Comparison{
	scoreboard.Worse: track.Regression, scoreboard.Unconfirmed: track.NotCompared, scoreboard.SetAside: track.SetAside,
	scoreboard.Blind: track.SetAside, scoreboard.Same: track.Old, scoreboard.Fixed: track.Old,
	scoreboard.Accepted: track.NotCompared,
}

// outcomeOfBoard leaves out the harmless changes if only the settings of the two builds differ, as
// settings are meant to change responses, and may switch a feature off. Only the probe must have a
// test that judges: a young baseline may be too unsteady for all tests of another group.
func outcomeOfBoard(b *scoreboard.Board, t *Task, hasSameFiles bool) Outcome {
	o := Outcome{Verdict: listing.Holds, Suite: &suiteResult{Tests: b.Judged(), OnBaseline: b.FailuresOfBase()}}
	o.Why = b.WhyUnfinished()
	if t.Part == probePart && b.Offered() > 0 {
		o.Why = b.WhyInconclusive()
	}
	if o.Why != "" {
		o.Verdict = listing.Inconclusive
	}
	for _, section := range b.Sections() {
		for _, row := range section.Rows {
			isMereChange := row.Rank == failure.Harmless || row.Value == string(failure.Unsupported)
			if hasSameFiles && isMereChange {
				continue
			}
			o.Suite.Rows = append(o.Suite.Rows, findingsOfRow(row, section.Standing)...)
		}
	}
	if slices.ContainsFunc(o.Suite.Rows, isRegression) {
		o.Verdict, o.Why = listing.Violated, ""
	}
	return o
}

// findingsOfRow has one for each test without a verdict, as an entry of a known file must not
// accept that of another test.
func findingsOfRow(row *scoreboard.Row, standing scoreboard.Standing) (all []huntreport.Finding) {
	if row.ID != scoreboard.NoVerdictID {
		return []huntreport.Finding{findingOfRow(row, standing)}
	}
	for _, test := range row.Tests {
		own := *row
		own.ID, own.Tests = row.ID+":"+test, []string{test}
		all = append(all, findingOfRow(&own, standing))
	}
	return all
}

func findingOfRow(row *scoreboard.Row, standing scoreboard.Standing) huntreport.Finding {
	found := huntreport.Finding{Finding: row.Finding, Parts: []string{string(suitePart)}}
	found.Presence, found.Comparison = track.FirstSeen, comparisonsOfStandings[standing]
	found.Evidence = "in " + row.Where() + ": " + row.Count
	if row.OnBase != "" {
		found.Evidence += "; the baseline has: " + words.Shorten(row.OnBase, sentenceLength)
	}
	switch {
	case row.IsNewFeature:
		found.Comparison = track.InNewFeature
	case standing == scoreboard.Same:
		found.Presence = track.Open
	case standing == scoreboard.Fixed:
		found.Presence = track.Gone
	}
	return found
}
