package scenario

import (
	"strings"
	"testing"
	"time"

	"soak/workloads/workload"
)

func TestSomeRoundsWorkAtTheLimitsIfTheyHaveTheTime(t *testing.T) {
	for length, mayPrepare := range map[time.Duration]bool{time.Hour: true, 10 * time.Minute: false} {
		n, aged, prepared := nightOf(t, length, 1), 0, 0
		for range n.Rounds {
			s, _ := n.Next()
			if !strings.Contains(string(s.YAML()), "aged: ") {
				continue
			}
			aged++
			if workload.PreparationOf(s.Workloads.Active()) > 0 {
				prepared++
			}
			if _, err := Parse(s.Name, s.YAML()); err != nil {
				t.Error(err)
			}
		}
		if aged == 0 || aged > n.Rounds/2 || (prepared > 0) != mayPrepare {
			t.Errorf("rounds of %s: %d of %d are aged, and %d prepare", length, aged, n.Rounds, prepared)
		}
	}
}
