package groups

import (
	"fmt"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
)

// attemptReach is how long after its effect an attempt may be recorded. Clients give up sooner.
const attemptReach = int64(10 * time.Minute)

const endsEarly = "operations may be missing at the end of the history"

// attemptsMissing reports whether the run may have ended with attempts still under way.
func attemptsMissing(s *judge.Shared) bool {
	return s.HistoryCut() || s.Run.Interrupted != "" || s.Run.HarnessError != ""
}

// unrecorded are grounds for an anomaly that an attempt may explain which was under way when the
// run was cut short.
func unrecorded(s *judge.Shared, at int64) []judge.Grounds {
	w := judge.Window{From: s.LastAnswer() - attemptReach}
	if !attemptsMissing(s) || at <= w.From {
		return nil
	}
	if len(s.Run.Phases) > 0 {
		w.From = max(w.From, s.Run.Phases[0].Start)
	}
	return []judge.Grounds{{Excuse: judge.ExcuseUnrecorded, Place: "the history", Window: w, Why: endsEarly}}
}

// memberName is the client of an operation, with its library.
func memberName(op *history.Operation) string {
	if op.Library == "" {
		return op.Client
	}
	return fmt.Sprintf("%s (%s)", op.Client, op.Library)
}
