package topics

import (
	"slices"

	"github.com/anishathalye/porcupine"

	"soak/checkers/internal/judge"
	"soak/history"
)

// resends reports whether a cluster may execute a topic operation twice. A Kafka broker forwards it
// to the controller, and sends it again after a disconnect or NOT_CONTROLLER. The client gets only
// the second answer, such as "exists already" for the topic that it has just created.
func resends(run *history.Run) bool { return judge.TraitsOf(run).MayResend }

const sentTwice = "one does if a broker sent a request to the controller twice, as Kafka does after a disconnect"

// leniencies are what forwarding may have made of an operation. Each one adds to those before it,
// and makes the search longer.
var leniencies = []struct {
	excuse judge.Excuse
	why    string
	of     func(*nameEvidence, metaCall) []metaCall
}{
	{judge.ExcuseResent, sentTwice, (*nameEvidence).withLostAttempt},
	{judge.ExcuseStaleLookup, "one does if a controller that was not active looked the name up for a deletion", (*nameEvidence).withoutStaleLookup},
	{judge.ExcuseResent, sentTwice, (*nameEvidence).withSecondEffect},
}

// searchExcused searches again for a name whose answers no order explains, and reports the excuse
// that does. It also returns the calls of its last search.
func (c *linearizable) searchExcused(name string, ops []metaCall) (porcupine.CheckResult, []metaCall) {
	if c.evidence == nil {
		c.evidence = newForwarding(c.Shared)
	}
	evidence, calls := c.evidence.about(name, ops), ops
	for _, l := range leniencies {
		var next []metaCall
		for _, call := range calls {
			next = append(next, l.of(evidence, call)...)
		}
		if slices.Equal(next, calls) {
			continue
		}
		calls = next
		result := c.search(calls)
		if result == porcupine.Ok {
			c.onlyIf(ops, judge.Grounds{Excuse: l.excuse, Place: name, Why: l.why})
		}
		if result != porcupine.Illegal {
			return result, calls
		}
	}
	return porcupine.Illegal, calls
}

// onlyIf reports a name whose answers no order explains, except on these grounds.
func (c *linearizable) onlyIf(ops []metaCall, g judge.Grounds) {
	for _, op := range answered(ops) {
		g.Window = g.Span(judge.Window{From: op.call, To: op.ret})
	}
	v := judge.Violation{Kind: judge.KindNotLinearizable, Time: g.To, Facts: judge.Facts{Topic: g.Place}, Sentence: "no order explains the answers on " + g.Place}
	c.Suspect(judge.Anomaly{Violation: v}.Plead(g))
}

// withLostAttempt adds an attempt without an answer to an answered change. It takes effect between
// call and answer. The search can always make it void, by placing it right after its twin.
func (e *nameEvidence) withLostAttempt(c metaCall) []metaCall {
	if c.open || !c.writes() {
		return []metaCall{c}
	}
	during := judge.Window{From: c.call, To: c.ret}
	happened := e.facesUnknownFaults || e.disturbed(during)
	if spare, logged := e.spareChanges(c, e.seenIn(during)); logged {
		happened = spare > 0
	}
	if !happened {
		return []metaCall{c}
	}
	twin := unansweredTwin(c)
	twin.lost = true
	return []metaCall{c, twin}
}

// withSecondEffect lets a creation or deletion without an answer take effect twice. The missing
// answer is sign enough of a disconnect, unless the log lacks two such changes.
func (e *nameEvidence) withSecondEffect(c metaCall) []metaCall {
	if !c.open || c.lost || c.op.Meta.Kind == history.MetaWrite {
		return []metaCall{c}
	}
	if spare, logged := e.spareChanges(c, judge.Window{From: c.call, To: judge.Never}); logged && spare < 2 {
		return []metaCall{c}
	}
	return []metaCall{c, unansweredTwin(c)}
}

// withoutStaleLookup drops a deletion that got "unknown topic" around a disturbance. Kafka looks
// the name up without checking that the controller is active, or has loaded its log. The deletion
// then changes nothing, so the next creation still shows whether the topic was lost.
func (e *nameEvidence) withoutStaleLookup(c metaCall) []metaCall {
	m, during := c.op.Meta, judge.Window{From: c.call, To: c.ret}
	switch {
	case c.open && !c.lost, m.Kind != history.MetaDelete, !absent(m), !e.disturbed(during), !e.mayExist(during):
		return []metaCall{c}
	case !c.lost:
		return nil
	}
	// Its lost attempt has no twin any more after which it would be void.
	e.pairs++
	c.pair = 1 << (e.pairs % 64)
	veto := c
	veto.vetoes = true
	return []metaCall{c, veto}
}

func unansweredTwin(c metaCall) metaCall {
	op, meta := *c.op, *c.op.Meta
	meta.TopicID = ""
	op.Meta, op.Outcome = &meta, history.Unknown
	return metaCall{op: &op, call: c.call, ret: c.ret, open: true}
}

// refutable reports whether the answers on a name could contradict each other in a cluster that
// resends. There, a refused creation or deletion may fit every state.
func refutable(ops []metaCall) bool {
	return len(answered(ops)) > 1 && slices.ContainsFunc(ops, func(c metaCall) bool { return !c.open && c.op.Meta.Code == codeNone })
}
