package suite

import (
	"encoding/json"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"soak/campaign/gate"
	"soak/history"
	"soak/internal/input/runspec"
	"soak/internal/input/shard"
	"soak/internal/text/hinted"
	"soak/internal/version"
	"soak/results/listing"
	"soak/results/scoreboard"
)

// This file stores a board as a gate's folder, and joins the folders of shards.

// Name is that of the suite's gates, in the names of their folders.
const Name = "suite"

// Write stores the board in a gate's folder. Its gate.json lists the runs that were kept, so that
// `soak explain` and `soak export` work as for any gate.
func Write(dir string, b *scoreboard.Board) error {
	r := gate.Result{
		Format: gate.Format, Name: Name, Version: version.Get().Version, Started: b.Started, Ended: time.Now(),
		Exit: b.Verdict.ExitCode(), Outcome: string(b.Verdict), Sentence: b.Short().Headline,
		Build: b.Label, Baseline: b.Baseline, Repetitions: []gate.Repetition{},
	}
	for _, kept := range b.KeptRuns() {
		outcome := gate.KnownFailure
		if kept.FailsGate {
			outcome = r.Outcome
		}
		attempt := gate.Attempt{Folder: filepath.Join(dir, "..", "..", kept.Folder), Seed: seed, Outcome: outcome, Why: kept.Why}
		r.Repetitions = append(r.Repetitions, gate.Repetition{
			Scenario: kept.Test, Server: b.Server, Number: 1, Of: 1, Outcome: outcome, Why: kept.Why, Attempts: []gate.Attempt{attempt},
		})
	}
	text, err := json.MarshalIndent(r, "", "  ")
	if err == nil {
		err = history.WriteFileAtomic(filepath.Join(dir, gate.ResultFile), text)
	}
	return errors.Join(err, b.Write(dir))
}

// OpenBaseline reads an earlier gate, whose tries are to stand for the baseline.
func OpenBaseline(dir string) (*scoreboard.Board, error) {
	b, err := scoreboard.Open(dir)
	switch {
	case err != nil:
		return nil, err
	case b.Soak != runspec.OwnChecksum():
		return nil, &hinted.Problem{
			Msg:  "--baseline: another build of soak has made " + dir + ", so its results may differ for that reason",
			Hint: "run the gate on the baseline again, or name its build, as in --baseline binary=./base/server",
		}
	case b.Cut != "":
		return nil, &hinted.Problem{Msg: "--baseline: in " + dir + ", " + b.Cut, Hint: "name a gate that has come to its end"}
	}
	return b, nil
}

// Manifest says what a shard was asked to do. all are the tests of the whole gate.
func Manifest(part shard.Part, all []Test, o Options) shard.Manifest {
	var digests []string
	for i := range all {
		digests = append(digests, all[i].digest())
	}
	baseline := ""
	if o.Base != nil {
		baseline = o.Base.identity
	} else if o.Stored != nil {
		baseline = o.Stored.Started.String()
	}
	return shard.Manifest{Kind: shard.Suite, Part: part, Plan: map[string]string{
		"the tests": shard.Sum(digests), "the build of the server or of soak": o.Build.identity,
		"the baseline": baseline, "the known failures": shard.Sum(o.Accepted.File),
	}}
}

// Merge joins the boards of shards, and brings their runs into the folder out. Each test keeps the
// standing that its shard has given it. Of two results of one shard, the weightier counts.
func Merge(set *shard.Set, out string) (*scoreboard.Board, error) {
	var merged *scoreboard.Board
	byShard := map[int]*scoreboard.Board{}
	for _, stored := range set.Shards {
		b, err := scoreboard.Open(stored.Dir)
		if err != nil {
			return nil, err
		}
		for _, kept := range b.KeptRuns() {
			if _, err := shard.Bring(filepath.Join(stored.Dir, "..", ".."), kept.Folder, out); err != nil {
				return nil, err
			}
		}
		if old := byShard[stored.Part.Number]; old == nil || weightOf(b) > weightOf(old) {
			byShard[stored.Part.Number] = b
		}
		if merged == nil {
			merged = new(*b)
		}
	}
	merged.Tests, merged.Times, merged.Shard, merged.Cut = nil, nil, "", set.Lacking()
	for _, b := range byShard {
		merged.Join(b)
	}
	slices.SortStableFunc(merged.Tests, func(a, b *scoreboard.Test) int { return strings.Compare(a.Name, b.Name) })
	merged.Decide()
	return merged, nil
}

// weightOf puts a red board first, and then one that has come to its end.
func weightOf(b *scoreboard.Board) int {
	switch {
	case b.IsRed():
		return 3
	case b.Cut != "":
		return 0
	case b.Verdict == listing.Holds:
		return 1
	}
	return 2
}
