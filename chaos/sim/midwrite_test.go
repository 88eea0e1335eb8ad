package sim

import (
	"strings"
	"testing"

	"soak/chaos/scenario"
	"soak/history"
)

func TestABlackBoxLosesPowerInTheMiddleOfAWrite(t *testing.T) {
	s, err := scenario.Parse("s.yaml", []byte(`
name: torn
election_interval: 1s
intervals: 10
topics: [{name: orders, partitions: 6}]
workloads: {produce: {rate: 64, batch: 1}}
faults: [{kind: power-loss, target: all, files: segment, at: 4, for: 1s, brief: true}]
`))
	if err != nil {
		t.Fatal(err)
	}
	if s, err = s.Resolve(scenario.Flags{}); err != nil {
		t.Fatal(err)
	}
	midWrite := map[string]bool{}
	_, err = Run(Options{Scenario: s, Seed: 1, BlackBox: &BlackBox{Server: &history.Server{}}, Observe: func(record any) {
		if f, is := record.(*history.Fault); is {
			for _, e := range f.Evidence {
				if node, rest, is := strings.Cut(e.What, ": lost power"); is && !strings.Contains(rest, "of 0 pieces") {
					midWrite[node] = true
				}
			}
		}
	}})
	if err != nil || len(midWrite) != 3 {
		t.Errorf("nodes with unsynced data: %v, want all three (%v)", midWrite, err)
	}
}
