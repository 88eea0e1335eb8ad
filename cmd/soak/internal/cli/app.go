package cli

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/campaign/child"
	"soak/cmd/soak/internal/show"
	"soak/history"
	"soak/run"
	"soak/workloads/app"
)

func appCommand(e *env) *cobra.Command {
	f, config := &runFlags{}, &app.Config{}
	c := e.command("app [FLAGS] -- COMMAND...", "test whether your application loses or repeats records",
		"Start a cluster and your application, aim faults at its writes and commits, and judge whether it loses or repeats records. It takes a minute or two.\n"+
			"COMMAND is any program that stays in the foreground. It finds the brokers in SOAK_BOOTSTRAP, and in {bootstrap} among its arguments.",
		0, -1, func(fs *pflag.FlagSet) (int, error) {
			if fs.NArg() > 0 && fs.ArgsLenAtDash() != 0 {
				return 0, usage(fmt.Sprintf("soak app does not take %q", fs.Arg(0)), "put the application's command last, behind --")
			}
			config.Command, f.seedSet = fs.Args(), fs.Changed("seed")
			if err := exclusive(fs, "json", "quiet"); err != nil {
				return 0, err
			}
			return e.app(f, *config)
		})
	c.Example = "examples:\n" +
		"  soak app --input orders --output invoices -- python billing.py\n" +
		"  soak app --input orders --sample order.json --read 'cat bills.csv' --expect exactly-once -- ./billing\n" +
		"  soak app --output events --write './emit {token}' --profile kafka -- ./service\n\nfaults:\n"
	var names []string
	for _, x := range app.Faults() {
		names, c.Example = append(names, x.Name), c.Example+fmt.Sprintf("  %-17s %s\n", x.Name, x.What)
	}
	c.Example += "\n" + exitCodes
	fs := c.Flags()
	fs.StringSliceVar(&config.Inputs, "input", nil, "topics that the application reads")
	fs.StringVar(&config.Sample, "sample", "", `file with the value of an input record, and {token} in it; in Avro or Protobuf, SOAKTOKEN0000000 (default: {"id":"{token}"})`)
	fs.StringVar(&config.Key, "key", "", "key of each input record, which may have {token} too (default: none)")
	fs.StringVar(&config.Write, "write", "", "instead of --input: shell command that hands {token} to the application; exit code 0 means that it was accepted")
	fs.StringSliceVar(&config.Outputs, "output", nil, "topics that the application writes; soak reads them with read_committed")
	fs.StringVar(&config.Read, "read", "", "shell command that prints all that the application has written to a file or a database")
	fs.StringVar((*string)(&config.Expect), "expect", string(history.AtLeastOnce), "the application's promise: at-least-once, exactly-once or at-most-once")
	choice(c, "expect", "promise", []string{string(history.AtLeastOnce), string(history.ExactlyOnce), string(history.AtMostOnce)})
	fs.StringSliceVar(&config.Faults, "faults", nil, "inject only these faults (default: all that apply)")
	choice(c, "faults", "fault", names)
	fs.StringToStringVar(&config.Errors, "error", nil, "the error code that the fault named errors returns, such as Produce=NOT_LEADER_OR_FOLLOWER; may be repeated")
	fs.StringVar(&config.Kill, "kill", "", "shell command that kills the application, if it is a container")
	fs.DurationVar(&config.Patience, "patience", time.Minute, "timeout for the application's start, and for a pause in its output")
	fs.StringSliceVar(&config.Topics, "topic", nil, "other topics to create")
	fs.IntVar(&config.Partitions, "partitions", 3, "partitions of each topic")
	fs.IntVar(&config.Port, "port", 0, "client port of the first node; the other nodes get the following ports (default: any free ports)")
	positive(fs, "patience", "partitions", "port")
	fs.StringVar(&f.driver, "driver", "", "where nodes run: process (child processes) or docker (containers) (default: process; with --profile, as in soak run)")
	choice(c, "driver", "driver", []string{"docker", "process"})
	fs.StringVar(&f.image, "image", "", "container image of the nodes (default: the profile's; soak builds the reference broker's)")
	f.profileFlags(c)
	fs.Uint64Var(&f.seed, "seed", 0, "") // gates give one to each run
	fs.Lookup("seed").Hidden = true
	e.outFlag(c)
	e.jsonFlag(c, "print one JSON object a line; the last one is the verdict")
	e.quietFlag(c, "print the verdict only")
	e.verboseFlag(c)
	labelFlag(c, &f.label)
	return c
}

func (e *env) app(f *runFlags, config app.Config) (int, error) {
	test, err := app.New(config)
	if err != nil {
		return 0, err
	}
	setup, err := f.request().LoadApp(test)
	if err != nil {
		return 0, err
	}
	if e.getenv(child.Env) != "" {
		child.EndWithParent(os.Stdin)
	}
	e.stoppable("")
	setup.Getenv, setup.Logf = e.getenv, e.say
	if err := setup.Place(e.stop.ctx); err != nil {
		return 0, err
	}
	t := &task{env: e, flags: f, setup: setup, plan: setup.Scenario, driver: setup.Driver}
	o := setup.Options(t.seed())
	o.Command = e.args
	r, err := run.New(o)
	if err != nil {
		return 0, err
	}
	e.cleanBefore(e.stop.ctx, t.driver, e.say)
	if err := portsFree(config.Port, o.Plan.Nodes); err != nil {
		return 0, err
	}
	e.say("starting %s with %s, on %s", cmp.Or(setup.Profile, "the reference cluster"), show.Plural(int64(o.Plan.Nodes), "node"), t.driver)
	ended, err := t.carry(e.stop.ctx, r, run.Hooks{}, nil)
	if refused, is := errors.AsType[*app.StartError](err); is && len(refused.Lines) > 0 {
		st := show.StyleOf(e.stderr, e.getenv)
		fmt.Fprintln(e.stderr, "the application's last lines:")
		for _, line := range refused.Lines {
			fmt.Fprintln(e.stderr, "  | "+st.Text(show.Cut(line, 300)))
		}
	}
	return ended.exit, err
}
