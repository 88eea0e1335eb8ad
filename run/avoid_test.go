package run

import (
	"strings"
	"testing"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/history"
	"soak/servers"
)

func TestARunThatAvoidsKnownBugsKeepsOlderTransactions(t *testing.T) {
	plan, err := scenario.Parse("avoiding.yaml", []byte(`
avoid_known_bugs: true
topics: [orders]
workloads: {produce: {}, transactions: {optional: true}, recreate: {}}
faults: [{kind: pause, target: n1, at: 3}]
`))
	if err != nil {
		t.Fatal(err)
	}
	_, to := serveFake(t, answers{coordinates: true, olderLevel: true})
	r, err := New(Options{Plan: plan, Driver: "process", Server: &servers.Profile{MetadataLog: true}, Called: &history.Server{MetadataLog: true}})
	if err != nil {
		t.Fatal(err)
	}
	r.runs("3.6.2")
	for _, err := range []error{
		r.fit(t.Context(), to.Brokers()),
		r.awaitCoordinators(t.Context(), to.Client, to.Brokers()),
		r.avoidKnownBugs(t.Context(), to.Client, to.Brokers()),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	if s := r.describeFitted(); s.Faults[0].Kind != chaos.Kill || r.Desc.Records(history.KindIncarnation) {
		t.Errorf("the run has\n%s", s.YAML())
	}
	if load := r.load(plan.Workloads).Active(); len(load) != 2 || load[1].Name != "transactions" {
		t.Errorf("the load is %+v", load)
	}
	if said := strings.Join(r.Desc.Avoided, "; "); !strings.Contains(said, "KAFKA-17754") || !strings.Contains(said, "KAFKA-14616") {
		t.Errorf("avoided: %s", said)
	}
}
