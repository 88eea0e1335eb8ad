package scenario

import (
	"slices"
	"testing"

	"soak/chaos"
	"soak/history"
	"soak/workloads/gen"
)

func TestMarkersAreCopiedOnlyWhereAServerMustBearThat(t *testing.T) {
	for load, safe := range map[string]bool{
		"workloads: {transactions: {}}":                              true,
		"workloads: {transactions: {}, keyed: {}}":                   true,
		"workloads: {transactions: {}}\nclient_protocol: \"3.9\"":    false,
		"workloads: {transactions: {}, keyed: {transactions: true}}": false,
		"workloads: {transactions: {aged: 3}}":                       false,
		"workloads: {produce: {}}":                                   false,
	} {
		s, err := Parse("x.yaml", []byte("topics: [{name: orders}]\n"+load))
		if err != nil {
			t.Fatal(err)
		}
		p := s.NewDrawer(gen.NewRand(1), Policy{Kinds: []string{chaos.MessageDelay}})
		var faults []Fault
		for range 20 {
			faults = append(faults, p.LateMessagesAlone()...)
		}
		drawn := s.WithFaults(faults)
		others := slices.ContainsFunc(faults, func(f Fault) bool { return f.Fate == history.FateLate && f.Message == "" })
		if drawn.CopiesMarkers() != safe || !others || drawn.MayTear() {
			t.Errorf("%s: markers %t, other copies %t, may tear %t", load, drawn.CopiesMarkers(), others, drawn.MayTear())
		}
		// The load may change after the draw, and only a server that runs shows its protocol.
		copying := s.WithFaults([]Fault{p.copyMarkers(Fixed(0))})
		if copying.WithSafeCopies(false).CopiesMarkers() != safe || copying.WithSafeCopies(true).CopiesMarkers() {
			t.Errorf("%s: the copies do not follow the protocol", load)
		}
	}
}
