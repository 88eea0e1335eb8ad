package script

import (
	"slices"
	"testing"
	"time"

	"soak/history"
)

func draw(seed uint64, f string, session time.Duration, n int) []Episode {
	s := (&Group{Flavour: f, Members: 3, ChangeEvery: 5 * time.Second, Session: session}).Schedule(seed)
	var list []Episode
	for range n {
		list = append(list, s.Next())
	}
	return list
}

func TestSeedAndFlavourDecideTheSchedule(t *testing.T) {
	first := draw(1, "eager", time.Second, 10)
	if !slices.Equal(first, draw(1, "eager", time.Second, 10)) {
		t.Error("one seed gave two schedules")
	}
	if slices.Equal(first, draw(2, "eager", time.Second, 10)) || slices.Equal(first, draw(1, "static", time.Second, 10)) {
		t.Error("another seed or group has the same schedule")
	}
}

func TestEachScheduleBeginsWithAStallAndSoonHasEveryChange(t *testing.T) {
	const session = 6 * time.Second
	for seed := range uint64(100) {
		list := draw(seed, "static", session, 4)
		seen := map[history.MemberChange]bool{}
		for _, e := range list[1:] {
			seen[e.Change] = true
		}
		if list[0].Change != history.MemberStalled || len(seen) != 3 {
			t.Fatalf("seed %d: %+v", seed, list)
		}
	}
}

func TestSilentMembersLoseTheirSessionBeforeTheNextEpisode(t *testing.T) {
	const session = 6 * time.Second
	var early, late bool
	for _, e := range draw(7, "static", session, 100) {
		switch e.Change {
		case history.MemberStalled:
			if e.Away <= session+time.Second {
				t.Errorf("the stall ends before the others can rebalance: %+v", e)
			}
		case history.MemberCrashed:
			if e.Away+e.Settle < session {
				t.Errorf("the next episode may begin in the crashed member's session: %+v", e)
			}
			early, late = early || e.Away < session, late || e.Away > session
		}
	}
	if !early || !late {
		t.Errorf("members came back within their session: %v; after it: %v", early, late)
	}
}

func TestMembersWithVeryLongSessionsOnlyLeave(t *testing.T) {
	for _, e := range draw(1, "kip-848", 5*time.Minute, 10) {
		if e.Change != history.MemberLeft {
			t.Fatalf("%+v", e)
		}
	}
}

func TestAShortLoadOutlastsTheSessionOfItsFirstStalledMember(t *testing.T) {
	const load = 10 * time.Second
	g := &Group{Flavour: "eager", Members: 2, ChangeEvery: load, Session: 2 * time.Second}
	for seed := range uint64(100) {
		short, long := g.Schedule(seed).Within(load), g.Schedule(seed).Within(time.Minute)
		if first := short.Next(); first.Rest+g.Session > load*2/3 {
			t.Errorf("seed %d: the group has no time to rebalance: %+v", seed, first)
		}
		if got, want := long.Next(), g.Schedule(seed).Next(); got != want {
			t.Errorf("seed %d: a long load begins with %+v, want %+v", seed, got, want)
		}
		if got, want := short.Next(), long.Next(); got != want {
			t.Errorf("seed %d: the second episode is %+v, want %+v", seed, got, want)
		}
	}
}
