package checkers

import (
	"strings"

	"soak/history"
)

// appSentence is the verdict on an application that holds.
func appSentence(a *history.App, verdicts []Verdict) string {
	var held []string
	for _, v := range verdicts {
		if v.Outcome == Holds {
			held = append(held, v.Reason)
		}
	}
	return string(a.Promise) + ": " + strings.Join(held, "; ")
}
