package cli

import (
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/campaign/gate"
	"soak/campaign/suite"
	"soak/cmd/soak/internal/show"
	"soak/internal/input/localfile"
	"soak/internal/input/runspec"
	"soak/internal/input/shard"
	"soak/results/listing"
	"soak/results/scoreboard"
	"soak/run"
	"soak/run/launch"
	"soak/servers/profiles"
)

// suiteGate are the flags of the gate that runs the built-in suite on a server.
type suiteGate struct {
	driver   string
	bugs     []string
	patterns []string
	own      string
	list     bool
	failFast bool
}

// suiteRequest is what the suite takes from the flags that all gates have.
type suiteRequest struct {
	server          launch.Request
	baseline, label string
	knownFile       string
	jobs            int // 0: the suite chooses
	part            shard.Part
}

// These flags of `soak gate` mean something only with the suite, or only without it.
var (
	onlyOfSuite = []string{"driver", "bug", "test", "tests", "list", "fail-fast"}
	notOfSuite  = []string{"threshold", "failed", "on"}
)

func (f *suiteGate) add(c *cobra.Command) {
	fs := c.Flags()
	fs.StringVar(&f.driver, "driver", "auto", "for the suite: where nodes run: docker, process, sim, or auto (docker if it has the image)")
	choice(c, "driver", "driver", append([]string{"auto"}, drivers...))
	bugFlag(c, &f.bugs, "for the suite: inject a historical bug into the reference broker (soak bugs lists them)")
	fs.StringArrayVar(&f.patterns, "test", nil, "run only this test of the suite, or this area, such as faults/writes; may be repeated")
	fs.StringVar(&f.own, "tests", "", "also run each scenario file in this folder as a test of the suite")
	fs.BoolVar(&f.list, "list", false, "print the names of the suite's tests, and run none")
	fs.BoolVar(&f.failFast, "fail-fast", false, "end the suite as soon as one test has made the gate red")
}

// isAsked reports whether the flags name a server, and neither a gate file nor settings.
func (f *suiteGate) isAsked(fs *pflag.FlagSet) (bool, error) {
	if fs.NArg() == 0 && !fs.Changed("config") {
		return slices.ContainsFunc(append([]string{"profile", "release", "image"}, onlyOfSuite...), fs.Changed), nil
	}
	if i := slices.IndexFunc(onlyOfSuite, fs.Changed); i >= 0 {
		return false, usage("--"+onlyOfSuite[i]+" is for the suite, which takes neither a gate file nor --config", "soak gate --profile ./mine.yaml")
	}
	return false, nil
}

func (f *suiteGate) check(fs *pflag.FlagSet) error {
	if i := slices.IndexFunc(notOfSuite, fs.Changed); i >= 0 {
		return usage("--"+notOfSuite[i]+" is for a gate file or --config, and not for the suite", "leave it out; --test and --shard run a part of the suite")
	}
	for _, name := range []string{"profile", "release", "image", "baseline", "known", "tests"} {
		if fs.Changed(name) && fs.Lookup(name).Value.String() == "" {
			return usage("--"+name+" has an empty value", "add it; a variable that is not set gives nothing")
		}
	}
	return nil
}

// tests are those of the whole gate.
func (f *suiteGate) tests() ([]suite.Test, error) {
	tests := suite.BuiltIn()
	if f.own != "" {
		own, err := suite.ReadOwn(f.own)
		if err != nil {
			return nil, err
		}
		tests = append(tests, own...)
	}
	return suite.Choose(tests, f.patterns)
}

func (f *suiteGate) run(e *env, fs *pflag.FlagSet, r suiteRequest) (int, error) {
	if err := f.check(fs); err != nil {
		return 0, err
	}
	tests, err := f.tests()
	if err != nil {
		return 0, err
	}
	if f.list {
		return exitHolds, e.print("%s\n", strings.Join(suite.Names(suite.OfShard(tests, r.part)), "\n"))
	}
	o, err := f.prepare(e, r)
	if e.stop.asked() {
		return e.stop.code(), nil
	}
	if err == nil && !o.Build.IsSimulated() {
		err = e.watchMachine()
	}
	if err != nil {
		return 0, err
	}
	dir, err := gate.MakeFolder(e.out, suite.Name, o.Board.Started)
	if err != nil {
		return 0, err
	}
	e.markNotBegun = nil
	o.Tests, o.Work = suite.OfShard(tests, r.part), filepath.Join(dir, "runs")
	manifest := suite.Manifest(r.part, tests, o)
	unfinished := o.Board // it is the verdict if this process is killed
	unfinished.Server, unfinished.Cut = o.Build.Name, "the suite has not come to its end"
	unfinished.Decide()
	if err := errors.Join(manifest.Write(dir, nil), suite.Write(dir, &unfinished)); err != nil {
		return 0, harness("writing into the gate's folder", err, "")
	}
	e.say("%s on %s", show.Plural(int64(len(o.Tests)), "test"), o.Build.Name)
	board, trouble := suite.Run(e.stop.ctx, o)
	manifest.Finished = board.Cut == ""
	if err := errors.Join(suite.Write(dir, board), manifest.Write(dir, nil)); err != nil {
		trouble = errors.Join(trouble, harness("writing what came of the gate", err, "free some space"))
	}
	if trouble != nil && !board.IsRed() {
		return 0, trouble
	}
	if trouble != nil {
		e.note("%v", trouble)
	}
	return e.stop.or(shardExit(r.part, board.Verdict.ExitCode())), e.concludeSuite(board, dir, r.knownFile)
}

// prepare checks both builds, and reads the known file and a stored baseline.
func (f *suiteGate) prepare(e *env, r suiteRequest) (o suite.Options, err error) {
	server := r.server
	server.Driver, server.Bugs, server.Label, server.Program = f.driver, f.bugs, r.label, self()
	if server.Profile != "" || server.Release != "" || f.driver != run.Simulated {
		server.Profile = huntedProfile(server.Profile, server.Release, "", server.Image)
	}
	if server.Profile == profiles.BlackBox && server.Driver == "auto" {
		server.Driver = "process" // no test needs a container
	}
	now := time.Now()
	o = suite.Options{
		Board: scoreboard.Board{Label: r.label, Started: now, Shard: r.part.String(), Command: f.command(e, server)},
		Runs:  e.childRuns(e.out), Jobs: r.jobs, Cache: filepath.Join(e.out, suite.CacheFolder), Say: e.say,
	}
	o.Accepted.Now, o.FailFast = now, f.failFast
	if o.Accepted.File, err = loadKnown(r.knownFile); err != nil {
		return o, err
	}
	if o.Build, err = suite.Prepare(e.stop.ctx, server, e.sayOfSetup); err != nil || r.baseline == "" {
		return o, err
	}
	return o, e.prepareBaseline(&o, r.baseline)
}

// prepareBaseline reads the value of --baseline: an earlier gate, or what differs in another build.
func (e *env) prepareBaseline(o *suite.Options, given string) error {
	stored, err := gate.Open(e.out, gate.LastBegun(e.out, given))
	if err == nil {
		o.Board.Baseline = "the gate " + filepath.Base(stored.Dir)
		o.Stored, err = suite.OpenBaseline(stored.Dir)
		return err
	}
	if !errors.Is(err, gate.ErrNoGate) {
		return err
	}
	isPath := !strings.Contains(given, "=") && (strings.Contains(given, "/") || localfile.Exists(given))
	if isPath {
		return usage("--baseline "+given+" is no gate's folder", "name one below "+e.out+"/gates, or another build, as in binary=./base/server")
	}
	var values map[string]string
	reader := pflag.NewFlagSet("", pflag.ContinueOnError)
	otherReleaseFlag(reader, "baseline", &values, "")
	if err := reader.Set("baseline", given); err != nil {
		return usage("--baseline names no build", "name a gate's folder, a release, image=IMAGE, or a variable of the profile, as in binary=./base/server")
	}
	if o.Base, err = o.Build.Baseline(e.stop.ctx, values, e.sayOfSetup); err != nil {
		return err
	}
	if o.Board.Baseline = o.Base.Name; o.Base.IsSameAs(o.Build) {
		e.note("the baseline has the same files as this build; if they differ in others, list those in the profile's needs")
	}
	return nil
}

// command is the gate on the tested build, without what narrows or compares it.
func (f *suiteGate) command(e *env, server launch.Request) []string {
	shown := runspec.Spec{
		Profile: server.Profile, Release: server.Release, Image: server.Image, Set: server.Set,
		Bugs: server.Bugs, Driver: strings.TrimPrefix(f.driver, "auto"),
	}
	words := slices.Concat(e.program(), []string{"gate"}, shown.Hidden().Flags())
	if f.own != "" {
		words = append(words, "--tests", f.own)
	}
	return words
}

// concludeSuite prints the verdict of a board that is stored in dir.
func (e *env) concludeSuite(board *scoreboard.Board, dir, knownFile string) error {
	e.renewHistory(afterGate)
	if e.json {
		return e.printJSON(map[string]any{"type": "suite", "exit": board.Verdict.ExitCode(), "folder": dir, "result": board})
	}
	if e.quiet {
		return e.print("%s\n", show.OneLine(e.style(), board.Short(), dir))
	}
	var links []string
	if sections := board.Sections(); board.Verdict != listing.Holds && len(sections) > 0 && !sections[0].IsFolded {
		worst := sections[0].Rows[0]
		for _, line := range append([]string{worst.Sentence}, worst.Exchange()...) {
			e.printText("%s", show.Cut(line, 300))
		}
		accept := []string{"accept", dir}
		if knownFile != "" {
			accept = append(accept, "--known", knownFile)
		}
		links = append(links, show.Link(e.style(), "repeat:", worst.Command), e.commandLink("accept:", accept...))
	}
	links = append(links, show.Link(e.style(), "report", filepath.Join(dir, scoreboard.PageFile)))
	return e.printSummary(board.Short(), links)
}

func (e *env) mergeSuite(set *shard.Set) (int, error) {
	board, err := suite.Merge(set, e.out)
	if err != nil {
		return 0, err
	}
	dir, err := gate.MakeFolder(e.out, suite.Name, time.Now())
	if err != nil {
		return 0, err
	}
	e.markNotBegun = nil
	if err := suite.Write(dir, board); err != nil {
		return 0, harness("writing the merged gate", err, "free some space")
	}
	return board.Verdict.ExitCode(), e.concludeSuite(board, dir, "")
}
