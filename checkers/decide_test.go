package checkers

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"soak/checkers/internal/judge"
	"soak/history"
)

func drawVerdict(t *rapid.T, outcomes ...Outcome) Verdict {
	return Verdict{
		Checker: rapid.SampledFrom([]string{Coverage, AckedRecords, NoCrash}).Draw(t, "checker"),
		Outcome: rapid.SampledFrom(outcomes).Draw(t, "outcome"),
		Reason:  rapid.SampledFrom([]string{"", "unread", "short"}).Draw(t, "reason"),
		Missing: rapid.SliceOfN(rapid.Just("unread"), 0, 1).Draw(t, "missing"),
	}
}

func TestHarmOrAGapNeverImprovesAVerdict(t *testing.T) {
	worse := map[Outcome]int{Holds: 0, Inconclusive: 1, Violated: 2}
	gaps := rapid.Custom(func(t *rapid.T) history.Gap {
		return history.Gap{Name: "fault:kill", What: rapid.SampledFrom([]string{"", "unread", "no kill"}).Draw(t, "what")}
	})
	rapid.Check(t, func(t *rapid.T) {
		before := Report{Gaps: rapid.SliceOfN(gaps, 0, 1).Draw(t, "gaps")}
		for range rapid.IntRange(0, 4).Draw(t, "verdicts") {
			before.Verdicts = append(before.Verdicts, drawVerdict(t, Holds, Holds, NotApplicable, Inconclusive, Violated))
		}
		before.conclude()

		after, least := before, Inconclusive
		if rapid.Bool().Draw(t, "adds a part that was left out") {
			after.Gaps = append(slices.Clone(before.Gaps), gaps.Draw(t, "gap"))
		} else {
			added := drawVerdict(t, Inconclusive, Violated)
			after.Verdicts, least = append(slices.Clone(before.Verdicts), added), added.Outcome
		}
		after.conclude()
		if worse[after.Outcome] < max(worse[before.Outcome], worse[least]) || after.ExitCode() == 0 {
			t.Fatalf("it was %s, and is %s", before.Outcome, after.Outcome)
		}
	})
}

func TestTheSentenceBeginsWithWhatWasLeftOut(t *testing.T) {
	r := Report{Gaps: diskGaps([]string{"writes through io_uring"}), Verdicts: []Verdict{{Checker: AckedRecords, Outcome: Holds}}}
	r.conclude()
	if r.Outcome != Inconclusive || r.Sentence != "the disk faults could not reach writes through io_uring" {
		t.Errorf("%s: %s", r.Outcome, r.Sentence)
	}
}

func TestAnAvoidedLossIsAFailureOfItsKnownBug(t *testing.T) {
	r := Report{Verdicts: []Verdict{judge.AvoidedVerdict([]string{"KAFKA-17754"})}}
	r.conclude()
	failures := r.Failures()
	if r.ExitCode() != 1 || len(failures) != 1 || !strings.Contains(r.Sentence, "a late EndTxn") {
		t.Fatalf("%s: %s", r.Outcome, r.Sentence)
	}
	if f := failures[0]; f.ID != "avoided-bug:KAFKA-17754" || f.Root.Facts.KnownFlaw != "KAFKA-17754" {
		t.Errorf("%s has the bug %q", f.ID, f.Root.Facts.KnownFlaw)
	}
}
