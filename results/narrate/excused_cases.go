package narrate

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"soak/checkers"
	"soak/results/words"
)

// noun says in a Kafka engineer's words what an excused anomaly was.
type noun struct{ one, many string }

// nounsOfKinds has each kind of anomaly that an excuse tolerates.
var nounsOfKinds = []struct{ one, many, kinds string }{
	{"late response", "late responses", "answer-late retry-unanswered"},
	{"late failover", "late failovers", "failover-late"},
	{"late recovery", "late recoveries", "write-late isr-late left-out replica-missing"},
	{"pause of writes", "pauses of writes", "no-writes standstill no-progress not-served leaderless incarnation-stuck"},
	{"error response", "error responses", "fatal-error groundless-error unlisted-error endless-error unexpected-error valid-refused sequence-refused producer-forgotten"},
	{"burst of errors", "bursts of errors", "failing-in-quiet"},
	{"outdated or unusual response", "outdated or unusual responses", "wrong-response offset-wrong timestamp-missed stale-commit-accepted two-owners"},
	{"outdated view of a topic", "outdated views of topics", "not-linearizable topic-stale topic-missing views-differ"},
	{"outdated view of a group", "outdated views of groups", "coordinator-stale offset-commit-lost offset-went-back"},
	{"gap in a log", "gaps in logs", "lost-prefix lost-middle lost-tail lost-overwritten lost-truncated old-records-lost key-lost incarnation-lost batch-dropped last-copy-lost"},
	{"early deletion", "early deletions", "retained-too-short deleted-early"},
	{"late deletion", "late deletions", "expired-kept never-compacted"},
	{"returned record", "returned records", "deleted-came-back key-revived log-start-back share-returned"},
	{"duplicate", "duplicates", "duplicate key-duplicate retry-appended"},
	{"write out of order", "writes out of order", "nonmonotonic-send real-time-order sequence-gap sequence-ignored"},
	{"truncated or lagging replica", "truncated or lagging replicas", "replicas-differ high-watermark-back leader-below-high member-behind committed-truncated key-forked incarnation-forked"},
	{"read of a truncated record", "reads of truncated records", "read-then-gone read-then-changed delivery-wrong key-aborted-read"},
	{"skipped record", "skipped records", "read-skipped not-delivered share-skipped share-dropped"},
	{"long transaction", "long transactions", "txn-overdue key-hanging"},
	{"stalled group", "stalled groups", "group-stuck"},
	{"early end of a lock", "early ends of locks", "lock-broken"},
	{"early exit from the ISR", "early exits from the ISR", "left-isr-early"},
	{"unreplicated acknowledgement", "unreplicated acknowledgements", "unreplicated-ack"},
	{"logged error", "logged errors", "logged-bug fatal"},
	{"exit of a node", "exits of nodes", "unasked-exit"},
	{"slow shutdown", "slow shutdowns", "stop-hung"},
	{"late resignation", "late resignations", "not-resigned"},
}

// nounOf a kind of anomaly. A kind that the table lacks stands for itself.
func nounOf(kind string) noun {
	for _, row := range nounsOfKinds {
		if slices.Contains(strings.Fields(row.kinds), kind) {
			return noun{row.one, row.many}
		}
	}
	return noun{"case of " + kind, "cases of " + kind}
}

// countCases counts what was excused, by its noun. Responses count under their error code.
func countCases(r *checkers.Report, isCounted func(checkers.Excuse) bool) map[noun]int64 {
	counts := map[noun]int64{}
	for _, x := range AllExcused(r) {
		if !isCounted(x.Excuse) {
			continue
		}
		rest := x.Count
		for code, count := range x.Codes {
			counts[noun{"response of " + code, "responses of " + code}] += count
			rest -= count
		}
		if rest > 0 {
			counts[nounOf(x.Kind)] += rest
		}
	}
	return counts
}

// casesShown is how many kinds of case a summary names.
const casesShown = 3

// CountedCases says what the chosen excuses have covered, the most frequent first: "86 responses of
// NOT_ENOUGH_REPLICAS_AFTER_APPEND and 1 late failover". It is "" if there is nothing.
func CountedCases(r *checkers.Report, isCounted func(checkers.Excuse) bool) string {
	counts := countCases(r, isCounted)
	mostFirst := func(a, b noun) int { return cmp.Or(cmp.Compare(counts[b], counts[a]), cmp.Compare(a.many, b.many)) }
	var named []string
	var others int64
	for i, n := range slices.SortedFunc(maps.Keys(counts), mostFirst) {
		switch {
		case i >= casesShown:
			others += counts[n]
		case counts[n] == 1:
			named = append(named, "1 "+n.one)
		default:
			named = append(named, words.Count(counts[n])+" "+n.many)
		}
	}
	if others > 0 {
		named = append(named, words.Plural(others, "other case"))
	}
	return listWithAnd(named)
}

// ExcusedCases lists what a run had excused, as plurals, for the summary of its series.
func ExcusedCases(r *checkers.Report) (cases []string) {
	for n := range countCases(r, Weakens) {
		cases = append(cases, n.many)
	}
	slices.Sort(cases)
	return cases
}

// commonestCases names the cases that most runs of a series have had. Older results stored none.
func commonestCases(cases []string) string {
	runs := map[string]int{}
	for _, name := range cases {
		runs[name]++
	}
	names := slices.SortedFunc(maps.Keys(runs), func(a, b string) int { return cmp.Or(runs[b]-runs[a], cmp.Compare(a, b)) })
	if len(names) > casesShown {
		names = append(names[:casesShown], "other cases")
	}
	return cmp.Or(listWithAnd(names), "excused cases")
}

func listWithAnd(items []string) string {
	last := len(items) - 1
	if last < 1 {
		return strings.Join(items, "")
	}
	return strings.Join(items[:last], ", ") + " and " + items[last]
}
