package liveness

import (
	"testing"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

func TestAControllerWithoutAMajorityMustResign(t *testing.T) {
	for name, c := range map[string]struct {
		seconds      int64
		fetchTimeout string
		slowUntil    int64 // links are slow from the beginning until then
		violated     bool
	}{
		"it resigns":                      {seconds: 3},
		"it leads on":                     {seconds: 9, violated: true},
		"a long fetch timeout":            {seconds: 30, fetchTimeout: " 20000"},
		"beyond a long fetch timeout":     {seconds: 18, fetchTimeout: "5000", violated: true},
		"a short fetch timeout":           {seconds: 3, fetchTimeout: "1"},
		"a snapshot may be under way":     {seconds: 9, slowUntil: 15},
		"the links were slow before that": {seconds: 9, slowUntil: 5, violated: true},
	} {
		t.Run(name, func(t *testing.T) {
			s, at := judgetest.ForeignRun()
			s.Run.Server.Tuned = map[string]string{"controller.quorum.fetch.timeout.ms": c.fetchTimeout}
			if c.slowUntil > 0 {
				s.Faults = append(s.Faults, &history.Fault{ID: 1, Kind: chaos.Bandwidth, Asked: at(1), Healed: at(c.slowUntil)})
			}
			s.Now = at(10 + c.seconds)
			s.Event(0, &history.MajorityLostSeen{Of: 1, Epoch: 4, Silent: []int32{2, 3}, From: at(10), Nanos: c.seconds * judgetest.Second})
			v := s.Verdict(Recovery)
			if c.violated {
				judgetest.Wants(t, v, judge.Violated, "while n2, n3 did not fetch", judge.KindNotResigned)
			} else if v.Outcome == judge.Violated {
				t.Error(v.Reason)
			}
		})
	}
}
