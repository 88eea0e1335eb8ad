package hunt

import (
	"testing"
	"time"
)

func TestAWithdrawnVersionIsARegression(t *testing.T) {
	for want, oldest := range map[string]int16{"violated: probe:api-versions for ListGroups new": 5, "holds: ": 0} {
		s := withBaseline(t, nil, nil)
		s.change = func(task *Task, o *Outcome) {
			if task.kind() != probePart {
				return
			}
			o.Judged.OldestVersions = map[string]int16{"ListGroups": oldest, "DescribeQuorum": 1}
			if task.OnBaseline {
				o.Judged.OldestVersions = map[string]int16{"ListGroups": 1}
			}
		}
		s.wantComparisons(s.hunt(10*time.Minute), want)
	}
}
