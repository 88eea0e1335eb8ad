package scoreboard

import (
	"math"
	"slices"

	"soak/history/failure"
)

// A race in the baseline, such as a topic that is sometimes lost, strikes any test. Among hundreds
// of tests, some then meet it four times on one build and never on the other. So such a failure is
// judged by the number of tests that it strikes, and not in each of them.

const (
	// leastUnsteady tests of the baseline must have a failure in some tries only.
	leastUnsteady = 3
	// spreading is the factor by which a failure may strike more tests than in the baseline.
	spreading = 2
)

// baselineRaces has the ids of the failures that come and go in the baseline, and have not
// spread.
type baselineRaces map[string]bool

func (b *Board) racesOfBase() baselineRaces {
	unsteady, inBase, inTested := map[string]int{}, map[string]int{}, map[string]int{}
	for _, t := range b.Tests {
		for id, tries := range countTriesByID(t.Base) {
			inBase[id]++
			if tries < len(t.Base) {
				unsteady[id]++
			}
		}
		for id := range countTriesByID(t.Tries[:min(len(t.Tries), 1)]) {
			inTested[id]++
		}
	}
	found := baselineRaces{}
	for id, tests := range unsteady {
		found[id] = tests >= leastUnsteady && inTested[id] <= spreading*inBase[id]
	}
	return found
}

func countTriesByID(tries []failure.Try) map[string]int {
	counts := map[string]int{}
	for _, try := range tries {
		isCounted := map[string]bool{}
		for _, s := range try.Symptoms {
			if id := raceID(&try, &s); !isCounted[id] {
				isCounted[id] = true
				counts[id]++
			}
		}
	}
	return counts
}

// raceID keeps the symptoms after a parting apart. They get less patience, and come and go more
// easily, which must not excuse a failure with the same id.
func raceID(of *failure.Try, s *failure.Symptom) string {
	if of.PartedAt > 0 && s.Step > of.PartedAt {
		return "parted " + s.ID
	}
	return s.ID
}

// noStep is after all steps of a test.
const noStep = math.MaxInt

// firstStep is the earliest one at which a race has struck some of the tries, and not all. What
// follows may be its result. Harm to data is never taken for a race.
func (r baselineRaces) firstStep(tries []failure.Try) int {
	first := noStep
	for _, of := range tries {
		for _, s := range of.Symptoms {
			isSame := func(other failure.Symptom) bool { return other.ID == s.ID && other.Place == s.Place }
			lacksIt := func(try failure.Try) bool { return !slices.ContainsFunc(try.Symptoms, isSame) }
			mayBeRace := r[raceID(&of, &s)] && s.Step > 0 && !s.HarmsData()
			if mayBeRace && slices.ContainsFunc(tries, lacksIt) {
				first = min(first, s.Step)
			}
		}
	}
	return first
}

// baseMayRaceForData is true for a baseline that harms data in some test, and does not always
// repeat itself.
func (b *Board) baseMayRaceForData() bool {
	harmsData := func(s failure.Symptom) bool { return s.HarmsData() }
	isUnsteady := func(t *Test) bool { return len(t.Base) > 1 && differFromEachOther(t.Base) }
	return slices.ContainsFunc(b.Tests, isUnsteady) &&
		slices.ContainsFunc(b.Tests, func(t *Test) bool { return slices.ContainsFunc(symptomsOf(t.Base), harmsData) })
}
