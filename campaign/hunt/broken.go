package hunt

import (
	"slices"
	"time"

	"soak/history/failure"
	"soak/results/huntreport"
	"soak/results/listing"
	"soak/results/track"
)

// A feature that the server advertises, and that does not work, leaves a gap in every run. If it
// fails with the same error on the baseline, it cannot have become worse, so a run without any
// other gap counts in full. The verdict names the feature.

// isBrokenOnBaseline reports whether a gap is a broken feature that the baseline has too.
func (p *Plan) isBrokenOnBaseline(gap failure.Gap) bool {
	hasGap := func(run *track.Entry) bool { return slices.Contains(run.Gaps, gap) }
	return gap.IsBrokenFeature && slices.ContainsFunc(p.ofBaseline(), hasGap)
}

// lacksOnlyFeatures reports whether a run came to its end, and broken features are its only gaps.
func (o *Outcome) lacksOnlyFeatures() bool {
	isOtherGap := func(gap failure.Gap) bool { return !gap.IsBrokenFeature }
	return len(o.Gaps) > 0 && !o.CutShort && !slices.ContainsFunc(o.Gaps, isOtherGap)
}

// countOldGaps adds to a part's row the runs whose gaps are all features that both builds have
// broken.
func (p *Plan) countOldGaps(part *progress, row *huntreport.Part) {
	for _, run := range p.runs {
		o := &run.Outcome
		countsAnyway := part.isSweep() && o.Verdict == listing.Violated
		if run.Task.Part != part.name || countsAnyway || !o.lacksOnlyFeatures() {
			continue
		}
		if slices.ContainsFunc(o.Gaps, func(gap failure.Gap) bool { return !p.isBrokenOnBaseline(gap) }) {
			continue
		}
		row.WithOldGaps++
		for _, gap := range o.Gaps {
			row.AddBrokenOnBoth(gap.What)
		}
	}
}

// brokenFeaturesOnBaseline copies the default run to the baseline, if broken features are its only
// gaps, and no failure has had it repeated there. It is nil if no such task is due.
func (p *Plan) brokenFeaturesOnBaseline(longest time.Duration) *Task {
	isOnBaseline := func(t *Task) bool { return t.OnBaseline && t.schedule() != "" }
	wasTried := func(run *taskRun) bool { return isOnBaseline(&run.Task) }
	if slices.ContainsFunc(p.underWay, isOnBaseline) || slices.ContainsFunc(p.runs, wasTried) {
		return nil
	}
	for _, run := range p.runs {
		t, o := &run.Task, &run.Outcome
		isOpen := o.lacksOnlyFeatures() && !p.isBrokenOnBaseline(o.Gaps[0])
		if t.Part == defaultPart && isOpen && o.Took <= longest {
			return &Task{Part: comparePart, Like: defaultPart, OnBaseline: true, Seed: t.Seed, Avoid: t.Avoid, needs: o.Took}
		}
	}
	return nil
}
