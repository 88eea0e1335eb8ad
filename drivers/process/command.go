package process

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"

	"soak/internal/node/nodedisk"
	"soak/servers"
)

// command makes what starts a node: its files, what has to run before the first start, and the process
// itself, which is not started yet.
func (c *cluster) command(n *node, log *os.File) (*exec.Cmd, error) {
	view, profile := c.view(n), n.profile()
	if err := writeFiles(profile, view); err != nil {
		return nil, err
	}
	for _, words := range profile.Prepare {
		if n.prepared {
			break
		}
		first, err := c.run(c.open, profile, words, view, log)
		if err != nil {
			return nil, err
		}
		first.SysProcAttr = attributes()
		c.shareClasses(n, first)
		c.starter.do(func() { err = first.Start() })
		if err == nil {
			wait := c.cfg.Waits.Begin("the command of prepare for %s (%s)", n.name(), filepath.Base(first.Path))
			err = first.Wait()
			wait.End()
		}
		if err != nil {
			words := c.cfg.Hidden(fmt.Append(nil, first.Args))
			return nil, fmt.Errorf("preparing it with %s: %w; %w", words, err, c.profile.LastWords(c.cfg.Hidden(tailOf(n.log, 0))))
		}
	}
	if !n.prepared && n.starter != nil && n.undo == "" { // no fault is aimed at what has prepared it
		if err := nodedisk.MarkAllSynced(n.data); err != nil {
			return nil, err
		}
	}
	n.prepared = true
	cmd, err := c.run(context.Background(), profile, profile.Command, view, log)
	if err == nil {
		c.counters.Attach(cmd)
		c.listClasses(n, cmd)
		c.shareClasses(n, cmd)
		c.useJavaTemp(cmd)
		err = c.preloadClock(n, cmd)
	}
	if err == nil && profile.Lifeline != "" {
		cmd.Args = append(cmd.Args, profile.Lifeline, strconv.Itoa(lifelineFD))
	}
	return cmd, err
}

// run makes a process of one of the profile's commands. It is killed when ctx ends.
func (c *cluster) run(ctx context.Context, profile servers.Profile, words []string, view servers.NodeView, log *os.File) (*exec.Cmd, error) {
	words, err := profile.FillAll(words, view)
	if err != nil {
		return nil, err
	}
	return c.process(ctx, profile, words, view, log)
}

// process is run for words that are no templates.
func (c *cluster) process(ctx context.Context, profile servers.Profile, words []string, view servers.NodeView, log *os.File) (*exec.Cmd, error) {
	cmd := exec.CommandContext(ctx, words[0], words[1:]...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = view.Data, log, log
	cmd.Env = slices.Clone(c.environment)
	env, err := profile.FillEnv(view)
	if err != nil {
		return nil, err
	}
	for name, value := range env {
		cmd.Env = append(cmd.Env, name+"="+value)
	}
	return cmd, nil
}

// writeFiles writes the files of a node anew.
func writeFiles(profile servers.Profile, view servers.NodeView) error {
	if len(profile.Files) == 0 {
		return nil
	}
	if err := os.MkdirAll(view.Files, 0o700); err != nil {
		return fmt.Errorf("making the folder of its files: %w", err)
	}
	files, err := profile.FillFiles(view)
	if err != nil {
		return err
	}
	for name, content := range files {
		if err := os.WriteFile(filepath.Join(view.Files, name), []byte(content), 0o600); err != nil {
			return fmt.Errorf("writing %s: %w", name, err)
		}
	}
	return nil
}
