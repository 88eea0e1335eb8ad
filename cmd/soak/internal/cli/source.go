package cli

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"soak/campaign"
	"soak/chaos/scenario"
	"soak/history"
	"soak/internal/input/runspec"
	"soak/internal/text/exitcode"
	"soak/internal/text/shell"
	"soak/internal/version"
	"soak/results"
	"soak/results/again"
)

// source is a run that can be simulated: what a run folder or a file holds of it.
type source struct {
	campaign.Memo // its hash is 0 if it cannot be compared with, its version "" if that is not known

	name   string
	plan   *scenario.Scenario // nil for a run of another server than the reference broker
	folder *results.Folder    // nil for a file
	run    *history.Run       // nil for a file
}

// openSource finds what ref names: a file, or a run under parent. Errors are of configuration.
func openSource(parent, ref string) (*source, error) {
	if st, err := os.Stat(ref); err == nil && st.Mode().IsRegular() {
		if filepath.Base(ref) != history.RunFile {
			return sourceFile(ref)
		}
		ref = filepath.Dir(ref)
	}
	f, err := results.Open(parent, ref)
	if err != nil {
		return nil, err
	}
	run, err := f.Run()
	if err != nil {
		return nil, err
	}
	s := &source{Memo: memoOf(run), name: f.Path(), folder: f, run: run}
	if run.Server != nil {
		return s, nil
	}
	if run.ScenarioYAML == "" {
		return nil, usage(f.Path()+" does not hold its scenario", "its "+history.RunFile+" was edited, or is of a version that did not write it; run it again")
	}
	if s.plan, err = scenario.Parse(filepath.Join(f.Path(), history.RunFile)+" (scenario_yaml)", []byte(run.ScenarioYAML)); err != nil {
		return nil, s.other(err)
	}
	if run.Driver == "sim" && again.Whole(run) && run.Interrupted == "" {
		s.Hash = run.SimHash
	}
	return s, s.other(checkBugs(s.Bugs))
}

func memoOf(run *history.Run) campaign.Memo {
	m := campaign.Memo{Seed: run.Seed, Bugs: run.Bugs, Version: run.Version, Commit: run.Commit}
	if run.Driver == "sim" { // that of a real cluster may be an image's
		m.Checksum = cmp.Or(run.Checksum, version.Unknown)
	}
	return m
}

// simulable refuses a run whose server cannot be simulated.
func (e *env) simulable(s *source) error {
	if s.run == nil || s.run.Server == nil {
		return nil
	}
	hint := "its schedule can be run again"
	if words := again.Words(e.args[:1], s.run, s.folder.Path(), false); words != nil {
		hint = shell.Command(words...) + " runs it again"
	}
	return usage(fmt.Sprintf("%s ran on %s: only the reference broker can be simulated", s.name, s.run.Server.Name()), hint)
}

// sourceFile reads a scenario. A shrunk one says how it is to be simulated; an executed one has its run beside it.
func sourceFile(path string) (*source, error) {
	if run, err := history.ReadRun(filepath.Dir(path)); err == nil && run.Server != nil {
		return openSource("", filepath.Dir(path))
	}
	plan, err := scenario.Load(path)
	if err != nil {
		return nil, err
	}
	if err := plan.ForReference(); err != nil {
		return nil, err
	}
	src, err := os.ReadFile(path)
	if err != nil {
		return nil, usage(fmt.Sprintf("reading %s: %v", path, err), "give a file that can be read")
	}
	s := &source{Memo: campaign.Memo{Seed: 1}, name: path, plan: plan}
	if m, err := campaign.ReadMemo(src); err != nil {
		return nil, err
	} else if m != nil {
		s.Memo = *m
	} else if run, err := history.ReadRun(filepath.Dir(path)); err == nil {
		s.Memo = memoOf(run)
	}
	return s, s.other(checkBugs(s.Bugs))
}

// otherBuild reports whether another build of soak recorded the run. Builds of one commit differ
// if a checkout had changes, so the program's checksum counts too.
func (s *source) otherBuild() bool {
	v := version.Get()
	if s.Version != "" && (s.Version != v.Version || s.Commit != v.Commit) {
		return true
	}
	return s.Checksum != "" && s.Checksum != runspec.OwnChecksum()
}

// failsAlike reports whether the recorded run has failures, and a simulation has them all too.
func (s *source) failsAlike(a *campaign.Answer) bool {
	r, err := s.folder.Report()
	if err != nil {
		return false
	}
	recorded := campaign.Judged(s.run, r).Failures
	isMissing := func(f campaign.Failure) bool { return !a.Has(f.Class) }
	return len(recorded) > 0 && !slices.ContainsFunc(recorded, isMissing)
}

// isRecorded is false for a mere scenario, which stands for no particular run.
func (s *source) isRecorded() bool { return s.Hash != 0 || s.folder != nil }

// hasFailed reports whether a run folder has a failure.
func (s *source) hasFailed() bool {
	r, err := s.folder.Report()
	return err == nil && len(r.Failures()) > 0
}

// words say which version it was.
func (s *source) words() string {
	v := version.Get()
	return fmt.Sprintf("%s was recorded by soak %s (commit %s), this is another build: %s (commit %s)", s.name, s.Version, s.Commit, v.Version, v.Commit)
}

// checkout is how to get the version that recorded the run.
func (s *source) checkout() string {
	if s.Commit == "" || s.Commit == version.Unknown {
		return "only the build of soak " + s.Version + " that recorded it can replay it"
	}
	return "git checkout " + s.Commit + " && make build gives the build that can replay it, unless that had uncommitted changes"
}

// other adds to what is wrong with a run that another version recorded it.
func (s *source) other(err error) error {
	if err == nil || !s.otherBuild() {
		return err
	}
	return exitcode.Wrap(exitUsage, s.words(), err, s.checkout())
}
