package reproduce

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"soak/campaign/child"
	"soak/chaos/scenario"
	"soak/checkers"
	"soak/history"
	"soak/internal/input/localfile"
	"soak/internal/input/runspec"
	"soak/internal/input/secret"
	"soak/internal/text/hinted"
	"soak/internal/text/shell"
	"soak/results"
	"soak/results/again"
	"soak/results/report"
	"soak/run"
	"soak/run/launch"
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
	// Compare is nil unless the tries are part of a comparison of two builds.
	Compare *Comparison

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
	// NotOffered is what the failure needs, and the build lacks. Only a Comparison sets it.
	NotOffered string `json:"not_offered,omitempty"`

	lacks    string            // why it would not have held without the failure
	failover bool              // a partition got another leader; known only if the plan names that situation
	deeper   *checkers.Failure // see Case.deeper
	judged   bool              // the harness did its part
}

func (t Try) String() string {
	words := map[Outcome]string{Shown: "the same failure", Clean: "no failure", Other: "another failure: " + t.Why, Undecided: "no verdict: " + t.Why}
	if t.Outcome == Clean && t.Why != "" {
		words[Clean] = "only what the run had besides: " + t.Why
	}
	return fmt.Sprintf("%s (%s)", words[t.Outcome], t.Took.Round(time.Second))
}

// prepare refuses at once what no try could start, fetches a release, and returns the build's
// checksum. It lowers o.Jobs to what the server allows.
func (c *Case) prepare(ctx context.Context, p *scenario.Scenario, o *Options) (checksum string, err error) {
	if err := os.MkdirAll(c.file(again.Tries), 0o755); err != nil {
		return "", problem("copy the run to a folder that you can write to", "%v", err)
	}
	if c.profile != nil && c.spec.Driver != run.Simulated {
		if crowded := child.Admit(c.profile.Profile, o.Jobs); crowded != nil {
			o.Jobs = 1
			o.Say("one run at a time; %s", hinted.Hint(crowded))
		}
	}
	if !c.spec.App.Given() {
		r := launch.Request{Spec: c.specOf(p, 0), Program: o.Runner.Program, File: c.profile}
		setup, err := r.Load(func(scenario.Defaults) (*scenario.Scenario, error) { return p, nil })
		if err != nil {
			return "", err
		}
		setup.Logf = o.Say
		if err := setup.Place(ctx); err != nil {
			return "", err
		}
		c.spec.Driver, checksum = setup.Driver, setup.Checksum(ctx)
		if p.Upgrades() {
			both, _ := setup.Digests(ctx) // the try says what is missing
			c.build = both.Release
		}
	}
	o.Say("looking for %s with %s", c.failure.ID, shell.Command(secret.HideAll(c.spec.Hidden().Words()[1:])...))
	return checksum, nil
}

// specOf describes a try of a plan, or of the application if there is none.
func (c *Case) specOf(p *scenario.Scenario, seed uint64) runspec.Spec {
	s := c.spec
	if p == nil {
		s.Shape, s.To = runspec.Shape{}, nil
		return s
	}
	s.Scenario, s.YAML, s.Seed = c.file(again.Tries, "try.yaml"), string(p.YAML()), &seed
	if !p.Upgrades() {
		s.To = nil
	}
	if s.Driver == run.Simulated && p.Expected() >= time.Minute { // most tries are removed again
		s.Records = "lean"
	}
	if root := c.failure.Root; root.Facts.Symptom == "" { // another symptom may be another failure
		s.FailOn = root.Checker + "/" + root.Kind
	}
	if c.night != nil {
		return c.asNight(s)
	}
	return s
}

// try runs a plan, or the application. An error means that the next try would do no better.
func (c *Case) try(ctx context.Context, p *scenario.Scenario, seed uint64, o Options) (t Try, err error) {
	var expected time.Duration
	if p != nil {
		expected = p.Expected()
	}
	if c.night != nil {
		expected = c.nightLength()
	}
	o.Runner.Out = c.file(again.Tries)
	spec := c.specOf(p, seed)
	if o.Compare != nil && o.Compare.needsWholeTry(c.failure) {
		spec.FailOn = ""
	}
	made := o.Runner.Do(ctx, spec, expected, io.Discard)
	_ = os.Remove(c.file(again.Tries, results.Latest)) // it would dangle once the try is moved
	t = Try{Outcome: Undecided, Seed: seed, Took: made.Took}
	folder := made.Folder
	switch {
	case ctx.Err() != nil && folder != nil:
		return t, errors.Join(ctx.Err(), results.Remove(folder))
	case ctx.Err() != nil:
		return t, ctx.Err()
	case made.Ending == child.Refused:
		return t, made.Err
	case made.Ending == child.Lost:
		t.Why = made.Err.Error()
		return t, nil
	}
	now := judged{plan: p, report: made.Report.WithoutSettings(), faults: report.ReadFaults(folder.Path())}
	if now.run, err = folder.Run(); err != nil {
		return t, err
	}
	t.Outcome, t.Why = c.judge(now, o.Compare)
	if o.Compare != nil {
		t.NotOffered = c.notOffered(now)
		c.judgeSiblings(now, o.Compare.Beside)
	}
	t.failover, t.deeper = now.reached(history.Failover), c.deeper(now)
	t.Folder, t.lacks, t.judged = folder.Path(), c.lacks(now), now.report.HarnessError == "" || t.Outcome == Shown
	return t, nil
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
	if path := c.file(again.Tries, name); filepath.IsLocal(name) && localfile.Exists(filepath.Join(path, history.RunFile)) {
		return path
	}
	return ""
}
