package hunt

import (
	"testing"
	"time"

	"soak/results/gate"
	"soak/results/huntreport"
)

func TestANewEntryAcceptsACheckThatTheNextProbeMisses(t *testing.T) {
	for versions, want := range map[string]huntreport.Section{"[4]": huntreport.SectionAccepted, "[3]": huntreport.SectionOpen} {
		s := newFakeServer(t)
		s.bugs[probePart] = []huntreport.Finding{ofProbe}
		s.change = func(_ *Task, o *Outcome) {
			if len(o.Findings) > 0 {
				o.Wrong = []gate.ProbeResult{{Name: "fetch", Versions: []int16{4}}}
			}
		}
		s.hunt(10 * time.Minute)
		file := "known_failures: [{probe: fetch, versions: " + versions + ", owner: ana, expires: 2026-04-01}]"
		s.known = must[*gate.Plan](t)(gate.ParseKnown("known.yaml", []byte(file), s.now))
		s.bugs[probePart] = nil
		if got := s.hunt(10 * time.Minute).Failures[0].Section(); got != want {
			t.Errorf("with the versions %s, the check is %s", versions, got)
		}
	}
}
