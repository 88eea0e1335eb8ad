package soaktest

import (
	"context"
	"fmt"
	"strings"
	"time"

	"soak/history"
	soak "soak/run"
)

// Fault is one that a test has asked for.
type Fault struct {
	r  *run
	id int
}

// Fault injects a fault, and returns once its effect is confirmed: bytes held on a link, an exit
// status, a process state. Kinds are those of soak faults. Targets are raft-leader, follower,
// partition-leader, leader(TOPIC-PARTITION), group-coordinator(GROUP),
// transaction-coordinator(TRANSACTIONAL-ID), n2, n1+n2 and all. Settings are the fields that some
// kinds have: "by=50ms", "way=in", "clients=true". "for=5s" ends the fault after that time.
//
// A fault that cannot be injected, or whose effect is not observed, ends the test.
//
// A fault of requests hits the test's own clients, and never Soak's load. Fault returns at once,
// and Wait returns at the first hit. "client_id=shop" hits only that client. "count=1" hits only
// the next request, and then the fault ends. If such a fault never hits, the test fails.
//
//	f := c.Fault("answer-delay", "all", "request=OffsetCommit", "count=1")
func (c *Cluster) Fault(kind, target string, settings ...string) *Fault {
	c.r.t.Helper()
	f, err := breakNow(c.r.session, kind, target, settings)
	if err != nil {
		c.r.t.Fatalf("soaktest: %s of %s: %s", kind, target, words(err))
	}
	c.r.t.Logf("soaktest: fault %d: %s", f.ID, f.Words())
	fault := &Fault{r: c.r, id: f.ID}
	if f.Request != "" {
		c.r.t.Cleanup(fault.mustHaveHit)
	}
	return fault
}

// hitWithin bounds Wait. A consumer may have to wait 45 s for its predecessor's session to expire.
const hitWithin = time.Minute

// Wait returns as soon as a fault of requests has hit its first request or answer. A delay without
// "by" holds it until Heal, so that the test can crash its client at exactly this point. Wait ends
// the test if the fault ends first, or after a minute. For other faults it returns at once.
func (f *Fault) Wait() {
	f.r.t.Helper()
	if f.r.session.Fault(f.id).Request == "" {
		return
	}
	ctx, cancel := context.WithTimeoutCause(context.Background(), hitWithin, fmt.Errorf("no such request came in %s", hitWithin))
	defer cancel()
	if _, err := f.r.session.AwaitHit(ctx, f.id); err != nil {
		f.r.t.Fatalf("soaktest: %v", err)
	}
}

// Hits is how many requests or answers a fault of requests has hit so far.
func (f *Fault) Hits() int { return f.r.session.Hits(f.id) }

// mustHaveHit keeps a test from passing whose fault did nothing. A test that has failed or was
// skipped may not have got so far.
func (f *Fault) mustHaveHit() {
	if t := f.r.t; f.Hits() == 0 && !t.Failed() && !t.Skipped() {
		t.Errorf("soaktest: fault %d, %s, was not confirmed: no such request came", f.id, f)
	}
}

func breakNow(s *soak.Session, kind, target string, settings []string) (history.Fault, error) {
	fields := map[string]string{"kind": kind, "target": target}
	for _, setting := range settings {
		name, value, found := strings.Cut(setting, "=")
		if !found || name == "kind" || name == "target" {
			return history.Fault{}, fmt.Errorf("the setting %q: want NAME=VALUE", setting)
		}
		fields[name] = value
	}
	return s.Break(fields, false)
}

// Heal ends the fault, and returns once that is confirmed; nodes that it stopped run again. It does nothing if the fault has ended. A fault that
// cannot be healed ends the test.
func (f *Fault) Heal() {
	f.r.t.Helper()
	if _, err := f.r.session.Heal(f.id); err != nil {
		f.r.t.Fatalf("soaktest: %v", err)
	}
}

// Nodes are the ids of the nodes that the fault hit.
func (f *Fault) Nodes() []int {
	var ids []int
	for _, n := range f.r.session.Fault(f.id).Nodes {
		ids = append(ids, int(n))
	}
	return ids
}

// String says what it is: "pause of n2 (raft-leader)".
func (f *Fault) String() string {
	now := f.r.session.Fault(f.id)
	return now.Words()
}
