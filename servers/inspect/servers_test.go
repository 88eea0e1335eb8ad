package inspect

import (
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// zooKeeper makes the last broker the controller of a cluster without KRaft.
func (f *fake) zooKeeper() *fake {
	f.unknown[kmsg.DescribeQuorum], f.active = true, 3
	return f
}

// move adds a topic whose only replica is on its way from broker 1 to broker 2.
func (f *fake) move() *fake {
	f.topic("moving", "2,1 1").own["moving"] = settings{minISR: "1"}
	f.moving = []kmsg.ListPartitionReassignmentsResponseTopic{{Topic: "moving", Partitions: []kmsg.ListPartitionReassignmentsResponseTopicPartition{
		{Replicas: []int32{2, 1}, AddingReplicas: []int32{2}, RemovingReplicas: []int32{1}},
	}}}
	return f
}

func kindsOf(r *Report) string {
	var kinds []string
	for _, f := range r.Findings {
		kinds = append(kinds, f.Kind)
	}
	return strings.Join(kinds, " ")
}

func TestTheZooKeeperControllerListsReassignments(t *testing.T) {
	if r := healthy().zooKeeper().move().look(t); kindsOf(r) != "one-replica" || len(r.Gaps)+len(r.Moves.Partitions) > 0 {
		t.Errorf("during a move: %+v", r)
	}
	f := healthy().zooKeeper().topic("o", "1,2,3 1,2")
	f.own["o"] = settings{throttledTo: "0:3"}
	if got := kindsOf(f.look(t)); got != "under-replicated throttled" {
		t.Errorf("without a move: %s", got)
	}
}

func TestAnUnlistedReassignmentIsNotOverridden(t *testing.T) {
	f := healthy().move().topic("still", "1 1")
	f.refused[kmsg.ListPartitionReassignments] = kerr.ClusterAuthorizationFailed
	if moves := f.look(t).Moves.Partitions; len(moves) != 1 || moves[0].Topic != "still" {
		t.Errorf("moves %v", moves)
	}
}

func TestUnansweredSettingsAreUnseen(t *testing.T) {
	f := healthy()
	f.open = map[kmsg.Key]bool{kmsg.DescribeConfigs: true}
	gaps := f.look(t).Gaps
	if !slices.ContainsFunc(gaps, func(g Gap) bool { return g.What == topicSettings }) {
		t.Errorf("the gaps are %v", gaps)
	}
}

// Redpanda's partitions look healthy whatever happens. Only the list of brokers changes.
func TestRedpandaIsJudgedByMajorities(t *testing.T) {
	for down, want := range []string{"", "under-replicated", "no-leader"} {
		f := healthy()
		f.id, f.unknown[kmsg.DescribeQuorum] = "redpanda.7f3c", true
		f.setAll(minISR, "1")
		for i := range int32(down) {
			f.gone(3 - i)
		}
		r := f.look(t)
		if kindsOf(r) != want || !strings.HasPrefix(r.Size(), "Redpanda, ") || len(r.Gaps) != 1 {
			t.Errorf("%d down: %s; found %q, want %q; gaps %v", down, r.Size(), kindsOf(r), want, r.Gaps)
		}
	}
}
