package groups

import (
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

func TestALostCoordinatorLogExcusesOnlyWhatItHeld(t *testing.T) {
	// The log is lost at 100 s, and back at 110 s.
	lost := func(make func(*judge.Shared) judge.Checker) func(*judge.Shared) judge.Checker {
		return func(s *judge.Shared) judge.Checker {
			s.Exempt = func() map[judge.Partition]judge.Exemption {
				return map[judge.Partition]judge.Exemption{{Topic: "__consumer_offsets"}: {Why: "its disk is gone", From: runSecond(100), Until: runSecond(110), Erased: true}}
			}
			return make(s)
		}
	}
	forgets := func(committed, fetched float64) func(groupStory) {
		return func(s groupStory) {
			s.commits(committed, 1, 10, history.OK)
			s.fetches(fetched, 1, -1)
			s.commits(200, 1, 20, history.OK)
			s.fetchesLast(1, 20)
		}
	}
	judgeGroupCases(t, lost(CommittedOffsets.Make), []groupCase{
		{"a commit that it held", forgets(90, 120), judge.Inconclusive, "has lost its log", ""},
		{"a commit that was lost before", forgets(80, 90), judge.Violated, "was lost", judge.KindOffsetLost},
		{"a later commit", forgets(115, 120), judge.Violated, "was lost", judge.KindOffsetLost},
	})
	twice := func(first float64) func(groupStory) {
		return func(s groupStory) { s.assigns(first, bySync, "a", 1, 0); s.assigns(120, bySync, "b", 1, 0) }
	}
	judgeGroupCases(t, lost(OneOwner.Make), []groupCase{
		{"a generation that it held", twice(90), judge.Inconclusive, "has lost its log", ""},
		{"a later generation", twice(115), judge.Violated, "two owners", judge.KindTwoOwners},
	})
}

func TestStarvationExcusesAGroupsStallOnlyWhileItLasts(t *testing.T) {
	for until, want := range map[float64]judge.Outcome{200: judge.Inconclusive, 50: judge.Violated} {
		s := newGroupStory()
		s.changes(0, "a", history.MemberStarted, history.ProtocolEager)
		s.writes(11, 0)
		s.asks(11, 199, 0)
		s.delivers(200, "a", 0, 1, 1)
		s.waits(300, false, 100)
		v := s.judgedBy(func(all *judge.Shared) judge.Checker {
			judgetest.IntakeOf(all).Metric(&history.Metric{Time: runSecond(until), Interval: runSecond(until) - runSecond(0), CPUPressure: 98})
			return GroupProgress.Make(all)
		})
		if want == judge.Violated {
			judgetest.Wants(t, v, judge.Violated, "unanswered", judge.KindGroupRefused)
		} else {
			judgetest.WantsExcused(t, v, judge.Inconclusive, "group-refused by cpu-starvation")
		}
	}
}
