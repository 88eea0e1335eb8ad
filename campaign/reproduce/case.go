// Package reproduce is the one place where a stored run becomes an action. It looks for the run's
// failure again: on this machine, in another build, or with fewer faults. The commands reproduce,
// shrink and replay call it. Each try has a process of its own, and a folder inside the stored
// run's.
//
//	c, err := reproduce.Open(folder, failure, reproduce.Changes{Release: "4.3.1"})
//	err = c.Ask(ctx)
//	result, err := c.Reproduce(ctx, options)
//
// A run folder may come from anybody. What it says becomes the fields of a runspec.Spec, and never
// a command line. Without consent, nothing that it names is started, and no file outside it is
// read.
package reproduce

import (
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
	"soak/internal/input/night"
	"soak/internal/input/runspec"
	"soak/internal/text/hinted"
	"soak/internal/text/shell"
	"soak/results"
	"soak/results/again"
	"soak/results/report"
	"soak/run"
	"soak/servers/profiles"
)

// Changes replace parts of the stored run. Errors call them by their flags.
type Changes struct {
	Profile, Config, Image, Release, Driver string
	Set, To                                 map[string]string
	Bugs                                    []string // nil: those of the run
	// Complete says that these name the whole server. It gets none of the run's variables or settings.
	Complete bool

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

	night   *night.Plan // nil unless each try repeats a whole night
	changes Changes
	replay  bool // the schedule is repeated, and no failure is looked for

	spec     runspec.Spec   // of the tries, without their scenario and seed
	profile  *profiles.File // of spec; nil: the reference broker
	altered  bool           // something differs from the run that no checksum shows
	settings string         // the digest of the user's, if they replace the run's
	build    string         // the digest of the server's files, with both releases of an upgrade
	against  string         // the second server, if the failure is a finding of the search
	asStored bool           // no flag replaces anything
	foreign  []string       // what will be started because the folder says so
	unread   bool           // the profile lies outside the folder, so spec waits for consent
}

// Open reads what repeats a run. It starts nothing.
func Open(folder *results.Folder, failure *checkers.Failure, changes Changes) (*Case, error) {
	c, err := open(&Case{folder: folder, failure: failure, changes: changes})
	if err != nil {
		return nil, err
	}
	c.faults = report.ReadFaults(folder.Path())
	c.report, err = folder.Report()
	c.report = c.report.WithoutSettings()
	return c, err
}

func open(c *Case) (_ *Case, err error) {
	if err := checkInside(c.folder.Path()); err != nil {
		return nil, err
	}
	if c.run, err = c.folder.Run(); err != nil {
		return nil, err
	}
	if c.run.Attached != nil {
		hint := "watch the cluster again while you repeat what disturbed it"
		if words := again.Words([]string{"soak"}, c.run, c.folder.Path(), false); words != nil {
			hint = shell.Command(words...) + " repeats its faults"
		}
		return nil, problem(hint, "%s ran on an attached cluster, which Soak cannot start again", c.folder.Path())
	}
	ch := c.changes
	c.asStored = ch.Profile+ch.Config+ch.Image+ch.Release+ch.Driver == "" &&
		len(ch.Set)+len(ch.To)+len(ch.Command)+len(ch.AppFlags) == 0 && ch.Bugs == nil
	if err := c.describe(); err != nil {
		return nil, err
	}
	return c, nil
}

// describe lays the user's changes over the run, and notes what of the result needs consent.
func (c *Case) describe() error {
	c.foreign = nil
	if c.unread = c.hasOutsideProfile() && !c.trusted(); c.unread {
		c.showAll()
		return nil
	}
	if err := c.chooseServer(c.changes); err != nil || c.replay && c.run.Server == nil {
		return err
	}
	if err := c.chooseSecond(); err != nil {
		return err
	}
	return c.chooseApp(c.changes)
}

func problem(hint, format string, args ...any) error {
	return &hinted.Problem{Msg: fmt.Sprintf(format, args...), Hint: hint}
}

func (c *Case) file(name ...string) string {
	return filepath.Join(c.folder.Path(), filepath.Join(name...))
}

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

// exact reports whether a try is the stored run itself, as long as the build is the same.
func (c *Case) exact() bool { return c.run.Driver == run.Simulated && c.spec.Driver == run.Simulated }

// planned is the scenario before its faults had nodes and times.
func (c *Case) planned() (*scenario.Scenario, error) { return c.fixed(c.stored()) }

// stored is the scenario as the run has it.
func (c *Case) stored() (*scenario.Scenario, error) {
	if c.run.ScenarioYAML == "" {
		return nil, problem("run it again with this version", "%s does not hold its scenario", c.folder.Path())
	}
	return scenario.Parse(c.file(history.RunFile)+" (scenario_yaml)", []byte(c.run.ScenarioYAML))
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
// them. It leaves out the search.
func (c *Case) fixed(p *scenario.Scenario, err error) (*scenario.Scenario, error) {
	if err != nil {
		return nil, err
	}
	p.AvoidKnownBugs = false
	return p, withoutSearch(p)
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
