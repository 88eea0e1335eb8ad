package sim

import (
	"regexp"
	"testing"
	"time"

	"soak/chaos/scenario"
	"soak/history"
	"soak/internal/testkit/longtest"
)

func TestCrashesMeetTheCallsThatChangeFiles(t *testing.T) {
	longtest.Medium(t)
	left := map[string]bool{"create of /data/raft/": true, "create of /data/logs/": true, "remove of /data/raft/": true, "rename of /data/raft/": true, "power lost": true, "killed": true}
	site := regexp.MustCompile(`(killed|power lost) \d+ µs after the (\w+ of /data/\w+/)`)
	for seed := uint64(1); len(left) > 0; seed++ {
		if seed > 200 {
			t.Fatalf("no crash met %v", left)
		}
		s := Draw(seed, SwarmOptions{Length: 30 * time.Second})
		if !s.Sim.CrashSites {
			continue
		}
		plan, err := s.Resolve(scenario.Flags{})
		if err != nil {
			t.Fatal(err)
		}
		_, err = Run(Options{Scenario: plan, Seed: seed, Observe: func(record any) {
			if f, is := record.(*history.Fault); is {
				for _, e := range f.Evidence {
					if m := site.FindStringSubmatch(e.What); m != nil {
						delete(left, m[1])
						delete(left, m[2])
					}
				}
			}
		}})
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
}
