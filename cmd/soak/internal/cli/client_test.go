package cli

import (
	"strings"
	"testing"

	"soak/chaos/scenario"
	"soak/history"
)

// Gates and reproduce lines run a scenario from its written form.
func TestTheChosenClientIsWrittenIntoTheScenario(t *testing.T) {
	f, err := runFlagsOf("quick --client franz-go")
	if err != nil {
		t.Fatal(err)
	}
	s, err := load(f.Scenario, f.Shape)
	if err == nil {
		s, err = scenario.Parse("schedule.yaml", s.YAML())
	}
	if err != nil || s.Client != history.FranzGo {
		t.Errorf("%+v, %v", s, err)
	}
}

func TestWrongClientsAreRefused(t *testing.T) {
	for args, want := range map[string]string{
		"--client sarama":                "unknown client",
		"--client kafka-go,franz-go":     "takes one name",
		"--client kafka-go --driver sim": "is for real clusters",

		"--client-protocol 3.99 --bootstrap 127.0.0.1:1": "is no release of Kafka",
	} {
		if _, err := runFlagsOf(args); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", args, err, want)
		}
	}
}
