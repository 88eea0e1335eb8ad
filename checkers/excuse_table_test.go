package checkers

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"soak/checkers/internal/judge"
	"soak/internal/testkit/doctable"
	"soak/internal/text/manual"
)

func TestEachExcuseHasAPlaceAnEndAndKnownKinds(t *testing.T) {
	known := slices.Collect(maps.Keys(factsOfKinds()))
	seen := map[Excuse]bool{}
	for _, e := range judge.ExcuseTable() {
		all := slices.Concat(e.Tolerated, e.Inconclusive)
		if seen[e.Excuse] || e.Means == "" || e.Place == "" || e.Until == "" || len(all) == 0 {
			t.Errorf("%s is there twice, or lacks its meaning, place, end or kinds", e.Excuse)
		}
		if len(e.Tolerated) > 0 && e.Refuted == "" {
			t.Errorf("%s lets a run hold, and does not say what refutes it", e.Excuse)
		}
		seen[e.Excuse] = true
		for i, kind := range all {
			if !slices.Contains(known, kind) || slices.Contains(all[:i], kind) {
				t.Errorf("%s: the kind %s is unknown, or has two rulings", e.Excuse, kind)
			}
		}
	}
}

// A slow machine explains that something is late or has timed out. It explains no wrong answer.
func TestASlowMachineExcusesOnlyLateness(t *testing.T) {
	timed := []string{judge.KindFailingInQuiet, judge.KindNotPreferred, judge.KindLeftEarly} // these follow from timeouts
	for kind, facts := range factsOfKinds() {
		if strings.Contains(facts, "bound") {
			timed = append(timed, kind)
		}
	}
	for _, e := range judge.ExcuseTable() {
		if !slices.Contains([]Excuse{judge.ExcuseStall, judge.ExcuseStarvation, judge.ExcuseQuota, judge.ExcuseWarmUp}, e.Excuse) {
			continue
		}
		for _, kind := range slices.Concat(e.Tolerated, e.Inconclusive) {
			// A starved node misses its heartbeats as a paused one does. Such a run cannot hold.
			isLikeAPause := e.Excuse == judge.ExcuseStarvation && kind == judge.KindUnexpected
			if !slices.Contains(timed, kind) && !isLikeAPause {
				t.Errorf("%s excuses %s, which has no bound in time", e.Excuse, kind)
			}
		}
		if e.Excuse == judge.ExcuseStarvation && e.Tolerated != nil {
			t.Errorf("a starved run proves nothing, but may hold with %q", e.Tolerated)
		}
	}
}

func TestManualListsTheExcuses(t *testing.T) {
	var all []manual.Excuse
	for _, e := range judge.ExcuseTable() {
		all = append(all, manual.Excuse{
			ID: string(e.Excuse), Evidence: e.Means, Place: e.Place, Until: e.Until, ViolationIf: e.Refuted,
			Causes: judge.ExcuseEnds()[e.Excuse].Causes, Forever: judge.ExcuseEnds()[e.Excuse].Forever,
			Tolerated: e.Tolerated, Inconclusive: e.Inconclusive,
		})
	}
	doctable.CheckJSON(t, "internal/text/manual/generated/excuses.json", all)
}
