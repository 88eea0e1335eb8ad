package checkers

import (
	"slices"

	"soak/history"
)

// resends reports whether a cluster may execute a topic operation twice. A Kafka broker forwards it
// to the controller, and sends it again after a disconnect or NOT_CONTROLLER. The client gets only
// the second answer, such as "exists already" for the topic that it has just created.
func resends(run *history.Run) bool { return traitsOf(run).mayResend }

// withLostAttempts adds an attempt without an answer to each answered change. It takes effect
// between call and answer. The search can always make it void, by placing it right after its twin.
func withLostAttempts(ops []metaCall) []metaCall {
	out := slices.Clone(ops)
	for _, c := range ops {
		if c.open || !c.writes() {
			continue
		}
		op, meta := *c.op, *c.op.Meta
		meta.TopicID = ""
		op.Meta, op.Outcome = &meta, history.Unknown
		out = append(out, metaCall{op: &op, call: c.call, ret: c.ret, open: true, lost: true})
	}
	return out
}

// refutable reports whether the answers on a name could contradict each other in a cluster that
// resends. There, a refused creation or deletion fits every state.
func refutable(ops []metaCall) bool {
	return len(answered(ops)) > 1 && slices.ContainsFunc(ops, func(c metaCall) bool { return !c.open && c.op.Meta.Code == codeNone })
}
