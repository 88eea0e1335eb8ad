package soaktest

import (
	"fmt"
	"strings"
	"testing"

	"soak/chaos/runloop"
	"soak/chaos/scenario"
	"soak/internal/input/runspec"
	"soak/run/launch"
)

// Cluster runs, under load and recorded, until it is judged or the test ends. Its methods are for the test's goroutine,
// since they end the test where something goes wrong; those of a Producer are for any.
type Cluster struct {
	r         *run
	producers producers
}

// Start starts a cluster and returns once every node answers and the load has begun. It is ended with the test, and removed with all that
// it created.
func Start(t testing.TB, o Options) *Cluster {
	t.Helper()
	source := func(d scenario.Defaults) (*scenario.Scenario, error) {
		s, err := o.plan(plainName(t.Name()), d)
		if err != nil {
			return nil, fmt.Errorf("the options: %w", err)
		}
		return s, nil
	}
	load := func(r launch.Request) (*launch.Setup, error) {
		// The session is named again, so that it counts more than that of Options.Config.
		r.Shape = runspec.Shape{SessionTimeout: o.SessionTimeout}
		return r.Load(source)
	}
	c := &Cluster{r: begin(t, o, load, true)}
	if !c.r.session.Wait(func(s runloop.Status) bool { return s.Phase == runloop.PhaseFaults }) {
		c.r.failIfRefused()
		t.Fatalf("soaktest: the cluster did not start: %s", c.r.session.Why())
	}
	c.r.serve()
	return c
}

// plainName makes a test's name one that a scenario can have.
func plainName(name string) string {
	name = strings.Map(func(c rune) rune {
		if c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || c == '_' || c == '-' {
			return c
		}
		return '-'
	}, name)
	if name == "" {
		return "test"
	}
	return name[:min(len(name), 100)]
}

// Bootstrap is where clients find the cluster: HOST:PORT of n1, n2, …, which stay the same when nodes start again.
func (c *Cluster) Bootstrap() []string { return c.r.session.Addrs() }

// Leader is the raft leader, the controller; 0 while none is known. What it says is up to a quarter of a second old.
func (c *Cluster) Leader() int { return int(c.r.session.Status().RaftLeader) }

// WaitIntervals waits until n election intervals have been counted since Start returned: checks by the raft leader's election service. Many
// bugs show at the second or third of them, and none at once.
func (c *Cluster) WaitIntervals(n int) {
	c.r.t.Helper()
	if !c.r.session.Wait(func(s runloop.Status) bool { return s.Intervals >= n }) {
		c.r.t.Fatalf("soaktest: the run ended before %d intervals had been counted: %s", n, c.r.session.Why())
	}
}

// Judge heals all faults, waits for the intervals that the run lacks and for the cluster to be healthy, reads every replica to its end, ends
// the cluster, and lets all checkers judge the records. Use it to look at the verdict yourself, and Check otherwise. The cluster is gone
// afterwards.
func (c *Cluster) Judge() *Result {
	c.r.t.Helper()
	if c.r.result == nil {
		c.producers.settle()
		c.r.session.Conclude()
		c.r.end()
		res, err := c.r.judge()
		if err != nil {
			c.r.t.Fatalf("soaktest: %v", err)
		}
		return res
	}
	return c.r.result
}

// Check is Judge, and fails the test unless the verdict is the one that Result.Check wants. The cluster is gone afterwards.
func (c *Cluster) Check(checkers ...string) {
	c.r.t.Helper()
	c.Judge().Check(checkers...)
}

// Run carries out a whole scenario: one that soak scenarios lists ("quick"), the path of a YAML file, or the YAML itself. It starts a cluster of its own,
// and returns when that is gone and the run is judged. Options that are for Start alone are ignored. Check the result: Run itself fails the test only where there is none.
func Run(t testing.TB, scenario string, o Options) *Result {
	t.Helper()
	r := begin(t, o, func(r launch.Request) (*launch.Setup, error) { return r.Load(written(scenario)) }, false)
	r.end()
	r.failIfRefused()
	res, err := r.judge()
	if err != nil {
		t.Fatalf("soaktest: %v", err)
	}
	return res
}
