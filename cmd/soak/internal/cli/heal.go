package cli

import (
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/chaos/undo"
	"soak/cmd/soak/internal/show"
	"soak/internal/runfiles"
)

func healCommand(e *env) *cobra.Command {
	yes := false
	c := e.command("heal RUN [FLAGS]", "undo what a run has broken in a cluster that soak did not start",
		"Undo what a run with --attach, --kubernetes or --nodes FILE has broken. A run does that itself, and so does its guard when it is killed: this is for the case that both were stopped.\n"+
			"For an imported run, soak shows the commands and asks first.",
		1, 1, func(fs *pflag.FlagSet) (int, error) {
			f, err := e.open(fs.Args())
			if err != nil {
				return 0, err
			}
			return e.heal(f[0].Path(), yes)
		})
	e.ofRuns(c)
	c.Flags().BoolVar(&yes, "yes", false, "agree to start the commands of an imported run")
	return c
}

func (e *env) heal(folder string, yes bool) (int, error) {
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
	list := book.List()
	if runfiles.Imported(folder) {
		if len(list.Broken) == 0 { // not even the list's Docker daemon is contacted
			return exitHolds, e.print("nothing was broken any more\n")
		}
		if err := e.agreeToHeal(list, yes); err != nil {
			return e.stop.or(e.fail(err)), nil
		}
	}
	if len(list.Broken) > 0 {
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
		e.sayCommands(list.Commands())
		return 0, harness("healing the cluster", err, "try again, or type the commands above")
	case len(healed) == 0:
		return exitHolds, e.print("nothing was broken any more\n")
	}
	return exitHolds, e.print("healed %s: %v\n", show.Plural(int64(len(healed)), "broker"), healed)
}

// agreeToHeal shows what somebody else's list would start, and returns nil if the user agrees.
func (e *env) agreeToHeal(list undo.List, yes bool) error {
	list.Brokers = slices.Clone(list.Brokers)
	for i, b := range list.Brokers {
		if b.Target != undo.Kubernetes { // a container is healed by its id, whatever its name says
			list.Brokers[i].Name = b.Container
		}
	}
	lines := strings.Split(strings.Join(list.Commands(), "\n"), "\n") // a command may have several
	if e.mayStart(lines, yes) {
		return nil
	}
	return usage("nobody has agreed to the run's commands; nothing was started", "read them, and add --yes; soak list shows your own runs")
}
