package hunt

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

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
		Runs: runs, Jobs: s.jobs, Work: filepath.Join(runs.Out, baselineFolder, "suite"),
		Cache: filepath.Join(filepath.Dir(runs.Out), suite.CacheFolder), // gates with the same --out share it
		Say: func(format string, args ...any) {
			runs.Watch(child.Progress{Type: "phase", Phase: strings.Join(strings.Fields(fmt.Sprintf(format, args...)), " ")})
		},
	})
	o := outcomeOfBoard(board, s.baseline.digests.Release == s.digests.Release)
	if err == nil || o.Verdict == listing.Violated {
		return o
	}
	isOfBaseline := errors.Is(err, suite.ErrOnBaseline)
	if o = without(listing.HarnessFailed, err); isOfBaseline {
		o.Verdict = listing.Inconclusive
	}
	if t.Part == probePart { // it comes first, so it shows whether both builds start at all
		if o.Trouble = clusters.TroubleOf(err); isOfBaseline {
			o.Trouble.Code = exitcode.Usage
		}
	}
	return o
}

var comparisonsOfStandings = map[scoreboard.Standing]track.Comparison{
	scoreboard.Worse: track.Regression, scoreboard.Unconfirmed: track.NotCompared, scoreboard.SetAside: track.SetAside,
	scoreboard.Blind: track.SetAside, scoreboard.Same: track.Old, scoreboard.Fixed: track.Old,
}

// outcomeOfBoard leaves out the harmless changes if only the settings of the two builds differ, as
// settings are meant to change responses, and may switch a feature off.
func outcomeOfBoard(b *scoreboard.Board, hasSameFiles bool) Outcome {
	o := Outcome{Verdict: listing.Holds, Suite: &suiteResult{Tests: b.Judged(), OnBaseline: b.FailuresOfBase()}}
	if why := b.WhyInconclusive(); why != "" && b.Offered() > 0 {
		o.Verdict, o.Why = listing.Inconclusive, why
	}
	for _, section := range b.Sections() {
		for _, row := range section.Rows {
			isMereChange := row.Rank == failure.Harmless || row.Value == string(failure.Unsupported)
			if hasSameFiles && isMereChange {
				continue
			}
			found := findingOfRow(row, section.Standing)
			if o.Suite.Rows = append(o.Suite.Rows, found); isRegression(found) {
				o.Verdict, o.Why = listing.Violated, ""
			}
		}
	}
	return o
}

func findingOfRow(row *scoreboard.Row, standing scoreboard.Standing) huntreport.Finding {
	found := huntreport.Finding{Finding: row.Finding, Parts: []string{string(suitePart)}}
	found.Presence, found.Comparison = track.FirstSeen, comparisonsOfStandings[standing]
	found.Evidence = "in " + row.Where() + ": " + row.Count
	if row.OnBase != "" {
		found.Evidence += "; the baseline has: " + words.Shorten(row.OnBase, sentenceLength)
	}
	if row.ID == scoreboard.NoVerdictID { // an entry of a known file must not accept that of every test
		found.ID += ":" + row.Tests[0]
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
