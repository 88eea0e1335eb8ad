package words

import (
	"cmp"

	"soak/history"
)

// Operation says what was asked and what came of it.
func Operation(op *history.Operation) (asked, answered string) {
	answered = "ok"
	if p := op.Payload(); p != nil {
		asked, answered = p.Describe(op)
	}
	if op.Library != "" {
		asked += ", with " + string(op.Library)
	}
	switch op.Outcome {
	case history.Failed:
		answered = "failed: " + cmp.Or(op.Error, "no reason given")
	case history.Unknown:
		answered = "outcome unknown: " + cmp.Or(op.Error, "no answer")
	}
	if op.Throttle > 0 {
		answered += "; throttled for " + Length(op.Throttle)
	}
	return asked, answered
}
