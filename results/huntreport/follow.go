package huntreport

import (
	"slices"
	"strings"

	"soak/checkers"
	"soak/history/triage"
)

// The probe, the families and the runs all write, read and commit in the same plain way. If such a
// response is wrong, each of them misjudges what it builds on it, under many names.

// feature is a set of what a server offers.
type feature int

const (
	topics feature = 1 << iota
	records
	members
	offsets
	transactions

	everything = topics | records | members | offsets | transactions
)

// basicCheck is a check of the probe that sends a request as every client does.
type basicCheck struct {
	id      string
	carries feature // what cannot be judged if its response is wrong
}

// basicChecks are in the order in which they build on each other.
var basicChecks = []basicCheck{
	{"probe:brokers", everything},
	{"probe:advertised-address", everything},
	{"probe:create-topic", everything},
	{"probe:topic-leaders", everything},
	{"probe:acks-all", records | transactions},
	{"probe:offset-order", records | transactions},
	{"probe:fetch", records | transactions},
	{"probe:list-offsets", records},
	{"probe:producer-id", transactions},
	{"probe:transactional-id", transactions},
	{"probe:find-coordinator", members | offsets | transactions},
	{"probe:join-group", members | offsets},
	{"probe:sync-group", members | offsets},
	{"probe:commit-offset", offsets},
	{"probe:fetch-offset", offsets},
}

// featuresOfRequests are searched in order, for a part of a request's name.
var featuresOfRequests = []struct {
	parts string
	is    feature
}{
	{"OffsetCommit OffsetFetch OffsetDelete", offsets},
	{"Txn Transaction InitProducer", transactions},
	{"Group Heartbeat Coordinator", members},
	{"Produce Fetch Offset DeleteRecords", records},
}

var featuresOfCheckers = map[string]feature{
	checkers.CommittedOffsets: offsets, checkers.OneOwner: members, checkers.MembersFenced: members,
	checkers.GroupDelivery: members | records, checkers.GroupProgress: members | offsets,
	checkers.TxnAtomic: transactions, checkers.ReadCommitted: transactions, checkers.ProducersFenced: transactions,
	checkers.TxnHanging: transactions, checkers.ExactlyOnce: transactions | offsets | members,
}

// reliesOn is what a finding's evidence has used. Most checkers without a request judge records.
func (f *Finding) reliesOn() feature {
	if uses, isListed := featuresOfCheckers[f.Checker]; isListed {
		return uses
	}
	if f.Facts.Request == "" {
		return records
	}
	for _, row := range featuresOfRequests {
		isInName := func(part string) bool { return strings.Contains(f.Facts.Request, part) }
		if slices.ContainsFunc(strings.Fields(row.parts), isInName) {
			return row.is
		}
	}
	return topics
}

// basicPosition is that of the row's first check in basicChecks; their number if it has none.
func (f *Failure) basicPosition() int {
	for position, check := range basicChecks {
		isIt := func(found Finding) bool { return found.ID == check.id && found.NewestFails && found.isPresent() }
		if slices.ContainsFunc(f.findings(), isIt) {
			return position
		}
	}
	return len(basicChecks)
}

// mayFollowFrom is false for a crash and for a known bug, which have evidence of their own.
func (f *Failure) mayFollowFrom(cause *Failure) bool {
	standsAlone := f.KnownBug != "" || f.place() != "" || f.Rank == triage.Crash
	return f.isPresent() && !standsAlone && f.reliesOn()&basicChecks[cause.basicPosition()].carries != 0
}

// nestFollowers moves each failure under the broken basic request that is nearest to it. A cause
// that is accepted has no followers, so they still count.
func nestFollowers(failures []Failure) []Failure {
	var causes []int
	for i := range failures {
		if failures[i].basicPosition() < len(basicChecks) {
			causes = append(causes, i)
		}
	}
	slices.SortFunc(causes, func(a, b int) int { return failures[b].basicPosition() - failures[a].basicPosition() })
	isNested := make([]bool, len(failures))
	for i := range failures {
		at := slices.IndexFunc(causes, func(cause int) bool { return failures[i].mayFollowFrom(&failures[cause]) })
		if at >= 0 && !slices.Contains(causes, i) {
			cause := &failures[causes[at]]
			cause.MayFollow = append(cause.MayFollow, failures[i])
			isNested[i] = true
		}
	}
	rows := []Failure{}
	for i, f := range failures {
		if !isNested[i] {
			rows = append(rows, f)
		}
	}
	return rows
}
