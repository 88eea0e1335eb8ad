package groups

import (
	"slices"
	"testing"
	"time"

	"soak/history"
)

func draw(seed uint64, f Flavour, session time.Duration, n int) []episode {
	s := newSchedule(seed, f, 3, 5*time.Second, session)
	var list []episode
	for range n {
		list = append(list, s.next())
	}
	return list
}

func TestSeedAndFlavourDecideTheSchedule(t *testing.T) {
	first := draw(1, Eager, time.Second, 10)
	if !slices.Equal(first, draw(1, Eager, time.Second, 10)) {
		t.Error("one seed gave two schedules")
	}
	if slices.Equal(first, draw(2, Eager, time.Second, 10)) || slices.Equal(first, draw(1, Static, time.Second, 10)) {
		t.Error("another seed or group has the same schedule")
	}
}

func TestEachScheduleBeginsWithAStallAndSoonHasEveryChange(t *testing.T) {
	const session = 6 * time.Second
	for seed := range uint64(100) {
		list := draw(seed, Static, session, 4)
		seen := map[history.MemberChange]bool{}
		for _, e := range list[1:] {
			seen[e.change] = true
		}
		if list[0].change != history.MemberStalled || len(seen) != 3 {
			t.Fatalf("seed %d: %+v", seed, list)
		}
	}
}

func TestSilentMembersLoseTheirSessionBeforeTheNextEpisode(t *testing.T) {
	const session = 6 * time.Second
	var early, late bool
	for _, e := range draw(7, Static, session, 100) {
		switch e.change {
		case history.MemberStalled:
			if e.away <= session+time.Second {
				t.Errorf("the stall ends before the others can rebalance: %+v", e)
			}
		case history.MemberCrashed:
			if e.away+e.settle < session {
				t.Errorf("the next episode may begin in the crashed member's session: %+v", e)
			}
			early, late = early || e.away < session, late || e.away > session
		}
	}
	if !early || !late {
		t.Errorf("members came back within their session: %v; after it: %v", early, late)
	}
}

func TestMembersWithVeryLongSessionsOnlyLeave(t *testing.T) {
	for _, e := range draw(1, KIP848, 5*time.Minute, 10) {
		if e.change != history.MemberLeft {
			t.Fatalf("%+v", e)
		}
	}
}
