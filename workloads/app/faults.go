package app

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"soak/history"
	"soak/workloads/app/internal/ledger"
	"soak/workloads/app/internal/traffic"
)

// Fault describes one of the faults.
type Fault struct{ Name, What string }

// Faults lists them, in the order in which they come.
func Faults() (all []Fault) {
	for _, f := range faults {
		all = append(all, f.Fault)
	}
	return all
}

type kind struct {
	Fault
	needs need
	// miss says why it did not hit, if that is no gap in the test.
	miss string
	do   func(*trial, *attempt) error
}

// need says what an application lacks for a fault to apply, "" if nothing.
type need func(*trial, traffic.Facts) string

const faultErrors = "errors"

var faults = []kind{
	{Fault{"hold", "Produce requests are held for longer than the commit interval, then SIGKILL"}, writes, "", (*trial).hold},
	{Fault{"before-commit", "SIGKILL at an OffsetCommit, which is dropped"}, commits, "", (*trial).beforeCommit},
	{Fault{"before-end", "SIGKILL at an EndTxn, which is dropped"}, transacts, "", (*trial).beforeEnd},
	{Fault{"after-end", "SIGKILL at an EndTxn, which is delivered"}, transacts, "", (*trial).afterEnd},
	{Fault{"ahead", "SIGKILL at an OffsetCommit that covers a record which was not sent on yet"}, copies, "no commit was ahead of the output", (*trial).ahead},
	{Fault{"after-commit", "SIGKILL at a delivered OffsetCommit, while a backlog keeps a sink busy"}, sinks, "", (*trial).afterCommit},
	{Fault{"sigkill", "SIGKILL at any moment, while a backlog keeps a sink busy"}, hasSink, "", (*trial).sigkill},
	{Fault{"lost-response", "the response to one Produce request is dropped"}, acknowledged, "", (*trial).loseResponse},
	{Fault{"lost-responses", "all responses to Produce requests are dropped for 4 s"}, acknowledged, "", (*trial).loseResponses},
	{Fault{faultErrors, "writes and commits get retriable error codes for 2 s"}, refusable, "", (*trial).refuse},
	{Fault{"slow-offsets", "SIGKILL, and at the restart the responses to OffsetFetch come 3 s late"}, resumes, "", (*trial).slowOffsets},
	{Fault{"sigterm", "SIGTERM, as in a deployment"}, nothing, "", (*trial).sigterm},
	{Fault{"kill-coordinator", "the group's coordinator is killed"}, grouped, "", (*trial).killCoordinator},
	{Fault{"kill-leader", "the leader of a partition is killed"}, nothing, "", (*trial).killLeader},
	{Fault{"zombie", "SIGSTOP; a second copy takes over; SIGCONT"}, doubles, "no second copy took over", (*trial).zombie},
}

func unless(has bool, lack string) string {
	if has {
		return ""
	}
	return lack
}

func nothing(*trial, traffic.Facts) string { return "" }

func writes(_ *trial, f traffic.Facts) string {
	return unless(len(f.Writes) > 0, "it writes no token to Kafka")
}

func acknowledged(_ *trial, f traffic.Facts) string {
	return unless(slices.ContainsFunc(f.Acks, func(acks int16) bool { return acks != 0 }), "it gets no responses to writes")
}

func commits(r *trial, f traffic.Facts) string {
	return unless(r.interval > 0 && f.Sends(history.RequestOffsetCommit), "it sends no OffsetCommit")
}

func transacts(_ *trial, f traffic.Facts) string {
	return unless(f.Sends(history.RequestEndTxn), "it uses no transactions")
}

func copies(r *trial, f traffic.Facts) string {
	return unless(len(r.c.Inputs) > 0 && writes(r, f)+commits(r, f) == "", "it does not both write and send OffsetCommit")
}

func sinks(r *trial, f traffic.Facts) string {
	return unless(r.c.Read != "" && commits(r, f) == "", "it is no sink that sends OffsetCommit")
}

func hasSink(r *trial, _ traffic.Facts) string { return unless(r.c.Read != "", "it is no sink") }

func refusable(r *trial, f traffic.Facts) string {
	return unless(len(r.refusals(f)) > 0, "it sends none of these requests")
}

func resumes(_ *trial, f traffic.Facts) string {
	return unless(f.Sends(history.RequestOffsetFetch), "it sends no OffsetFetch")
}

func grouped(r *trial, f traffic.Facts) string {
	if r.behindGateway() {
		return "the gateway hides the coordinator"
	}
	return unless(len(f.Groups) > 0, "it has no group")
}

func doubles(r *trial, f traffic.Facts) string {
	if r.c.Kill != "" {
		return "with --kill, Soak cannot freeze it"
	}
	return unless(f.Sends(history.RequestJoinGroup) || f.Sends(history.RequestGroupHeartbeat), "it is no member of a group")
}

// attempt is a fault under way. The proxy's goroutines add evidence, too.
type attempt struct {
	mu    sync.Mutex
	fault history.Fault
	// missed is set by a fault that did something, but not what it is for.
	missed string
}

// saw adds evidence. The first confirms the fault.
func (a *attempt) saw(count int, format string, args ...any) {
	a.mu.Lock()
	defer a.mu.Unlock()
	now := time.Now().UnixNano()
	if a.fault.Effective == 0 {
		a.fault.Effective = now
	}
	a.fault.Evidence = append(a.fault.Evidence, history.Evidence{Time: now, Phase: "during", What: fmt.Sprintf(format, args...), Count: int64(count)})
}

func (a *attempt) hit() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.fault.Proven()
}

// enough is the age of a test from which a broken promise ends it. Each fault costs a slow
// application ten seconds or more, and its developer has something to fix.
const enough = 45 * time.Second

// inject brings the faults about, one after the other, and lets the output flow after each.
func (r *trial) inject() (err error) {
	facts, ids, skip := r.watch.Facts(), 0, ""
	for _, k := range faults {
		chosen := slices.Contains(r.c.Faults, k.Name)
		if len(r.c.Faults) > 0 && !chosen {
			continue
		}
		planned := history.AppFault{Name: k.Name, Missed: k.needs(r, facts)}
		if planned.Missed != "" && !chosen {
			continue // it does not apply
		}
		planned.Needed = k.miss == ""
		if err == nil && skip == "" && planned.Missed == "" && len(r.c.Faults) == 0 && time.Since(r.began) > enough && r.broken() {
			if err = r.conclude(); r.broken() {
				skip = "the promise was broken already"
			}
		}
		switch {
		case planned.Missed != "":
		case err != nil:
			planned.Missed = "the test ended before"
		case skip != "":
			planned.Missed = skip
		default:
			ids++
			planned.ID = ids
			planned.Missed, err = r.try(k, ids)
		}
		r.app.Faults = append(r.app.Faults, planned)
	}
	if err != nil || skip != "" {
		return err
	}
	return r.conclude()
}

// broken reports whether the output seems to break the promise.
func (r *trial) broken() bool {
	gap := slices.ContainsFunc(r.ledger.Missing(0, r.ledger.Last()), func(t ledger.Token) bool { return t.Overtaken })
	return gap && r.c.Expect != history.AtMostOnce || r.c.Expect != history.AtLeastOnce && r.ledger.Repeated()
}

// try carries out one fault, and records it. It says why it did not hit, "" if it did.
func (r *trial) try(k kind, id int) (missed string, err error) {
	r.env.Say("fault %d, %s: %s", id, k.Name, k.What)
	r.log.Mark("fault %d, %s", id, k.Name)
	a := &attempt{fault: history.Fault{ID: id, Kind: k.Name, Trigger: "as: " + k.What, Asked: time.Now().UnixNano()}}
	err = k.do(r, a)
	r.feeder.setMode(steady)
	a.mu.Lock()
	f, missed := a.fault, a.missed
	a.mu.Unlock()
	if f.HealAsked == 0 {
		f.HealAsked = time.Now().UnixNano()
	}
	if f.Healed = time.Now().UnixNano(); !f.Proven() && missed == "" {
		missed = k.miss
		if missed == "" {
			missed = "no such request came"
		}
	}
	if stop, is := errors.AsType[*gaveUp](err); is {
		missed = stop.why
	}
	if f.Error = missed; missed != "" {
		r.env.Say("fault %d, %s, did not hit: %s", id, k.Name, missed)
	}
	r.env.Fault(f)
	if err != nil {
		return missed, err
	}
	return missed, r.orRestart(fmt.Sprintf("after fault %d (%s)", id, k.Name), func() (bool, error) {
		return r.flows(r.ledger.Last(), r.c.Patience)
	})
}
