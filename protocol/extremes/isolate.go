package extremes

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// isolate finds one value of a failed attempt, by bisection. The values that it has not settled on
// its way come again later, so one failure does not hide another.
func (t *trial) isolate(ctx context.Context, failed attemptResult) {
	if len(failed.candidates) == 1 {
		t.judgeAlone(ctx, failed)
		return
	}
	named, explainAll := failed.namedSuspects()
	if explainAll {
		t.isolateNamed(ctx, failed, named)
		return
	}
	// Each probe also has the values that have passed so far, so it finds one of a harmful pair too.
	var passed []*candidateValue
	failedAgain := false
	suspects, guess := failed.candidates, failed.likeliest()
	if len(named) > 0 && len(named) < len(suspects) {
		guess = named
	}
	for len(suspects) > 1 && t.mayGoOn(ctx) {
		half := suspects[:len(suspects)/2]
		if guess != nil {
			half, guess = guess, nil
		}
		rest := without(suspects, half)
		probed := slices.Concat(passed, half)
		plan := attemptPlan{last: failed.failedAt, hasty: true}
		if len(probed) == 1 || t.needsWholeAttempts {
			plan = wholeAttempt
		}
		result := t.tryAs(ctx, probed, plan)
		switch {
		case result.settles(plan):
			suspects, passed = rest, nil
		case result.isClean():
			suspects, passed = rest, result.candidates
		case len(probed) == 1:
			t.pending = append(t.pending, rest...)
			t.judgeAlone(ctx, result)
			return
		default:
			t.pending = append(t.pending, rest...)
			suspects = without(result.candidates, passed)
			passed = without(result.candidates, suspects)
			failedAgain = failedAgain || result.failsLike(failed)
		}
	}
	t.pending = append(t.pending, passed...)
	if len(suspects) == 0 || !t.mayGoOn(ctx) {
		return
	}
	alone := t.try(ctx, suspects)
	if alone.isClean() && !failedAgain {
		t.needsWholeAttempts = true
	}
	t.judgeAlone(ctx, alone)
}

// likeliest are the few values whose names share the most words with what went wrong, such as
// "timestamp" with INVALID_TIMESTAMP, or whose text it quotes. It is nil if none stand out.
func (r *attemptResult) likeliest() []*candidateValue {
	const shortestWord, few = 5, 4
	const quoteScore = 10 // more than all words of a name
	evidence := fmt.Sprint(r.unserved)
	for _, s := range r.symptoms {
		evidence += " " + s.sentence
	}
	evidence = strings.ToLower(evidence)
	var best []*candidateValue
	bestScore := 1
	for _, c := range r.candidates {
		score := 0
		if strings.Contains(evidence, strings.ToLower(`"`+c.asked.Text+`"`)) {
			score = quoteScore
		}
		for word := range strings.SplitSeq(c.asked.Key, ".") {
			if len(word) >= shortestWord && strings.Contains(evidence, strings.TrimSuffix(word, "s")) {
				score++
			}
		}
		if score > bestScore {
			best, bestScore = nil, score
		}
		if score == bestScore {
			best = append(best, c)
		}
	}
	if len(best) > min(few, len(r.candidates)/2) {
		return nil
	}
	return best
}

// namedSuspects are the values whose own topics or groups have shown symptoms. explainAll is false
// if there is also a failure that may come from any value.
func (r *attemptResult) namedSuspects() (suspects []*candidateValue, explainAll bool) {
	explainAll = r.unserved == nil && !r.cut
	for _, s := range r.symptoms {
		isSuspect := func(c *candidateValue) bool { return s.suspect != nil && c.values[0] == *s.suspect }
		at := slices.IndexFunc(r.candidates, isSuspect)
		if at < 0 {
			explainAll = false
		} else if !slices.Contains(suspects, r.candidates[at]) {
			suspects = append(suspects, r.candidates[at])
		}
	}
	return suspects, explainAll
}

func (t *trial) isolateNamed(ctx context.Context, failed attemptResult, suspects []*candidateValue) {
	t.settleAsHeld(without(failed.candidates, suspects), failed.failures)
	for _, suspect := range suspects {
		if t.mayGoOn(ctx) {
			t.judgeAlone(ctx, t.try(ctx, []*candidateValue{suspect}))
		}
	}
}
