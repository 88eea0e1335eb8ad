package resources

import (
	"testing"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// hungStop is a run on three nodes of Kafka. n2 gets SIGTERM after 100 s, and is killed 40 s later.
type hungStop struct {
	*judgetest.Story
	begin  int64
	waited string
}

func (s *hungStop) at(seconds int64) int64 { return s.begin + seconds*judgetest.Second }

func (s *hungStop) fault(kind string, from, to int64, nodes ...int32) {
	s.Faults = append(s.Faults, &history.Fault{
		ID:        len(s.Faults) + 1,
		Kind:      kind,
		Nodes:     nodes,
		Asked:     s.at(from),
		Effective: s.at(from),
		HealAsked: s.at(to),
		Healed:    s.at(to),
	})
}

func (s *hungStop) exit(nodes ...int32) {
	s.Now = s.at(102)
	for _, node := range nodes {
		s.Event(0, &history.Exit{Of: node, Code: 143, Asked: true})
	}
}

func TestANodeThatDoesNotStop(t *testing.T) {
	for name, c := range map[string]struct {
		bend    func(*hungStop)
		excused bool
	}{
		"a healthy cluster":      {func(*hungStop) {}, false},
		"two nodes":              {func(s *hungStop) { s.Run.Nodes = 2 }, false},
		"a minority has stopped": {func(s *hungStop) { s.exit(1) }, false},
		"a majority has stopped": {func(s *hungStop) { s.exit(1, 3) }, true},
		"the other brokers have stopped": {func(s *hungStop) {
			s.Run.Server.Controllers = 1
			s.exit(1, 3)
		}, false},
		"the only controller has stopped": {func(s *hungStop) {
			s.Run.Server.Controllers = 1
			s.exit(4)
		}, true},
		"a node of another server has stopped": {func(s *hungStop) {
			s.Run.Server.MetadataLog = false
			s.exit(1)
		}, true},
		"a network partition meanwhile":  {func(s *hungStop) { s.fault(chaos.Partition, 90, 125, 2) }, true},
		"a network partition ends early": {func(s *hungStop) { s.fault(chaos.Partition, 90, 105, 2) }, false},
		"a pause begins late":            {func(s *hungStop) { s.fault(chaos.Pause, 135, 150, 1) }, false},
		"a short grace period":           {func(s *hungStop) { s.waited = "10s" }, true},
		"a long session":                 {func(s *hungStop) { s.Run.SessionTimeout = 60 * judgetest.Second }, true},
	} {
		t.Run(name, func(t *testing.T) {
			s := &hungStop{Story: judgetest.NewStory(), waited: "40s"}
			s.begin, s.Run.Nodes, s.Run.Server = s.Now, 3, &history.Server{MetadataLog: true}
			s.Event(2, &history.Started{})
			s.fault(chaos.Stop, 100, 150, 1, 2, 3)
			c.bend(s)
			s.Now = s.at(140)
			line := "after " + s.waited + "; its shutdown waits in kafka.log.LogManager.shutdown; its log ends: bye"
			s.Event(0, &history.LogLine{Of: 2, What: "no_stop", Line: line})
			v := judgetest.Feed(NoCrash.Make(judgetest.Alone(&s.Run)), s.Story)
			if c.excused {
				judgetest.WantsExcused(t, v, judge.Holds, "stop-hung by hindered-stop")
				return
			}
			judgetest.Wants(t, v, judge.Violated, "n2 has not stopped on SIGTERM after 40s", judge.KindStopHung)
			if got := v.Violations[0].Facts.Symptom; got != "LogManager shutdown" {
				t.Errorf("the symptom is %q", got)
			}
		})
	}
}
