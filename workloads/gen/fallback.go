package gen

import (
	"strings"

	"soak/history"
	"soak/internal/kafka/operror"
)

// A server may advertise InitProducerId, and refuse it. Producers that only retried would then test
// nothing, so they fall back. franz-go's make way for pipelined ones, whose request has other
// values, and those make way for plain ones. Only the latter leaves idempotence untested, so only
// it is a gap. The checker responses reports a server that refuses only some producers.

// idTrial follows whether one kind of idempotent producer gets its ids.
type idTrial struct {
	works    bool // a write was acknowledged, so later refusals are for the checkers to judge
	refusals operror.Streaks
	refusal  string // the constant error after which the kind was given up
}

// see takes a completed write of the kind.
func (t *idTrial) see(op *history.Operation) {
	t.works = t.works || op.Outcome == history.OK
	refusal, isRefused := strings.CutSuffix(op.Error, operror.IDRefused)
	if t.works || t.refusal != "" || !isRefused {
		return
	}
	if t.refusals.Add(operror.Code(refusal), op.Invoke, op.Complete).IsConstant() {
		t.refusal = strings.TrimSpace(refusal)
	}
}

func (p *Produce) trialOf(producer, incarnation uint32) *idTrial {
	if Pipelined(producer, incarnation) {
		return &p.pipelinedIDs
	}
	return &p.libraryIDs
}

// fallBack replaces a producer of a kind that was given up by an incarnation of the next kind.
func (p *Produce) fallBack(id int) {
	who, number := &p.producers[id], uint32(id+1)
	noIDs := p.pipelinedIDs.refusal != ""
	for who.idempotent && (noIDs || p.trialOf(number, who.incarnation).refusal != "") {
		who.idempotent = !noIDs
		who.incarnation++
		clear(who.seq)
	}
}

// Notes says if franz-go's producers were given up.
func (p *Produce) Notes() []string {
	if p.libraryIDs.refusal == "" {
		return nil
	}
	return []string{"franz-go's producers were replaced: their InitProducerId kept getting " + p.libraryIDs.refusal}
}

// Gaps says if all idempotent producers were given up.
func (p *Produce) Gaps() []history.Gap {
	if p.pipelinedIDs.refusal == "" {
		return nil
	}
	return []history.Gap{{
		Name:   history.Idempotence,
		What:   "the producers wrote without idempotence: InitProducerId kept getting " + p.pipelinedIDs.refusal,
		Advice: "soak probe shows the request and the response",
	}}
}
