package checkers

import (
	"testing"

	"soak/history"
)

func TestALostCoordinatorLogExcusesOnlyWhatItHeld(t *testing.T) {
	// The log is lost at 100 s, and back at 110 s.
	lost := func(make func(*shared) Checker) func(*shared) Checker {
		return func(s *shared) Checker {
			s.exempt = func() map[partition]exemption {
				return map[partition]exemption{{Topic: "__consumer_offsets"}: {why: "its disk is gone", from: runSecond(100), until: runSecond(110), erased: true}}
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
	judgeGroupCases(t, lost(newCommittedOffsets), []groupCase{
		{"a commit that it held", forgets(90, 120), Inconclusive, "has lost its log", ""},
		{"a commit that was lost before", forgets(80, 90), Violated, "was lost", KindOffsetLost},
		{"a later commit", forgets(115, 120), Violated, "was lost", KindOffsetLost},
	})
	twice := func(first float64) func(groupStory) {
		return func(s groupStory) { s.assigns(first, bySync, "a", 1, 0); s.assigns(120, bySync, "b", 1, 0) }
	}
	judgeGroupCases(t, lost(newOneOwner), []groupCase{
		{"a generation that it held", twice(90), Inconclusive, "has lost its log", ""},
		{"a later generation", twice(115), Violated, "two owners", KindTwoOwners},
	})
}

func TestStarvationExcusesAGroupsStallOnlyWhileItLasts(t *testing.T) {
	for until, want := range map[float64]Outcome{200: Inconclusive, 50: Violated} {
		s := newGroupStory()
		s.changes(0, "a", history.MemberStarted, history.ProtocolEager)
		s.writes(11, 0)
		s.asks(11, 199, 0)
		s.delivers(200, "a", 0, 1, 1)
		s.waits(300, false, 100)
		v := s.judgedBy(func(all *shared) Checker {
			all.metric(&history.Metric{Time: runSecond(until), Interval: runSecond(until) - runSecond(0), CPUPressure: 98})
			return newGroupProgress(all)
		})
		if want == Violated {
			wants(t, v, Violated, "unanswered", KindGroupRefused)
		} else {
			wantsExcused(t, v, Inconclusive, "group-refused by cpu-starvation")
		}
	}
}
