package sim

import (
	"fmt"
	"testing"

	"soak/chaos/scenario"
	"soak/history"
)

func TestABlackBoxLosesPowerInTheMiddleOfAWrite(t *testing.T) {
	hanging, sudden := unsynced(t, &BlackBox{Server: &history.Server{}}), unsynced(t, nil)
	if hanging <= sudden+sudden/10 { // the two brokers differ a little in any case
		t.Errorf("%d pieces are unsynced after syncs hung, and %d at any instant", hanging, sudden)
	}
}

// unsynced counts the pieces that a power loss could take.
func unsynced(t *testing.T, box *BlackBox) (pieces int) {
	t.Helper()
	s, err := scenario.Parse("s.yaml", []byte(`
name: torn
election_interval: 1s
intervals: 10
topics: [{name: orders, partitions: 6}]
workloads: {produce: {rate: 64, batch: 1}}
faults: [{kind: power-loss, target: all, at: 4370ms, for: 1s, brief: true}]
`))
	if err != nil {
		t.Fatal(err)
	}
	if s, err = s.Resolve(scenario.Flags{}); err != nil {
		t.Fatal(err)
	}
	_, err = Run(Options{Scenario: s, Seed: 1, BlackBox: box, Observe: func(record any) {
		if f, is := record.(*history.Fault); is {
			pieces = 0
			for _, e := range f.Evidence {
				var node, lost, open int
				if _, err := fmt.Sscanf(e.What, "n%d: lost power, and %d of %d", &node, &lost, &open); err == nil {
					pieces += open
				}
			}
		}
	}})
	if err != nil {
		t.Fatal(err)
	}
	return pieces
}
