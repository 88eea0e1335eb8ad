package undo

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"maps"
	"slices"

	"soak/drivers/commands"
	"soak/drivers/docker"
	"soak/internal/concurrent"
	"soak/internal/text/shell"
)

// Target says by what means a broker is broken and healed.
type Target string

// The targets, with the fields that each uses.
const (
	Commands   Target = "commands"   // List.Dir; Broker.Resume, Start and Address
	Compose    Target = "compose"    // List.Engine; Broker.Container and Name
	Kubernetes Target = "kubernetes" // List.Kubernetes; Broker.Pod and Name
)

// undoer heals the brokers of one target. It has only the list to go by, as the run may be dead.
type undoer interface {
	commands(List) []string
	heal(context.Context, List) error
}

func undoerOf(t Target) undoer {
	switch t {
	case Commands:
		return byCommands{}
	case Compose:
		return byEngine{}
	case Kubernetes:
		return byKubectl{}
	}
	return unknownTarget(t)
}

// target also knows the entries of files without tags.
func (b Broker) target() Target {
	if b.Container != "" {
		return cmp.Or(b.Target, Compose)
	}
	return cmp.Or(b.Target, Commands)
}

// byTarget yields the list once for each target, with only that target's brokers.
func (l List) byTarget() iter.Seq2[Target, List] {
	brokers := map[Target][]Broker{}
	for _, b := range l.Brokers {
		brokers[b.target()] = append(brokers[b.target()], b)
	}
	return func(yield func(Target, List) bool) {
		for _, t := range slices.Sorted(maps.Keys(brokers)) {
			if l.Brokers = brokers[t]; !yield(t, l) {
				return
			}
		}
	}
}

func (l List) broken() []Broker {
	return slices.DeleteFunc(slices.Clone(l.Brokers), func(b Broker) bool { return !slices.Contains(l.Broken, b.ID) })
}

type byCommands struct{}

func (byCommands) commands(l List) []string {
	var all []string
	for _, b := range l.Brokers {
		all = append(all, b.commands().WayBack()...)
	}
	if len(all) > 0 && l.Dir != "" {
		all = slices.Insert(all, 0, shell.Command("cd", l.Dir))
	}
	return all
}

func (byCommands) heal(ctx context.Context, l List) error {
	var heals []func() error
	for _, b := range l.broken() {
		heals = append(heals, func() error { return b.in(l.Dir).commands().Undo(ctx, l.Ending, l.late(), b.Address) })
	}
	return concurrent.All(heals)
}

func (b Broker) commands() commands.Broker {
	return commands.Broker{ID: b.ID, Resume: b.Resume, Start: b.Start}
}

// in has the commands run in a folder: elsewhere, `docker compose start` means another project.
func (b Broker) in(dir string) Broker {
	for _, command := range []*string{&b.Resume, &b.Start} {
		if dir != "" && *command != "" {
			*command = shell.Command("cd", dir) + " || exit\n" + *command
		}
	}
	return b
}

type byEngine struct{}

func (byEngine) commands(l List) []string {
	var names []string
	for _, b := range l.Brokers {
		names = append(names, b.Name)
	}
	return []string{l.docker("unpause", names), l.docker("start", names)}
}

func (byEngine) heal(ctx context.Context, l List) error {
	var containers []string
	for _, b := range l.broken() {
		containers = append(containers, b.Container)
	}
	return docker.Mend(ctx, l.Engine, l.Run, containers, l.late())
}

// docker names the run's engine: in another shell, the same names may be other containers.
func (l List) docker(verb string, names []string) string {
	words := []string{"docker"}
	if host := l.Engine["DOCKER_HOST"]; host != "" {
		words = append(words, "--host", host)
	}
	return shell.Command(slices.Concat(words, []string{verb}, names)...)
}

// unknownTarget comes from a later version. Its brokers must not be reported as healed.
type unknownTarget Target

func (unknownTarget) commands(List) []string { return nil }

func (t unknownTarget) heal(context.Context, List) error {
	return fmt.Errorf("unknown target %q: heal with the version of soak that made the run", string(t))
}
