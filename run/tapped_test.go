package run

import (
	"slices"
	"testing"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/history"
	"soak/servers"
	"soak/workloads/connect"
)

func TestOnlyRunsWithFaultsOfRequestsAreTapped(t *testing.T) {
	for kind, want := range map[string]bool{chaos.Kill: false, chaos.AnswerDrop: true} {
		plan := &scenario.Scenario{Faults: []scenario.Fault{{Kind: kind}}}
		if got := tapFor(plan, 1).access(connect.Access{}).Dial != nil; got != want {
			t.Errorf("with %s: tapped %t", kind, got)
		}
	}
}

func TestAFaultOfRequestsKnowsBothAddressesOfABroker(t *testing.T) {
	brokers := []connect.Broker{{ID: 0, Advertised: "kafka-0:9092", Address: "mapped:1"}, {ID: 5, Advertised: "kafka-5:9092", Address: "mapped:2"}}
	if got := addressesOf([]int32{0}, brokers); !slices.Equal(got, []string{"mapped:1", "kafka-0:9092"}) {
		t.Errorf("broker 0: %q", got)
	}
	if got := addressesOf([]int32{0, 5}, brokers); got != nil {
		t.Errorf("all brokers: %q, want any address", got)
	}
	if got := addressesOf([]int32{7}, brokers); got == nil || len(got) > 0 {
		t.Errorf("an unknown broker: %#v, want no address", got)
	}
}

func TestALimitOfTheProtocolLeavesThePlainProducersTheirLibrary(t *testing.T) {
	r := &Run{o: Options{Plan: &scenario.Scenario{ClientProtocol: "3.9"}}}
	if got := r.library(); got != history.KafkaGo {
		t.Errorf("%s writes", got)
	}
	if r.o.Server = (&servers.Profile{Client: "3.5"}); r.library() != history.FranzGo {
		t.Errorf("%s writes to a server that has a limit of its own", r.library())
	}
}
