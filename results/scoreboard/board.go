package scoreboard

import (
	"slices"
	"strings"
	"time"

	"soak/history/failure"
	"soak/results/known"
	"soak/results/listing"
)

// Board is the result of the suite: suite.json.
type Board struct {
	Format  int       `json:"format"`
	Server  string    `json:"server"`
	Label   string    `json:"label,omitempty"`
	Started time.Time `json:"started"`
	// Soak is the checksum of the program. The tries of another one cannot be compared with these.
	Soak string `json:"soak"`

	Baseline   string `json:"baseline,omitempty"` // for people; "" without one
	CanTryBase bool   `json:"can_try_base,omitempty"`
	Shard      string `json:"shard,omitempty"`
	// Cut says why the suite did not come to its end.
	Cut string `json:"cut,omitempty"`

	// Command repeats the gate. With --test and a name, it runs one test.
	Command []string `json:"command"`
	Times   []Time   `json:"times"`

	Verdict listing.Verdict `json:"verdict"`
	Tests   []*Test         `json:"tests"`

	// OtherBase are the baseline's known tries of any test. They say which harm it has done in an
	// area, also if only some of the area's tests run now.
	OtherBase []failure.Try `json:"-"`
}

// Time is how long one phase of the gate has taken.
type Time struct {
	Phase   string  `json:"phase"`
	Seconds float64 `json:"seconds"`
}

// Test is one test with all its tries.
type Test struct {
	Name   string `json:"name"`
	Digest string `json:"digest"`

	Standing Standing `json:"standing"`
	Why      string   `json:"why,omitempty"`
	// Evidence has the symptoms that have decided the standing.
	Evidence []Evidence `json:"evidence,omitempty"`

	Tries []failure.Try `json:"tries"`
	Base  []failure.Try `json:"base,omitempty"`

	// Next is the build on which the test needs another try.
	Next Build `json:"-"`
}

// Evidence is a symptom of a test, and how often the tested build has shown it.
type Evidence struct {
	failure.Symptom
	Seen int `json:"seen"`
	// OnBase is what the baseline has done at the same place, if that differs from Kafka too.
	OnBase   string `json:"on_base,omitempty"`
	Accepted string `json:"accepted,omitempty"` // by this entry of a known file

	isSpoilt bool // in each try that has shown it
}

// Build is one of the two.
type Build int

// The builds. Neither is for a test that needs no further try.
const (
	Neither Build = iota
	Tested
	Base
)

// Standing is what the tries of a test mean.
type Standing string

// The standings. The first three are only without a baseline, and the next four only with one.
const (
	Passes    Standing = "passes"
	Fails     Standing = "fails"
	Undecided Standing = "undecided"

	Same  Standing = "same"
	Fixed Standing = "fixed"
	Worse Standing = "worse"
	Blind Standing = "blind" // the baseline has no verdict to compare with

	Accepted    Standing = "accepted"
	NotOffered  Standing = "not-offered"
	SetAside    Standing = "set-aside"
	Unconfirmed Standing = "unconfirmed" // it lacks tries
	NotRun      Standing = "not-run"
)

// hasJudged reports whether the test says something about the tested build.
func (s Standing) hasJudged() bool {
	return slices.Contains([]Standing{Passes, Fails, Same, Fixed, Worse, Accepted}, s)
}

func (s Standing) isRed() bool { return s == Fails || s == Worse }

// Acceptance is a known file on a day.
type Acceptance struct {
	File *known.File
	Now  time.Time
}

// NoVerdictID is the name of the gap by which a known file accepts that a test has no verdict.
const NoVerdictID = "no-verdict"

// by describes the entry that accepts a symptom of a test; "" if none does.
func (a Acceptance) by(test string, s *failure.Symptom) string {
	if s.ID == NoVerdictID {
		return a.File.AcceptGap(gapOf(test), "", a.Now)
	}
	return a.File.Accept(&s.Finding, "", a.Now).By
}

func gapOf(test string) string { return NoVerdictID + ":" + test }

// Judge gives each test its standing and its next try, and the board its verdict.
func (b *Board) Judge(accepted Acceptance) {
	harmsOfBase, races := b.harmsOfBase(), b.racesOfBase()
	mayRaceForData := b.baseMayRaceForData()
	for _, t := range b.Tests {
		t.Standing, t.Why, t.Evidence, t.Next = NotRun, "", nil, Tested
		switch {
		case len(t.Tries) == 0:
		case b.Baseline == "":
			t.judgeAlone(accepted)
		default:
			c := comparison{Test: t, canTryBase: b.CanTryBase, accepted: accepted, races: races, mayRaceForData: mayRaceForData}
			c.harmsInArea = harmsOfBase[failure.AreaOf(t.Name)]
			c.judge()
		}
	}
	b.Decide()
}

// harmsOfBase lists the ranks that the baseline has ever shown, by area.
func (b *Board) harmsOfBase() map[string][]failure.Rank {
	harms := map[string][]failure.Rank{}
	note := func(test string, tries ...failure.Try) {
		area := failure.AreaOf(test)
		for _, s := range symptomsOf(tries) {
			if !slices.Contains(harms[area], s.Rank) {
				harms[area] = append(harms[area], s.Rank)
			}
		}
	}
	for _, t := range b.Tests {
		note(t.Name, t.Base...)
	}
	for _, try := range b.OtherBase {
		note(try.Test, try)
	}
	return harms
}

// Decide gives the board its verdict from the standings of its tests.
func (b *Board) Decide() {
	switch {
	case b.IsRed():
		b.Verdict = listing.Violated
	case b.WhyInconclusive() != "":
		b.Verdict = listing.Inconclusive
	default:
		b.Verdict = listing.Holds
	}
}

// IsRed reports whether some test fails the gate.
func (b *Board) IsRed() bool { return b.count(Fails, Worse) > 0 }

// WhyInconclusive is "" if the tests that have judged the build are all that could.
func (b *Board) WhyInconclusive() string {
	why := b.WhyUnfinished()
	if why == "" && b.Judged() == 0 {
		return "no test could judge this build"
	}
	return why
}

// WhyUnfinished is "" if another gate could not be expected to say more.
func (b *Board) WhyUnfinished() string {
	switch {
	case b.Cut != "":
		return b.Cut
	case b.count(NotRun, Unconfirmed) > 0:
		return plural(b.count(NotRun, Unconfirmed), "test") + " could not be run, or not be confirmed"
	case b.count(Undecided) > 0:
		return plural(b.count(Undecided), "test") + " had no verdict"
	}
	if group := b.spoiltGroup(); group != "" {
		return "a busy machine, or a failure of Soak, has spoilt most tests in " + group
	}
	return ""
}

// spoiltGroup names a kind of test, such as "faults", of which the runner has lost most.
func (b *Board) spoiltGroup() string {
	surplus := map[string]int{}
	isSpoilt := func(try failure.Try) bool { return try.IsSpoilt }
	for _, t := range b.Tests {
		group, _, _ := strings.Cut(t.Name, "/")
		switch {
		case t.Standing == NotOffered:
		case !t.Standing.hasJudged() && slices.ContainsFunc(slices.Concat(t.Tries, t.Base), isSpoilt):
			surplus[group]++
		default:
			surplus[group]--
		}
	}
	for _, t := range b.Tests {
		if group, _, _ := strings.Cut(t.Name, "/"); surplus[group] > 0 {
			return group
		}
	}
	return ""
}

func (b *Board) count(standings ...Standing) int {
	count := 0
	for _, t := range b.Tests {
		if slices.Contains(standings, t.Standing) {
			count++
		}
	}
	return count
}

// Judged counts the tests that say something about the tested build.
func (b *Board) Judged() int { return b.count(Passes, Fails, Same, Fixed, Worse, Accepted) }

// Offered counts the tests for which the server has all that they need.
func (b *Board) Offered() int { return len(b.Tests) - b.count(NotOffered) }

// FailuresOfBase has each failure of the baseline once, with its greatest damage.
func (b *Board) FailuresOfBase() []failure.Finding {
	var all []failure.Finding
	for _, t := range b.Tests {
		for _, s := range symptomsOf(t.Base) {
			at := slices.IndexFunc(all, func(f failure.Finding) bool { return f.Name == s.Name && f.Rank == s.Rank })
			s.Folder = ""
			if at >= 0 {
				all[at].Widen(&s.Finding)
			} else if s.IsHarmful() {
				all = append(all, s.Finding)
			}
		}
	}
	return all
}

// Unaccepted is what has kept the gate from passing, for `soak accept`.
func (b *Board) Unaccepted() failure.Observation {
	var left failure.Observation
	for _, t := range b.Tests {
		if !t.Standing.isRed() && t.Standing != Undecided && t.Standing != Unconfirmed {
			continue
		}
		for _, e := range t.Evidence {
			switch {
			case e.Accepted != "":
			case e.ID == NoVerdictID:
				left.Gaps = append(left.Gaps, failure.Gap{Name: gapOf(t.Name), What: e.Sentence})
			default:
				left.Findings = append(left.Findings, e.Finding)
			}
		}
	}
	return left
}
