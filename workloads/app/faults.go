package app

import (
	"cmp"
	"slices"

	"soak/history"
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
	miss  string
	turns turns
}

// turns lists the injections of a kind of fault.
type turns func(*trial, traffic.Facts) []turn

// turn is one injection of a kind of fault. Most kinds have one.
type turn struct {
	target string // tells it from the others
	rare   bool   // what it aims at may not come again
	lack   string // why it cannot be tried; "": it can
	do     func(*trial, *attempt) error
}

func once(do func(*trial, *attempt) error) turns {
	return func(*trial, traffic.Facts) []turn { return []turn{{do: do}} }
}

// need says what an application lacks for a fault to apply, "" if nothing.
type need func(*trial, traffic.Facts) string

const (
	faultErrors          = "errors"
	faultAhead           = "ahead"
	faultBeforeCommit    = "before-commit"
	faultZombie          = "zombie"
	faultDependencyKill  = "dependency-kill"
	faultKillCoordinator = "kill-coordinator"
)

// The requests that keep the members of Kafka's newest kinds of group.
const (
	requestStreamsHeartbeat history.Request = "StreamsGroupHeartbeat"
	requestShareHeartbeat   history.Request = "ShareGroupHeartbeat"
)

var faults = []kind{
	{Fault{"hold", "Produce requests are held for longer than the commit interval, then SIGKILL"}, writes, "", once(hold{}.do)},
	{Fault{"hold-topic", "the writes to one topic are held while others pass, then SIGKILL; each topic in turn"}, writesSeveral, "", holdEachTopic},
	{Fault{"hold-one", "one write to Kafka or to a dependency is held while others pass, then SIGKILL"}, writesAnywhere, "", holdOneOfEach},
	{Fault{"dependency-hold", "writes to a dependency are held for longer than the commit interval, then SIGKILL"}, depends, "", holdEachDependency},
	{Fault{faultDependencyKill, "SIGKILL at each successive write of one record to a dependency"}, depends, "", eachWrite((*trial).killAtWrite)},
	{Fault{"dependency-delay", "each successive write of one record is a second late, while others pass"}, depends, "", eachDelay},
	{Fault{"dependency-outage", "a dependency resets and refuses the application's connections, for the time of --outage"}, depends, "", eachOutage},
	{Fault{"dependency-errors", "a dependency responds with 503, or is broken by --break, for the time of --outage"}, depends, "", eachFailure},
	{Fault{"dependency-start", "SIGKILL, and a start at which a dependency resets connections and then responds with errors"}, hasDependency, "", eachStart},
	{Fault{"dependency-lost-response", "the response to each successive write of one record is dropped"}, getsResponses, "", eachWrite((*trial).loseResponseTo)},
	{Fault{"reject", "one write to each topic gets an error that clients do not retry, for up to --outage"}, getsWritten, "", rejectEach},
	{Fault{faultBeforeCommit, "SIGKILL at an OffsetCommit, which is dropped"}, commits, "", once((*trial).beforeCommit)},
	{Fault{"before-end", "SIGKILL at an EndTxn, which is dropped"}, transacts, "", once((*trial).beforeEnd)},
	{Fault{"after-end", "SIGKILL at an EndTxn, which is delivered"}, transacts, "", once((*trial).afterEnd)},
	{Fault{faultAhead, "SIGKILL at an OffsetCommit that covers a record which was not sent on yet"}, copies, "no commit was ahead of the output", once((*trial).ahead)},
	{Fault{"after-commit", "SIGKILL at a delivered OffsetCommit, while a backlog keeps a sink busy"}, sinks, "", once((*trial).afterCommit)},
	{Fault{"sigkill", "SIGKILL at any moment, while a backlog keeps a sink busy; many times if no kill can be aimed"}, hasSink, "", blindKills},
	{Fault{"lost-response", "the response to one Produce request is dropped"}, acknowledged, "", once((*trial).loseResponse)},
	{Fault{"lost-responses", "all responses to Produce requests are dropped for 4 s"}, acknowledged, "", once((*trial).loseResponses)},
	{Fault{faultErrors, "writes and commits get retriable errors for --error-for; with --ordered, also single writes"}, refusable, "", refusals},
	{Fault{"slow-offsets", "SIGKILL, and at the restart the responses to OffsetFetch come 3 s late"}, resumes, "", once((*trial).slowOffsets)},
	{Fault{"rebalance", "instances leave and join under load; a single one is told to rejoin its group"}, rebalances, "", once((*trial).rebalance)},
	{Fault{"sigterm", "SIGTERM in the middle of a batch, as in a deployment"}, nothing, "", once((*trial).sigterm)},
	{Fault{faultKillCoordinator, "the group's coordinator is killed"}, grouped, "", once((*trial).killCoordinator)},
	{Fault{"kill-leader", "the leader of a partition is killed"}, nothing, "", once((*trial).killLeader)},
	{Fault{FaultUpgrade, "with --to: each node is upgraded, downgraded and upgraded again; then the upgrade is finalized"}, hasNewRelease, "", eachPhase},
	{Fault{faultZombie, "SIGSTOP; a second copy takes over; SIGCONT, until the first has tried to commit"}, doubles, "no second copy took over", once((*trial).zombie)},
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

func writesSeveral(_ *trial, f traffic.Facts) string {
	return unless(len(f.Writes) > 1, "it writes tokens to one topic at most")
}

func writesAnywhere(r *trial, f traffic.Facts) string {
	return unless(writes(r, f) == "" || depends(r, f) == "", "it writes neither to Kafka nor to a --dependency")
}

func getsWritten(r *trial, f traffic.Facts) string { return cmp.Or(writes(r, f), acknowledged(r, f)) }

func hasDependency(r *trial, _ traffic.Facts) string {
	return unless(len(r.links) > 0, "it has no --dependency")
}

func depends(r *trial, f traffic.Facts) string {
	return cmp.Or(hasDependency(r, f), unless(len(r.busyLinks()) > 0, "it sends nothing to a dependency for its records"))
}

func getsResponses(r *trial, f traffic.Facts) string {
	return cmp.Or(depends(r, f), unless(slices.ContainsFunc(r.busyLinks(), func(l link) bool { return l.Facts().Responses > 0 }), "no dependency responds"))
}

func rebalances(r *trial, f traffic.Facts) string {
	return unless(r.c.Instances > 1 || f.Sends(history.RequestJoinGroup), "it has one instance, and no classic group: give --instances 2")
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
	return cmp.Or(unless(isMember(f), "it is no member of a group"), unless(r.c.Kill == "", "with --kill, Soak cannot freeze it: run it outside a container"))
}

func isMember(f traffic.Facts) bool {
	return slices.ContainsFunc([]history.Request{history.RequestJoinGroup, history.RequestGroupHeartbeat, requestStreamsHeartbeat, requestShareHeartbeat}, f.Sends)
}
