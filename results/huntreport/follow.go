package huntreport

import (
	"slices"
	"strings"

	"soak/checkers"
	"soak/history/failure"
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

// basicResponse is one that every client relies on.
type basicResponse struct {
	// name is a check of the probe. Or it is a field that the probe takes on trust and sends back, so
	// that it blames a later request; only the search's second server shows that the field is false.
	name    string
	carries feature // what cannot be judged if it is wrong
}

// basicResponses are in the order in which they build on each other.
var basicResponses = []basicResponse{
	{"probe:brokers", everything},
	{"probe:advertised-address", everything},
	{"probe:create-topic", everything},
	{"probe:topic-leaders", everything},
	{"Metadata.LeaderEpoch", records | transactions},
	{"Produce.BaseOffset", records | transactions},
	{"probe:acks-all", records | transactions},
	{"probe:offset-order", records | transactions},
	{"probe:fetch", records | transactions},
	{"probe:list-offsets", records},
	{"InitProducerID.ProducerID", transactions},
	{"InitProducerID.ProducerEpoch", transactions},
	{"probe:producer-id", transactions},
	{"probe:transactional-id", transactions},
	{"probe:txn-add-partition", transactions},
	{"probe:find-coordinator", members | offsets | transactions},
	{"JoinGroup.Generation", members | offsets},
	{"JoinGroup.MemberID", members | offsets},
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

func (f *Finding) failsCheck(name string) bool { return f.ID == name && f.NewestFails && f.isPresent() }

func (f *Finding) hasFalseField(name string) bool {
	return f.Checker == checkers.Sequences && f.Facts.Request+"."+f.Facts.Field == name && f.Facts.Odd == "" && f.isPresent()
}

// brokenBasic is a row that shows a basic response to be wrong.
type brokenBasic struct {
	row     int
	carries feature
	isField bool
}

// brokenBasics are in the order of basicResponses. A false field counts only if it explains a
// failed check: it may be false in a rare case alone.
func brokenBasics(failures []Failure) (all []brokenBasic) {
	for _, basic := range slices.Backward(basicResponses) {
		explains := func(later brokenBasic) bool {
			return !later.isField && failures[later.row].reliesOn()&basic.carries != 0
		}
		for row := range failures {
			own := failures[row].findings()
			isField := slices.ContainsFunc(own, func(f Finding) bool { return f.hasFalseField(basic.name) })
			isCheck := slices.ContainsFunc(own, func(f Finding) bool { return f.failsCheck(basic.name) })
			if isCheck || (isField && slices.ContainsFunc(all, explains)) {
				all = slices.Insert(all, 0, brokenBasic{row, basic.carries, isField})
			}
		}
	}
	return all
}

// mayFollow is false for a crash, a known bug and a setting, which have evidence of their own.
func (f *Failure) mayFollow(cause brokenBasic) bool {
	standsAlone := f.KnownBug != "" || f.place() != "" || f.Rank == failure.Crash || f.Rank == failure.UnsafeSetting
	return f.isPresent() && !standsAlone && !f.isBlocking() && f.reliesOn()&cause.carries != 0
}

// causeOf finds the row that another may follow from; -1 if there is none. That is the last of the
// basic responses that it relies on. A failed basic check follows only from an earlier false field,
// and only unless the search has confirmed it.
func causeOf(row int, failures []Failure, causes []brokenBasic) int {
	own := slices.IndexFunc(causes, func(cause brokenBasic) bool { return cause.row == row })
	if own >= 0 {
		isConfirmed := slices.ContainsFunc(failures[row].findings(), func(f Finding) bool { return slices.Contains(f.Parts, "search") })
		causes = slices.DeleteFunc(slices.Clone(causes[:own]), func(cause brokenBasic) bool { return !cause.isField || isConfirmed })
	}
	for _, cause := range slices.Backward(causes) {
		if failures[row].mayFollow(cause) && failures[row].mayStandUnder(&failures[cause.row]) {
			return cause.row
		}
	}
	return -1
}

// nestFollowers moves each failure under the broken basic response that it relies on. A cause that
// is accepted has no followers, so they still count.
func nestFollowers(failures []Failure) []Failure {
	causes := brokenBasics(failures)
	roots := make([]int, len(failures))
	for row := range failures {
		roots[row] = row
		for cause := causeOf(row, failures, causes); cause >= 0; cause = causeOf(cause, failures, causes) {
			roots[row] = cause
		}
	}
	for row, root := range roots {
		if root != row {
			failures[root].MayFollow = append(failures[root].MayFollow, failures[row])
		}
	}
	rows := []Failure{}
	for row, root := range roots {
		if root == row {
			rows = append(rows, failures[row])
		}
	}
	return rows
}
