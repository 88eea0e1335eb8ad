package words

import (
	"cmp"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"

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
		answered = "outcome unknown: " + cmp.Or(op.Error, "no response")
	}
	if wire := Wire(op); wire != "" {
		answered += " (on the wire: " + wire + ")"
	}
	if op.Throttle > 0 {
		answered += "; throttled for " + Length(op.Throttle)
	}
	return asked, answered
}

// Wire says how a write's batch was sent and answered; "" if that is not recorded.
func Wire(op *history.Operation) string {
	if op.Produce == nil || op.Produce.Wire == nil {
		return ""
	}
	w := op.Produce.Wire
	text := fmt.Sprintf("producer id %d, epoch %d, sequence %d", w.Producer.ID, w.Producer.Epoch, w.Sequence)
	if op.Produce.Retried {
		text += ", sent more than once"
	}
	if w.Code == 0 {
		return text
	}
	name := "error"
	if e := kerr.TypedErrorForCode(w.Code); e.Code == w.Code {
		name = e.Message
	}
	if text += fmt.Sprintf(" → %s (%d)", name, w.Code); op.Outcome == history.OK {
		text += ", which the client takes for success"
	}
	return text
}
