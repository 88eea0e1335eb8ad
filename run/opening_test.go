package run

import (
	"slices"
	"testing"

	"soak/chaos/scenario"
	"soak/history"
	"soak/servers"
)

func TestTheOpeningSaysWhatAServerLacksInOneLine(t *testing.T) {
	full, err := scenario.Load("full")
	if err != nil {
		t.Fatal(err)
	}
	server := &history.Server{}
	fitted, err := full.Fit(scenario.Offer{Server: server, NoIdempotence: true, NoDeletion: true})
	if err != nil {
		t.Fatal(err)
	}
	const avoided = noteAvoided + "delays (KAFKA-17754)"
	fitted.Notes = append(fitted.Notes, avoided, "the probe has ended early", "the probe has ended early")
	r := &Run{o: Options{Server: &servers.Profile{}, Called: server}}
	r.o.Notes = []string{"shown before the start", "left out, as this server and driver cannot have them: link-delay, disk-loss"}
	r.fitted.Store(&fitting{Fitted: fitted})
	r.lacks.Store(&map[string]string{"groups": "it lacks JoinGroup"})
	want := []string{
		"the probe has ended early",
		"not offered, so not tested: link-delay, disk-loss, idempotence, deleting topics, a log pattern for its controller, groups (details in run.json)",
	}
	if got := r.opening(); !slices.Equal(got, want) {
		t.Errorf("another server: %q", got)
	}
	server.Software = "Kafka"
	if got := r.opening(); !slices.Contains(got, avoided) {
		t.Errorf("Kafka: %q", got)
	}
}
