package campaign

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"soak/campaign/child"
	"soak/chaos/scenario"
	"soak/checkers"
	"soak/internal/input/runfiles"
	"soak/internal/input/runspec"
	"soak/results"
	"soak/results/again"
	"soak/run"
)

// Kept is a failure with the folder of its shortest run.
type Kept struct {
	*Row
	Folder  string // its path; "" if the run was not repeated
	Differs string // how the repeated run differed from the campaign's; "" if it did not
	Err     error  // why the run could not be repeated
}

// MostKept bounds the example runs that a campaign keeps of its failures, or of its reasons.
const MostKept = 12

// Keep repeats the shortest run of each of the worst failures with a run folder, and compares the
// hashes. runs.Out is o.Dir. When ctx ends, the others get no folder. Accepted ones need none.
func Keep(ctx context.Context, o Options, t *Tally, runs child.Runner) []Kept {
	var out []Kept
	for i, row := range t.Rows() {
		k := Kept{Row: row}
		needsFolder := row.By == "" && row.Checker != Simulation
		if needsFolder && i < MostKept && ctx.Err() == nil {
			k.Err = k.repeat(ctx, o, runs)
		}
		out = append(out, k)
	}
	return out
}

func (k *Kept) repeat(ctx context.Context, o Options, runs child.Runner) error {
	folder, err := seedFolder(ctx, o, k.Seed, runs)
	if err != nil {
		return err
	}
	k.Folder = folder.Path()
	if k.Hash == 0 { // the campaign's run ended at its violation
		report, err := folder.Report()
		if report != nil && report.Outcome != checkers.Violated {
			k.Differs = fmt.Sprintf("seed %d, run again, was another run: it had no violation", k.Seed)
		}
		return err
	}
	run, err := folder.Run()
	if err == nil && run.SimHash != k.Hash {
		k.Differs = fmt.Sprintf("seed %d, run again, was another run: %016x, in the campaign %016x", k.Seed, run.SimHash, k.Hash)
	}
	return err
}

// SeedFile is where the campaign in dir has a seed's scenario, for the command that repeats it.
func SeedFile(dir string, seed uint64) string {
	return filepath.Join(dir, fmt.Sprintf("seed-%d.yaml", seed))
}

// seedFolder finds the folder of a seed's run, or repeats the run to get one.
func seedFolder(ctx context.Context, o Options, seed uint64, runs child.Runner) (*results.Folder, error) {
	plan, err := Job{Seed: seed, Scenario: o.Scenario}.Plan()
	if err != nil {
		return nil, err
	}
	if folder, err := findSeed(o, seed, plan); folder != nil || err != nil {
		return folder, err
	}
	file := SeedFile(o.Dir, seed)
	if isUsersFile(file, plan) {
		return nil, fmt.Errorf("the campaign would overwrite %s: move that file", file)
	}
	if err := os.WriteFile(file, plan.YAML(), 0o644); err != nil {
		return nil, fmt.Errorf("writing the scenario of seed %d: %w", seed, err)
	}
	made := runs.Do(ctx, runspec.Spec{Scenario: file, Driver: run.Simulated, Seed: &seed, Bugs: o.Bugs}, plan.Expected(), io.Discard)
	return made.Folder, made.Err
}

// isUsersFile reports whether a seed's file has another scenario than this one, and than any that
// an earlier campaign has run from it.
func isUsersFile(file string, plan *scenario.Scenario) bool {
	text, _ := runfiles.Read(file) // mostly there is none
	if len(text) == 0 || bytes.Equal(text, plan.YAML()) {
		return false
	}
	folders, _ := results.Folders(filepath.Dir(file)) // without them, the file stays
	return !slices.ContainsFunc(folders, func(f *results.Folder) bool {
		run, err := f.Run()
		return err == nil && run.ScenarioYAML == string(text)
	})
}

// findSeed looks for a complete run of the same build, seed, scenario and bugs; nil if there is
// none.
func findSeed(o Options, seed uint64, plan *scenario.Scenario) (*results.Folder, error) {
	entries, err := results.List(o.Dir)
	if err != nil {
		return nil, err
	}
	for _, x := range entries {
		if x.Driver != run.Simulated || x.Seed != seed || !slices.Equal(x.Bugs, o.Bugs) || x.Problem != "" {
			continue
		}
		run, err := x.Folder.Run()
		if err != nil || run.Checksum != runspec.OwnChecksum() {
			continue
		}
		if run.ScenarioYAML == string(plan.YAML()) && again.Whole(run) && run.Interrupted == "" {
			return x.Folder, nil
		}
	}
	return nil, nil
}
