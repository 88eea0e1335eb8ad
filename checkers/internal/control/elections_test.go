package control

import (
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// A checker that judges during a run must forget the elections of deleted topics. Otherwise its
// memory grows all night while topics come and go.
func TestElectionsOfDeletedTopicsRetire(t *testing.T) {
	s := calm()
	c := SingleLeaderProposing.Make(judgetest.Alone(&s.Run)).(*singleLeader)
	before := len(s.Events)
	s.Life("short", 1, 2, 3)
	s.Life("short", 1, 2, 3)
	after := len(s.Events)
	for _, e := range s.Events[before:after] { // reported again by a restarted node
		if _, told := e.Body.(*history.Apply); !told {
			continue
		}
		again := *e
		again.Node, again.Boot, again.Seq = 1, 2, e.Seq
		s.Events = append(s.Events, &again)
	}
	s.Life("gone", 1)
	s.Commit(2, 3, judgetest.TopicCommand("create_topic", "stays"), 1, 2, 3)
	s.Commit(2, 3, judgetest.Election("stays-0", 0), 1, 2, 3)
	for _, e := range s.Events {
		judge.SelfFed(c, judgetest.IntakeOf(c.Shared)).Event(e)
	}
	if n := len(c.elections.topics["short"].of); n != 0 {
		t.Errorf("of a topic that was deleted twice %d elections are kept", n)
	}
	if c.elections.topics["gone"] != nil {
		t.Error("a topic that was deleted is kept")
	}
	if len(c.elections.topics["stays"].of) != 1 {
		t.Error("the election of a topic that is there has retired")
	}
	if c.Totals.Violations != 0 {
		t.Errorf("%d violations: %+v", c.Totals.Violations, c.Found)
	}
}

// If one node's events lack the repeated election, another node's events still show it.
func TestElectionsDoNotRetireAcrossAGap(t *testing.T) {
	s := calm()
	begin := len(s.Events)
	s.Life("a", 1)
	var again *history.Event
	told := s.Events[begin:]
	for _, e := range told {
		if a, ok := e.Body.(*history.Apply); ok && a.Command == "set_partition_leader" {
			again = e
		}
	}
	// n1 goes on after a missing event; n3 has reported that event.
	var third []*history.Event
	add := func(a history.Apply) { third = append(third, s.Event(3, &a)); s.Events = s.Events[:len(s.Events)-1] }
	for _, e := range told {
		a, ok := e.Body.(*history.Apply)
		if !ok {
			continue
		}
		if a.Command == "delete_topic" {
			e.Seq++ // one event is missing before it
			a.Index++
			twice := *again.Body.(*history.Apply)
			twice.Index, twice.Attempt = twice.Index+1, twice.Attempt+7
			add(twice)
		}
		add(*a)
	}
	s.Events = append(s.Events, third...)
	judgetest.Wants(t, s.Verdict(SingleLeaderProposing), judge.Violated, "a-0 was elected a leader twice", KindTwiceElected)
}

// Elections that are not fully checked yet are kept.
func TestRepeatedElectionsDoNotRetire(t *testing.T) {
	for name, more := range map[string]func(s *judgetest.Story){
		"shown by two nodes that did not show both, before a third deletes it": func(s *judgetest.Story) {
			s.Commit(2, 3, judgetest.TopicCommand("create_topic", "a"), 1, 2, 3)
			s.Commit(2, 3, judgetest.Election("a-0", 0), 1)
			s.Commit(2, 3, judgetest.Election("a-0", 0), 3)
			s.Commit(2, 3, judgetest.TopicCommand("delete_topic", "a"), 2)
		},
		"once before and once after a creation that no node shows between": func(s *judgetest.Story) {
			s.Commit(2, 3, judgetest.Election("a-0", 0), 1, 2, 3)
			s.Commit(2, 3, judgetest.Election("a-0", 0), 1, 2, 3)
			s.Commit(2, 3, judgetest.TopicCommand("delete_topic", "a"), 1, 2, 3)
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := calm()
			more(s)
			judgetest.Wants(t, s.Verdict(SingleLeaderProposing), judge.Violated, "a-0 was elected a leader twice", KindTwiceElected)
		})
	}
}
