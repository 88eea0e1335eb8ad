package inflight

import (
	"slices"
	"strings"
	"testing"

	"soak/workloads/lane"
	"soak/workloads/workload"
)

func TestAServerGetsNoRequestOfAFeatureThatItLacks(t *testing.T) {
	for lacked, want := range map[workload.Feature]struct{ commits, inits bool }{
		workload.TopicDeletion: {true, true},
		workload.Groups:        {false, true},
		workload.Transactions:  {true, false},
		workload.Idempotence:   {true, false},
	} {
		all := &settings{Groups: true, Transactions: true}
		lanes := all.Lacking(lacked).(*settings).Lanes(lane.Site{Nodes: []int32{1}})
		sends := func(request string) bool {
			return slices.ContainsFunc(lanes, func(l lane.Lane) bool { return strings.HasSuffix(l.Client, request) })
		}
		if commits, inits := sends("OffsetCommit"), sends("InitProducerID"); commits != want.commits || inits != want.inits {
			t.Errorf("without %s: commits %v and inits %v, want %+v", lacked, commits, inits, want)
		}
	}
}
