package admin

import (
	"testing"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// afterFailover has a change, and then a kill, on a server with a profile.
func afterFailover(object history.AdminObject, server history.Server) story {
	s := newStory(object, false)
	s.Run.Server, s.Run.Phases = &server, []history.Phase{{Name: "steady", Start: 1}, {Name: "drain", Start: 100 * catchUp}}
	s.sets(1, "p", "a")
	s.Faults = []*history.Fault{{ID: 1, Kind: chaos.Kill, Nodes: []int32{1}, Asked: s.Tick(), Healed: s.Tick()}}
	return s
}

func wantsLag(t *testing.T, s story) {
	t.Helper()
	if v := s.Verdict(AdminState); v.Outcome == judge.Violated || len(v.Excused) != 1 || v.Excused[0].Excuse != judge.ExcuseLaggingRead {
		t.Errorf("%s: %s; excused: %+v", v.Outcome, v.Reason, v.Excused)
	}
}

func TestAChangeThatAFailoverHasLostIsNoLag(t *testing.T) {
	for object, lag := range map[history.AdminObject]int64{history.AdminTopic: catchUp, history.AdminGroup: deposedFor} {
		s := afterFailover(object, history.Server{Software: "Kafka"})
		s.Now += lag - atOnce
		s.sees(2, "")
		wantsLag(t, s)
		s.Now += lag
		s.sees(2, "")
		judgetest.Wants(t, s.Verdict(AdminState), judge.Violated, "shows no p", map[bool]string{true: judge.KindTopicStale, false: judge.KindCoordinatorStale}[object == history.AdminTopic])
	}
}

func TestANodeThatShowsALaterChangeDoesNotLag(t *testing.T) {
	for _, c := range []struct {
		server   history.Server
		other    string
		violated bool
	}{
		{history.Server{Exact: true}, "b", true},
		{history.Server{Exact: true}, "", false},
		{history.Server{}, "b", false},
		{history.Server{Exact: true, Software: "Kafka"}, "b", false}, // it may have executed an old change again
	} {
		s := afterFailover(history.AdminTopic, c.server)
		s.sets(2, "other", "b")
		p := s.sees(2, "")
		if p.Saw = append(p.Saw, history.AdminFact{Property: "other", Value: c.other}); c.violated {
			judgetest.Wants(t, s.Verdict(AdminState), judge.Violated, "shows no p", judge.KindTopicStale)
		} else {
			wantsLag(t, s)
		}
	}
}

func TestATopicThatWasKeptMustCatchUpAtTheEnd(t *testing.T) {
	s := afterFailover(history.AdminTopic, history.Server{})
	s.sets(2, "p", "b").Payload().(*history.AdminOp).Name = "newer"
	last := s.sees(2, "")
	wantsLag(t, s)
	last.Final = true
	judgetest.Wants(t, s.Verdict(AdminState), judge.Violated, "shows no p", judge.KindTopicStale)
}
