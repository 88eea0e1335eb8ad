package gate

import (
	"strings"
	"testing"

	"soak/internal/clientharm"
)

const gateOfProbe = "drivers: [process]\nscenarios: [quick]\nknown_failures:\n"

func TestAnEntryOfTheProbeAcceptsItsResultAndNoMore(t *testing.T) {
	known := ProbeResult{Name: "fetch", Versions: []int16{0, 1}, Harm: clientharm.Hang}
	p, err := Parse("gate.yaml", []byte(gateOfProbe+known.Entry(today)), today)
	if err != nil || len(p.Known) != 0 || len(p.KnownOfProbe) != 1 {
		t.Fatalf("%+v, %v", p, err)
	}
	for _, c := range []struct {
		result ProbeResult
		want   bool
	}{
		{known, true},
		{ProbeResult{"fetch", []int16{1}, clientharm.Failure}, true},
		{ProbeResult{"fetch", []int16{1, 12}, clientharm.Hang}, false},
		{ProbeResult{"fetch", []int16{1}, clientharm.Crash}, false},
		{ProbeResult{"acks-0", []int16{1}, clientharm.Hang}, false},
	} {
		if got := p.KnownOfProbe[0].Accepts(c.result); got != c.want {
			t.Errorf("%+v: accepted is %v", c.result, got)
		}
	}
}

func TestBadEntriesOfTheProbeAreRefused(t *testing.T) {
	for entry, want := range map[string]string{
		"probe: fetch, harm: bad":          `unknown harm "bad"`,
		"probe: fetch, versions: [-1]":     "is no version",
		"probe: fetch, max_lost: 1":        "does not go with probe",
		"failure: records-lost, harm: any": "need probe",
	} {
		_, err := Parse("gate.yaml", []byte(gateOfProbe+"  - {"+entry+", owner: me, expires: 2099-01-01}\n"), today)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", entry, err)
		}
	}
}
