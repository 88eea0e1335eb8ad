package measure

import (
	"slices"

	"soak/history"
	"soak/results/internal/groupstats"
)

// groups sets the worst stall and lag of any group, and the counts of all together.
func (r *reading) groups(m *Measures) {
	all := []string{LongestStall, HighestLag, ProcessedTwice, Rebalances}
	groups := r.stats.Groups()
	switch {
	case !r.run.Records(history.KindMember):
		m.lack(true, "the run has no consumer groups", all...)
		return
	case len(groups) == 0:
		m.lack(false, "no member of a group was recorded", all...)
		return
	}
	var stall, lag, twice, rebalances int64
	for _, g := range groups {
		stall, lag = max(stall, g.Stall.Length()), max(lag, g.HighestLag)
		twice, rebalances = twice+g.Twice, rebalances+g.Rebalances
	}
	m.set(LongestStall, inSeconds(stall))
	m.set(HighestLag, float64(lag))
	m.set(ProcessedTwice, float64(twice))
	m.set(Rebalances, float64(rebalances))
	// A group that did nothing has the best figures, and must not pass a gate with them.
	if i := slices.IndexFunc(groups, func(g groupstats.Group) bool { return g.Processed == 0 }); i >= 0 {
		m.lack(false, "group "+groups[i].Name+" processed no record", ProcessedTwice, Rebalances)
	}
	if i := slices.IndexFunc(groups, func(g groupstats.Group) bool { return !g.Fed }); i >= 0 {
		m.lack(false, "no record was acknowledged for group "+groups[i].Name, LongestStall, HighestLag)
	}
}

func (r *reading) transactions(m *Measures) {
	switch {
	case !r.run.Records(history.KindTransaction):
		m.lack(true, "the run has no transactions", TransactionsPerSecond)
	case r.to <= r.from || r.total.transactions.Total() == 0:
		m.lack(false, "no transaction ended during the load", TransactionsPerSecond)
	default:
		r.measure(m, TransactionsPerSecond, func(t *tally) float64 { return float64(t.transactions.Committed) / t.length.Seconds() })
	}
}
