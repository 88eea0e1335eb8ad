package gate

import (
	"strings"
	"testing"

	"soak/history"
	"soak/results/measure"
)

func TestAThresholdOnGroupsFailsARunWithoutThem(t *testing.T) {
	d, _ := measure.Find(measure.LongestStall)
	threshold, err := parseThreshold(d, "<30s")
	if err != nil {
		t.Fatal(err)
	}
	var a Attempt
	a.thresholds(&Entry{Thresholds: []Threshold{threshold}}, Done{Measures: measured(t, 0.1)})
	if outcome, why := a.worst(); outcome != NoData || !strings.Contains(why, "no consumer groups") {
		t.Errorf("%s: %s", outcome, why)
	}
}

func TestMinimumsOfGroupsAndTransactions(t *testing.T) {
	const asked = "minimums: {rebalances: 5, group_failovers: 2, aborts: 20, txn_failovers: 1}"
	p, err := Parse("g.yaml", []byte("scenarios: [{scenario: groups, profile: kafka, drivers: [process], "+asked+"}]"), today)
	if err != nil {
		t.Fatal(err)
	}
	want := history.Minimums{Rebalances: 9, GroupFailovers: 2, Aborts: 20, TxnFailovers: 1}
	if got := Raise(history.Minimums{Rebalances: 9}, p.Entries[0].Minimums); got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
	if _, err := Parse("g.yaml", []byte("scenarios: [{attach: shop, yes: a, "+asked+"}]"), today); err == nil {
		t.Error("an attached entry takes minimums that nobody holds it to")
	}
}
