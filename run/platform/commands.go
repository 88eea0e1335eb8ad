package platform

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"soak/drivers/attached"
	"soak/drivers/commands"
	"soak/drivers/undo"
	"soak/internal/input/consent"
	"soak/workloads/connect"
)

// Commands is brokers anywhere, which the shell commands of a nodes file stop and start.
func Commands(path string, logf Logf) Platform { return &byCommands{path: path, logf: logf} }

type byCommands struct {
	path string
	logf Logf

	file      *commands.File
	dir       string // in which the commands run
	brokers   []commands.Broker
	addresses map[int32]string
}

func (c *byCommands) String() string { return "commands of " + filepath.Base(c.path) }

func (c *byCommands) Close() {}

func (c *byCommands) Discover(ctx context.Context) (err error) {
	if err := consent.ForFile(ctx, "file", c.path); err != nil {
		return err
	}
	if c.dir, err = os.Getwd(); err != nil {
		return fmt.Errorf("finding the folder in which the commands run: %w", err)
	}
	c.file, err = commands.Read(c.path)
	return err
}

func (c *byCommands) Dial(ctx context.Context, e *Endpoint) (*connect.Cluster, error) {
	return e.Open(ctx, c.logf)
}

func (c *byCommands) Faults(_ context.Context, brokers []connect.Broker, _ int) (f Faults, err error) {
	c.addresses = map[int32]string{}
	for _, b := range brokers {
		c.addresses[b.ID] = b.Address
	}
	if c.brokers, err = c.file.For(slices.Sorted(maps.Keys(c.addresses))); err != nil {
		return f, err
	}
	f = Faults{Kinds: map[int32][]string{}, Warnings: commands.Warnings(c.brokers)}
	for _, b := range c.brokers {
		f.Kinds[b.ID] = b.Kinds()
		c.logf("broker %d has commands of %s: %s", b.ID, c.path, strings.Join(b.Kinds(), ", "))
	}
	return f, nil
}

func (c *byCommands) Undo() undo.List {
	l := undo.List{Dir: c.dir}
	for _, b := range c.brokers {
		l.Brokers = append(l.Brokers, undo.Broker{ID: b.ID, Target: undo.Commands, Resume: b.Resume, Start: b.Start, Address: cmp.Or(b.Address, c.addresses[b.ID])})
	}
	return l
}

func (c *byCommands) Injector(_ context.Context, r Run) (attached.Hand, error) {
	return commands.New(commands.Config{Brokers: c.brokers, Answers: r.Answers}), nil
}
