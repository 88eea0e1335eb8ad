package scoreboard

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"soak/history/failure"
	"soak/results/known"
	"soak/results/listing"
)

// behaviour is what a build does in its tries of a test. The last one repeats.
type behaviour []failure.Try

func (b behaviour) try(number int) failure.Try { return b[min(number, len(b)-1)] }

func showing(symptoms ...failure.Symptom) failure.Try {
	try := failure.Try{Outcome: failure.Passes}
	for _, s := range symptoms {
		try.Add(s)
	}
	return try
}

func symptom(place, value string, rank failure.Rank) failure.Symptom {
	found := failure.Finding{Name: failure.Name{ID: "wrong-value:" + place}, Rank: rank, Sentence: place + " is " + value}
	found.Facts.Received = value
	return failure.Symptom{Finding: found, Place: place, Value: value, Expected: "right", Step: 5}
}

func losing(records int64) failure.Try {
	s := symptom("records", "", failure.Loss)
	s.Damage.Losses = records
	return showing(s)
}

var (
	passing    = showing()
	refusing   = showing(symptom("Produce", "refused", failure.FailingRequest))
	hanging    = showing(symptom("Fetch", "silent", failure.Hang))
	undecided  = failure.Try{Outcome: failure.Undecided, Why: "no failover came"}
	notOffered = failure.Try{Outcome: failure.Unsupported, Why: "it lacks JoinGroup"}
)

var starved = failure.Try{Outcome: failure.Fails, Symptoms: hanging.Symptoms, IsSpoilt: true}

func hangingAt(step string) failure.Try {
	return showing(symptom(step+" Fetch", "silent", failure.Hang))
}

// play makes the tries that the board asks for, as package suite does.
func play(t *testing.T, b *Board, accepted Acceptance, try func(test *Test, on Build, number int) failure.Try) {
	t.Helper()
	for _, test := range b.Tests {
		for b.Baseline != "" && NeedsRepeat(test.Base) {
			test.Base = append(test.Base, try(test, Base, len(test.Base)))
		}
	}
	const mostRounds = 20
	for round := 0; round < mostRounds; round++ {
		b.Judge(accepted)
		isOpen := false
		for _, test := range b.Tests {
			isOpen = isOpen || test.Next != Neither
			switch test.Next {
			case Tested:
				test.Tries = append(test.Tries, try(test, Tested, len(test.Tries)))
			case Base:
				test.Base = append(test.Base, try(test, Base, len(test.Base)))
			case Neither:
			}
		}
		if !isOpen {
			return
		}
	}
	t.Fatalf("the board still asks for tries after %d rounds", mostRounds)
}

// compareBuilds judges one test beside another, which both builds pass.
func compareBuilds(t *testing.T, base, tested behaviour, accepted Acceptance) (*Board, *Test) {
	t.Helper()
	test := &Test{Name: "faults/writes/one"}
	b := &Board{Server: "mine", Baseline: "the base", CanTryBase: true, Tests: []*Test{test, {Name: "faults/writes/other"}}}
	play(t, b, accepted, func(tried *Test, on Build, number int) failure.Try {
		switch {
		case tried != test:
			return passing
		case on == Base:
			return base.try(number)
		}
		return tested.try(number)
	})
	return b, test
}

func TestTwoBuildsAreComparedByWhatTheyDid(t *testing.T) {
	endedEarly := showing(symptom("CreateTopics", "refused", failure.FailingRequest))
	endedEarly.EndedAt = 1
	harmless := func(value string) failure.Try { return showing(symptom("Epoch", value, failure.Harmless)) }
	for name, c := range map[string]struct {
		base, tested behaviour
		want         Standing
		tries        int
	}{
		"both pass":                             {behaviour{passing}, behaviour{passing}, Same, 1},
		"an old bug":                            {behaviour{refusing}, behaviour{refusing}, Same, 1},
		"a new bug":                             {behaviour{passing}, behaviour{refusing}, Worse, 4},
		"a new bug that skips a try":            {behaviour{passing}, behaviour{refusing, passing, refusing}, Worse, 5},
		"a hang at another step each time":      {behaviour{passing}, behaviour{hangingAt("1"), hangingAt("2"), hangingAt("3"), hangingAt("4")}, Worse, 4},
		"a hang, and a starved try of the base": {behaviour{passing, starved, passing}, behaviour{hanging}, Worse, 4},
		"a delay that becomes a hang":           {behaviour{showing(symptom("Fetch", "silent", failure.Slow))}, behaviour{hanging}, Worse, 4},
		"a failure that comes once":             {behaviour{passing}, behaviour{hanging, passing}, SetAside, 3},
		"a loss that comes once":                {behaviour{passing}, behaviour{losing(1), passing}, Worse, 1},
		"a loss that the base shows later":      {behaviour{passing, passing, losing(1)}, behaviour{losing(1), passing}, SetAside, 1},
		"a bug that the base shows later":       {behaviour{passing, passing, hanging}, behaviour{hanging}, SetAside, 2},
		"more harm":                             {behaviour{refusing}, behaviour{losing(1)}, Worse, 1},
		"a little more damage":                  {behaviour{losing(10)}, behaviour{losing(90)}, Same, 1},
		"much more damage":                      {behaviour{losing(1)}, behaviour{losing(100_000)}, Worse, 4},
		"much more damage than a flaky base":    {behaviour{losing(1), passing}, behaviour{losing(100_000)}, Worse, 4},
		"another response under an old bug":     {behaviour{refusing}, behaviour{showing(symptom("Produce", "other", failure.FailingRequest))}, Worse, 4},
		"another harmless response":             {behaviour{harmless("-1")}, behaviour{harmless("7")}, Worse, 4},
		"a harmless response that always moves": {behaviour{harmless("1"), harmless("2")}, behaviour{harmless("3")}, Same, 1},
		"Kafka's response at last":              {behaviour{harmless("-1")}, behaviour{passing}, Same, 1},
		"a fix":                                 {behaviour{refusing}, behaviour{passing}, Fixed, 1},
		"a fix that shows the next bug":         {behaviour{endedEarly}, behaviour{hanging}, Same, 1},
		"a fix that shows a loss":               {behaviour{endedEarly}, behaviour{losing(1)}, Worse, 1},
		"a flaky base":                          {behaviour{refusing, passing}, behaviour{hanging}, SetAside, 1},
		"a flaky base, and a new loss":          {behaviour{refusing, passing}, behaviour{losing(1), passing}, Worse, 1},
		"a verdict that is lost":                {behaviour{passing}, behaviour{undecided}, Worse, 4},
		"a feature that is withdrawn":           {behaviour{refusing}, behaviour{notOffered}, Worse, 4},
		"a new feature with a small bug":        {behaviour{notOffered}, behaviour{refusing}, Blind, 1},
		"no verdict on either":                  {behaviour{undecided}, behaviour{undecided}, Blind, 1},
		"a feature that neither has":            {behaviour{notOffered}, behaviour{notOffered}, NotOffered, 1},
	} {
		b, test := compareBuilds(t, c.base, c.tested, Acceptance{})
		verdict := listing.Holds
		if c.want == Worse {
			verdict = listing.Violated
		}
		if test.Standing != c.want || len(test.Tries) != c.tries || b.Verdict != verdict {
			t.Errorf("%s: %s after %d tries, and the gate is %s; want %s after %d", name, test.Standing, len(test.Tries), b.Verdict, c.want, c.tries)
		}
	}
}

func TestALossIsOldIfTheBaselineHasItInATestThatDoesNotRunNow(t *testing.T) {
	elsewhere := losing(1)
	elsewhere.Test = "faults/writes/of-another-shard"
	b := &Board{Baseline: "the base", CanTryBase: true, Tests: []*Test{{Name: "faults/writes/one"}}, OtherBase: []failure.Try{elsewhere}}
	play(t, b, Acceptance{}, func(_ *Test, on Build, number int) failure.Try {
		if on == Tested && number == 0 {
			return losing(1)
		}
		return passing
	})
	if got := b.Tests[0].Standing; got != SetAside {
		t.Errorf("a loss that comes once is %s, want it set aside", got)
	}
}

func TestARowHasTheResponsesOfBothBuildsAndOfKafka(t *testing.T) {
	changed := showing(symptom("Produce", "offset 0", failure.FailingRequest))
	b, _ := compareBuilds(t, behaviour{refusing}, behaviour{changed}, Acceptance{})
	got := b.Sections()[0].Rows[0].Exchange()
	if want := []string{"this build: offset 0", "baseline:   refused", "Kafka:      right"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAcceptingTheRowsMakesTheGateGreenForThemAlone(t *testing.T) {
	now := time.Now()
	for _, tested := range []failure.Try{refusing, undecided} {
		b, _ := compareBuilds(t, behaviour{passing}, behaviour{tested}, Acceptance{})
		file, left := &known.File{}, b.Unaccepted()
		for i := range left.Findings {
			file.Entries = append(file.Entries, known.EntryFor(&left.Findings[i], "", now))
		}
		for _, gap := range left.Gaps {
			file.Entries = append(file.Entries, known.EntryForGap(gap.Name, "", now))
		}
		if _, test := compareBuilds(t, behaviour{passing}, behaviour{tested}, Acceptance{file, now}); test.Standing != Accepted {
			t.Errorf("with %v, the test is %s, want it accepted", file.Entries, test.Standing)
		}
		if _, test := compareBuilds(t, behaviour{passing}, behaviour{hanging}, Acceptance{file, now}); test.Standing != Worse {
			t.Errorf("with %v, another bug is %s, want it worse", file.Entries, test.Standing)
		}
	}
}

func TestAGateThatHasJudgedTooLittleIsInconclusive(t *testing.T) {
	spoilt := undecided
	spoilt.IsSpoilt = true
	for name, c := range map[string]struct {
		canTryBase   bool
		base, tested behaviour
	}{
		"no test has a verdict":                  {true, behaviour{undecided}, behaviour{undecided}},
		"the machine spoils both builds":         {true, behaviour{passing, spoilt}, behaviour{spoilt}},
		"the machine spoils beside a stored one": {false, behaviour{passing}, behaviour{spoilt}},
	} {
		b := &Board{Baseline: "the base", CanTryBase: c.canTryBase, Tests: []*Test{{Name: "faults/writes/one"}}}
		if c.tested[0].IsSpoilt {
			b.Tests = append(b.Tests, &Test{Name: "probe/read/fetch"})
		}
		play(t, b, Acceptance{}, func(test *Test, on Build, number int) failure.Try {
			if strings.HasPrefix(test.Name, "probe") {
				return passing
			}
			return map[Build]behaviour{Base: c.base, Tested: c.tested}[on].try(number)
		})
		if b.Verdict != listing.Inconclusive {
			t.Errorf("%s: the gate is %s, want it inconclusive", name, b.Verdict)
		}
	}
}

func TestWithoutABaselineAFailureMustRepeatUnlessItHarmsData(t *testing.T) {
	ofCheckers := hanging
	ofCheckers.IsChecked = true
	for name, c := range map[string]struct {
		tested  behaviour
		want    Standing
		verdict listing.Verdict
	}{
		"it passes":                  {behaviour{passing}, Passes, listing.Holds},
		"it fails twice":             {behaviour{refusing}, Fails, listing.Violated},
		"it fails at two places":     {behaviour{hangingAt("1"), hangingAt("2")}, Fails, listing.Violated},
		"it fails once":              {behaviour{refusing, passing}, SetAside, listing.Holds},
		"it loses once":              {behaviour{losing(1), passing}, Fails, listing.Violated},
		"checkers find a hang once":  {behaviour{ofCheckers, passing}, Fails, listing.Violated},
		"it hangs on a busy machine": {behaviour{starved}, Undecided, listing.Inconclusive},
		"it never has a verdict":     {behaviour{undecided}, Undecided, listing.Inconclusive},
		"it has one the second time": {behaviour{undecided, passing}, Passes, listing.Holds},
	} {
		test := &Test{Name: "sequences/records/one"}
		b := &Board{Tests: []*Test{test, {Name: "sequences/records/other"}}}
		play(t, b, Acceptance{}, func(tried *Test, _ Build, number int) failure.Try {
			if tried != test {
				return passing
			}
			return c.tested.try(number)
		})
		if test.Standing != c.want || b.Verdict != c.verdict {
			t.Errorf("%s: %s, and the gate is %s; want %s and %s", name, test.Standing, b.Verdict, c.want, c.verdict)
		}
	}
}

// Both builds have twenty bugs that each show by chance, from seldom to nearly always.
func TestAnUnchangedFlakyServerIsSeldomRed(t *testing.T) {
	const gates, flakyTests, mostRed = 300, 20, 30
	random := rand.New(rand.NewPCG(1, 2))
	red := 0
	for range gates {
		b := &Board{Baseline: "the base", CanTryBase: true}
		chance := map[*Test]float64{}
		for i := range flakyTests {
			test := &Test{Name: "sequences/records/" + string(rune('a'+i))}
			b.Tests, chance[test] = append(b.Tests, test), random.Float64()
		}
		play(t, b, Acceptance{}, func(test *Test, _ Build, _ int) failure.Try {
			if random.Float64() < chance[test] {
				return hanging
			}
			return passing
		})
		if b.IsRed() {
			red++
		}
	}
	if red > mostRed {
		t.Errorf("%d of %d gates are red, want at most %d", red, gates, mostRed)
	}
	t.Logf("%d of %d gates are red", red, gates)
}

func TestARaceOfTheBaselineIsNoNewsUnlessItSpreads(t *testing.T) {
	earlier := symptom("Produce", "refused", failure.FailingRequest)
	earlier.Step = 1
	for name, c := range map[string]struct {
		struck int // tests that pass on the baseline
		shows  failure.Try
		want   Standing
	}{
		"it strikes a few other tests":   {3, hanging, SetAside},
		"it strikes most tests":          {30, hanging, Worse},
		"another failure comes before":   {1, showing(earlier, hanging.Symptoms[0]), Worse},
		"data is lost after it":          {1, showing(hanging.Symptoms[0], losing(1).Symptoms[0]), Worse},
		"another failure comes, instead": {1, refusing, Worse},
	} {
		const tests, unsteady = 40, 4
		b := &Board{Server: "mine", Baseline: "the base", CanTryBase: true}
		for i := range tests {
			b.Tests = append(b.Tests, &Test{Name: fmt.Sprint("sequences/records/", i)})
		}
		play(t, b, Acceptance{}, func(test *Test, on Build, number int) failure.Try {
			at := slices.Index(b.Tests, test)
			switch {
			case on == Base && at >= tests-unsteady && number == 0:
				return hanging
			case on == Tested && at < c.struck:
				return c.shows
			}
			return passing
		})
		if got := b.Tests[0].Standing; got != c.want {
			t.Errorf("%s: the test is %s, want %s", name, got, c.want)
		}
	}
}

func TestWithoutAVerdictOfTheBaselineOnlyHarmThatIsNewInTheAreaCounts(t *testing.T) {
	for elsewhere, want := range map[*failure.Try]Standing{new(losing(1)): Blind, &passing: Worse} {
		test := &Test{Name: "faults/writes/one"}
		b := &Board{Server: "mine", Baseline: "the base", CanTryBase: true, Tests: []*Test{test, {Name: "faults/writes/other"}}}
		play(t, b, Acceptance{}, func(tried *Test, on Build, _ int) failure.Try {
			switch {
			case tried != test:
				return *elsewhere
			case on == Base:
				return undecided
			}
			return losing(1)
		})
		if test.Standing != want {
			t.Errorf("beside a test that %s, it is %s, want %s", elsewhere.Outcome, test.Standing, want)
		}
	}
}

func TestALossThatTheBaselineHasInAnotherAreaMustComeTwice(t *testing.T) {
	for name, c := range map[string]struct {
		elsewhere, tested behaviour
		want              Standing
	}{
		"once, and never on the baseline":  {behaviour{hanging, passing}, behaviour{losing(1), passing}, Worse},
		"once, and always on the baseline": {behaviour{losing(1)}, behaviour{losing(1), passing}, Worse},
		"once":                             {behaviour{losing(1), passing}, behaviour{losing(1), passing}, SetAside},
		"twice":                            {behaviour{losing(1), passing}, behaviour{losing(1), passing, losing(1), passing}, Worse},
	} {
		test := &Test{Name: "faults/writes/one"}
		b := &Board{Baseline: "the base", CanTryBase: true, Tests: []*Test{test, {Name: "faults/groups/other"}}}
		play(t, b, Acceptance{}, func(tried *Test, on Build, number int) failure.Try {
			switch {
			case tried != test:
				return c.elsewhere.try(number)
			case on == Base:
				return passing
			}
			return c.tested.try(number)
		})
		if test.Standing != c.want {
			t.Errorf("%s: got %s, want %s", name, test.Standing, c.want)
		}
	}
}

func TestResponsesAfterAPartingCompareOnlyInTheSameState(t *testing.T) {
	partedAt := func(step int, value string) failure.Try {
		try := showing(symptom("Heartbeat", value, failure.Harmless))
		try.PartedAt = step
		return try
	}
	for name, c := range map[string]struct {
		tested failure.Try
		want   Standing
	}{
		"the same response":          {partedAt(2, "ILLEGAL_GENERATION"), Same},
		"another response":           {partedAt(2, "NONE"), Worse},
		"after a fix of the parting": {partedAt(4, "NONE"), Same},
		"without a parting":          {partedAt(0, "NONE"), Same},
	} {
		_, test := compareBuilds(t, behaviour{partedAt(2, "ILLEGAL_GENERATION")}, behaviour{c.tested}, Acceptance{})
		if test.Standing != c.want {
			t.Errorf("%s: got %s, want %s", name, test.Standing, c.want)
		}
	}
}

func TestAFixAfterAPartingIsNotBlamedForWhatFollows(t *testing.T) {
	old, fixed := showing(symptom("Produce ErrorCode", "refused", failure.Harmless)), showing(symptom("BaseOffset", "7", failure.Harmless))
	old.PartedAt, fixed.PartedAt = 2, 2
	if _, test := compareBuilds(t, behaviour{old}, behaviour{fixed}, Acceptance{}); test.Standing != Same {
		t.Errorf("got %s, want %s", test.Standing, Same)
	}
}

func TestARowShowsAHarmlessResponseOfTheBaselineInTheSameStep(t *testing.T) {
	refused := showing(symptom("ErrorCode", "DUPLICATE_SEQUENCE_NUMBER", failure.Harmless))
	_, test := compareBuilds(t, behaviour{refused}, behaviour{showing(symptom("BaseOffset", "1", failure.WrongData))}, Acceptance{})
	if got := test.Evidence[0].OnBase; got != "DUPLICATE_SEQUENCE_NUMBER" {
		t.Errorf("the baseline's response is %q", got)
	}
}
