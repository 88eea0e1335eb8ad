package topics

import (
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// counted adds a healthy topic of one partition, which two nodes describe after 20 s.
func counted(s *judgetest.Story, topic history.CensusOp) *history.CensusOp {
	s.Run.Nodes = 2
	for _, node := range s.Run.NodeIDs() {
		topic.Views = append(topic.Views, history.TopicView{Node: node, Partitions: []history.PartitionView{{Leader: 1, Replicas: []int32{1, 2}, InSync: 2}}})
	}
	s.Op(history.Operation{Node: -1, Complete: s.Now + 20*judgetest.Second, Tagged: history.Tag(&topic)})
	return &topic
}

func TestIdleTopicsConverge(t *testing.T) {
	for name, c := range map[string]struct {
		change       func(views []history.TopicView)
		reason, kind string
	}{
		"a node lacks it":    {func(v []history.TopicView) { v[1].Partitions = nil }, "in a request for 3 topics", judge.KindTopicMissing},
		"other replicas":     {func(v []history.TopicView) { v[1].Partitions[0].Replicas = []int32{2, 1} }, "[2 1]", judge.KindViewsDiffer},
		"another epoch":      {func(v []history.TopicView) { v[1].Partitions[0].LeaderEpoch = 4 }, "epoch 4", judge.KindViewsDiffer},
		"no leader":          {func(v []history.TopicView) { v[0].Partitions[0].Leader = -1 }, "no leader", judge.KindNotServed},
		"the leader refuses": {func(v []history.TopicView) { v[0].Partitions[0].Refusal = "NOT_LEADER" }, "NOT_LEADER", judge.KindNotServed},
		"a short ISR":        {func(v []history.TopicView) { v[0].Partitions[0].InSync = 1 }, "1 of 2", judge.KindReplicaMissing},
	} {
		t.Run(name, func(t *testing.T) {
			s := judgetest.NewStory()
			topic := counted(s, history.CensusOp{Topic: "idle", Partitions: 1, Among: 3})
			judgetest.Wants(t, s.Verdict(Convergence), judge.Holds, "agreed")
			if c.change(topic.Views); topic.Settled() {
				t.Error("the client would not wait for this to pass")
			}
			judgetest.Wants(t, s.Verdict(Convergence), judge.Violated, c.reason, c.kind)
		})
	}
}

func TestConvergenceNeedsAllNodesAndABoundForISRs(t *testing.T) {
	s := judgetest.NewStory()
	judgetest.Wants(t, s.Verdict(Convergence), judge.NotApplicable, "not enough data")
	topic := counted(s, history.CensusOp{Topic: "idle", Partitions: 1})
	s.Run.Server, topic.Views[0].Partitions[0].InSync = &history.Server{}, 1
	judgetest.Wants(t, s.Verdict(Convergence), judge.Holds, "not judged: ISRs")
	topic.Views = topic.Views[:1]
	judgetest.Wants(t, s.Verdict(Convergence), judge.Inconclusive, "only 1 of 2 nodes")
	s.Run.Server.InSync = 10 * judgetest.Second
	judgetest.Wants(t, s.Verdict(Convergence), judge.Violated, "in sync", judge.KindReplicaMissing)
}

func TestAllNodesAutoCreateOrNone(t *testing.T) {
	s := judgetest.NewStory()
	counted(s, history.CensusOp{Topic: "idle", Partitions: 1})
	counted(s, history.CensusOp{Topic: "n2", Through: 2}).Views = []history.TopicView{{Node: 1}, {Node: 2}}
	judgetest.Wants(t, s.Verdict(Convergence), judge.Holds, "")
	counted(s, history.CensusOp{Topic: "n1", Through: 1})
	judgetest.Wants(t, s.Verdict(Convergence), judge.Violated, "n2 does not auto-create", judge.KindTopicMissing)
}
