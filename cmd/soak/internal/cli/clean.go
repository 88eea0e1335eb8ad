package cli

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/cmd/soak/internal/show"
	"soak/drivers/docker"
	"soak/drivers/process"
	"soak/run/control"
)

// cleanWithin bounds the cleaning before a run.
const cleanWithin = 20 * time.Second

func cleanCommand(e *env) *cobra.Command {
	var to bootstrapFlags
	c := e.command("clean [FLAGS]", "remove what killed runs left behind", "Remove what killed runs left behind: processes, containers, networks, data folders.\n"+
		"With --bootstrap, --attach or --kubernetes: their topics, groups and open transactions in a Kafka cluster instead.\n"+
		"Runs that are still alive, and whatever Soak did not create, are not touched.", 0, 0, func(fs *pflag.FlagSet) (int, error) {
		if err := to.check(fs); err != nil {
			return 0, err
		}
		if to.Given() {
			return exitHolds, e.cleanTopics(to.Target)
		}
		return exitHolds, e.clean()
	})
	to.add(c.Flags(), "remove the topics of killed runs from", "remove them from")
	protocolFlag(c.Flags(), &to.ClientProtocol)
	c.Flags().StringVar(&to.Compose, "attach", "", "remove them from the cluster in this Compose project")
	c.Flags().StringVar(&to.Rules.Prefix, "prefix", "", "also clean up after runs with this --prefix; needed only for runs from another machine")
	return c
}

// clean removes what killed runs left on this machine.
func (e *env) clean() error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	removed, err := e.leftovers(ctx, true)
	for _, r := range removed {
		e.print("removed %s\n", r)
	}
	if err != nil {
		return harness("removing what is left behind", err, "try again when what holds it is gone")
	}
	if len(removed) == 0 {
		e.print("nothing was left behind\n")
	}
	return nil
}

// cleanBefore removes leftovers before something is started on a driver, and never keeps it from being started.
func (e *env) cleanBefore(ctx context.Context, driver string, say func(format string, args ...any)) {
	ctx, cancel := context.WithTimeout(ctx, cleanWithin)
	defer cancel()
	removed, err := e.leftovers(ctx, driver == "docker")
	if len(removed) > 0 {
		say("removed %s of killed runs", show.Plural(int64(len(removed)), "leftover"))
	}
	if err != nil {
		e.note("removing leftovers of earlier runs: %v", err)
	}
}

// leftovers removes those of processes, clusters by hand, and containers. What can be removed is,
// whatever becomes of the rest.
func (e *env) leftovers(ctx context.Context, containers bool) ([]string, error) {
	removed, err := process.Clean(ctx, silent)
	homes, herr := control.Clean()
	removed, err = append(removed, homes...), errors.Join(err, herr)
	if !containers {
		return removed, err
	}
	more, derr := docker.Clean(ctx, silent)
	if errors.Is(derr, docker.ErrUnavailable) {
		e.note("containers were not checked: %v", derr)
		derr = nil
	}
	return append(removed, more...), errors.Join(err, derr)
}

// silent is for drivers that tell what they remove; what they return says the same.
func silent(string, ...any) {}
