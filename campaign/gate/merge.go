package gate

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"soak/campaign/internal/series"
	"soak/internal/input/localfile"
	"soak/internal/input/shard"
	"soak/results"
)

// Merge joins the shards of a gate. It brings their runs into parent, and makes a gate's folder
// there for Write. baseline may be nil.
func Merge(set *shard.Set, parent string, baseline *Baseline) (*Stored, error) {
	var r *Result
	byPosition := map[int][]Repetition{}
	var lacking shard.Set
	err := series.Merge(set, parent, func(s shard.Stored) error {
		part, err := readShard(s, parent)
		killed := errors.Is(err, ErrNoGate) // between its first two files
		s.Finished = s.Finished && !killed
		lacking.Shards = append(lacking.Shards, s)
		if killed {
			return nil
		}
		if err != nil {
			return err
		}
		r = widened(r, part)
		for k, rep := range part.Repetitions {
			position := k*s.Part.Of + s.Part.Number - 1
			byPosition[position] = append(byPosition[position], rep)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	if r == nil {
		return nil, shard.Damaged(filepath.Join(set.Shards[0].Dir, ResultFile), fs.ErrNotExist)
	}
	for _, position := range slices.Sorted(maps.Keys(byPosition)) {
		r.Repetitions = append(r.Repetitions, joined(byPosition[position]))
	}
	if r.Missing = lacking.Lacking(); baseline != nil && r.Missing == "" {
		r.compareWith(baseline)
	}
	r.countKnown()
	r.sum()
	dir, err := MakeFolder(parent, r.Name, r.Ended)
	if err != nil {
		return nil, err
	}
	return &Stored{r, dir}, bringScenarios(set.Shards[0].Dir, dir)
}

// readShard also brings the shard's runs into parent.
func readShard(s shard.Stored, parent string) (*Result, error) {
	part, err := Open("", s.Dir)
	if err != nil {
		return nil, err
	}
	var judgements map[string]judgement
	if err := s.ReadDetails(&judgements); err != nil {
		return nil, err
	}
	for _, x := range part.rows() {
		if !slices.Contains(outcomes, x.Repetition.Outcome) {
			return nil, shard.Damaged(filepath.Join(s.Dir, ResultFile), fmt.Errorf("%q is no outcome", x.Repetition.Outcome))
		}
		a := x.Attempt
		if a == nil || a.Folder == "" {
			continue
		}
		path, err := shard.Bring(filepath.Join(part.Dir, "..", ".."), a.Folder, parent)
		if err != nil {
			return nil, err
		}
		folder, err := results.Open("", path)
		if err == nil {
			err = a.restore(folder, judgements[a.Run])
		}
		if err != nil {
			return nil, err
		}
	}
	return part.Result, nil
}

// widened is the merged gate, so far without repetitions, with the time of one more shard.
func widened(r, part *Result) *Result {
	if r == nil {
		return &Result{
			Format: Format, Name: part.Name, File: part.File, Version: part.Version, Build: part.Build, Known: part.Known,
			Started: part.Started, Ended: part.Ended, LeftOut: part.LeftOut,
		}
	}
	if part.Started.Before(r.Started) {
		r.Started = part.Started
	}
	if part.Ended.After(r.Ended) {
		r.Ended = part.Ended
	}
	return r
}

// weight orders outcomes by how much they say. A finding says more than a pass.
var weight = []string{NotRun, Harness, Inconclusive, NoData, Holds, KnownFailure, Crossed, Violated}

// joined is one repetition as several jobs of its shard have made it. The one that says most
// counts, so a repeated job can fill a gap, but erases no violation. All runs stay listed.
func joined(made []Repetition) Repetition {
	slices.SortStableFunc(made, func(a, b Repetition) int {
		return cmp.Compare(slices.Index(weight, a.Outcome), slices.Index(weight, b.Outcome))
	})
	best := made[len(made)-1]
	var others []Attempt
	for _, rep := range made[:len(made)-1] {
		for _, a := range rep.Attempts {
			same := func(b Attempt) bool { return a.Run == b.Run && a.Seed == b.Seed && a.Seconds == b.Seconds }
			if !slices.ContainsFunc(others, same) && !slices.ContainsFunc(best.Attempts, same) {
				a.Retried = true
				others = append(others, a)
			}
		}
	}
	best.Attempts = append(others, best.Attempts...)
	return best
}

func bringScenarios(from, to string) error {
	entries, err := os.ReadDir(from)
	for _, e := range entries {
		if matches, _ := filepath.Match("scenario-*.yaml", e.Name()); err == nil && matches && e.Type().IsRegular() { // the pattern is well-formed
			err = localfile.LinkOrCopy(filepath.Join(from, e.Name()), filepath.Join(to, e.Name()), 0o644)
		}
	}
	return err
}
