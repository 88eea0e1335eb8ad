package hunt

import (
	"cmp"
	"slices"
	"time"

	"soak/results/huntreport"
	"soak/results/track"
)

// This file chooses the repeats that look for the failures of earlier hunts.

// nextRepeat chooses an open failure, the quickest first. None begins after half of a hunt, and
// none goes on after two thirds. A pod lacks the stored runs.
func (p *Plan) nextRepeat() *Task {
	canRun := p.width == 0 && !p.isResting(p.part(repeatPart))
	if !canRun || p.timeLeft() < p.Time/2 {
		return nil
	}
	due := slices.DeleteFunc(slices.Clone(p.failures()), func(f *trackedFailure) bool {
		isTaken := slices.ContainsFunc(p.underWay, func(t *Task) bool { return t.looksFor(f) })
		return isTaken || !p.wantsRepeat(f)
	})
	if len(due) == 0 {
		return nil
	}
	chosen := slices.MinFunc(due, byTurnOfRepeat)
	return &Task{Part: repeatPart, Repeat: chosen.sought(), Length: p.timeLeft() - p.Time/3, needs: chosen.repeatTakes()}
}

// byTurnOfRepeat orders the repeats that are due. Costs are compared only roughly, so that harm
// decides among repeats of similar length.
func byTurnOfRepeat(a, b *trackedFailure) int {
	return cmp.Or(
		cmp.Compare(costClass(a.repeatTakes()), costClass(b.repeatTakes())),
		trueFirst(a.Clean > 0, b.Clean > 0), // it may be fixed, which is what the user waits for
		cmp.Compare(b.Sought.Rank, a.Sought.Rank),
	)
}

// costClass grows by one for each factor of three in a run's length.
func costClass(takes time.Duration) (class int) {
	for limit := quickRepeat; takes >= limit; limit *= 3 {
		class++
	}
	return class
}

// wantsRepeat reports whether this hunt should look once more for a failure that it has not seen.
// The probe repeats its own.
func (p *Plan) wantsRepeat(f *trackedFailure) bool {
	isMissing := !f.IsSeen && (f.Presence == track.Open || f.Presence == track.Unsure)
	if !isMissing || !f.canRepeat || f.Policy() == track.ByProbe {
		return false
	}
	switch today := p.repeatsToday(f, false); {
	case today.areFruitless(), f.IsOutdoneOn(p.series.Build), f.standing.Comparison == track.SetAside:
		return false
	case f.Presence == track.Open:
		// This build has shown it, so it is hardly fixed. That is worth one repeat, but none for a
		// known bug. Beside a baseline, the comparisons repeat it.
		return p.baseline == nil && today.count() == 0 && f.Sought.KnownBug == ""
	case f.standing.Comparison == track.Old: // it fails no hunt, so its repeats can wait for a hint
		return f.Clean < f.CleanNeeded && p.mayBeFixed(f)
	}
	return f.Clean < f.CleanNeeded
}

// mayBeFixed reports whether a part that once found a failure has since been judged in full. The
// caller asks only about failures that this hunt has not seen, so such a run hints at a fix.
func (p *Plan) mayBeFixed(f *trackedFailure) bool {
	return slices.ContainsFunc(f.parts(), func(name string) bool {
		if Part(name) == searchPart {
			return !f.AwaitsSearch // a whole search on a later build has missed it
		}
		return p.part(Part(name)).today.JudgedInFull() > 0
	})
}

func (p *Plan) rowOfRepeats(row huntreport.Part) (_ huntreport.Part, isListed bool) {
	left := 0
	for _, f := range p.failures() {
		isRepeat := func(run *taskRun) bool { return run.Task.Part == repeatPart && run.Task.looksFor(f) }
		row.Tried += btoi(slices.ContainsFunc(p.runs, isRepeat))
		left += btoi(p.wantsRepeat(f))
	}
	row.Left = &left
	if left > 0 && p.width > 0 {
		row.Note = "cannot run: a pod lacks the stored runs; hunt on this machine, or use soak reproduce"
	}
	return row, row.Tried+left > 0
}
