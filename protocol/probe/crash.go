package probe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"soak/history/failure"
	"soak/internal/kafka/clientharm"
	"soak/protocol/internal/gotest"
)

// Nodes are those of a server that was started for the probe.
type Nodes interface {
	// Running ends when a node does. Its cause names the node, and has the end of its log.
	Running() context.Context
	// Restart replaces all nodes by new ones without data, and returns their addresses. So no check
	// blames the server for what the crash has lost.
	Restart(context.Context) ([]string, error)
}

const (
	mostRestarts = 12
	exitWithin   = 5 * time.Second // from a node's last connection until its driver reports the end
)

// crash is the end or the deadlock of a node during a probe.
type crash struct {
	addr     string // "" if the driver saw it first
	log      string // "" if nobody saw the node end
	inFlight []*flight
	hangs    bool // it runs, and no longer responds

	culprit *flight // nil: not known
	always  bool    // no request of the culprit's version was ever answered
	unsent  bool    // no supported client sends that version
}

func (*crash) Error() string { return "a node has ended" }

// effect follows the name of the request that is to blame.
func (c *crash) effect() string {
	if c.hangs {
		return "makes a node stop responding"
	}
	return "crashes a node"
}

// lose ends the checks. What they find from now on says nothing about their requests.
func (p *prober) lose(addr string) { p.stop(&crash{addr: addr, inFlight: p.flights.open.all()}) }

// crashes are those of the earlier starts. After the first, each request is sent alone.
type crashes []*crash

// crashed returns the crash that has ended the checks, or nil. A node may end for reasons of its
// own. So a request is blamed only if it was alone, and its kind was in flight at another crash.
func (p *prober) crashed() *crash {
	c, is := errors.AsType[*crash](context.Cause(p.ctx))
	if !is || p.Nodes == nil {
		return c
	}
	if !c.hangs {
		select {
		case <-p.Nodes.Running().Done():
			c.log = context.Cause(p.Nodes.Running()).Error()
		case <-time.After(exitWithin):
		}
	}
	if len(c.inFlight) == 1 && slices.ContainsFunc(p.crashes, func(earlier *crash) bool { return earlier.suspects(c.inFlight[0]) }) {
		c.culprit = c.inFlight[0]
		c.always = !p.everAnswered(c.culprit.versionOf)
		c.unsent = !clientharm.Sent(c.culprit.key, c.culprit.version, p.served[c.culprit.key].max)
	}
	return c
}

func (c *crash) suspects(f *flight) bool {
	return f != nil && slices.ContainsFunc(c.inFlight, func(other *flight) bool { return other.key == f.key })
}

// forbid keeps a request from crashing a node again.
func (all crashes) forbid(f *flight) error {
	for _, c := range all {
		if c.culprit == nil || c.culprit.versionOf != f.versionOf {
			continue
		}
		if same := c.culprit.check == f.check; same || c.always {
			why := fmt.Sprintf("this version of %s %s", f.key.Name(), c.effect())
			return &finding{outcome: NotTested, why: why, unusable: c.always, crashes: true, reported: same, behind: f.key.Name(), behindVersions: []int16{f.version}}
		}
	}
	return nil
}

// report leaves out a crash whose culprit a later one has shown.
func (all crashes) report(r *Report, started bool) {
	for i, c := range all {
		if c.culprit != nil || !slices.ContainsFunc(all[i+1:], func(later *crash) bool { return c.suspects(later.culprit) }) {
			r.add(c.result(started))
		}
	}
}

func (c *crash) result(started bool) Result {
	r := Result{Area: Metadata, Check: "each node stays up", Outcome: Wrong, Request: "none", Response: "none", Kafka: "no request ends a broker", Log: c.log}
	effect := clientharm.OfCrash()
	r.Harm, r.Consequence, r.Facts = effect.Harm, effect.Sentence, c.facts()
	if f := c.culprit; f != nil {
		r.testCase = testCase{new(finding).whereKafka(gotest.Expect{That: gotest.Survives}), f.sent}
		r.Area, r.Check = cmp.Or(f.check.area, r.Area), cmp.Or(f.check.name, r.Check)
		r.API, r.Versions, r.Request, r.Why = f.key.Name(), []int16{f.version}, f.request, f.key.Name()+" "+c.effect()
		return r
	}
	var names []string
	for _, f := range c.inFlight {
		names = append(names, fmt.Sprintf("%s v%d", f.key.Name(), f.version))
	}
	slices.Sort(names)
	r.Request, r.Why = cmp.Or(strings.Join(slices.Compact(names), ", "), r.Request), c.Error()
	if c.log == "" {
		r.Why = "the broker at " + c.addr + " takes no more requests"
	}
	if r.Why += "; requests in flight: " + r.Request; !started { // its owner may have stopped it
		r.Outcome, r.Why = NotTested, r.Why+"; its log shows whether it has crashed"
		r.Harm, r.Consequence, r.Facts = "", "", failure.Facts{}
	}
	return r
}
