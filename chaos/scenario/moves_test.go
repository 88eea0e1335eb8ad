package scenario

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"soak/chaos"
	"soak/servers"
)

func TestAnAttachedClusterRefusesMoves(t *testing.T) {
	for name, refused := range map[string]bool{"reassign": true, "nightly": false} { // a mix is left out as a whole
		own, err := Load(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, breaks := range []bool{false, true} {
			s, _, err := own.Attached(AttachedFlags{Breaks: breaks})
			switch {
			case refused && (err == nil || !strings.Contains(err.Error(), "never moves replicas of an attached cluster")):
				t.Errorf("%s: %v", name, err)
			case !refused && (err != nil || len(s.Drawn(1).Faults) > 0):
				t.Errorf("%s: %+v, %v", name, s, err)
			}
		}
	}
}

func TestAMixDrawsMovesBesideOtherFaults(t *testing.T) {
	can := chaos.Capabilities{chaos.Kill: "", chaos.Pause: "", chaos.Reassign: ""}
	plain, moving := mixedWith(t, "mix: {period: 30s, kinds: [kill, pause]}"), mixedWith(t, "mix: {period: 30s, kinds: [kill, reassign, pause]}")
	if diff := cmp.Diff(plain.Drawn(1), moving.Drawn(1)); diff != "" || slices.Contains(moving.FaultKinds(), chaos.Reassign) {
		t.Errorf("the reference broker gets other faults:\n%s", diff)
	}
	plain, _ = plain.ForProfile(servers.Profile{Session: time.Second}, can)
	moving, _ = moving.ForProfile(servers.Profile{Session: time.Second}, can)
	first := map[bool]int{} // by whether the move begins before the fault
	for seed := range uint64(5) {
		d := moving.Drawn(seed)
		if _, err := Parse("schedule.yaml", d.YAML()); err != nil {
			t.Fatal(err)
		}
		others := 0
		for i, f := range d.Faults {
			if f.Kind != chaos.Reassign {
				others++
				continue
			}
			first[!f.Overlap]++
			a, b := f, d.Faults[min(i+1, len(d.Faults)-1)]
			if f.Overlap {
				a, b = d.Faults[i-1], f
			}
			if !b.Overlap || b.At.Fixed >= a.At.Fixed+d.Window(a, false) {
				t.Errorf("seed %d: %+v does not overlap %+v", seed, b, a)
			}
		}
		if want := len(plain.Drawn(seed).Faults); others != want {
			t.Errorf("seed %d: %d other faults, and %d without moves", seed, others, want)
		}
	}
	if first[true] == 0 || first[false] == 0 {
		t.Errorf("moves that begin before their fault: %v", first)
	}
}
