package checkers

import (
	"strings"

	"soak/checkers/internal/app"
	"soak/checkers/internal/judge"
	"soak/history"
)

// Ids of the checkers of an application.
const (
	AppNoLoss       = app.NoLossID
	AppNoDuplicates = app.NoDuplicatesID
	AppCoverage     = app.CoverageID
)

// Their kinds of violation.
const (
	KindAppLost     = judge.KindAppLost
	KindAppRepeated = judge.KindAppRepeated
)

// ExcuseFilter covers the records that an application may have dropped on purpose.
const ExcuseFilter Excuse = judge.ExcuseFilter

// AppFacts are in Facts.App of an application's violation: the Token of its first record, the Steps
// that led to it, its Reason, and the Remedy.
type AppFacts = judge.AppFacts

// AppStep is one of these steps: its Time and its Text.
type AppStep = judge.AppStep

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
