package process

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"soak/internal/node/nodeclock"
	"soak/servers"
)

// clocksFixed says why the clocks of a profile's nodes cannot be stepped here, "" if they may be.
func clocksFixed(p servers.Profile) string {
	_, err := nodeclock.Find()
	if err == nil && len(p.Command) > 0 {
		self, _ := os.Executable()
		program, _ := p.Fill(p.Command[0], servers.NodeView{Program: self}) // the start reports a wrong template
		err = nodeclock.Ignores(program)
	}
	if err != nil {
		return err.Error()
	}
	return ""
}

// ClocksBroken says why this machine's library would harm the nodes, "" if it would not or is
// missing. The check starts a program, so it is only for runs that step clocks.
func ClocksBroken() string {
	library, err := nodeclock.Find()
	if err != nil {
		return ""
	}
	if err := nodeclock.CheckWaits(library); err != nil {
		return err.Error()
	}
	return ""
}

// clockFile has the node's offset. It lies beside the data, which faults may erase or refuse.
func (n *node) clockFile() string { return filepath.Join(n.of.clocks, n.name()) }

// makeClocks gives each node the real time, if clocks are to be stepped.
func (c *cluster) makeClocks() error {
	if !c.cfg.ClockFaults || !c.profile.Silent || clocksFixed(c.profile) != "" { // then Capabilities refuses the fault
		return nil
	}
	if why := ClocksBroken(); why != "" {
		c.logf("clocks cannot be stepped: %s", why)
		return nil
	}
	c.clocks = filepath.Join(c.work, "soak.clocks")
	err := c.makeFolder(c.clocks)
	for _, n := range c.servers() {
		err = errors.Join(err, nodeclock.Write(n.clockFile(), 0))
	}
	return err
}

// preloadClock has a server read its time through the library, which makes each reading slow.
func (c *cluster) preloadClock(n *node, cmd *exec.Cmd) error {
	if c.clocks == "" || n.companion != nil {
		return nil
	}
	library, err := nodeclock.Find()
	var preloaded string
	for _, v := range cmd.Env {
		if value, is := strings.CutPrefix(v, "LD_PRELOAD="); is {
			preloaded = value
		}
	}
	for name, value := range nodeclock.Env(library, n.clockFile(), preloaded) {
		cmd.Env = append(cmd.Env, name+"="+value)
	}
	return err
}

// SetClock is for package faults.
func (n *node) SetClock(_ context.Context, offset time.Duration) error {
	if n.of.clocks == "" {
		return errors.New("the nodes were started without " + nodeclock.Package)
	}
	return nodeclock.Write(n.clockFile(), offset)
}

// Clock is for package faults. It asks the node itself, whatever fault its links have.
func (n *node) Clock() (*nodeclock.Reader, error) {
	if n.of.profile.Secured() {
		return nodeclock.NewReader(n.id, n.client.Addr())
	}
	return nodeclock.NewReader(n.id, n.addresses()[servers.PortClient])
}
