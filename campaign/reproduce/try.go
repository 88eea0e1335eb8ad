package reproduce

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"soak/campaign/child"
	"soak/chaos/scenario"
	"soak/checkers"
	"soak/history"
	"soak/internal/exitcode"
	"soak/internal/secret"
	"soak/internal/shell"
	"soak/results"
	"soak/results/again"
	"soak/results/report"
)

// Options say how tries are made.
type Options struct {
	Runner child.Runner // its Out is not used
	Jobs   int          // tries at a time
	Say    func(format string, args ...any)

	// Of Reproduce:
	Times int  // 0: until the failure shows, or its rate makes a miss unlikely
	First bool // end once it has shown, even with Times
	Whole bool // the run's whole schedule, even if it is long or was shrunk

	Budget time.Duration // of Shrink
}

// Outcome of a try, or of all.
type Outcome string

// The outcomes.
const (
	Shown     Outcome = "shown"
	Clean     Outcome = "clean" // it did not show, although its situation was reached
	Other     Outcome = "other" // another failure did, which may hide it
	Undecided Outcome = "undecided"
)

// Try is one run.
type Try struct {
	Outcome Outcome       `json:"outcome"`
	Why     string        `json:"why,omitempty"` // the violation, the other failures, or what was missing
	Seed    uint64        `json:"seed,string"`
	Took    time.Duration `json:"took"`
	Folder  string        `json:"folder,omitempty"`

	lacks    string            // why it would not have held without the failure
	failover bool              // a partition got another leader; known only if the plan names that situation
	deeper   *checkers.Failure // see Case.deeper
	judged   bool              // the harness did its part
}

func (t Try) String() string {
	words := map[Outcome]string{Shown: "the same failure", Clean: "no failure", Other: "another failure: " + t.Why, Undecided: "no verdict: " + t.Why}
	return fmt.Sprintf("%s (%s)", words[t.Outcome], t.Took.Round(time.Second))
}

// prepare refuses at once what no try could start, fetches a release, and returns the build's
// checksum.
func (c *Case) prepare(ctx context.Context, p *scenario.Scenario, o Options) (checksum string, err error) {
	if c.Foreign() != nil {
		return "", problem("add --yes", "nobody has agreed to the run's commands")
	}
	if err := os.MkdirAll(c.file(again.Tries), 0o755); err != nil {
		return "", problem("copy the run to a folder that you can write to", "%v", err)
	}
	if c.app == nil {
		r := c.server
		if r.Program = o.Runner.Program; !p.Upgrades() {
			r.To = nil
		}
		setup, err := r.Load(func(scenario.Defaults) (*scenario.Scenario, error) { return p, nil })
		if err != nil {
			return "", err
		}
		setup.Logf = o.Say
		if err := setup.Place(ctx); err != nil {
			return "", err
		}
		c.server.Driver, checksum = setup.Driver, setup.Checksum(ctx)
	}
	shown := c.server
	shown.Set, shown.To = secret.HideValues(shown.Set), secret.HideValues(shown.To)
	o.Say("looking for %s with %s", c.failure.ID, shell.Command(append(flagsOf(shown), secret.HideAll(c.app)...)...))
	return checksum, nil
}

// try runs a plan, or the application. An error means that the next try would do no better.
func (c *Case) try(ctx context.Context, p *scenario.Scenario, seed uint64, o Options) (Try, error) {
	words := slices.Concat([]string{"app"}, flagsOf(c.server), c.app)
	if c.app == nil {
		file, err := os.CreateTemp(c.file(again.Tries), "try-*.yaml")
		if err != nil {
			return Try{}, err
		}
		defer os.Remove(file.Name())
		if _, err := file.Write(p.YAML()); errors.Join(err, file.Close()) != nil {
			return Try{}, problem("free some space", "%s cannot be written", file.Name())
		}
		words = c.runWords(p, file.Name(), seed)
	}
	o.Runner.Out = c.file(again.Tries)
	began := time.Now()
	verdict, folder, err := o.Runner.Run(ctx, words, child.Grace, io.Discard)
	t := Try{Outcome: Undecided, Seed: seed, Took: time.Since(began)}
	switch ended, _ := errors.AsType[*exitcode.Error](err); {
	case ctx.Err() != nil && folder != nil:
		return t, errors.Join(ctx.Err(), results.Remove(folder))
	case ctx.Err() != nil:
		return t, ctx.Err()
	case ended != nil && ended.Code == exitcode.Usage:
		return t, err
	case err != nil:
		t.Why = err.Error()
		return t, nil
	}
	now := judged{plan: p, report: verdict.Report, faults: report.ReadFaults(folder.Path())}
	if now.run, err = folder.Run(); err != nil {
		return t, err
	}
	t.Outcome, t.Why = c.judge(now)
	t.failover, t.deeper = now.reached(history.Failover), c.deeper(now)
	t.Folder, t.lacks, t.judged = folder.Path(), c.lacks(now), now.report.HarnessError == "" || t.Outcome == Shown
	return t, nil
}

func (c *Case) runWords(p *scenario.Scenario, file string, seed uint64) []string {
	r := c.server
	if !p.Upgrades() {
		r.To = nil
	}
	words := append([]string{"run", file, fmt.Sprintf("--seed=%d", seed)}, flagsOf(r)...)
	if session := r.Shape.SessionTimeout; session > 0 { // or that of the settings would count
		words = append(words, "--session-timeout="+session.String())
	}
	if root := c.failure.Root; root.Facts.Symptom == "" { // another symptom may be another failure
		words = append(words, "--fail-on="+root.Checker+"/"+root.Kind)
	}
	return words
}

// discard removes a try's folder, which has tens of megabytes.
func (c *Case) discard(t *Try) {
	if folder, err := results.Open("", c.pathOf(*t)); err == nil && results.Remove(folder) == nil {
		t.Folder = ""
	}
}

// pathOf is "" if the try's folder is gone. A journal cannot name one outside the run's tries.
func (c *Case) pathOf(t Try) string {
	name := filepath.Base(t.Folder)
	if path := c.file(again.Tries, name); filepath.IsLocal(name) && exists(filepath.Join(path, history.RunFile)) {
		return path
	}
	return ""
}
