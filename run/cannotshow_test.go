package run

import (
	"testing"

	"soak/broker/bugs"
	"soak/chaos/scenario"
)

func TestWhatAScenarioLacksToShowABug(t *testing.T) {
	for _, c := range []struct {
		scenario string
		bug      bugs.Entry
		want     string
	}{
		{"kill", bugs.Entry{Workload: bugs.Groups}, "no groups"},
		{"quick", bugs.Entry{Workload: bugs.Groups}, ""},
		{"quick", bugs.Entry{Workload: bugs.Transactions}, "no transactions"},
		{"late-requests", bugs.Entry{Workload: bugs.Pipeline}, "no pipeline"},
		{"transactions", bugs.Entry{Workload: bugs.Pipeline}, ""},
		{"transactions", bugs.Entry{OlderProtocol: true}, "needs client_protocol: 3.9"},
		{"late-writes", bugs.Entry{Needs: "request-late", Request: "EndTxn"}, "no request-late of EndTxn"},
		{"late-requests", bugs.Entry{Needs: "request-late", Request: "EndTxn"}, ""},
	} {
		s, err := scenario.Load(c.scenario)
		if err != nil {
			t.Fatal(err)
		}
		if got := CannotShow(c.bug, s); got != c.want {
			t.Errorf("%s, %+v: %q, want %q", c.scenario, c.bug, got, c.want)
		}
	}
}
