package extremes

import (
	"cmp"
	"context"
	"slices"

	"soak/history"
	"soak/internal/kafka/extreme"
	"soak/protocol/search"
)

// tryFamilies makes one attempt with all families. Each kind of symptom is a finding of its own, as
// it names its family. What a slow machine could have caused must come again.
func (t *trial) tryFamilies(ctx context.Context) {
	first := t.try(ctx, t.pending)
	if ctx.Err() == nil && first.unserved != nil && len(first.symptoms) == 0 {
		t.trouble = first.unserved
		return
	}
	if !t.Restarts {
		t.report.Notes = append(t.report.Notes, "no node was killed or restarted")
	}
	doubtful := t.accuseCertain(ctx, first)
	again := t.repeatDoubtful(ctx, first, doubtful)

	both := attemptResult{symptoms: slices.Concat(first.symptoms, again.symptoms)}
	worstFirst := both.distinctSymptoms()
	rank := func(f search.Finding) int {
		return slices.IndexFunc(worstFirst, func(s *symptom) bool { return s.name() == f.Signature })
	}
	slices.SortStableFunc(t.report.Findings, func(a, b search.Finding) int {
		return cmp.Or(a.Impact.Rank()-b.Impact.Rank(), rank(a)-rank(b))
	})
	if ctx.Err() == nil && !first.cut {
		t.settleAsHeld(slices.DeleteFunc(slices.Clone(first.candidates), t.isSettled), nil)
	}
}

func (t *trial) isSettled(c *candidateValue) bool {
	_, isSettled := t.outcomes[c.asked]
	return isSettled
}

// accuseCertain returns the symptoms that must come again.
func (t *trial) accuseCertain(ctx context.Context, result attemptResult) (doubtful []*symptom) {
	for _, s := range result.distinctSymptoms() {
		// A broker that had its processor, and has described the wrong thing for so long, is not slow.
		isWrongUnstarved := s.rule == undescribed && !result.starved
		isCertain := !s.rule.timed || s.atOnce || isWrongUnstarved
		switch {
		case t.explained[s.symptomKind]:
		case isCertain:
			t.accuseFamily(ctx, result, s)
		default:
			doubtful = append(doubtful, s)
		}
	}
	return doubtful
}

func (t *trial) repeatDoubtful(ctx context.Context, first attemptResult, doubtful []*symptom) (again attemptResult) {
	suspects := slices.DeleteFunc(slices.Clone(first.candidates), func(c *candidateValue) bool {
		return !slices.ContainsFunc(doubtful, func(s *symptom) bool { return s.mayComeFrom(c) })
	})
	wasRepeated := len(suspects) > 0 && t.mayGoOn(ctx)
	if wasRepeated {
		again = t.try(ctx, suspects)
	}
	for _, s := range doubtful {
		switch {
		case again.shows(s.symptomKind):
			t.accuseFamily(ctx, again, again.plainest(s.symptomKind))
		case wasRepeated && ctx.Err() == nil && again.unserved == nil:
			t.keepUnconfirmed(first.suspectsOf(s), first.logs, s)
		default:
			t.settle(first.suspectsOf(s), history.ValueUntried, "this could not be looked into: "+s.sentence)
		}
	}
	for _, s := range t.accuseCertain(ctx, again) {
		t.settle(again.suspectsOf(s), history.ValueUntried, "this came only in the repeat: "+s.sentence)
	}
	return again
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
		return cmp.Or(byRule, a.oddities-b.oddities)
	})
	return distinct
}

func (r *attemptResult) plainest(kind symptomKind) *symptom {
	only := attemptResult{symptoms: r.ofKind(kind)}
	return only.distinctSymptoms()[0]
}

// isPlainerThan prefers a known request, then an ordinary one, and then one that the log explains.
func (s *symptom) isPlainerThan(other *symptom) bool {
	switch {
	case s.facts.Sent == "" || other.facts.Sent == "":
		return s.facts.Sent != ""
	case (s.facts.Odd == "") != (other.facts.Odd == ""):
		return s.facts.Odd == ""
	case s.isLogged != other.isLogged:
		return s.isLogged
	case (s.facts.Place == "") != (other.facts.Place == ""):
		return s.facts.Place != ""
	}
	return cmp.Or(s.oddities-other.oddities, len(s.facts.Sent)-len(other.facts.Sent)) < 0
}

func (t *trial) accuseFamily(ctx context.Context, result attemptResult, s *symptom) {
	t.explained[s.symptomKind] = true
	if t.Finding != "" && t.Finding != s.name() { // a finding's file holds once its own defect is fixed
		t.report.Notes = append(t.report.Notes, "beside the finding: "+s.sentence)
		if endsFamily := !slices.Contains([]*brokenRule{unknownError, noResponse, loggedBug}, s.rule); endsFamily {
			t.settle(result.suspectsOf(s), history.ValueUntried, "another defect came first: "+s.sentence)
		}
		return
	}
	isShrunk := false
	if t.Shrink && s.suspect == nil {
		result, isShrunk = t.shrink(ctx, result, s.symptomKind)
	}
	suspects := result.suspectsOf(s)
	f := search.Finding{
		Harm: s.rule.harm, Impact: t.impactOf(s, s.isDrawn), Signature: s.name(), Sentence: s.sentence,
		Seen:    len(result.ofKind(s.symptomKind)),
		Steps:   extreme.Steps(valuesOf(suspects)),
		Minimal: len(suspects) == 1 || isShrunk,
		Facts:   s.shortFacts(),
		Got:     "the nodes' logs are in " + result.logs,
	}
	if !f.Minimal {
		f.Sent = []string{"one or more of " + extreme.CountFamilies(len(suspects)) + "; soak shrink finds out"}
	}
	if s.suspect != nil {
		t.settle(suspects, history.ValueViolated, s.sentence)
	}
	t.report.Findings = append(t.report.Findings, f)
	t.Found(f)
}
