package gate

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestAnEntryChoosesItsClient(t *testing.T) {
	const file = "drivers: [process]\nclient: franz-go\nscenarios: [quick, {scenario: quick, client: kafka-go}]\n"
	p, err := Parse("g.yaml", []byte(file), time.Time{})
	if err != nil || p.Entries[0].Shape.Client != "franz-go" || p.Entries[1].Shape.Client != "kafka-go" {
		t.Errorf("%+v, %v", p, err)
	}
	_, err = Parse("g.yaml", []byte(strings.Replace(file, "franz-go", "sarama", 1)), time.Time{})
	if err == nil || !strings.Contains(err.Error(), "unknown client") {
		t.Errorf("sarama: %v", err)
	}
}

func TestAnEntryLimitsTheProtocolOfItsClients(t *testing.T) {
	const file = "drivers: [process]\nclient_protocol: \"3.9\"\nscenarios: [quick, {scenario: quick, client_protocol: 4.0}]\n"
	p, err := Parse("g.yaml", []byte(file), time.Time{})
	if err != nil || p.Entries[0].Shape.ClientProtocol != "3.9" || p.Entries[1].Shape.ClientProtocol != "4.0" {
		t.Errorf("%+v, %v", p, err)
	}
	if _, err = Parse("g.yaml", []byte(strings.Replace(file, "3.9", "1.0", 1)), time.Time{}); err == nil || !strings.Contains(err.Error(), "g.yaml:2") {
		t.Errorf("1.0: %v", err)
	}
}

func TestAnEntryMayLeaveTheAddressesToItsClientSettings(t *testing.T) {
	p, err := Parse("g.yaml", []byte("scenarios: [{command_config: staging.properties, duration: 1m}]\n"), time.Time{})
	if err != nil || !slices.Equal(p.Entries[0].Flags(), []string{"--duration", "1m0s", "--command-config", "staging.properties"}) {
		t.Errorf("%+v, %v", p, err)
	}
}

func TestAnEntryWithoutAnyAddressIsRefused(t *testing.T) {
	const text = `{drivers: [sim], scenarios: [{scenario: quick, bootstrap: ","}]}`
	if _, err := Parse("g.yaml", []byte(text), today); err == nil {
		t.Error("the entry would test a cluster that Soak starts")
	}
}
