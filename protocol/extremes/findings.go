package extremes

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"soak/history"
	"soak/internal/kafka/extreme"
	"soak/internal/text/english"
	"soak/protocol/search"
)

// accuse makes one finding of the symptoms that the values of an attempt cause. The worst names it.
func (t *trial) accuse(result attemptResult, symptoms []*symptom, minimal bool) {
	slices.SortStableFunc(symptoms, func(a, b *symptom) int {
		byRule := cmp.Compare(slices.Index(rulesByHarm, a.rule), slices.Index(rulesByHarm, b.rule))
		return cmp.Or(byRule, cmp.Compare(a.subject, b.subject))
	})
	worst := symptoms[0]
	f := search.Finding{
		Harm:    worst.rule.harm,
		Impact:  t.impactOf(worst, len(result.candidates) > 0),
		Seen:    max(1, t.timesSeen(worst.symptomKind, result.candidates)),
		Minimal: minimal,
		Got:     "the nodes' logs are in " + result.logs,
	}
	var keys, words []string
	for _, v := range valuesOf(result.candidates) {
		keys = append(keys, v.Key)
		words = append(words, v.Words())
		f.Steps = append(f.Steps, v.String())
	}
	if t.repeatsFinding() { // which has tried no fewer
		minimal = t.Finding == strings.Join(keys, "+")
		f.Minimal = minimal
	}
	f.Facts = worst.factsUnder(valuesOf(result.candidates), minimal)
	const mostNamed = 4
	switch {
	case len(keys) == 0:
		f.Signature = worst.name()
		f.Sentence = "with ordinary settings, " + worst.sentence
	case minimal:
		f.Signature = strings.Join(keys, "+")
		f.Sentence = fmt.Sprintf("with %s, %s", english.Some(words, mostNamed), worst.sentence)
	default:
		f.Signature = worst.name()
		f.Sentence = fmt.Sprintf("with some of %s, %s", english.Plural(len(keys), "extreme value"), worst.sentence)
	}
	if len(keys) > 0 {
		f.Signature = cmp.Or(t.Finding, f.Signature)
	}
	for _, s := range symptoms {
		t.explained[s.symptomKind] = true
		if s.sentence != worst.sentence && !slices.Contains(f.Also, s.sentence) {
			f.Also = append(f.Also, s.sentence)
		}
	}
	if minimal {
		t.settle(result.candidates, history.ValueViolated, worst.sentence)
	}
	t.report.Findings = append(t.report.Findings, f)
	t.Found(f)
}

// keepUnconfirmed lists a missed deadline that the machine may have caused. The trial cannot hold
// then, and its values can be tried again.
func (t *trial) keepUnconfirmed(suspects []*candidateValue, logs string, s *symptom) {
	isListed := func(f search.Finding) bool { return f.Signature == s.name() }
	if slices.ContainsFunc(t.report.Findings, isListed) {
		return
	}
	t.report.Findings = append(t.report.Findings, search.Finding{
		Harm: s.rule.harm, Impact: s.rule.impact, Signature: s.name(), Sentence: s.sentence, Facts: s.shortFacts(),
		Seen: 1, Unconfirmed: true, Steps: extreme.Steps(valuesOf(suspects)), Got: "the nodes' logs are in " + logs,
	})
}

func (k symptomKind) name() string {
	return k.rule.name + "." + strings.ReplaceAll(k.subject, " ", "-")
}

// reportOrdinary reports what the server shows without any value. Each missed deadline has come
// twice. A part of the load that has never worked is a feature that the server lacks, unless its
// plain twin works.
func (t *trial) reportOrdinary(result attemptResult) {
	var certain []*symptom
	for _, s := range result.symptoms {
		mayLackFeature := s.rule == noService && !s.hasWorked && !t.hasWorkingTwin(result, s.subject)
		if !s.rule.timed || !mayLackFeature && !result.starved {
			certain = append(certain, s)
			continue
		}
		if !mayLackFeature {
			t.keepUnconfirmed(nil, result.logs, s)
		}
		t.report.Notes = append(t.report.Notes, "not judged, as it happens with ordinary settings too: "+s.sentence)
		t.report.Unjudged = append(t.report.Unjudged, s.subject)
	}
	if len(certain) > 0 {
		t.accuse(result, certain, true)
	}
	if catalogue := t.report.Catalogue; catalogue != nil {
		for _, s := range result.symptoms {
			catalogue.Without = append(catalogue.Without, s.subject)
		}
	}
}

func (t *trial) hasWorkingTwin(result attemptResult, part string) bool {
	twin := plainTwins[part]
	hasFailed := slices.ContainsFunc(result.symptoms, func(s *symptom) bool { return s.subject == twin })
	return twin != "" && !hasFailed && !slices.Contains(t.Without, twin)
}

// explainTheRest looks into each symptom that no single value has caused. It needs several values
// together, or it is a matter of luck.
func (t *trial) explainTheRest(ctx context.Context) {
	for _, first := range slices.Backward(slices.Clone(t.sightings)) { // the last ones have the fewest values
		for _, s := range first.symptoms {
			if !t.explained[s.symptomKind] {
				t.explained[s.symptomKind] = true
				t.explain(ctx, first, s)
			}
		}
	}
}

func (t *trial) explain(ctx context.Context, first attemptResult, s *symptom) {
	innocent := slices.DeleteFunc(slices.Clone(first.candidates), func(c *candidateValue) bool {
		return t.outcomes[c.asked].Outcome == history.ValueViolated
	})
	if len(innocent) == 0 { // a further symptom of a value that has its finding
		return
	}
	var again attemptResult
	if t.mayGoOn(ctx) {
		again = t.try(ctx, innocent)
	}
	isOpen := !t.mayGoOn(ctx) && !again.shows(s.symptomKind)
	switch {
	case again.shows(s.symptomKind):
		smallest, minimal := t.shrink(ctx, again, s.symptomKind)
		t.accuse(smallest, smallest.ofKind(s.symptomKind), minimal)
	case len(innocent) < len(first.candidates): // likewise
	case isOpen && s.rule.timed && t.timesSeen(s.symptomKind, first.candidates) < 2:
		t.settle(first.candidates, history.ValueUntried, "there was no time to look into this: "+s.sentence)
	case !isOpen && s.rule.timed:
		t.keepUnconfirmed(first.candidates, first.logs, s)
	default:
		t.accuse(first, []*symptom{s}, false)
	}
}

// shrink leaves out ever smaller runs of values for as long as the symptom stays.
func (t *trial) shrink(ctx context.Context, shown attemptResult, kind symptomKind) (_ attemptResult, minimal bool) {
	for size := (len(shown.candidates) + 1) / 2; ; size = (size + 1) / 2 {
		for at := 0; at < len(shown.candidates) && size < len(shown.candidates); {
			if !t.mayGoOn(ctx) {
				return shown, false
			}
			end := min(at+size, len(shown.candidates))
			fewer := t.try(ctx, without(shown.candidates, shown.candidates[at:end]))
			if fewer.shows(kind) {
				shown = fewer
			} else {
				at = end
			}
		}
		if size <= 1 {
			return shown, true
		}
	}
}
