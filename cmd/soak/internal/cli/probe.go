package cli

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/cmd/soak/internal/show"
	"soak/drivers/owner"
	"soak/history"
	"soak/internal/kafka/clientprotocol"
	"soak/protocol/probe"
	"soak/results"
	"soak/run"
	"soak/run/launch"
	"soak/servers/profiles"
	"soak/workloads/connect"
)

// probeFlags are what `soak probe` was asked for.
type probeFlags struct {
	to      bootstrapFlags
	start   launch.Request
	nodes   int
	logs    string
	timeout time.Duration
	release string
	search  searchFlags

	only     string
	known    string
	markdown bool

	unsafe []history.UnsafeSetting // in the files of --config, once the nodes have started
}

// probeNodes is the default of --nodes.
const probeNodes = 3

// probeStarts are the flags that say something of nodes that the probe starts.
var probeStarts = []string{"profile", "release", "set", "config", "driver", "image", "nodes", "bug", "logs"}

func probeCommand(e *env) *cobra.Command {
	f := &probeFlags{to: bootstrapFlags{partial: true, fallback: clientprotocol.Releases()}}
	c := e.command("probe [FLAGS]", "find out in seconds which requests a server supports, and which responses are wrong",
		"Send each version of the common requests to a server, and compare the responses with those of Apache Kafka.\n"+
			"No fault is injected. The probe creates topics and groups that begin with soak-, and removes them.\n"+
			"Exit codes: 0 nothing is wrong, 1 something is, 2 wrong usage or no server, 3 not all could be tested or removed.\n"+
			"With --search it looks for unknown bugs instead, in a run with a folder and a verdict (docs/hunt-parts.md).", 0, 0, func(fs *pflag.FlagSet) (int, error) {
			if err := f.check(fs); err != nil {
				return 0, err
			}
			if fs.Changed("search") {
				return e.probeSearch(f, fs)
			}
			return e.probe(f)
		})
	c.Example = "examples:\n" +
		"  soak probe --profile ./mine.yaml               start your server, and probe it\n" +
		"  soak probe --profile ./mine.yaml --search 10m  search it for unknown bugs\n" +
		"  soak probe --bootstrap localhost:9092          probe a running server\n" +
		"  soak probe                                     probe the reference broker"
	fs := c.Flags()
	fs.StringVar(&f.start.Profile, "profile", "", "the server to start: a name that soak profiles lists, or a file (default: the reference broker)")
	suggest(c, "profile", profiles.Names())
	releaseFlag(fs, &f.start.Release)
	fs.StringToStringVar(&f.start.Set, "set", nil, "with --profile: set a variable of the profile; may be repeated")
	configFlag(fs, &f.start.Config, "with --profile: your broker settings, as for soak run")
	fs.StringVar(&f.start.Driver, "driver", "auto", "where nodes run: docker, process, or auto (docker for a profile whose image it has, else process); with --search also sim")
	choice(c, "driver", "driver", append([]string{"auto"}, drivers...))
	fs.StringVar(&f.start.Image, "image", "", "container image of the nodes (default: the profile's)")
	fs.IntVar(&f.nodes, "nodes", probeNodes, "number of nodes, 1 to 9")
	bugFlag(c, &f.start.Bugs, "inject a historical bug into the reference broker (soak bugs lists them)")
	fs.StringVar(&f.logs, "logs", "", "keep the nodes' logs in this folder, under logs/")
	f.to.add(fs, "probe", "probe")
	fs.StringVar(&f.to.Rules.Prefix, "prefix", "", "on a running server: prefix for the names of topics and groups")
	fs.BoolVar(&f.to.KeepTopic, "keep-topic", false, "on a running server: go on even if the probe's topics cannot be deleted")
	protocolFlag(fs, &f.release)
	fs.DurationVar(&f.timeout, "timeout", probe.DefaultTimeout, "timeout for a response, and for retries after a retriable error")
	positive(fs, "timeout")
	fs.StringVar(&f.only, "check", "", "run only the check with this name, and what it builds on")
	fs.StringVar(&f.known, "known", "", "accept the wrong results that this file lists in known_failures")
	fs.BoolVar(&f.markdown, "markdown", false, "print a bug report, with a Go test for each wrong result")
	f.search.add(e, c)
	e.jsonFlag(c, "print one JSON object, with a request and its response for each result; with --search, lines as soak run does")
	return c
}

// protocolFlag is --client-protocol for commands without a scenario.
func protocolFlag(fs *pflag.FlagSet, release *string) {
	fs.StringVar(release, "client-protocol", "", "use only the request versions of this Kafka release, such as 3.9 (default: the newest)")
}

func checkProtocol(release string) error {
	if err := clientprotocol.Check(release); err != nil {
		return usage("--client-protocol: "+err.Error(), "for example --client-protocol 3.9")
	}
	return nil
}

func (f *probeFlags) check(fs *pflag.FlagSet) error {
	if err := cmp.Or(f.checkSearch(fs), checkProtocol(f.release), f.to.check(fs), exclusive(fs, "markdown", "json")); err != nil {
		return err
	}
	for _, name := range []string{"check", "known"} {
		if fs.Changed(name) && fs.Lookup(name).Value.String() == "" {
			return usage("--"+name+" has an empty value", "add it; a variable that is not set gives nothing")
		}
	}
	if f.only != "" {
		if err := probe.CheckName(f.only); err != nil {
			return err
		}
	}
	for _, name := range probeStarts {
		switch {
		case !fs.Changed(name):
		case f.to.Given():
			return usage("--"+name+" is for nodes that soak starts, and not for a running server", "leave it out, or leave out the server's address")
		case fs.Lookup(name).Value.String() == "":
			return usage("--"+name+" has an empty value", "add it; a variable that is not set gives nothing")
		}
	}
	if f.timeout > time.Hour {
		return usage(fmt.Sprintf("--timeout %v: want an hour at most", f.timeout), fmt.Sprint("leave it out for ", probe.DefaultTimeout))
	}
	return checkNodes(f.nodes)
}

func (e *env) probe(f *probeFlags) (int, error) {
	known, err := knownOfProbe(f.known)
	if err != nil {
		return 0, err
	}
	e.stoppable("stopping: removing what the probe made (a second signal stops at once)")
	s := probe.Server{Timeout: f.timeout, Limit: f.release, Keep: f.to.KeepTopic, Only: f.only, Tests: f.markdown, Waits: true, Logf: e.say}
	do := e.probeStarted
	if f.to.Given() {
		do = e.probeRunning
	} else if err := e.watchMachine(); err != nil {
		return 0, err
	}
	report, err := do(f, s)
	if e.stop.asked() {
		if report != nil {
			for _, left := range report.Left {
				e.note("not removed: %s", left)
			}
		}
		return e.stop.code(), nil
	}
	if report == nil || len(report.Results) == 0 {
		return 0, err
	}
	code := exitHolds
	if acceptKnown(report, known) < report.Count(probe.Wrong) {
		code = exitViolated
	} else if untested(report)+len(report.Left) > 0 || lacksChosen(report, f.only) {
		code = exitInconclusive
	}
	switch {
	case e.json:
		e.printJSON(report)
	case f.markdown:
		e.print("%s", show.ProbeReport(report, f.subject(), f.serverFlags()))
	default:
		e.printProbe(report, f.known != "")
	}
	settings := judgeInspection(known, f.unsafe, nil)
	for _, entry := range settings.Accepted {
		e.note("%s", entry)
	}
	for _, entry := range settings.ToAccept {
		fmt.Fprintf(e.stderr, "VIOLATED  a setting is unsafe. Fix it, or accept it with --known: %s\n", e.style().Text(entry))
		code = exitViolated
	}
	e.keepProbe(report, settings)
	return code, err
}

// subject names the server, without the user's folders and addresses.
func (f *probeFlags) subject() string {
	if f.to.Given() {
		return "a running server"
	}
	return filepath.Base(cmp.Or(f.start.Profile, "the reference broker"))
}

// serverFlags repeat a probe on the same kind of server. Like subject, they leave out the user's
// folders and addresses, and the values of variables, which may be secrets.
func (f *probeFlags) serverFlags() (flags []string) {
	add := func(name, value string) {
		if value != "" {
			flags = append(flags, "--"+name, value)
		}
	}
	add("client-protocol", f.release)
	if f.to.Given() {
		return append(flags, "--bootstrap", "HOST:PORT")
	}
	if f.start.Profile != "" {
		add("profile", filepath.Base(f.start.Profile))
	}
	add("release", f.start.Release)
	for _, name := range slices.Sorted(maps.Keys(f.start.Set)) {
		add("set", name+"=VALUE")
	}
	for _, bug := range f.start.Bugs {
		add("bug", bug)
	}
	if f.nodes != probeNodes {
		add("nodes", strconv.Itoa(f.nodes))
	}
	return flags
}

func (e *env) probeRunning(f *probeFlags, s probe.Server) (*probe.Report, error) {
	cluster, done, err := f.to.open(e.stop.ctx, e.say)
	defer done()
	switch {
	case err == nil:
		s.Access = cluster.Access()
		for _, b := range cluster.Brokers() {
			if cluster.Unreached()[b.ID] == nil {
				s.Bootstrap = append(s.Bootstrap, b.Advertised)
			}
		}
	case garbles(err) && f.to.CommandConfig+f.to.Kubernetes == "" && len(f.to.Map) == 0:
		s.Bootstrap = f.to.Bootstrap // no client gets along with it, and the probe can say why
	default:
		return nil, err
	}
	id := results.NewID()
	// The lock only keeps soak clean away, so the probe also works without a state directory.
	if lock, err := owner.Acquire(id); err == nil {
		defer lock.Release()
	}
	e.stop.leaving("stopped at once; " + f.to.CleanCommand() + " removes what is left")
	s.Prefix = f.to.Rules.Names(id)
	return probe.Full(e.stop.ctx, s)
}

// garbles reports whether a server took the connection, and failed for no known reason.
func garbles(err error) bool {
	p, is := errors.AsType[*connect.Problem](err)
	op, network := errors.AsType[*net.OpError](err)
	return is && p.Away && !(network && op.Op == "dial")
}

// request is what the flags say of the nodes.
func (f *probeFlags) request() launch.Request {
	f.start.Profile = impliedProfile(f.start.Profile, f.start.Release)
	if f.start.Profile == "" && f.start.Image == "" && f.start.Driver == "auto" {
		f.start.Driver = "process" // no fault needs a container
	}
	f.start.Program = self()
	return f.start
}

func (e *env) probeStarted(f *probeFlags, s probe.Server) (*probe.Report, error) {
	setup, err := f.request().PlaceProbe(e.stop.ctx, f.nodes, e.getenv, e.say)
	if err != nil {
		return nil, err
	}
	f.nodes = setup.Scenario.Nodes
	dir, done, err := logFolder(f.logs)
	if err != nil {
		return nil, err
	}
	defer done()
	e.cleanBefore(e.stop.ctx, setup.Driver, e.say)
	e.say("starting %s of %s on %s", show.Plural(int64(f.nodes), "node"), cmp.Or(f.start.Profile, "the reference broker"), setup.Driver)
	o := setup.Options(newSeed())
	if o.Called != nil && f.only == "" {
		f.unsafe = o.Called.Unsafe
	}
	report, err := run.Probe(e.stop.ctx, o, dir, s)
	if report != nil || err == nil {
		return report, err
	}
	if refused := noImage(err, setup.Image); refused != nil {
		return nil, refused
	}
	return nil, cmp.Or(setup.Refused(err), harness("the nodes did not start", err, "--logs DIR keeps their logs; soak profiles FILE prints their commands"))
}

// logFolder is the user's folder, or a temporary one that done removes.
func logFolder(named string) (dir string, done func(), err error) {
	if named == "" {
		dir, err = os.MkdirTemp("", "soak-probe-")
		return dir, func() { os.RemoveAll(dir) }, err
	}
	if dir, err = filepath.Abs(named); err == nil {
		err = errors.Join(os.MkdirAll(dir, 0o755), os.Mkdir(filepath.Join(dir, "logs"), 0o755)) // older logs stay as they are
	}
	if err != nil {
		return "", nil, usage("--logs: "+run.OneLine(err), "name a folder without logs/ in it")
	}
	return dir, func() {}, nil
}
