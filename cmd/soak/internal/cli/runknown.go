package cli

import (
	"time"

	"github.com/spf13/pflag"

	"soak/campaign/gate"
	"soak/checkers"
	"soak/history"
	"soak/results"
	"soak/results/known"
)

func (f *runFlags) knownFlag(fs *pflag.FlagSet) {
	fs.StringVar(&f.knownFile, "known", "", "accept the failures and gaps that this file lists in known_failures")
}

// readKnown reads the file of --known, so that a bad one costs no run.
func (f *runFlags) readKnown() (err error) {
	if f.knownFile != "" {
		f.known, err = known.Load(f.knownFile, time.Now())
	}
	f.began = time.Now()
	return err
}

// accept holds a judged run against the file of --known, and gives the run's exit code. The
// acceptance is nil without that file.
func (t *task) accept(f *results.Folder, run *history.Run, r *checkers.Report) (*gate.SingleRun, int) {
	if t.flags.known == nil {
		return nil, exitOf(run, r)
	}
	single := gate.Single(t.flags.known, t.flags.Scenario, gate.Done{Folder: f.Path(), Run: run, Report: r}, t.flags.began)
	left := *r
	left.Outcome = single.Outcome
	code := exitOf(run, &left)
	if code != exitViolated && t.stop != nil {
		t.stop.counting(nil) // what was found is accepted, so a signal gives its own exit code
	}
	if len(single.Used) == 0 {
		return single, code
	}
	junit, err := single.JUnit()
	if err == nil {
		err = f.WriteAccepted(single.Acceptance, junit)
	}
	if err != nil {
		code = stronger(code, t.fail(harness("writing what --known accepts", err, "free some space, and run again")))
	}
	return single, code
}
