package hunt

import (
	"maps"
	"slices"

	"soak/history/failure"
	"soak/internal/text/english"
	"soak/protocol/probe"
	"soak/results/track"
)

// One failure may keep a probe from its other checks, and so hide further regressions. This file
// finds the checks that only the baseline has had, and makes them again on the hunted build.

// missingChecks lists the checks that the baseline passes, and that no probe could make on this
// build.
func (p *Plan) missingChecks() (missing []string) {
	baselineProbes := ofPart(p.ofBaseline(), probePart)
	if len(baselineProbes) == 0 {
		return nil
	}
	baseline := baselineProbes[len(baselineProbes)-1]
	ownProbes := slices.DeleteFunc(p.ofHuntedBuild(), func(e *track.Entry) bool { return !e.Judged.IsProbe() })
	for _, check := range slices.Sorted(maps.Keys(baseline.Judged.Checks)) {
		if answerOfCheck(baseline, check) == failure.Clean && !p.hasMadeCheck(ownProbes, check) {
			missing = append(missing, check)
		}
	}
	return missing
}

// checksLeftOut is a note on the missing checks, as they may have become worse. It is "" if there
// are none.
func (p *Plan) checksLeftOut() string {
	missing := p.missingChecks()
	if missing == nil {
		return ""
	}
	return "it could not make " + english.Plural(len(missing), "check") + " that the baseline passes, such as " + missing[0]
}

// missingChecksAgain is a probe of only the missing checks that have tries left. It is nil if there
// are none, or while another probe of the hunted build is under way.
func (p *Plan) missingChecksAgain() *Task {
	isOwnProbe := func(t *Task) bool { return t.kind() == probePart && !t.OnBaseline }
	checks := slices.DeleteFunc(p.missingChecks(), func(check string) bool {
		tries := 0
		for _, run := range p.runs {
			tries += btoi(isOwnProbe(&run.Task) && slices.Contains(run.Task.Checks, check))
		}
		return tries >= mostHidden || !probe.RunsAlone(check)
	})
	if len(checks) == 0 || slices.ContainsFunc(p.underWay, isOwnProbe) {
		return nil
	}
	return &Task{Part: comparePart, Like: probePart, Seed: 1, Checks: checks, needs: p.part(probePart).usual}
}

// hasMadeCheck reports whether any of these probes has passed or failed a check. "Not offered"
// counts too if the baseline is the same build with other settings, as settings may switch a
// feature off on purpose.
func (p *Plan) hasMadeCheck(probes []*track.Entry, check string) bool {
	return slices.ContainsFunc(probes, func(probe *track.Entry) bool {
		answer := answerOfCheck(probe, check)
		if answer == failure.NotOffered {
			return p.baseline.hasSameFiles
		}
		return answer != failure.Unjudged
	})
}

// answerOfCheck is Shown if a probe has any wrong result for a check, and Clean if it has passed.
func answerOfCheck(probe *track.Entry, check string) failure.Answer {
	return probe.Says(&failure.Finding{Name: failure.OfCheck(check)})
}
