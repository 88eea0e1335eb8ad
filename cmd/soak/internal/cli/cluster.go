package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/chaos/scenario"
	"soak/cmd/soak/internal/show"
	"soak/drivers/docker"
	"soak/internal/text/shell"
	"soak/results"
	"soak/run"
	"soak/run/control"
	"soak/run/launch"
	"soak/servers"
)

func clusterCommand(e *env) *cobra.Command {
	const about = "start a cluster for your own clients, and inject faults by hand"
	c := e.group("cluster up|topic|status|fault|heal|down [FLAGS]", about, "Start a cluster for your own clients, and inject faults by hand.")
	c.Example = "soak cluster COMMAND --help shows a command's flags. An ID is the beginning of a cluster's id; it is needed where several are up."
	c.AddCommand(clusterUpCommand(e), clusterTopicCommand(e), clusterStatusCommand(e), clusterFaultCommand(e), clusterHealCommand(e), clusterDownCommand(e))
	return c
}

// upFlags are what `soak cluster up` was asked for.
type upFlags struct {
	runFlags
	background bool
	flush      string // the brokers' policy
	nodes      int
	port       int      // of n1 for clients; 0: any
	broker     []string // more flags of every broker
	words      []string // as they were given, for the owner in the background

	owner string // id: this process is the owner in the background, and tells its parent on file descriptor 3
}

func clusterUpCommand(e *env) *cobra.Command {
	f := &upFlags{}
	c := e.command("up [FLAGS] [-- BROKER FLAGS]", "start a cluster; it runs until Ctrl-C, or with -d in the background",
		"Start a cluster for your own clients, and print its bootstrap list. It runs until Ctrl-C, and is then removed with all that it created.\n"+
			"With -d it runs in the background until soak cluster down. Flags after -- go to every broker: -- --no-auto-create (soak broker --help lists them).",
		0, -1, func(fs *pflag.FlagSet) (int, error) {
			f.words = e.words[2:]
			if err := f.check(fs); err != nil {
				return 0, err
			}
			return e.clusterUp(f)
		})
	c.Example = "examples:\n" +
		"  soak cluster up -d --port 9092      the reference broker, at localhost:9092\n" +
		"  soak cluster up -d --profile kafka  Apache Kafka"
	fs := c.Flags()
	fs.BoolVarP(&f.background, "detach", "d", false, "run in the background, and return once the cluster responds")
	fs.StringVar(&f.Driver, "driver", "auto", "where nodes run: docker (containers), process (child processes), auto (docker if its daemon responds, else process)")
	choice(c, "driver", "driver", append([]string{"auto"}, drivers...))
	fs.IntVar(&f.nodes, "nodes", 3, "number of nodes, 1 to 9")
	fs.IntVar(&f.port, "port", 0, "client port of the first node; the other nodes get the following ports (default: any free ports)")
	fs.DurationVar(&f.Shape.ElectionInterval, "election-interval", 0, "time between the controller's checks of partition leaders (default 2s)")
	fs.DurationVar(&f.Shape.SessionTimeout, "session-timeout", 0, "broker session timeout (default 1s)")
	positive(fs, "election-interval", "session-timeout")
	fs.StringVar(&f.flush, "flush", "sync", "when a record counts as written: sync (once it is on disk) or none (once the kernel has it)")
	choice(c, "flush", "policy", []string{"sync", scenario.FlushNone})
	fs.Uint64Var(&f.seed, "seed", 0, "random seed (default: a new one, printed)")
	bugFlag(c, &f.Bugs, "inject a historical bug into the reference broker (soak bugs lists them)")
	fs.StringVar(&f.Image, "image", "", "container image of the nodes (default: the profile's; soak builds the reference broker's)")
	f.profileFlags(c)
	e.jsonFlag(c, "print one JSON object once the cluster responds")
	e.quietFlag(c, "print the bootstrap list only")
	fs.StringVar(&f.owner, "owner", "", "")
	fs.Lookup("owner").Hidden = true
	return c
}

// check refuses flags that do not go together.
func (f *upFlags) check(fs *pflag.FlagSet) error {
	f.takeSeed(fs)
	f.broker = fs.Args()
	if len(f.broker) > 0 && fs.ArgsLenAtDash() != 0 {
		return usage(fmt.Sprintf("soak cluster up does not take %q", fs.Arg(0)), "soak help cluster up shows how it is called")
	}
	if f.Driver == "sim" {
		return usage("--driver sim has no cluster for your clients: its own are simulated too", "use --driver process, which needs nothing")
	}
	f.Profile = impliedProfile(f.Profile, f.Release)
	if f.Profile != "" && (len(f.broker) > 0 || fs.Changed("flush") || fs.Changed("election-interval")) {
		return usage("--flush, --election-interval and flags after -- are for the reference broker", "give the profile's server its settings with --config FILE")
	}
	if f.Profile != "" && f.nodes < 3 {
		return usage(fmt.Sprintf("--nodes %d: a profile's cluster has at least 3", f.nodes), "leave it out for 3")
	}
	if err := checkBrokerFlags(f.broker); err != nil {
		return err
	}
	if fs.Changed("port") && (f.port < 1 || f.port+f.nodes-1 > 65535) {
		return usage(fmt.Sprintf("--port %d: want a port from 1 to %d", f.port, 65536-f.nodes), "--port 9092, as Kafka has it")
	}
	return cmp.Or(f.request().Check(), exclusive(fs, "json", "quiet"))
}

func (e *env) clusterUp(f *upFlags) (int, error) {
	shape, err := f.shapeOf()
	if err != nil {
		return 0, err
	}
	if f.owner != "" {
		return e.ownInBackground(f, shape)
	}
	stop := newStopper(e)
	defer stop.close()
	stop.calm("taking the cluster down (a second signal stops at once)")
	if f.background {
		return e.upInBackground(f, stop)
	}
	h, err := e.raise(stop.ctx, f, shape, results.NewID(), func(line string) {
		if !e.quiet {
			fmt.Fprintln(e.stderr, line)
		}
	})
	if err != nil {
		if stop.asked() {
			return stop.code(), nil
		}
		return 0, err
	}
	if err := e.printUp(f, h.Info()); err != nil {
		return 0, errors.Join(err, h.Down())
	}
	select {
	case <-stop.ctx.Done():
	case <-h.Asked():
	}
	if err := h.Down(); err != nil {
		return 0, harness("ending the cluster", err, "soak clean removes what is left")
	}
	return exitHolds, nil
}

// raise starts the cluster that this process owns: a run that is steered from outside, without a
// load and without a record.
func (e *env) raise(ctx context.Context, f *upFlags, shape *scenario.Scenario, id string, say func(line string)) (*control.Owned, error) {
	st := show.StyleOf(e.stderr, e.getenv)
	logf := func(format string, args ...any) { say(st.Text(fmt.Sprintf(format, args...))) }
	seed := f.seed
	if f.Seed == nil {
		seed = newSeed()
	}
	o, setup, err := e.upOptions(ctx, f, shape, seed, logf)
	if err != nil {
		return nil, err
	}
	driver, what := o.Driver, cmp.Or(f.Profile, "election interval "+shape.ElectionInterval.String())
	logf("cluster %s on %s (%s), %s, %s, seed %d", id, driver, o.Why, show.Plural(int64(shape.Nodes), "node"), what, seed)
	if len(f.Bugs) > 0 {
		logf("injected bugs: %s", strings.Join(f.Bugs, ", "))
	}
	e.cleanBefore(ctx, driver, logf) // what is left of another cluster may have the ports
	if err := portsFree(f.port, shape.Nodes); err != nil {
		return nil, err
	}
	o.Steered, o.ID = true, id
	o.Configure = func(c *servers.Config) {
		c.Untimed = true
		c.InitialLeader = "balanced" // a leader that moves takes unreplicated records of acks=1 with it
		c.Port, c.Flags = f.port, f.broker
		c.DiskFaults = f.Image == "" && f.Profile == "" // somebody else's program may not have what they take
	}
	r, err := run.New(o)
	if err != nil {
		return nil, err
	}
	h, err := control.Up(ctx, r, control.Info{ID: id, Driver: driver, Nodes: shape.Nodes, Bugs: f.Bugs, Profile: f.Profile}, logf)
	if refused := noImage(err, f.Image); refused != nil {
		return nil, refused
	}
	if refused := setup.Refused(err); refused != nil {
		return nil, refused
	}
	if err != nil {
		return nil, harness("the cluster did not start", err, "soak doctor shows what this machine can do")
	}
	return h, nil
}

// upOptions says what the nodes run, and where.
func (e *env) upOptions(ctx context.Context, f *upFlags, shape *scenario.Scenario, seed uint64, logf func(string, ...any)) (o run.Options, setup *launch.Setup, err error) {
	plan := &scenario.Scenario{Name: "cluster", Nodes: shape.Nodes, ElectionInterval: shape.ElectionInterval, SessionTimeout: shape.SessionTimeout}
	if f.Profile == "" {
		plan.Flush = f.flush
		o = run.Options{Plan: plan, Seed: seed, Bugs: f.Bugs, Image: f.Image}
		o.Driver, o.Why, err = launch.ChooseDriver(ctx, f.Driver, f.Image, e.getenv, docker.Available)
		return o, &launch.Setup{}, err
	}
	if setup, err = f.request().Load(func(scenario.Defaults) (*scenario.Scenario, error) { return plan, nil }); err != nil {
		return o, nil, err
	}
	shape.Nodes = setup.Scenario.Nodes // the profile may limit them
	setup.Getenv, setup.Logf = e.getenv, logf
	if err := setup.Place(ctx); err != nil {
		return o, nil, err
	}
	return setup.Options(seed), setup, nil
}

// printUp says where the cluster is.
func (e *env) printUp(f *upFlags, i control.Info) error {
	list := strings.Join(i.Bootstrap, ",")
	switch {
	case e.json:
		return e.printJSON(i)
	case e.quiet:
		return e.print("%s\n", list)
	}
	program := shell.Command(e.program()...)
	end := "Ctrl-C takes it down"
	if f.background {
		end = program + " cluster down ends it"
	}
	ready := show.Plural(int64(i.Nodes), "node") + " ready"
	return e.print("cluster    %s, %s\nbootstrap  %s\ntry        kcat -b %s -L\n           %s cluster fault kill raft-leader\n           %s cluster status\nfolder     %s\n%s\n",
		i.ID, ready, list, list, program, program, i.Home, end)
}
