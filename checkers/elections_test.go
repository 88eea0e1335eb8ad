package checkers

import (
	"testing"

	"soak/history"
)

// life is a topic that is created, given a leader, and deleted, as the given nodes report it.
func (s *story) life(topic string, on ...int32) {
	s.commit(2, 3, topicCommand("create_topic", topic), on...)
	s.commit(2, 3, election(topic+"-0", 0), on...)
	s.commit(2, 3, topicCommand("delete_topic", topic), on...)
}

// A checker that judges during a run must forget the elections of deleted topics. Otherwise its
// memory grows all night while topics come and go.
func TestElectionsOfDeletedTopicsRetire(t *testing.T) {
	s := calm()
	c := newSingleLeader(alone(&s.run))
	before := len(s.events)
	s.life("short", 1, 2, 3)
	s.life("short", 1, 2, 3)
	after := len(s.events)
	for _, e := range s.events[before:after] { // reported again by a restarted node
		if _, told := e.Body.(*history.Apply); !told {
			continue
		}
		again := *e
		again.Node, again.Boot, again.Seq = 1, 2, e.Seq
		s.events = append(s.events, &again)
	}
	s.life("gone", 1)
	s.commit(2, 3, topicCommand("create_topic", "stays"), 1, 2, 3)
	s.commit(2, 3, election("stays-0", 0), 1, 2, 3)
	for _, e := range s.events {
		judgedAlone{c, c.shared.intake()}.Event(e)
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
	if c.totals.Violations != 0 {
		t.Errorf("%d violations: %+v", c.totals.Violations, c.found)
	}
}

// If one node's events lack the repeated election, another node's events still show it.
func TestElectionsDoNotRetireAcrossAGap(t *testing.T) {
	s := calm()
	begin := len(s.events)
	s.life("a", 1)
	var again *history.Event
	told := s.events[begin:]
	for _, e := range told {
		if a, ok := e.Body.(*history.Apply); ok && a.Command == "set_partition_leader" {
			again = e
		}
	}
	// n1 goes on after a missing event; n3 has reported that event.
	var third []*history.Event
	add := func(a history.Apply) { third = append(third, s.event(3, &a)); s.events = s.events[:len(s.events)-1] }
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
	s.events = append(s.events, third...)
	wants(t, feed(newSingleLeader(alone(&s.run)), s), Violated, "a-0 was elected a leader twice", KindTwiceElected)
}

// Elections that are not fully checked yet are kept.
func TestRepeatedElectionsDoNotRetire(t *testing.T) {
	for name, more := range map[string]func(s *story){
		"shown by two nodes that did not show both, before a third deletes it": func(s *story) {
			s.commit(2, 3, topicCommand("create_topic", "a"), 1, 2, 3)
			s.commit(2, 3, election("a-0", 0), 1)
			s.commit(2, 3, election("a-0", 0), 3)
			s.commit(2, 3, topicCommand("delete_topic", "a"), 2)
		},
		"once before and once after a creation that no node shows between": func(s *story) {
			s.commit(2, 3, election("a-0", 0), 1, 2, 3)
			s.commit(2, 3, election("a-0", 0), 1, 2, 3)
			s.commit(2, 3, topicCommand("delete_topic", "a"), 1, 2, 3)
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := calm()
			more(s)
			wants(t, feed(newSingleLeader(alone(&s.run)), s), Violated, "a-0 was elected a leader twice", KindTwiceElected)
		})
	}
}
