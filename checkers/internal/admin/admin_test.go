package admin

import (
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// story has one object with one property.
type story struct {
	*judgetest.Story
	object history.AdminObject
}

func newStory(object history.AdminObject, kafka bool) story {
	s := story{judgetest.NewStory(), object}
	if kafka {
		s.Run.Server = &history.Server{Software: "Kafka"}
	}
	return s
}

func (s story) add(node int32, p history.AdminOp) *history.Operation {
	p.Request, p.Object, p.Name = "Request", s.object, "x"
	return s.Op(history.Operation{Node: node, Tagged: history.Tag(&p)})
}

func (s story) sets(node int32, property, value string) *history.Operation {
	return s.add(node, history.AdminOp{Sets: []history.AdminFact{{Property: property, Value: value}}})
}

func (s story) sees(node int32, value string) *history.AdminOp {
	return s.add(node, history.AdminOp{Saw: []history.AdminFact{{Property: "p", Value: value}}}).Payload().(*history.AdminOp)
}

func TestADescriptionShowsTheLastChangeOrOneWithoutAnOutcome(t *testing.T) {
	s := newStory(history.AdminTopic, false)
	judgetest.Wants(t, s.Verdict(AdminState), judge.NotApplicable, "not enough data")
	s.sets(1, "p", "a")
	s.sets(1, "p", "late").Outcome = history.Unknown
	s.sets(1, "p", "b")
	s.sees(2, "b")
	s.sees(2, "late")
	judgetest.Wants(t, s.Verdict(AdminState), judge.Holds, "2 acknowledged changes")
	last := s.sees(2, "a")
	judgetest.Wants(t, s.Verdict(AdminState), judge.Violated, "shows p = a", judge.KindTopicStale)
	last.Saw[0].Value = "c"
	judgetest.Wants(t, s.Verdict(AdminState), judge.Violated, "shows p = c", kindInvented)
}

func TestKafkaMayLagUntilTheEnd(t *testing.T) {
	s := newStory(history.AdminTopic, true)
	s.sets(1, "p", "a")
	last := s.sees(2, "")
	judgetest.WantsExcused(t, s.Verdict(AdminState), judge.Holds, "topic-stale by lagging-read")
	last.Final = true
	judgetest.Wants(t, s.Verdict(AdminState), judge.Violated, "shows p = none", judge.KindTopicStale)
}

func TestACoordinatorThatTakesAChangeWasNotDeposed(t *testing.T) {
	s := newStory(history.AdminGroup, false)
	s.sets(1, "p", "a")
	s.sets(2, "p", "b")
	s.sees(1, "a")
	judgetest.WantsExcused(t, s.Verdict(AdminState), judge.Holds, "coordinator-stale by deposed-coordinator")
	s.sets(1, "other", "c")
	judgetest.Wants(t, s.Verdict(AdminState), judge.Violated, "shows p = a", judge.KindCoordinatorStale)
}

func TestKafkaMayLoseOnlyARemovalThatNoChangeHasFollowed(t *testing.T) {
	for _, followed := range []bool{false, true} {
		s := newStory(history.AdminGroup, true)
		s.sets(1, "p", "a")
		if s.sets(1, "p", ""); followed {
			s.sets(1, "other", "b")
		}
		s.sets(2, "other", "c")
		s.sees(2, "a")
		if followed {
			judgetest.Wants(t, s.Verdict(AdminState), judge.Violated, "shows p = a", judge.KindCoordinatorStale)
		} else {
			judgetest.WantsExcused(t, s.Verdict(AdminState), judge.Holds, "coordinator-stale by unreplicated-removal")
		}
	}
}

func TestAnEpochIsGivenOnce(t *testing.T) {
	s := newStory(history.AdminTransaction, false)
	s.sets(1, history.AdminProducer, "producer 1, epoch 3")
	s.sets(2, history.AdminProducer, "producer 1, epoch 3")
	judgetest.Wants(t, s.Verdict(AdminState), judge.Violated, "a second time", judge.KindCoordinatorStale)
}
