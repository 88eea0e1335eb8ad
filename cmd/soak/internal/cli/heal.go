package cli

import (
	"errors"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/cmd/soak/internal/show"
	"soak/drivers/undo"
)

func healCommand(e *env) *cobra.Command {
	var commandsFile string
	c := e.command("heal RUN [FLAGS]", "undo what a run has broken in a cluster that soak did not start",
		"Undo what a run with --attach, --kubernetes or --commands FILE has broken. A run does that itself, and so does its guard when it is killed: this is for the case that both were stopped.\n"+
			"For a run from elsewhere, soak shows the commands and asks first.",
		1, 1, func(fs *pflag.FlagSet) (int, error) {
			f, err := e.open(fs.Args())
			if err != nil {
				return 0, err
			}
			return e.heal(f[0].Path(), commandsFile)
		})
	e.ofRuns(c)
	c.Flags().BoolVar(&e.yes, "yes", false, "agree to start the commands of a run from elsewhere")
	c.Flags().StringVar(&commandsFile, "commands", "", "the run's file of commands, if they have a secret and the run was made elsewhere")
	return c
}

func (e *env) heal(folder, commandsFile string) (int, error) {
	book, err := undo.Read(folder)
	if errors.Is(err, undo.ErrNothing) {
		return 0, usage(err.Error(), "soak clean removes what killed runs left on this machine")
	}
	if err != nil {
		return 0, err
	}
	if book.List().Alive() {
		return 0, usage("the run is under way, and heals its faults itself", "end it with Ctrl-C")
	}
	e.stoppable("stopping: what is broken may stay so")
	if commandsFile != "" {
		if err := book.TakeSecrets(e.stop.ctx, commandsFile); err != nil {
			return 0, err
		}
	}
	if _, err := book.Runnable(); err != nil { // before the user is asked to agree
		return 0, err
	}
	list := book.List()
	if len(list.Broken) > 0 {
		if err := book.Ask(e.stop.ctx); err != nil { // before the words below
			return e.stop.or(e.fail(err)), nil
		}
		e.say("having the brokers %v run again, and watching that they stay up", list.Broken)
	}
	healed, err := book.Heal(e.stop.ctx)
	if err == nil && list.Clean != "" {
		e.note("a killed run leaves its topic; this removes it: %s", list.Clean)
	}
	switch {
	case e.stop.asked():
		return e.stop.code(), nil
	case err != nil:
		e.say("by hand:")
		e.sayCommands(list.Hidden().Commands())
		return 0, harness("healing the cluster", err, "try again, or type the commands above")
	case len(healed) == 0:
		return exitHolds, e.print("nothing was broken any more\n")
	}
	return exitHolds, e.print("healed %s: %v\n", show.Plural(int64(len(healed)), "broker"), healed)
}
