package run

import (
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/drivers/attached"
	"soak/history"
	"soak/protocol/probe"
	"soak/servers"
	"soak/workloads/connect"
)

func TestWhichVersionIsOlder(t *testing.T) {
	for version, want := range map[string]bool{"2.2.2": true, "2.2.7": false, "2.10.4": false, "2.2.3 to 2.3.0": true, "unknown": true} {
		if got := before(version, "2.2.7"); got != want {
			t.Errorf("%s: %t", version, got)
		}
	}
}

// franz-go would write without idempotence, and its retries would count as duplicates.
func TestAServerWithoutProducerIDsGetsPlainProducers(t *testing.T) {
	early := &probe.Report{Requests: map[string][2]int16{"Produce": {3, 9}}} // it has ended before that check
	var offer scenario.Offer
	if err := new(fitting).learn(&offer, early, servers.Profile{}, 3); err != nil || !offer.NoIdempotence {
		t.Errorf("on a profile: %+v, %v", offer, err)
	}
	for _, offers := range []bool{false, true} {
		_, to := serveFake(t, answers{coordinates: offers})
		r, _, err := planOn(to, Target{Rate: 1}, nil).attach(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if r.Desc.Contract.Idempotent != offers || slices.Contains(r.Desc.NotOffered, history.Idempotence) == offers {
			t.Errorf("attached, with producer ids %t: %+v, not offered %q", offers, r.Desc.Contract, r.Desc.NotOffered)
		}
	}
}

// Some servers create any topic that a Metadata request names.
func TestPlanningARunNamesNoMissingTopic(t *testing.T) {
	server, to := serveFake(t, answers{voters: combined})
	if _, _, err := attachKilling(t, to, attached.Breaks{}); err != nil {
		t.Fatal(err)
	}
	if _, _, err := planOn(to, Target{Rate: 1, Like: "odrers"}, nil).attach(t.Context()); err == nil || !strings.Contains(err.Error(), kerr.UnknownTopicOrPartition.Message) {
		t.Errorf("like a topic that is not there: %v", err)
	}
	server.Lock()
	defer server.Unlock()
	if missing := slices.DeleteFunc(server.named, func(name string) bool { return name == "orders" }); len(missing) > 0 {
		t.Errorf("it has asked for %q", missing)
	}
}

func TestBreakingNodesBehindAGatewayNeedsAWaiver(t *testing.T) {
	_, to := serveFake(t, answers{brokers: 1})
	attach := func(waived ...attached.Guard) (*Run, error) {
		plan := attached.Breaks{Can: map[int32][]string{1: {chaos.Kill}, 2: {chaos.Kill}}, Unguarded: waived}
		r, _, err := planOn(to, Target{Rate: 1}, &Breaking{Breaks: plan}).attach(t.Context())
		return r, err
	}
	if _, err := attach(); err == nil || !strings.Contains(err.Error(), "--unguarded catch-up") {
		t.Errorf("guarded: %v", err)
	}
	r, err := attach(attached.GuardCatchUp)
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Contains(r.Desc.NotOffered, "a view behind the gateway") {
		t.Errorf("not offered: %q", r.Desc.NotOffered)
	}
}

// planOn is a plan for a cluster that the test has opened. breaking is nil if nothing is broken.
func planOn(to *connect.Cluster, t Target, breaking *Breaking) *Plan {
	return &Plan{Connection: &Connection{Cluster: to, target: t}, breaking: breaking}
}
