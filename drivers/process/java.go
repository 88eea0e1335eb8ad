package process

import (
	"os/exec"
	"slices"
	"sync"

	"soak/drivers/process/internal/classdata"
)

// classes is a cluster's use of archives of Java classes.
type classes struct {
	mu   sync.Mutex // held while one is made, so that all nodes wait for it
	keep func()     // the list that the first node writes; nil if it writes none
}

// shareClasses has a command start from the archive of its classes, if it is Java's and there is
// one. An archive is made only before a node's first start, where no fault waits for it.
func (c *cluster) shareClasses(n *node, cmd *exec.Cmd) {
	a, ok := classdata.For(cmd.Args)
	if !ok {
		return
	}
	c.classes.mu.Lock()
	defer c.classes.mu.Unlock()
	if last, _ := n.running(); last == nil && a.Due() {
		c.logf("making an archive of the server's classes, once: its nodes start faster from that")
		err := a.Build(c.open, c.cfg.RunID, func(dump *exec.Cmd) (err error) {
			dump.Env, dump.SysProcAttr = cmd.Env, attributes()
			if err = c.open.Err(); err == nil {
				c.starter.do(func() { err = dump.Start() })
			}
			if err != nil {
				return err
			}
			return dump.Wait()
		})
		if err != nil {
			c.logf("the nodes start without an archive of their classes: %v", err)
		}
	}
	if flag := a.Use(); flag != "" {
		cmd.Args = slices.Insert(cmd.Args, 1, flag)
	}
}

// listClasses has the first node, which is a broker, list its classes for a later run.
func (c *cluster) listClasses(n *node, cmd *exec.Cmd) {
	a, ok := classdata.For(cmd.Args)
	if last, _ := n.running(); !ok || n.id != 1 || last != nil {
		return
	}
	var flag string
	if flag, c.classes.keep = a.Record(c.cfg.RunID); flag != "" {
		cmd.Args = slices.Insert(cmd.Args, 1, flag)
	}
}

// keepClasses is called when a node has started.
func (c *cluster) keepClasses(n *node) {
	if n.id == 1 && c.classes.keep != nil {
		c.classes.keep()
		c.classes.keep = nil
	}
}

// onlyJava reports whether all these processes are Java's.
func onlyJava(live []*process) bool {
	return !slices.ContainsFunc(live, func(p *process) bool { return !isJava(p.cmd.Path) })
}
