package chaos

import (
	"fmt"

	"soak/history"
)

// HitsSoFar is the evidence of a request fault in effect: "3 EndTxn requests held back".
func HitsSoFar(s Spec, n int64) string {
	what, done := "request", "dropped"
	switch KindOf(s.Kind).Fate {
	case history.FateLate:
		done = "held back"
	case history.FateAnswerDropped:
		what = "answer"
	case history.FateDelayed:
		done = "delayed"
	case history.FateAnswerDelayed:
		what, done = "answer", "delayed"
	}
	if n != 1 {
		what += "s"
	}
	if s.Request == history.EachRequest {
		return fmt.Sprintf("%d %s %s", n, what, done)
	}
	return fmt.Sprintf("%d %s %s %s", n, s.Request, what, done)
}

// HitsInAll is the evidence of a request fault's end, with its count.
func HitsInAll(s Spec, hit, answered int64) (what string, count int64) {
	what = "requests pass again; " + HitsSoFar(s, hit) + " in all"
	if KindOf(s.Kind).Fate != history.FateLate {
		return what, hit
	}
	// Coverage asks for one answer: a request that no broker got was only dropped.
	return what + fmt.Sprintf(", and brokers answered %d of them", answered), answered
}
