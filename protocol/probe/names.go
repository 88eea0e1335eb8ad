package probe

import (
	"fmt"
	"slices"
	"strings"

	"soak/internal/text/hinted"
	"soak/internal/text/nearest"
)

// namedCheck gives a check its name. Users' gate files have the names, so they never change.
type namedCheck struct {
	name  string
	area  Area   // "": any
	check string // how check.name begins
	after string // the names of the checks that it builds on, or everyCheck
}

const everyCheck = "*"

const doesNotApply = "it does not apply to this server"

// namedChecks is searched in order. The checks up to a first topic always run.
var namedChecks = []namedCheck{
	{"api-versions", Versions, "the list of requests", ""},
	{"newer-client", Versions, "a client that is newer", ""},
	{"client-versions", Versions, "versions for", ""},
	{"brokers", Metadata, "the list of brokers", ""},
	{"all-nodes", Metadata, "all nodes in the list", ""},
	{"advertised-address", Metadata, "each broker at its", ""},
	{"survey", Metadata, "the survey", ""},
	{"missing-topic", Metadata, "a missing topic", ""},
	{"topic-leaders", Metadata, "a topic's partitions", ""},
	{"leader-epochs", Metadata, "leader epochs", ""},
	{"create-topic", Create, "a new topic", ""},
	{"min-insync-replicas", Create, "min.insync.replicas", ""},
	{"replication-factor", Create, "a replication factor", ""},
	{"topic-settings", Create, "a topic's settings", ""},
	{"create-existing", Create, "a topic that exists", ""},
	{"create-several", Create, severalTopics, ""},
	{"concurrent-topics", Create, concurrentTopics, "delete-topic"},
	{"auto-create", Create, "auto-creation", ""},
	{"acks-all", Write, "records with acks=all", ""},
	{"acks-0", Write, "records with acks=0", "acks-all"},
	{"acks-1", Write, "records with acks=1", "acks-all"},
	{"offset-order", Write, "the order of offsets", "acks-all"},
	{"old-format", Write, "records in the old format", "fetch"},
	{"keyless-record", Write, "no key", "fetch"},
	{"write-several", Write, severalTopics, "fetch"},
	{"first-write", Write, "the first write", "acks-all"},
	{"write-missing-partition", Write, missingPartition, "acks-all"},
	{"fetch", Read, "all records", "acks-1 offset-order"},
	{"fetch-mid-batch", Read, "from the middle", "fetch"},
	{"fetch-at-end", Read, "at the end", "fetch"},
	{"fetch-beyond-end", Read, "beyond the end", "fetch"},
	{"fetch-log-start", Read, "the start of the log", "fetch"},
	{"fetch-leader-epoch", Read, "a record's leader epoch", "fetch"},
	{"fetch-missing-partition", Read, missingPartition, "fetch"},
	{"list-offsets", Offsets, "the start and the end", "fetch"},
	{"offset-by-time", Offsets, "by time", "list-offsets"},
	{"offset-leader-epoch", Offsets, "the end's leader epoch", "list-offsets"},
	{"offset-missing-partition", Offsets, missingPartition, "list-offsets"},
	{"producer-id", Idempotence, "a producer id", ""},
	{"producer-id-timeouts", Idempotence, "the timeouts of client", "producer-id"},
	{"retried-write", Idempotence, "a retried write", "producer-id fetch"},
	{"sequence-gap", Idempotence, "a gap", "retried-write"},
	{"new-epoch", Idempotence, "a new epoch", "sequence-gap"},
	{"old-epoch", Idempotence, "an old epoch", "new-epoch"},
	{"find-coordinator", Groups, "a group's coordinator", ""},
	{"coordinator-id", Groups, "the coordinator's id", "find-coordinator"},
	{"join-group", Groups, "joining", "find-coordinator"},
	{"sync-group", Groups, "the assignment", "join-group"},
	{"heartbeat", Groups, "a heartbeat", "sync-group"},
	{"live-member", Groups, liveMember, "heartbeat"},
	{"describe-group", Groups, "a group's protocol type", "sync-group"},
	{"list-groups", Groups, "the list of groups", "sync-group"},
	{"commit-offset", Groups, "committing an offset", "sync-group fetch-offset"},
	{"fetch-offset", Groups, "fetching an offset", "commit-offset"},
	{"commit-metadata", Groups, "a commit's metadata", "commit-offset"},
	{"commit-leader-epoch", Groups, "a commit's leader epoch", "commit-offset"},
	{"commit-other-generation", Groups, "a commit of another", "commit-offset"},
	{"no-committed-offset", Groups, "a partition without", "commit-offset"},
	{"uncommitted-partition", Groups, "another partition", "commit-offset"},
	{"commit-without-joining", Groups, "a commit without", "commit-offset"},
	{"leave-group", Groups, "leaving", "sync-group"},
	{"delete-group", Groups, "deleting a group", "leave-group"},
	{"transactional-id", Transactions, "a transactional id", ""},
	{"txn-add-partition", Transactions, "adding a partition", "transactional-id fetch"},
	{"txn-commit", Transactions, "a commit", "txn-add-partition"},
	{"txn-abort", Transactions, "an open transaction", "txn-commit"},
	{"txn-fenced-commit", Transactions, "a producer that was", "txn-commit"},
	{"txn-fenced-records", Transactions, "the records of a replaced", "txn-commit"},
	{"txn-two-leaders", Transactions, twoLeaders, "txn-commit"},
	{"txn-commit-offset", Transactions, "committing an offset", "transactional-id"},
	{"txn-add-group", Transactions, "adding a group", "txn-commit-offset"},
	{"delete-missing-topic", Delete, "a missing topic", ""},
	{"delete-topic", Delete, "a topic", ""},
	{"recreate-topic", Delete, "a new topic of the same name", "fetch delete-topic"},
	{"nodes-stay-up", Metadata, "each node stays up", everyCheck},
	{"passing-error", "", passingError, everyCheck},
	{"other-checks", "", "", everyCheck}, // those that were left out together
}

func nameOf(area Area, check string) string {
	i := slices.IndexFunc(namedChecks, func(c namedCheck) bool {
		return (c.area == area || c.area == "") && strings.HasPrefix(check, c.check)
	})
	return namedChecks[i].name
}

// CheckName returns an error with a hint if no result can have the name.
func CheckName(name string) error {
	var names []string
	for _, c := range namedChecks {
		names = append(names, c.name)
	}
	if slices.Contains(names, name) {
		return nil
	}
	hint := "soak probe prints the name of each wrong result, and with --json all names"
	if near := nearest.Word(name, names); near != "" {
		hint = fmt.Sprintf("did you mean %q?", near)
	}
	return &hinted.Problem{Msg: fmt.Sprintf("the probe has no check %.80q", name), Hint: hint}
}

// onlyNames splits Only.
func (s *Server) onlyNames() []string {
	return strings.FieldsFunc(s.Only, func(r rune) bool { return r == ',' })
}

// withBasis lists some checks and all that they build on. It is nil if all checks must run.
func withBasis(chosen ...string) []string {
	if len(chosen) == 0 {
		return nil
	}
	names := slices.Clone(chosen)
	for i := 0; i < len(names); i++ {
		at := slices.IndexFunc(namedChecks, func(c namedCheck) bool { return c.name == names[i] })
		for _, before := range strings.Fields(namedChecks[at].after) {
			if before == everyCheck {
				return nil
			}
			if !slices.Contains(names, before) {
				names = append(names, before)
			}
		}
	}
	return names
}

// needs reports whether a check must run.
func (p *prober) needs(c check) bool {
	return p.chosen == nil || slices.Contains(p.chosen, nameOf(c.area, c.name))
}

// keepOnly leaves the results of some checks. A stuck topic stays too, as those checks may have
// passed only on the topic that replaced it.
func (r *Report) keepOnly(names []string) {
	var kept []Result
	if name := nameOf(firstWrites.area, firstWrites.name); !slices.Contains(names, name) {
		kept = slices.DeleteFunc(r.resultsNamed(name), func(x Result) bool { return x.Outcome != Wrong })
	}
	for _, name := range names {
		kept = append(kept, r.resultsNamed(name)...)
	}
	r.Results, r.isPartial = kept, true
	r.Profile = nil // it rests on all checks
}

// resultsNamed lists the results of one check. If it has none, a new one says what was in its way.
func (r *Report) resultsNamed(name string) []Result {
	all, basis := r.Results, withBasis(name)
	if own := slices.DeleteFunc(slices.Clone(all), func(x Result) bool { return x.Name != name }); len(own) > 0 {
		return own
	}
	c := namedChecks[slices.IndexFunc(namedChecks, func(c namedCheck) bool { return c.name == name })]
	missing := Result{Name: name, Area: c.area, Check: name, Outcome: NotTested, Why: doesNotApply}
	if basis == nil && r.Cut == "" { // such a check has a result only if something is amiss
		missing.Outcome, missing.Why = Works, ""
	}
	basis = append(basis, "api-versions", "brokers", "create-topic")
	for _, x := range all {
		worked := slices.ContainsFunc(all, func(y Result) bool { return y.Name == x.Name && y.Outcome == Works })
		if slices.Contains(basis, x.Name) && !worked {
			missing.Outcome, missing.Why = NotTested, fmt.Sprintf("it builds on %s, which is %s: %s", x.Name, x.Outcome, x.Why)
			break
		}
	}
	if r.Cut != "" {
		missing.Why = r.Cut
	}
	return []Result{missing}
}
