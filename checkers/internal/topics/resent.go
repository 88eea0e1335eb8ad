package topics

import (
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
)

// resends reports whether a cluster may execute a topic operation twice. A Kafka broker forwards it
// to the controller, and sends it again after a disconnect or NOT_CONTROLLER. The client gets only
// the second answer, such as "exists already" for the topic that it has just created.
func resends(run *history.Run) bool { return judge.TraitsOf(run).MayResend }

// onlyIfResent reports a name whose answers no order explains, unless a request was sent twice.
func (c *linearizable) onlyIfResent(name string, ops []metaCall) {
	var during judge.Window
	for _, op := range answered(ops) {
		during = during.Span(judge.Window{From: op.call, To: op.ret})
	}
	v := judge.Violation{Kind: judge.KindNotLinearizable, Time: during.To, Facts: judge.Facts{Topic: name}, Sentence: "no order explains the answers on " + name}
	c.Suspect(judge.Anomaly{Violation: v}.Plead(judge.Grounds{Excuse: judge.ExcuseResent, Place: name, Window: during,
		Why: "one does if a broker sent a request to the controller twice, as Kafka does after a disconnect"}))
}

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
