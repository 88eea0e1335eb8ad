package cli

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/cmd/soak/internal/show"
	"soak/history"
	"soak/run"
	"soak/workloads/app"
)

func appCommand(e *env) *cobra.Command { return new(runFlags).appCommand(e, e.app) }

func (f *runFlags) appCommand(e *env, test func(*runFlags) (int, error)) *cobra.Command {
	config := &f.App
	var headers, dependencies, breaks, heals []string
	c := e.command("app [FLAGS] -- COMMAND...", "test whether your application loses or repeats records",
		"Start a cluster and your application, aim faults at its writes and commits, and judge whether it loses or repeats records. It takes two to five minutes.\n"+
			"COMMAND is any program that stays in the foreground. It finds the brokers in SOAK_BOOTSTRAP, and in {bootstrap} among its arguments.\n"+
			"In the same way, {NAME} or SOAK_DEPENDENCY_NAME is the address of a --dependency, {port} or SOAK_PORT a free port, and {instance} or SOAK_INSTANCE its number.",
		0, -1, func(fs *pflag.FlagSet) (int, error) {
			if fs.NArg() > 0 && fs.ArgsLenAtDash() != 0 {
				return 0, usage(fmt.Sprintf("soak app does not take %q", fs.Arg(0)), "put the application's command last, behind --")
			}
			config.Command = fs.Args()
			f.takeSeed(fs)
			if err := exclusive(fs, "json", "quiet"); err != nil {
				return 0, err
			}
			var errHeaders, errDependencies, errBreak, errHeal error
			config.Headers, errHeaders = byName("header", "type=order", headers)
			config.Dependencies, errDependencies = byName("dependency", "db=localhost:5432", dependencies)
			config.Break, errBreak = byName("break", "db=./read-only.sh", breaks)
			config.Heal, errHeal = byName("heal", "db=./writable.sh", heals)
			if err := cmp.Or(errHeaders, errDependencies, errBreak, errHeal, f.readKnown()); err != nil {
				return 0, err
			}
			return test(f)
		})
	c.Example = "examples:\n" +
		"  soak app --input orders --output invoices -- python billing.py\n" +
		"  soak app --input orders --sample order.json --read 'cat bills.csv' --expect exactly-once -- ./billing\n" +
		"  soak app --input orders --dependency db=localhost:5432 --read 'psql -Atc \"table bills\"' -- ./billing --db '{db}'\n" +
		"  soak app --output events --write './emit {token}' --profile kafka -- ./service\n\nfaults:\n"
	var names []string
	for _, x := range app.Faults() {
		names, c.Example = append(names, x.Name), c.Example+fmt.Sprintf("  %-24s %s\n", x.Name, x.What)
	}
	c.Example += "\n" + exitCodes
	fs := c.Flags()
	fs.StringSliceVar(&config.Inputs, "input", nil, "topics that the application reads")
	fs.StringArrayVar(&config.Samples, "sample", nil, `file with the value of an input record, and {token} or {uuid} in it; several take turns, and TOPIC=FILE is for one input (default: {"id":"{token}"})`)
	fs.StringArrayVar(&config.Invalid, "invalid", nil, "the same for a record that the application cannot process; every fifth record is one")
	fs.StringVar(&config.Key, "key", "", "key of each input record, which may have {token} or {key} (default: none; with --keys, key-{key})")
	fs.IntVar(&config.Keys, "keys", 0, "number of keys that repeat, each on one partition; {key} counts them")
	fs.StringArrayVar(&headers, "header", nil, "header of each input record, which may have {token} too; may be repeated")
	fs.BoolVar(&config.Join, "join", false, "write each token to every input, with the same key and partition")
	fs.StringVar(&config.Write, "write", "", "instead of --input: shell command that hands {token} to the application; exit code 0 means that it was accepted")
	fs.StringArrayVar(&config.Preload, "preload", nil, "records that another topic has before the start: a line each, with a tab behind its key, if any; may be repeated")
	fs.IntVar(&config.TimeScale, "time-scale", 1, "how many times faster than the clock {now.ms}, {now.s} and {now.iso} run in the input")
	fs.StringSliceVar(&config.Outputs, "output", nil, "topics that the application writes; soak reads them with read_committed")
	fs.StringVar(&config.Read, "read", "", "shell command that prints all that the application has written to a file or a database")
	fs.StringVar(&config.DeadLetters, "dead-letters", "", "topic for the records that the application gives up; invalid ones must reach it")
	fs.BoolVar(&config.Ordered, "ordered", false, "judge whether the records of a key keep their order")
	fs.StringVar(&config.Count, "count", "", "judge counts instead of tokens: the output's JSON field that counts the records of each key, or . for a plain number")
	fs.Lookup("count").Annotations = map[string][]string{valueWord: {"FIELD"}}
	fs.StringArrayVar(&dependencies, "dependency", nil, "a database or another server, which the application reaches through Soak's proxy; NAME=PORT:HOST:PORT chooses the proxy's port; may be repeated")
	fs.DurationVar(&config.Outage, "outage", 20*time.Second, "length of a dependency's outage and of rejected writes, which should outlast the application's retries")
	fs.StringArrayVar(&breaks, "break", nil, "shell command that makes a dependency respond with errors; plain HTTP needs none; may be repeated")
	fs.StringArrayVar(&heals, "heal", nil, "shell command that undoes --break")
	fs.IntVar(&config.Instances, "instances", 1, "copies of the application that run together")
	fs.StringVar((*string)(&config.Expect), "expect", string(history.AtLeastOnce), "the application's promise: at-least-once, exactly-once or at-most-once")
	choice(c, "expect", "promise", []string{string(history.AtLeastOnce), string(history.ExactlyOnce), string(history.AtMostOnce)})
	fs.StringSliceVar(&config.Faults, "faults", nil, "inject only these faults (default: all that apply)")
	choice(c, "faults", "fault", names)
	fs.StringToStringVar(&config.Errors, "error", nil, "the error code that the fault named errors returns, such as Produce=NOT_LEADER_OR_FOLLOWER; may be repeated")
	fs.DurationVar(&config.ErrorFor, "error-for", 2*time.Second, "length of the fault named errors; make it outlast the client's delivery timeout to see what the application does then")
	fs.BoolVar(&config.LivenessProbe, "liveness-probe", false, "allow an application that hangs until it is restarted, as its liveness probe would restart it")
	fs.StringVar(&config.Kill, "kill", "", "shell command that kills the application, if it is a container")
	fs.DurationVar(&config.Patience, "patience", time.Minute, "timeout for the application's start, for a pause in its output, and for a late record")
	fs.StringSliceVar(&config.Topics, "topic", nil, "other topics to create")
	fs.IntVar(&config.Partitions, "partitions", 3, "partitions of each topic")
	fs.IntVar(&config.Port, "port", 0, "client port of the first node; the other nodes get the following ports (default: any free ports)")
	positive(fs, "patience", "partitions", "port", "keys", "outage", "instances", "time-scale", "error-for")
	fs.StringVar(&f.Driver, "driver", "", "where nodes run: process (child processes) or docker (containers) (default: process; with --profile, as in soak run)")
	choice(c, "driver", "driver", []string{"docker", "process"})
	fs.StringVar(&f.Image, "image", "", "container image of the nodes (default: the profile's; soak builds the reference broker's)")
	f.profileFlags(c)
	toFlag(fs, &f.To, "the release of the fault upgrade, as 4.4.0, home=DIR or image=IMAGE")
	fs.Uint64Var(&f.seed, "seed", 0, "") // gates give one to each run
	fs.Lookup("seed").Hidden = true
	e.outFlag(c)
	e.jsonFlag(c, "print one JSON object a line; the last one is the verdict")
	e.quietFlag(c, "print the verdict only")
	e.verboseFlag(c)
	labelFlag(c, &f.Label)
	f.knownFlag(c.Flags())
	return c
}

// byName reads the values of a flag that is NAME=VALUE. A value may have commas.
func byName(flag, example string, words []string) (map[string]string, error) {
	values := map[string]string{}
	for _, word := range words {
		name, value, has := strings.Cut(word, "=")
		if _, twice := values[name]; twice {
			return nil, usage(fmt.Sprintf("--%s names %q twice", flag, name), "name it once")
		} else if !has {
			return nil, usage(fmt.Sprintf("--%s needs a name", flag), fmt.Sprintf("as in --%s %s", flag, example))
		}
		values[name] = value
	}
	return values, nil
}

func (e *env) app(f *runFlags) (int, error) {
	test, err := app.New(app.Config(f.App))
	if err != nil {
		return 0, err
	}
	setup, err := f.request().LoadApp(test)
	if err != nil {
		return 0, err
	}
	e.endWithParent()
	e.stoppable("")
	setup.Getenv, setup.Logf = e.getenv, e.sayOfSetup
	if err := setup.Place(e.stop.ctx); err != nil {
		return 0, err
	}
	if err := e.watchMachine(); err != nil {
		return 0, err
	}
	t := &task{env: e, flags: f, setup: setup, plan: setup.Scenario, driver: setup.Driver}
	seed := t.seed()
	ended, err := t.repeatIfSpoilt(func(notes []string) (outcome, error) { return t.testApp(seed, notes) })
	if refused, is := errors.AsType[*app.StartError](err); is && len(refused.Lines) > 0 {
		st := show.StyleOf(e.stderr, e.getenv)
		fmt.Fprintln(e.stderr, "the application's last lines:")
		for _, line := range refused.Lines {
			fmt.Fprintln(e.stderr, "  | "+st.Text(show.Cut(line, 300)))
		}
	}
	return ended.exit, err
}

// testApp makes one run of the application. notes go into its description.
func (t *task) testApp(seed uint64, notes []string) (outcome, error) {
	o := t.setup.Options(seed)
	o.Command = t.args
	o.Notes = slices.Concat(notes, o.Notes)
	r, err := run.New(o)
	if err != nil {
		return outcome{}, err
	}
	t.cleanBefore(t.stop.ctx, t.driver, t.say)
	if err := portsFree(t.flags.App.Port, o.Plan.Nodes); err != nil {
		return outcome{}, err
	}
	t.say("starting %s with %s, on %s", cmp.Or(t.setup.Profile, "the reference cluster"), show.Plural(int64(o.Plan.Nodes), "node"), t.driver)
	return t.carry(t.stop.ctx, r, run.Hooks{}, nil)
}
