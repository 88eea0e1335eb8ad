package search

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"soak/internal/kafka/clientharm"
)

// crashSignature is that of an inquiry into a crash, whose request is not known before its end.
const crashSignature = "crash"

// lookIntoCrash finds the sequence that has ended a node. A crash is a finding even without one.
func (s *searcher) lookIntoCrash(ctx context.Context, crash error, plays []*play) error {
	q := &inquiry{signature: crashSignature}
	plays = slices.DeleteFunc(slices.Clone(plays), func(p *play) bool { return !p.cut })
	if f := s.crashWith(crash); f != nil && f.Steps != nil { // each further search for its request would cost restarts
		f.Seen++
		for _, p := range plays {
			s.avoidLastRequest(p.steps[:len(p.results)], 1)
		}
		return nil
	}
	// The one that has lost its response is the likeliest.
	slices.SortStableFunc(plays, func(a, b *play) int { return cmp.Compare(b.closings, a.closings) })
	s.doing("looking for the request that ends a node")
	for _, p := range plays {
		t := &trial{of: q, steps: p.steps}
		if err := s.try(ctx, []*trial{t}, shrinking, s.lastConfirmation()); err != nil {
			s.recordCrash(crash, nil)
			return err
		}
		if t.shown != nil {
			q.best, crash = *t.shown, s.Server.Crashed()
			break
		}
	}
	s.avoidLastRequest(q.best.steps, 3)
	if blamed := q.best.steps.blamed(); blamed != nil {
		if f := s.findings[blamed.kind.name()+":crash"]; f != nil {
			f.count(blamed.version, true)
			return nil
		}
	}
	var err error
	if q.best.steps != nil {
		err = s.shrink(ctx, []*inquiry{q})
	}
	s.recordCrash(crash, q)
	s.doing("")
	return err
}

// crashWith is the finding of an earlier crash that has left the same message and stack frame; nil
// if there is none.
func (s *searcher) crashWith(crash error) *Finding {
	for _, signature := range slices.Sorted(maps.Keys(s.findings)) {
		if f := s.findings[signature]; f.Harm == Crash && f.Got == crash.Error() && strings.Contains(f.Got, ", in ") {
			return f
		}
	}
	return nil
}

// avoidLastRequest makes the generator draw its choices less often.
func (s *searcher) avoidLastRequest(steps sequence, weight int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if blamed := steps.blamed(); blamed != nil {
		for _, tag := range blamed.tags {
			s.tried.ended[tag] += weight
		}
	}
}

// blamed is the last request of a sequence that ends in a crash; nil if it has none.
func (q sequence) blamed() *step {
	for _, s := range slices.Backward(q) {
		if s.kind != nil {
			return s
		}
	}
	return nil
}

// recordCrash takes the inquiry that has found the steps, or nil.
func (s *searcher) recordCrash(crash error, q *inquiry) {
	f := &Finding{
		Harm: Crash, Signature: crashSignature, Seen: 1, Got: crash.Error(), Wanted: "the node goes on",
		Sentence: "a node ended by itself, and no single sequence repeats that",
		Impact:   clientharm.Crash, Consequence: clientharm.OfCrash().Sentence, Facts: crashFacts(crash, nil),
	}
	if s.Steps != nil {
		f.Sentence = "a node ends by itself during the given steps"
	}
	if q != nil && q.best.steps.blamed() != nil {
		blamed := q.best.steps.blamed()
		f.Request, f.Versions, f.Signature = blamed.kind.name(), []int16{blamed.version}, blamed.kind.name()+":crash"
		f.Sentence = "a node ends by itself after " + f.Request
		f.Steps, f.Facts = q.best.steps.lines(), crashFacts(crash, &q.best)
		s.addEvidence(f, &q.best, q)
	}
	// A node may take a few requests to die, so a finding's steps may blame another one each time.
	if strings.HasSuffix(s.Finding, crashSignature) {
		f.Signature = s.Finding
	}
	old := s.findings[f.Signature]
	if twin := s.crashWith(crash); twin != nil && f.Steps == nil {
		old = twin
	}
	if old != nil {
		old.Seen++
		return
	}
	reason, _, _ := strings.Cut(f.Got, "\n")
	f.Sentence += " (" + reason + ")"
	s.record(f)
}
