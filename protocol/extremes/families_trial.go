package extremes

import (
	"cmp"
	"context"
	"slices"

	"soak/history"
	"soak/internal/extreme"
	"soak/protocol/search"
)

// tryFamilies makes one attempt with all families. Each kind of symptom is a finding of its own, as
// it names its family. What a slow machine could have caused must come again.
func (t *trial) tryFamilies(ctx context.Context) {
	first := t.attempt(ctx, t.pending, wholeAttempt)
	if ctx.Err() == nil && first.unserved != nil && len(first.symptoms) == 0 {
		t.trouble = first.unserved
		return
	}
	var doubtful []*symptom
	worstFirst := first.distinctSymptoms()
	for _, s := range worstFirst {
		// A broker that had its processor, and has described the wrong thing for so long, is not slow.
		isCertain := !s.rule.timed || s.atOnce || s.rule == undescribed && !first.starved
		if isCertain {
			t.accuseFamily(ctx, first, s)
		} else {
			doubtful = append(doubtful, s)
		}
	}
	t.repeatDoubtful(ctx, first, doubtful)
	rank := func(f search.Finding) int {
		return slices.IndexFunc(worstFirst, func(s *symptom) bool { return s.name() == f.Signature })
	}
	slices.SortStableFunc(t.report.Findings, func(a, b search.Finding) int { return rank(a) - rank(b) })
	if ctx.Err() == nil && !first.cut {
		unsettled := slices.DeleteFunc(slices.Clone(first.candidates), func(c *candidateValue) bool {
			_, isSettled := t.outcomes[c.asked]
			return isSettled
		})
		t.settleAsHeld(unsettled, nil)
	}
}

func (t *trial) repeatDoubtful(ctx context.Context, first attemptResult, doubtful []*symptom) {
	suspects := slices.DeleteFunc(slices.Clone(first.candidates), func(c *candidateValue) bool {
		return !slices.ContainsFunc(doubtful, func(s *symptom) bool { return s.mayComeFrom(c) })
	})
	var again attemptResult
	wasRepeated := len(suspects) > 0 && t.mayGoOn(ctx)
	if wasRepeated {
		again = t.attempt(ctx, suspects, wholeAttempt)
	}
	for _, s := range doubtful {
		switch {
		case again.shows(s.symptomKind):
			t.accuseFamily(ctx, again, again.ofKind(s.symptomKind)[0])
		case wasRepeated && ctx.Err() == nil && !again.cut:
			t.report.Notes = append(t.report.Notes, "seen once, and not again: "+s.sentence)
			t.report.Unrepeated++
		default:
			t.settle(first.suspectsOf(s), history.ValueUntried, "there was no time to look into this: "+s.sentence)
		}
	}
}

func (s *symptom) mayComeFrom(c *candidateValue) bool {
	return s.suspect == nil || *s.suspect == c.asked
}

func (r *attemptResult) suspectsOf(s *symptom) []*candidateValue {
	return slices.DeleteFunc(slices.Clone(r.candidates), func(c *candidateValue) bool { return !s.mayComeFrom(c) })
}

// distinctSymptoms has the plainest one of each kind, the worst kind first.
func (r *attemptResult) distinctSymptoms() []*symptom {
	var distinct []*symptom
	for _, s := range r.symptoms {
		at := slices.IndexFunc(distinct, func(other *symptom) bool { return other.symptomKind == s.symptomKind })
		switch {
		case at < 0:
			distinct = append(distinct, s)
		case s.isPlainerThan(distinct[at]):
			distinct[at] = s
		}
	}
	slices.SortStableFunc(distinct, func(a, b *symptom) int {
		byRule := slices.Index(rulesByHarm, a.rule) - slices.Index(rulesByHarm, b.rule)
		return cmp.Or(byRule, a.oddFields-b.oddFields)
	})
	return distinct
}

func (s *symptom) isPlainerThan(other *symptom) bool {
	if s.request == "" || other.request == "" {
		return s.request != ""
	}
	return cmp.Or(s.oddFields-other.oddFields, len(s.request)-len(other.request)) < 0
}

func (t *trial) accuseFamily(ctx context.Context, result attemptResult, s *symptom) {
	if t.Finding != "" && t.Finding != s.name() { // a finding's file holds once its own defect is fixed
		t.report.Notes = append(t.report.Notes, "beside the finding: "+s.sentence)
		return
	}
	if t.Shrink && s.suspect == nil {
		result, _ = t.shrink(ctx, result, s.symptomKind)
	}
	suspects := result.suspectsOf(s)
	f := search.Finding{
		Harm: s.rule.harm, Impact: s.rule.impact, Signature: s.name(), Sentence: s.sentence,
		Seen:    len(result.ofKind(s.symptomKind)),
		Steps:   extreme.Steps(valuesOf(suspects)),
		Minimal: len(suspects) == 1,
		Got:     "the nodes' logs are in " + result.logs,
	}
	if s.request != "" {
		f.Details = []string{"the request: " + s.request}
	}
	if len(suspects) > 1 {
		f.Sent = []string{"one or more of " + extreme.CountFamilies(len(suspects)) + "; soak shrink finds out"}
	}
	if s.suspect != nil {
		t.settle(suspects, history.ValueViolated, s.sentence)
	}
	t.report.Findings = append(t.report.Findings, f)
	t.Found(f)
}
