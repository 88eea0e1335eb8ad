package checkers

import (
	"testing"

	"soak/history"
)

func TestTheSentenceSaysWhichFaultsARunLacks(t *testing.T) {
	began := func(id int) *history.Fault { return &history.Fault{ID: id, Asked: 1} }
	two := []*history.Fault{began(1), began(2)}
	for name, c := range map[string]struct {
		run    history.Run
		faults []*history.Fault
		want   string
	}{
		"all came":         {history.Run{Schedule: &history.Schedule{Faults: 2}}, two, ""},
		"an older run":     {history.Run{}, two, ""},
		"cut by a flag":    {history.Run{Schedule: &history.Schedule{Faults: 2, LeftOut: 8}}, two, "; only 2 of the scenario's 10 faults"},
		"interrupted":      {history.Run{Schedule: &history.Schedule{Faults: 3}}, two, "; only 2 of the scenario's 3 faults"},
		"never injected":   {history.Run{Schedule: &history.Schedule{Faults: 2}}, []*history.Fault{began(1), {ID: 2}}, "; only 1 of the scenario's 2 faults"},
		"one by hand":      {history.Run{Schedule: &history.Schedule{Faults: 2}}, []*history.Fault{began(1), began(3)}, "; only 1 of the scenario's 2 faults"},
		"optional, missed": {history.Run{Schedule: &history.Schedule{Faults: 3, Optional: []int{3}}}, two, ""},
		"optional, met":    {history.Run{Schedule: &history.Schedule{Faults: 3, Optional: []int{2}}}, two, "; only 2 of the scenario's 3 faults"},
		"a kind of a mix":  {history.Run{Schedule: &history.Schedule{Faults: 2, LeftOutKinds: []string{"power-loss"}}}, two, "; without the scenario's power-loss"},
		"attached": {history.Run{Attached: &history.Attached{}, Schedule: &history.Schedule{Faults: 1, LeftOut: 4}},
			append(two, &history.Fault{ID: 3, Asked: 1, Request: history.RequestEndTxn}), "; only 1 of the scenario's 5 faults"},
	} {
		r := &Report{Outcome: Holds}
		if r.nameLeftOut(&c.run, c.faults); r.Sentence != c.want {
			t.Errorf("%s: %q, want %q", name, r.Sentence, c.want)
		}
	}
}
