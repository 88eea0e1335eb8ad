package situation

import (
	"strings"
	"testing"

	"soak/chaos"
	"soak/history"
)

func TestTheLossyReplicaFirstAndItsNearestMisses(t *testing.T) {
	for _, c := range []struct {
		name, want string // a part of the sentence; "": it is not shown
		change     func(s *script, others, loss *history.Fault)
	}{
		{"it is passed over", "then lost its power; it came back first, and was not elected", func(*script, *history.Fault, *history.Fault) {}},
		{"it is elected", "it came back first, and led again", func(s *script, _, _ *history.Fault) { s.leads(44, 1) }},
		{"it was only killed", "", func(_ *script, _, loss *history.Fault) { loss.Kind = chaos.Kill }},
		{"it had nothing to lose", "", func(_ *script, _, loss *history.Fault) { loss.Effective = 0 }},
		{"it hardly had a chance", "", func(_ *script, others, _ *history.Fault) { others.HealAsked = at(46) }},
		{"it was not the last one", "", func(_ *script, others, _ *history.Fault) { others.Nodes = []int32{2} }},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newScript()
			others, loss := s.kill(10, 60, 2, 3), s.kill(30, 40, 1)
			loss.Kind = chaos.PowerLoss
			s.write(20, 21, "NOT_ENOUGH_REPLICAS")
			s.leads(35, -1)
			c.change(s, others, loss)
			if got, ok := s.lossyReplicaFirst(others); ok != (c.want != "") || !strings.Contains(got, c.want) {
				t.Errorf("%v: %q", ok, got)
			}
		})
	}
}
