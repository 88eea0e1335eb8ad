package process

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"soak/chaos/faults"
	"soak/servers"
)

// servers are the nodes without the companions.
func (c *cluster) servers() []*node {
	return c.nodes[:min(len(c.nodes), c.cfg.Nodes+c.cfg.Controllers)]
}

func (c *cluster) companions() []*node { return c.nodes[len(c.servers()):] }

// Companion implements faults.Accompanied.
func (c *cluster) Companion(name string) faults.Node {
	for _, n := range c.companions() {
		if n.name() == name {
			return n
		}
	}
	return nil
}

// shared is the folder of all nodes. It lies in one that has the run's marker, so it is empty.
func (c *cluster) shared() string { return filepath.Join(c.work, "all-nodes", "shared") }

func (c *cluster) makeShared() error {
	if !c.profile.SharesFolder() {
		return nil
	}
	if err := c.makeFolder(filepath.Dir(c.shared())); err != nil {
		return err
	}
	return os.Mkdir(c.shared(), 0o755)
}

// setUp runs a companion's setup. Its output is kept apart from the log, where it might match.
func (c *cluster) setUp(ctx context.Context, n *node) error {
	view := c.view(n)
	return c.cfg.SetUp(ctx, view, func(ctx context.Context, words []string) error {
		path := filepath.Join(n.data, ".setup.log")
		out, err := os.Create(path)
		if err != nil {
			return fmt.Errorf("keeping its output: %w", err)
		}
		defer out.Close()
		cmd, err := c.process(ctx, n.profile(), words, view, out)
		if err == nil {
			cmd.SysProcAttr = attributes()
			err = c.begin(n, cmd)
		}
		if err != nil {
			return &servers.ProfileError{Err: err}
		}
		if err := cmd.Wait(); err != nil {
			return fmt.Errorf("%w: %s", err, servers.Tail(c.cfg.Hidden(tailOf(path, 0))))
		}
		return nil
	})
}

// begin starts a helper of a node, unless the cluster is closing.
func (c *cluster) begin(n *node, cmd *exec.Cmd) (err error) {
	n.mu.Lock() // which Close takes before it ends the starter
	defer n.mu.Unlock()
	if c.closing.Load() {
		return errors.New("the cluster is closing")
	}
	c.starter.do(func() { err = cmd.Start() })
	return err
}
