package hunt

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"soak/checkers"
	"soak/history/failure"
	"soak/results/huntreport"
	"soak/results/listing"
	"soak/results/track"
)

// An old bug may leave a gap in every run: a feature does not work, or a corrupt batch keeps a
// partition from being read. What cannot be judged on the baseline either cannot be shown to have
// become worse, so a run without any other gap counts in full. The verdict names these gaps.

// isBrokenOnBaseline reports whether a gap is a broken feature that the baseline has too.
func (p *Plan) isBrokenOnBaseline(gap failure.Gap) bool {
	hasGap := func(run *track.Entry) bool { return slices.Contains(run.Gaps, gap) }
	return gap.IsBrokenFeature && slices.ContainsFunc(p.ofBaseline(), hasGap)
}

// checkersOf names the checkers that a gap has kept from a verdict. It is "" if it is not theirs.
func checkersOf(gap failure.Gap) string {
	ids, _, hasCheckers := strings.Cut(gap.What, ": ")
	if !hasCheckers || gap.Name != "" || gap.OfHarness {
		return ""
	}
	return ids
}

// essentialMinimums are the measures of coverage without which a run has tested nothing.
var essentialMinimums = []string{"disturbances", "faults", checkers.RowAcked}

// idsAndNumbers differ between two runs that have the same gap.
var idsAndNumbers = regexp.MustCompile(`[0-9a-f]{16}|[0-9]+`)

// countAlike counts the gaps that read like one, but for their ids and numbers.
func countAlike(gaps []failure.Gap, sought failure.Gap) (count int) {
	for _, gap := range gaps {
		count += btoi(idsAndNumbers.ReplaceAllString(gap.What, "") == idsAndNumbers.ReplaceAllString(sought.What, ""))
	}
	return count
}

// mayHaveOnlyOldGaps reports whether the server's own bugs may explain all gaps of a run. That
// needs a run that had its load and all its faults, and came to its end, on a machine that was not
// starved.
func (o *Outcome) mayHaveOnlyOldGaps() bool {
	wasMissed := func(minimum string) bool {
		_, isListed := o.Judged.MissedMinimums[minimum]
		return isListed
	}
	hadLoadAndFaults := len(o.Judged.Faults) > 0 && !slices.ContainsFunc(essentialMinimums, wasMissed)
	failuresMayExplain := o.Verdict == listing.Violated && hadLoadAndFaults && !o.Starved
	mayBeOld := func(gap failure.Gap) bool {
		return gap.IsBrokenFeature || (failuresMayExplain && checkersOf(gap) != "")
	}
	isUnexplained := func(gap failure.Gap) bool { return !mayBeOld(gap) }
	return len(o.Gaps) > 0 && !o.CutShort && !slices.ContainsFunc(o.Gaps, isUnexplained)
}

// isOldGap reports whether the baseline has a run's gap too. Unless that is a broken feature, a run
// of the same schedule there must have come no further, and have as many such gaps.
func (p *Plan) isOldGap(o *Outcome, gap failure.Gap) bool {
	if gap.IsBrokenFeature {
		return p.isBrokenOnBaseline(gap)
	}
	return slices.ContainsFunc(p.runs, func(run *taskRun) bool {
		there := &run.Outcome
		isTwin := run.Task.OnBaseline && o.Judged.Schedule != "" && there.Judged.Schedule == o.Judged.Schedule
		hasAsMany := countAlike(there.Gaps, gap) >= countAlike(o.Gaps, gap)
		return isTwin && hasAsMany && there.mayHaveOnlyOldGaps() && o.CameAsFarAs(&there.Observation)
	})
}

// hasOnlyOldGaps reports whether a run has gaps, and the baseline has each of them too.
func (p *Plan) hasOnlyOldGaps(o *Outcome) bool {
	isNew := func(gap failure.Gap) bool { return !p.isOldGap(o, gap) }
	return o.mayHaveOnlyOldGaps() && !slices.ContainsFunc(o.Gaps, isNew)
}

// hasOnlyOldStalls reports whether each gap of a search only repeats a stall, and the baseline has
// that stall too. A difference that neither build can confirm would otherwise fail each hunt.
func (p *Plan) hasOnlyOldStalls(run *taskRun) bool {
	o := &run.Outcome
	stalled := &stalledRun{task: run.Task, seen: o.Observation}
	var oldSentences []string
	for _, stall := range slices.Concat(o.Stalls, o.FurtherStalls) {
		if p.whyStallIsOld(stalled, &stall) != "" {
			sentence, _, _ := strings.Cut(stall.Sentence, "; ") // a gap lacks the consequence
			oldSentences = append(oldSentences, sentence)
		}
	}
	isNew := func(gap failure.Gap) bool {
		isRepeated := func(sentence string) bool { return strings.HasSuffix(gap.What, ": "+sentence) }
		return checkersOf(gap) != checkers.Sequences || !slices.ContainsFunc(oldSentences, isRepeated)
	}
	return len(o.Gaps) > 0 && !o.CutShort && !slices.ContainsFunc(o.Gaps, isNew)
}

// countOldGaps adds to a part's row the runs whose gaps the baseline has too.
func (p *Plan) countOldGaps(part *progress, row *huntreport.Part) {
	for _, run := range p.runs {
		o := &run.Outcome
		countsAnyway := part.isSweep() && o.Verdict == listing.Violated
		if run.Task.Part != part.name || countsAnyway {
			continue
		}
		if !p.hasOnlyOldGaps(o) && !p.hasOnlyOldStalls(run) {
			continue
		}
		row.WithOldGaps++
		for _, gap := range o.Gaps {
			if gap.IsBrokenFeature {
				row.AddBrokenOnBoth(strings.TrimSuffix(gap.What, "."))
			} else {
				row.AddBrokenOnBoth("a part of " + checkersOf(gap))
			}
		}
	}
}

// gapsOnBaseline copies the default run to the baseline, if its gaps may be old, and no failure has
// had it repeated there. It is nil if no such task is due.
func (p *Plan) gapsOnBaseline(longest time.Duration) *Task {
	for _, run := range p.runs {
		t, o := &run.Task, &run.Outcome
		isOpen := t.Part == defaultPart && o.mayHaveOnlyOldGaps() && !p.hasOnlyOldGaps(o)
		if !isOpen || o.Took > longest {
			continue
		}
		isCopy := func(other *Task) bool { return other.OnBaseline && other.schedule() == t.schedule() }
		wasCopy := func(other *taskRun) bool { return isCopy(&other.Task) }
		if !slices.ContainsFunc(p.underWay, isCopy) && !slices.ContainsFunc(p.runs, wasCopy) {
			return &Task{Part: comparePart, Like: defaultPart, OnBaseline: true, Seed: t.Seed, Avoid: t.Avoid, needs: o.Took}
		}
	}
	return nil
}
