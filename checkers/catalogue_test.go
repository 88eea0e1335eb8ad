package checkers

import (
	"maps"
	"slices"
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// ofEveryRun are the checkers that need no workload of their own.
func ofEveryRun() []*judge.Entry {
	return slices.DeleteFunc(catalogue(), func(e *judge.Entry) bool { return !e.Needs.RecordedIn(&history.Run{}) })
}

func TestMain(m *testing.M) {
	inMemoryUpTo = -1
	judgetest.Main(m)
}

// factsOfKinds are the kinds of all checkers.
func factsOfKinds() judge.Kinds {
	all := judge.Kinds{}
	for _, e := range shipped {
		maps.Copy(all, ownKinds(e))
	}
	return all
}

// ownKinds leaves out the search's stop. It shares only its name with that of a load: it is a
// finding like the search's others, and no excuse of the table applies to it.
func ownKinds(e *judge.Entry) judge.Kinds {
	kinds := maps.Clone(e.Kinds)
	if e.ID == Sequences {
		delete(kinds, judge.KindStopped)
	}
	return kinds
}

// Without its kinds, no test would check the facts of a checker's violations.
func TestEachCheckerHasItsOwnIDAndListsItsKinds(t *testing.T) {
	seen, all := map[string]bool{}, factsOfKinds()
	for _, e := range shipped {
		if seen[e.ID] || len(e.Kinds) == 0 && e.ID != Coverage && e.ID != AppCoverage { // coverage accuses nobody
			t.Errorf("%s is there twice, or lists no kinds", e.ID)
		}
		seen[e.ID] = true
		for kind, facts := range ownKinds(e) {
			if facts != all[kind] {
				t.Errorf("%s has the facts %q in %s, and %q in another checker", kind, facts, e.ID, all[kind])
			}
		}
	}
}

// TestAMeasureHasOneOwner: only one verdict has measures with minimums.
func TestAMeasureHasOneOwner(t *testing.T) {
	s := judgetest.FullRun()
	owner := map[string]string{}
	for i := range ofEveryRun() {
		v := judgetest.Feed(newOn(judgetest.Alone(&s.Run))[i], s)
		for _, m := range v.Measures {
			if m.Needed == 0 {
				continue
			}
			if other, ok := owner[m.Name]; ok {
				t.Errorf("%q is measured by %s and by %s", m.Name, other, v.Checker)
			}
			owner[m.Name] = v.Checker
		}
	}
	if owner["replicas read to their end"] != Coverage {
		t.Errorf("replicas read to their end are %q's", owner["replicas read to their end"])
	}
}
