// Package reproduce looks for a stored run's failure again: on this machine, in another build, or
// with fewer faults. The commands reproduce and shrink call it. Each try is a `soak run` or a
// `soak app` in a process of its own, with its folder inside the stored run's.
//
//	c, err := reproduce.Open(folder, failure, reproduce.Changes{Release: "4.3.1"})
//	if c.Foreign() != nil { … ask, then c.Consent() }
//	result, err := c.Reproduce(ctx, options)
//
// A run folder may come from anybody. Nothing that it names is started without consent.
package reproduce

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"soak/campaign/internal/excerpt"
	"soak/chaos/scenario"
	"soak/checkers"
	"soak/history"
	"soak/internal/hinted"
	"soak/internal/shell"
	"soak/results"
	"soak/results/again"
	"soak/results/report"
	"soak/run"
	"soak/run/launch"
)

// Changes replace parts of the stored run. Errors call them by their flags.
type Changes struct {
	Profile, Config, Image, Release, Driver string
	Set, To                                 map[string]string
	Bugs                                    []string // nil: those of the run

	Command  []string            // of an application
	AppFlags map[string][]string // of soak app, by their names
}

// Case is one failure of a stored run, and the server on which to look for it.
type Case struct {
	folder  *results.Folder
	run     *history.Run
	report  *checkers.Report
	failure *checkers.Failure
	faults  []history.Fault

	// roots are other identities that count as the failure: shrinking has found that they cause it.
	roots []string

	server   launch.Request
	app      []string // flags and command of soak app
	altered  bool     // something differs from the run that no checksum shows
	settings string   // the digest of the user's, if they replace the run's
	asStored bool     // no flag replaces anything
	foreign  []string // what will be started because the folder says so
}

// Open reads what repeats a run. It starts nothing.
func Open(folder *results.Folder, failure *checkers.Failure, changes Changes) (c *Case, err error) {
	c = &Case{folder: folder, failure: failure, faults: report.ReadFaults(folder.Path())}
	if c.run, err = folder.Run(); err != nil {
		return nil, err
	}
	if c.report, err = folder.Report(); err != nil {
		return nil, err
	}
	if c.run.Attached != nil {
		hint := "watch the cluster again while you repeat what disturbed it"
		if words := again.Words([]string{"soak"}, c.run, folder.Path(), false); words != nil {
			hint = shell.Command(words...) + " repeats its faults"
		}
		return nil, problem(hint, "%s ran on an attached cluster, which Soak cannot start again", folder.Path())
	}
	c.asStored = changes.Profile+changes.Config+changes.Image+changes.Release+changes.Driver == "" &&
		len(changes.Set)+len(changes.To)+len(changes.Command)+len(changes.AppFlags) == 0 && changes.Bugs == nil
	if err := cmp.Or(c.chooseServer(changes), c.chooseApp(changes)); err != nil {
		return nil, err
	}
	return c, nil
}

func problem(hint, format string, args ...any) error {
	return &hinted.Problem{Msg: fmt.Sprintf(format, args...), Hint: hint}
}

func (c *Case) file(name ...string) string {
	return filepath.Join(c.folder.Path(), filepath.Join(name...))
}

func exists(path string) bool { _, err := os.Stat(path); return err == nil }

func digest(parts ...string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", parts))
	return hex.EncodeToString(sum[:16])
}

// contentOf digests files with commas between them. A name that is no file stands for itself.
func contentOf(names string) string {
	parts := strings.Split(names, ",")
	for i, name := range parts {
		if info, err := os.Stat(name); err == nil && info.Mode().IsRegular() && info.Size() < 1<<24 {
			text, _ := os.ReadFile(name) // the run says what is wrong with it
			parts[i] = string(text)
		}
	}
	return digest(parts...)
}

// exact reports whether a try is the stored run itself, as long as the broker is the same.
func (c *Case) exact() bool { return c.run.Driver == run.Simulated && c.server.Driver == run.Simulated }

// planned is the scenario before its faults had nodes and times.
func (c *Case) planned() (*scenario.Scenario, error) {
	if c.run.ScenarioYAML == "" {
		return nil, problem("run it again with this version", "%s does not hold its scenario", c.folder.Path())
	}
	return c.fixed(scenario.Parse(c.file(history.RunFile)+" (scenario_yaml)", []byte(c.run.ScenarioYAML)))
}

// executed is the schedule as it happened. A fault that an early end of the run cut short gets the
// longest time that the scenario gave its kind.
func (c *Case) executed() (*scenario.Scenario, error) {
	if !c.folder.HasSchedule() {
		return c.planned()
	}
	p, err := c.fixed(scenario.Load(c.folder.Schedule()))
	if err != nil || again.Whole(c.run) {
		return p, err
	}
	planned, err := c.planned()
	if err != nil {
		return nil, err
	}
	const confirming = 2 * time.Second // which no fault's time includes
	end, interval := time.Duration(c.run.Phase("faults").End-c.run.Phase("start").End)-confirming, p.ElectionInterval
	for i, f := range p.Faults {
		for _, o := range planned.Faults {
			if o.Kind == f.Kind && f.Nodes != nil && f.At.In(interval)+f.Waited+f.For.In(interval) >= end && o.For.In(interval) > p.Faults[i].For.In(interval) {
				p.Faults[i].For = o.For
			}
		}
	}
	return p, nil
}

// fixed keeps a plan from avoiding the known bugs of another release: the failure may be one of
// them.
func (c *Case) fixed(p *scenario.Scenario, err error) (*scenario.Scenario, error) {
	if err == nil {
		p.AvoidKnownBugs = false
	}
	return p, err
}

// excerpts gets the root, then the violations of its kind, then all others of the failure.
func (c *Case) excerpts(p *scenario.Scenario) *excerpt.Source {
	like, others := []*checkers.Violation{c.failure.Root.Violation}, []*checkers.Violation{c.failure.Worst.Violation}
	for _, v := range c.report.Verdicts {
		for i := range v.Violations {
			switch x := &v.Violations[i]; {
			case !c.failure.Has(v.Checker, x):
			case x.Kind == c.failure.Root.Kind:
				like = append(like, x)
			default:
				others = append(others, x)
			}
		}
	}
	return excerpt.Of(p, c.run, c.faults, slices.Concat(like, others))
}

// oneLine keeps a stranger's text from adding lines to a file or to a question.
func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }
