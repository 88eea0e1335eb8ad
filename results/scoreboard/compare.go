package scoreboard

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"soak/history/failure"
)

// This file compares what two builds did in one test. A symptom is news if the baseline has never
// shown it. News is red once it has repeated, while the baseline stayed without it in turn.

const (
	// SightingsToConfirm make news red. A young server has dozens of symptoms that come and go. For
	// one that comes every second time, four sightings against five tries without it happen by chance
	// about once in 200 gates.
	SightingsToConfirm = 4
	// missesToSetAside tries without the news end its confirmation.
	missesToSetAside = 2
	// A race of the baseline strikes any test now and then. If one may harm data, that harm in
	// another area must come twice, and stay away from the baseline for triesAgainstRace.
	triesAgainstRace = 8
	// muchMoreDamage is the factor by which a loss must grow to be news.
	muchMoreDamage = 10
)

type comparison struct {
	*Test
	canTryBase     bool
	accepted       Acceptance
	harmsInArea    []failure.Rank // of the baseline, in any test
	mayRaceForData bool           // as Board.baseMayRaceForData says
	races          baselineRaces
	base           []failure.Try // those of Test.Base that count
	racesFrom      int           // the first step that a race has struck
}

// Compare gives a test that is on no board its standing and its next try. harmsOfBase are those
// that the baseline has done in the test's area.
func (t *Test) Compare(harmsOfBase []failure.Rank) {
	c := comparison{Test: t, canTryBase: true, harmsInArea: harmsOfBase}
	c.judge()
}

// comparableBase leaves out the baseline's tries that a busy machine has delayed, if it has spared
// the tested build. They would excuse a real hang.
func (c *comparison) comparableBase() []failure.Try {
	if slices.ContainsFunc(c.Tries, func(try failure.Try) bool { return try.IsSpoilt }) {
		return c.Base
	}
	kept := slices.DeleteFunc(slices.Clone(c.Base), func(try failure.Try) bool {
		isDelayed := try.Outcome == failure.Undecided || slices.ContainsFunc(try.Symptoms, isDelay)
		return try.IsSpoilt && isDelayed
	})
	if len(kept) == 0 {
		return c.Base
	}
	return kept
}

func (c *comparison) judge() {
	c.Next = Neither
	if len(c.Base) == 0 {
		c.Standing, c.Why = Unconfirmed, "the baseline has no result of this test"
		if c.canTryBase {
			c.Next = Base
		}
		return
	}
	c.base = c.comparableBase()
	c.racesFrom = c.races.firstStep(slices.Concat(c.base, c.Tries))
	isFlaky := differFromEachOther(c.base)
	newsOf := func(try *failure.Try) []failure.Symptom { return c.newsOf(try, isFlaky) }
	c.Evidence = gather(c.Tries, newsOf)
	for i := range c.Evidence {
		c.Evidence[i].OnBase = c.onBase(&c.Evidence[i].Symptom)
	}
	open := c.accept(c.accepted)
	isNewHarm := slices.ContainsFunc(open, func(e Evidence) bool { return c.isNewHarmToData(&e.Symptom) })
	switch {
	case isNewHarm && !c.mayRaceForData:
		c.confirmOnBase(SightingsToConfirm)
	case isNewHarm && c.countNewHarmsToData() > 1:
		c.confirmOnBase(triesAgainstRace)
	case len(open) > 0:
		c.confirm(mostSeen(open, c.Tries, newsOf))
	case len(c.Evidence) > 0:
		c.Standing = Accepted
	case isFlaky:
		c.Standing, c.Why = SetAside, "the baseline differs from itself"
	case c.racesFrom != noStep:
		c.Standing, c.Why = SetAside, "it has met a failure that comes and goes in other tests of the baseline"
	default:
		c.judgeWithoutNews()
	}
}

// confirm asks for tries of both builds in turn, until the news has repeated or has stayed away.
// The baseline need not start for news that comes only once.
func (c *comparison) confirm(news Evidence) {
	misses := len(c.Tries) - news.Seen
	switch {
	case news.Seen >= SightingsToConfirm && !c.canTryBase && news.mayBeOfMachine():
		c.Standing, c.Why = Unconfirmed, "the machine was busy in each try, and a stored baseline cannot be tried beside it"
	case news.Seen >= SightingsToConfirm:
		c.confirmOnBase(SightingsToConfirm + 1)
	case misses >= missesToSetAside+news.Seen/2:
		c.Standing = SetAside
		c.Why = fmt.Sprintf("it differed from the baseline in only %d of %d tries", news.Seen, len(c.Tries))
	case c.canTryBase && news.Seen > 1 && len(c.Base) <= news.Seen:
		c.Standing, c.Next = Unconfirmed, Base
	default:
		c.Standing, c.Next = Unconfirmed, Tested
	}
}

// confirmOnBase makes the test red once the baseline has had so many tries without the news.
func (c *comparison) confirmOnBase(tries int) {
	c.Standing = Worse
	if c.canTryBase && len(c.Base) < tries {
		c.Standing, c.Next = Unconfirmed, Base
	}
}

func (c *comparison) judgeWithoutNews() {
	was, is := c.base[0], c.Tries[len(c.Tries)-1]
	switch {
	case is.Outcome == failure.Unsupported:
		c.Standing, c.Why = NotOffered, is.Why
	case is.Outcome == failure.Passes && was.Outcome != failure.Passes:
		c.Standing = Fixed
	case !is.IsDecided() && !(is.IsChecked && was.IsChecked):
		c.Standing, c.Why = Blind, is.Why
	case !was.IsDecided() && !was.IsChecked:
		c.Standing, c.Why = Blind, "on the baseline: "+was.Why
	default:
		c.Standing = Same
	}
}

// newsOf lists what a try has shown, and the baseline has not. If the baseline differs from itself,
// only what is much worse counts.
func (c *comparison) newsOf(try *failure.Try, isFlaky bool) []failure.Symptom {
	var news []failure.Symptom
	for _, s := range try.Symptoms {
		isComparable := !isFlaky && s.Step < c.racesFrom
		isChange := isComparable && c.hasReached(try, &s) && c.isChanged(&s)
		if isChange || c.isNewHarmToData(&s) || c.doesMoreHarm(&s) {
			news = append(news, s)
		}
	}
	if !isFlaky && c.hasLostVerdict(try) {
		news = append(news, noVerdict(try))
	}
	return news
}

func (c *comparison) hasLostVerdict(try *failure.Try) bool {
	was := c.base[0]
	if try.Outcome == failure.Unsupported {
		return was.IsDecided()
	}
	return try.Outcome == failure.Undecided && was.Outcome == failure.Passes
}

// hasReached is false for a place that the baseline never got to, or only in another state. A build
// that fixes a bug, or adds a feature, is not to blame for what lies behind.
func (c *comparison) hasReached(of *failure.Try, s *failure.Symptom) bool {
	isBeyond := func(step int) bool { return step > 0 && s.Step > step }
	return slices.ContainsFunc(c.base, func(try failure.Try) bool {
		statesDiffer := try.PartedAt != of.PartedAt && (isBeyond(try.PartedAt) || isBeyond(of.PartedAt))
		statesDiffer = statesDiffer || (isBeyond(try.PartedAt) && hasFixedError(of, &try, s.Step))
		hasResult := try.IsDecided() || try.IsChecked
		return hasResult && !isBeyond(try.EndedAt) && !statesDiffer
	})
}

// hasFixedError reports whether a try has Kafka's error code where the baseline has another one,
// after their parting and up to a step. Their states differ from there on.
func hasFixedError(tested, base *failure.Try, until int) bool {
	return slices.ContainsFunc(base.Symptoms, func(old failure.Symptom) bool {
		isBetween := old.Step > base.PartedAt && old.Step <= until
		isKept := func(s failure.Symptom) bool { return s.Place == old.Place }
		return isBetween && strings.Contains(old.Place, "ErrorCode") && !slices.ContainsFunc(tested.Symptoms, isKept)
	})
}

// isChanged reports whether the baseline has always done something else, or less harm, at a
// symptom's place.
func (c *comparison) isChanged(s *failure.Symptom) bool {
	var values []string
	var worst failure.Rank
	for _, try := range c.base {
		value := "as Kafka"
		if i := slices.IndexFunc(try.Symptoms, func(old failure.Symptom) bool { return old.Place == s.Place }); i >= 0 {
			value, worst = "="+try.Symptoms[i].Value, max(worst, try.Symptoms[i].Rank)
		}
		values = append(values, value)
	}
	isSteady := len(slices.Compact(values)) == 1
	return isSteady && (values[0] != "="+s.Value || s.Rank > worst)
}

func (c *comparison) isNewHarmToData(s *failure.Symptom) bool {
	return s.HarmsData() && !slices.Contains(c.harmsInArea, s.Rank)
}

func (c *comparison) countNewHarmsToData() (sightings int) {
	for _, try := range c.Tries {
		if slices.ContainsFunc(try.Symptoms, func(s failure.Symptom) bool { return c.isNewHarmToData(&s) }) {
			sightings++
		}
	}
	return sightings
}

// doesMoreHarm reports whether a grave symptom is worse than all that the baseline has done in this
// test, or loses much more. If the baseline has no verdict here, its whole area stands for it.
func (c *comparison) doesMoreHarm(s *failure.Symptom) bool {
	var worst failure.Rank
	var mostLost int64
	if !slices.ContainsFunc(c.base, func(try failure.Try) bool { return try.Outcome != failure.Undecided }) {
		worst = slices.Max(append([]failure.Rank{worst}, c.harmsInArea...))
	}
	for _, old := range symptomsOf(c.base) {
		worst, mostLost = max(worst, old.Rank), max(mostLost, old.Damage.Losses)
	}
	return IsMuchMore(s.Damage.Losses, mostLost) || (s.Rank.IsGrave() && s.Rank > worst)
}

// IsMuchMore reports whether an old loss of records is too small to excuse a new one.
func IsMuchMore(lost, lostBefore int64) bool {
	return lostBefore > 0 && lost >= muchMoreDamage*lostBefore
}

// onBase is the baseline's response, or failure, at the place of a symptom, or at least in its
// step.
func (c *comparison) onBase(s *failure.Symptom) string {
	var atStep string
	for _, old := range symptomsOf(c.base) {
		words := cmp.Or(old.Facts.Received, old.Sentence)
		if old.Place == s.Place {
			return words
		}
		if s.Step > 0 && old.Step == s.Step {
			atStep = words
		}
	}
	if s.Step > 0 && !c.hasReached(&c.Tries[len(c.Tries)-1], s) {
		return "it has differed from Kafka at an earlier step"
	}
	return atStep
}

// differFromEachOther reports whether some tries of one build differ in their outcomes, or in the
// places of their harmful symptoms.
func differFromEachOther(tries []failure.Try) bool {
	harmfulPlaces := func(try failure.Try) []string {
		var places []string
		for _, s := range try.Symptoms {
			if s.IsHarmful() {
				places = append(places, s.Place)
			}
		}
		slices.Sort(places)
		return slices.Compact(places)
	}
	first := harmfulPlaces(tries[0])
	return slices.ContainsFunc(tries[1:], func(try failure.Try) bool {
		return try.Outcome != tries[0].Outcome || !slices.Equal(harmfulPlaces(try), first)
	})
}
