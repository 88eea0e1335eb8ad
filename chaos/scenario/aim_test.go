package scenario

import (
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"soak/chaos"
	"soak/internal/testkit/longtest"
	"soak/workloads/gen"
)

// TestAimsAreFaultsOfTheKindsAllowed: what is drawn can be written down, ends with the death of a leader, and in a thousand draws meets
// every event that a fault can wait for in vain at a fixed time.
func TestAimsAreFaultsOfTheKindsAllowed(t *testing.T) {
	longtest.Medium(t)
	kinds := []string{chaos.Kill, chaos.Pause, chaos.PowerLoss, chaos.Delay}
	metadata := Metadata{Rate: 12, Clients: 6, Names: 4}
	for _, c := range []struct {
		what  string
		load  Workloads
		flush string
		kinds []string
		whens []string // "": a death at a fixed time, while the leader's links are slow
	}{
		{"all", Workloads{Metadata: metadata}, "", kinds, []string{"", WhenCatchingUp, WhenISRShrunk, WhenTopicCreated, WhenTopicDeleted}},
		{"kills alone", Workloads{Metadata: metadata}, "", kinds[:1], []string{WhenCatchingUp, WhenISRShrunk, WhenTopicCreated, WhenTopicDeleted}},
		{"no topics come and go", Workloads{}, FlushNone, kinds, []string{"", WhenCatchingUp, WhenISRShrunk}},
		{"topics are only created", Workloads{Autocreate: Autocreate{PerMinute: 60}}, "", kinds[:1], []string{WhenCatchingUp, WhenISRShrunk, WhenTopicCreated}},
		{"nobody may be killed", Workloads{Metadata: metadata}, "", kinds[1:], nil},
	} {
		t.Run(c.what, func(t *testing.T) {
			s := mixedWith(t, "")
			s.Workloads, s.Flush = c.load, c.flush
			d := s.NewDrawer(gen.NewRand(1), Policy{Kinds: c.kinds, Simulated: true})
			var met []string
			for range 1000 {
				faults := d.Death()
				if len(faults) == 0 {
					continue
				}
				planned := s.WithFaults(nil)
				planned.NewDrawer(nil, Policy{}).Lay(10*time.Second, faults)
				faults = planned.Faults
				again, err := Parse("aimed.yaml", planned.YAML())
				if err != nil {
					t.Fatalf("%v\n%s", err, planned.YAML())
				}
				if diff := cmp.Diff(planned, again); diff != "" {
					t.Fatalf("read again:\n%s", diff)
				}
				death := slices.IndexFunc(faults, func(f Fault) bool { return f.Kind == chaos.Kill && f.Target != TargetFollower })
				if death < 0 {
					t.Fatalf("no leader dies:\n%s", planned.YAML())
				}
				met = append(met, faults[death].When)
				for _, f := range faults {
					if !slices.Contains(c.kinds, f.Kind) || f.At.Fixed < 10*time.Second {
						t.Fatalf("not asked for: %+v", f)
					}
				}
			}
			slices.Sort(met)
			slices.Sort(c.whens)
			if diff := cmp.Diff(c.whens, slices.Compact(met)); diff != "" {
				t.Errorf("moments (-want +met):\n%s", diff)
			}
		})
	}
}
