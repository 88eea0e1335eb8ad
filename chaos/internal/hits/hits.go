// Package hits words the evidence of faults of requests, so that chaos/requests and the simulator
// give the same.
package hits

import (
	"fmt"

	"soak/chaos"
	"soak/history"
)

// SoFar is the evidence of a fault in effect: "3 EndTxn requests held back".
func SoFar(s chaos.Spec, n int64) string {
	what, done := "request", "dropped"
	switch chaos.KindOf(s.Kind).Fate {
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
	return fmt.Sprintf("%d %s %s %s", n, s.Request, what, done)
}

// InAll is the evidence of a fault's end, with its count.
func InAll(s chaos.Spec, hit, answered int64) (what string, count int64) {
	what = "requests pass again; " + SoFar(s, hit) + " in all"
	if chaos.KindOf(s.Kind).Fate != history.FateLate {
		return what, hit
	}
	// Coverage asks for one answer: a request that no broker got was only dropped.
	return what + fmt.Sprintf(", and brokers answered %d of them", answered), answered
}
