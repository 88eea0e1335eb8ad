package run

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"soak/chaos/scenario"
	"soak/drivers/attached"
	"soak/results/again"
)

// commandsTarget breaks a fake cluster by commands, which no test here runs.
func commandsTarget(t *testing.T, cluster answers) Target {
	_, to := serveFake(t, cluster)
	file := filepath.Join(t.TempDir(), "nodes.yaml")
	if err := os.WriteFile(file, []byte("kill: echo kill {{.ID}}\nstart: echo start {{.ID}}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return Target{Bootstrap: []string{to.Brokers()[0].Address}, NodesFile: file}
}

func TestFaultsNeedConsentByTheClustersID(t *testing.T) {
	target := commandsTarget(t, answers{id: "staging", voters: combined})
	for consent, refused := range map[string]bool{"": true, "production": true, "staging": false} {
		target.Consent = consent
		plan, err := Prepare(t.Context(), target)
		if err != nil {
			t.Fatal(err)
		}
		defer plan.Close()
		_, _, err = plan.Attach(t.Context())
		if _, is := errors.AsType[*ConsentError](err); is != refused {
			t.Errorf("consent %q: %v", consent, err)
		}
		plan.Consent("staging")
		if r, _, err := plan.Attach(t.Context()); err != nil || !slices.Contains(r.WayBack(), "echo start 2") {
			t.Errorf("after consent: %v", err)
		}
	}
}

func TestPrepareAppliesTheGuards(t *testing.T) {
	_, err := Prepare(t.Context(), commandsTarget(t, answers{voters: combined, late: []int32{2}}))
	if refusal, is := errors.AsType[*attached.Refusal](err); !is || refusal.Guard != attached.GuardQuorum {
		t.Errorf("with a controller down: %v", err)
	}
	plan, err := Prepare(t.Context(), commandsTarget(t, answers{voters: []int32{0}}))
	if err != nil || len(plan.Faults) != 2 || plan.Faults[0] != nil {
		t.Errorf("with broker 0 as the only controller: %+v, %v", plan, err)
	}
}

func TestPrepareChecksTheTarget(t *testing.T) {
	at := commandsTarget(t, answers{}).Bootstrap
	for want, target := range map[string]Target{
		"names no cluster":    {},
		"at most 23 h":        {Bootstrap: at, Duration: 24 * time.Hour},
		"want 1 to 10000":     {Bootstrap: at, Rate: MaxRate + 1},
		"for runs that break": {Bootstrap: at, Majority: true},
		"unknown client":      {Bootstrap: at, Client: "sarama"},
		"is no guard":         {Bootstrap: at, NodesFile: "n.yaml", Unguarded: []attached.Guard{"all"}},
	} {
		if _, err := Prepare(t.Context(), target); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}

func TestHowManyBrokersAFaultHits(t *testing.T) {
	for brokers, want := range map[int]int{1: 1, 2: 2, 3: 2, 4: 3, 5: 3} {
		if got := (Target{Majority: true}).atOnce(brokers); got != want {
			t.Errorf("a majority of %d is %d, want %d", brokers, got, want)
		}
		if got := (Target{}).atOnce(brokers); got != 1 {
			t.Errorf("of %d brokers, %d at once", brokers, got)
		}
	}
}

func TestAScenarioGivesTheLoadAndIsKeptToReproduceIt(t *testing.T) {
	s, err := scenario.Parse("mine.yaml", []byte("duration: 2m\ntopics: [{name: a}]\nworkloads: {produce: {rate: 70}}\n"))
	if err != nil {
		t.Fatal(err)
	}
	target := commandsTarget(t, answers{id: "staging", voters: combined})
	target.Scenario, target.Consent = s, "staging"
	target.Command = strings.Fields("soak run --yes staging --keep-topic mine.yaml --nodes n.yaml")
	plan, err := Prepare(t.Context(), target)
	if err != nil {
		t.Fatal(err)
	}
	r, _, err := plan.Attach(t.Context())
	if err == nil {
		err = r.Create(t.TempDir())
	}
	if err != nil {
		t.Fatal(err)
	}
	defer r.Release()
	defer r.rec.Close()
	if load, length := r.Load(); load.Produce.Rate != 70 || length != 2*time.Minute || len(plan.Notes) == 0 {
		t.Errorf("%+v for %s, notes %q", load, length, plan.Notes)
	}
	words := again.Words([]string{"soak"}, r.Desc, r.Folder.Path(), false)
	if kept, err := scenario.Load(words[2]); err != nil || !bytes.Equal(kept.YAML(), s.YAML()) {
		t.Errorf("%q: %v", words, err)
	}
}
