package admin

import (
	"testing"

	"soak/chaos"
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
	judgetest.WantsExcused(t, s.Verdict(AdminState), judge.NotApplicable, "topic-stale by lagging-read")
	s.sees(2, "a")
	judgetest.WantsExcused(t, s.Verdict(AdminState), judge.Holds, "topic-stale by lagging-read")
	judgetest.Wants(t, s.Verdict(AdminState), judge.Holds, "not judged: topics after")
	last.Final = true
	judgetest.Wants(t, s.Verdict(AdminState), judge.Violated, "shows no p", judge.KindTopicStale)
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

func TestKafkaMustCatchUpUnlessAChangeHasMetAFault(t *testing.T) {
	s := newStory(history.AdminTopic, true)
	s.Run.Phases = []history.Phase{{Name: "steady", Start: 1}, {Name: "drain", Start: 100 * catchUp}}
	change := s.sets(1, "p", "a")
	fault := &history.Fault{ID: 1, Kind: chaos.Kill, Nodes: []int32{1}, Asked: change.Invoke, Healed: s.Tick()}
	s.Now += catchUp
	s.sees(2, "")
	judgetest.Wants(t, s.Verdict(AdminState), judge.Violated, "shows no p", judge.KindTopicStale)
	s.Faults = []*history.Fault{fault}
	judgetest.Wants(t, s.Verdict(AdminState), judge.NotApplicable, "1 topic never showed the last change")
	other := s.sees(2, "")
	other.Name, other.Final = "y", true
	judgetest.Wants(t, s.Verdict(AdminState), judge.Holds, "not judged: 1 topic that never")
}

func TestAGroupHasAMemberOnlyIfOneMayHaveJoined(t *testing.T) {
	for _, doubt := range []bool{false, true} {
		s := newStory(history.AdminGroup, false)
		s.sets(1, "p", "m1")
		if s.sets(1, "p", ""); doubt {
			s.sets(1, "p", history.AdminAny).Outcome = history.Unknown
		}
		if s.sees(1, "").Saw[0].Not = true; doubt {
			judgetest.Wants(t, s.Verdict(AdminState), judge.Holds, "all descriptions agreed")
		} else {
			judgetest.Wants(t, s.Verdict(AdminState), judge.Violated, "shows a value for p", judge.KindCoordinatorStale)
		}
	}
}

func TestAnOffsetIsJudgedWithoutItsMetadataAndEpoch(t *testing.T) {
	s := newStory(history.AdminGroup, true)
	s.sets(1, ofOffset, "7 (m1)")
	s.sets(1, ofOffset, "70 (m2)")
	s.sets(1, ofEpoch, "1")
	saw := []history.AdminFact{{Property: ofOffset, Value: "70 ()"}, {Property: ofEpoch}}
	s.add(1, history.AdminOp{Saw: saw})
	judgetest.Wants(t, s.Verdict(AdminState), judge.Violated, "= 70 ", kindInvented)
	s.Run.Server.NoCommitMetadata = true
	judgetest.Wants(t, s.Verdict(AdminState), judge.Holds, "metadata; OffsetFetch does not return a commit's leader epoch")
	saw[0].Value = "7 ()"
	judgetest.Wants(t, s.Verdict(AdminState), judge.Violated, "= 7 ", judge.KindCoordinatorStale)
	saw[0].Value = "8 ()"
	judgetest.Wants(t, s.Verdict(AdminState), judge.Violated, "= 8 ", kindInvented)
	saw[0].Value, s.Run.Server.Exact = "70 (m2)", true
	judgetest.Wants(t, s.Verdict(AdminState), judge.Violated, ofEpoch, judge.KindCoordinatorStale)
}
