package search

import (
	"fmt"
	"slices"
	"strings"

	"soak/history/failure"
	"soak/internal/kafka/clientharm"
)

// This file says what the play of a test has shown, in terms that are the same in each try.

// tryOf also records each harmful difference as a finding of the search.
func (s *searcher) tryOf(c *testCase, p *play) failure.Try {
	try := failure.Try{Outcome: failure.Passes}
	if played := len(p.results); played < len(c.steps) {
		try.EndedAt = c.numbers[max(played-1, 0)]
	}
	if p.partedAfter > 0 {
		try.PartedAt = c.numbers[p.partedAfter-1]
	}
	if p.outOfTime {
		try.Outcome, try.Why = failure.Undecided, "the time of the sequences was over before its end"
	} else if len(p.results) == 0 {
		try.Outcome, try.Why = failure.Undecided, "the nodes ended before its first step"
	}
	for _, request := range c.lacking {
		try.Add(lackingSymptom(request))
	}
	for _, seen := range p.found {
		at := slices.Index(c.steps, seen.step)
		// The tests of topics judge their creation. Its old bugs must not fail all others.
		isOfSetup := at < c.setupSteps() && at+1 < len(p.results) && !c.testsCreation()
		if seen.mayVary() || (isOfSetup && !seen.parts) {
			continue
		}
		f := describe(seen, seen.steps.sent(seen.results))
		f.Facts = seen.facts(f)
		step := c.numbers[at]
		try.Add(failure.Symptom{
			Finding:  f.asFailure(seen.kindAsViolation()),
			Place:    fmt.Sprint(step, " ", f.Request, " ", f.Field, " ", strings.Join(seen.keys, " ")),
			Value:    show(seen.difference.got),
			Step:     step,
			Expected: f.Wanted,
		})
		s.recordOfTest(f, &seen)
	}
	if c.isSpared && try.Outcome != failure.Undecided && len(p.results) == len(c.steps) {
		c.addOldCrash(&try)
	}
	return try
}

// mayVary is true for a difference that a correct server may show, unless it ends the sequence or
// refuses a valid request. Kafka itself shows many of the others.
func (d *difference) mayVary() bool {
	got, want, isCode := d.codes()
	refusesValidRequest := isCode && got != 0 && want == 0 && !d.step.repeatsItem()
	return d.lawful && !d.parts && !refusesValidRequest
}

// kindAsViolation lets a known file approve a harmless difference by the name that it would have.
func (d *difference) kindAsViolation() Harm {
	if d.harm == Harmless {
		return d.kind()
	}
	return d.harm
}

// recordOfTest keeps the shortest steps that have shown a harmful difference.
func (s *searcher) recordOfTest(f *Finding, seen *sighting) {
	if f.Harm == Harmless {
		return
	}
	old := s.findings[f.Signature]
	if old == nil || len(f.Steps) < len(old.Steps) {
		f.Sent = seen.sentLines()
		s.record(f)
	}
	kept := s.findings[f.Signature]
	if old != nil {
		kept.Seen, kept.Versions = old.Seen, old.Versions
	}
	kept.count(seen.step.version, true)
}

// asFailure has the name that the checker sequences gives a finding of this kind.
func (f *Finding) asFailure(kind Harm) failure.Finding {
	const checker = "sequences"
	rank := f.Impact.Triage()
	switch {
	case f.Harm == Harmless:
		rank = failure.Harmless
	case f.Harm == StoppedServing:
		rank = failure.Stop
	case rank == failure.Harmless: // the profile asks for exact responses
		rank = failure.UnknownHarm
	}
	return failure.Finding{
		Name: failure.Name{ID: string(kind) + ":" + f.Signature}, Checker: checker, Kinds: []string{checker + "/" + string(kind)},
		Rank: rank, Sentence: strings.TrimSuffix(f.Sentence+"; "+f.Consequence, "; "), Facts: f.Facts,
		Damage: failure.Damage{Violations: 1},
	}
}

// lackingSymptom makes it a change if a build no longer offers a request or a config.
func lackingSymptom(request string) failure.Symptom {
	signature := strings.ReplaceAll(request, " ", "-") + ":not-offered"
	f := Finding{Harm: Harmless, Signature: signature, Sentence: request + " is not offered in a form that the test can send"}
	f.Facts = failure.Facts{Title: request + " is not offered", Request: request}
	return failure.Symptom{Finding: f.asFailure(Refused), Place: request, Value: "not offered"}
}

const clusterStopSignature = "cluster" + stopSuffix

// upsetSymptom describes a crash or a stop, and records it as a finding of the search. cause is the
// play that has caused it alone; nil if none has.
func (s *searcher) upsetSymptom(upset error, cause *play) failure.Symptom {
	reason, _, _ := strings.Cut(upset.Error(), "\n")
	f := &Finding{
		Harm: Crash, Signature: crashSignature, Seen: 1, Got: upset.Error(), Wanted: "the node goes on",
		Sentence: "a node ends by itself (" + reason + ")", Impact: clientharm.Crash, Facts: crashFacts(upset, nil),
	}
	if isStop(upset) {
		f.Harm, f.Impact = StoppedServing, clientharm.Hang
		f.Signature = clusterStopSignature
		f.Sentence, f.Facts = reason, failure.Facts{Title: "The cluster stops serving"}
	}
	if cause != nil {
		f.Steps = cause.steps[:len(cause.results)].lines()
	}
	if s.findings[f.Signature] == nil {
		s.record(f)
	}
	return failure.Symptom{Finding: f.asFailure(f.Harm), Place: string(f.Harm)}
}
