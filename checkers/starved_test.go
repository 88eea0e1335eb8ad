package checkers

import (
	"slices"
	"strings"
	"testing"

	"soak/checkers/internal/judge"
	"soak/history"
)

func TestOnlyARunThatTheMachineHasSpoiltIsWorthARepeat(t *testing.T) {
	open := func(excuses ...Excuse) []Verdict {
		v := Verdict{Checker: Recovery, Outcome: Inconclusive, Reason: "late"}
		for _, e := range excuses {
			v.Excused = append(v.Excused, Excused{Excuse: e, Ruling: RulingInconclusive})
		}
		return []Verdict{v}
	}
	loss := Verdict{Checker: AckedRecords, Outcome: Violated}
	for name, c := range map[string]struct {
		verdicts []Verdict
		starved  int
		want     bool
	}{
		"a starved wait":                   {open(judge.ExcuseStarvation), 5, true},
		"a stall":                          {open(judge.ExcuseStall), 0, true},
		"also a group that is stuck":       {open(judge.ExcuseStall, judge.ExcuseUnknownCause), 5, false},
		"too little evidence":              {open(), 20, false},
		"too little evidence, and starved": {open(), 90, true},
		"a loss on a starved machine":      {append(open(judge.ExcuseStarvation), loss), 90, false},
		"a starved run that holds":         {[]Verdict{{Checker: Recovery, Outcome: Holds}}, 90, false},
	} {
		r := &Report{Verdicts: c.verdicts, StarvedPercent: c.starved}
		r.conclude()
		if got := r.IsSpoiltByMachine(); got != c.want {
			t.Errorf("%s: spoilt is %t, want %t", name, got, c.want)
		}
	}
}

func TestStarvationDoesNotExplainAFaultThatWasUndone(t *testing.T) {
	faults := []*history.Fault{{Effective: 1, Healed: 9}, {Effective: 1, Lapsed: 2}}
	r := &Report{
		Verdicts:       []Verdict{{Checker: Recovery, Outcome: Inconclusive, Reason: "late"}},
		StarvedPercent: 90, LapsedFaults: countLapsed(faults),
	}
	r.conclude()
	if r.LapsedFaults != 1 || r.IsSpoiltByMachine() {
		t.Errorf("%d lapsed faults, spoilt is %t; want 1 and false", r.LapsedFaults, r.IsSpoiltByMachine())
	}
}

// A new checker of a delay must not accuse a starved server.
func TestStarvationCoversEachKindWithABound(t *testing.T) {
	exempt := []string{
		"fetch-not-woken", "request-forgotten", "timeout-missed", "retention-stopped", // only in virtual time
		judge.KindNotResigned, // the thread that has responded is the one that must resign
		judge.KindHanging,     // the coordinator has confirmed that the transaction is over
	}
	table := judge.ExcuseTable()
	var covered []string
	for i := range table {
		if table[i].Excuse == judge.ExcuseStarvation {
			covered = table[i].Inconclusive
		}
	}
	for kind, facts := range factsOfKinds() {
		isDelay := strings.Contains(facts, "bound") && !slices.Contains(exempt, kind)
		if isDelay && !slices.Contains(covered, kind) {
			t.Errorf("%s has a bound in time, and starvation does not cover it", kind)
		}
	}
}
