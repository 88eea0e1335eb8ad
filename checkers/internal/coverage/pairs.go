package coverage

import (
	"maps"
	"slices"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/history"
)

// pairs collects which states and requests have met which ordinary events. No run must reach any,
// but a hunt prefers the runs that reach new ones.
type pairs struct {
	reported map[history.Pair]bool // by workloads
	resent   []judge.Window        // of idempotent writes that were acknowledged only after a retry
}

func (p *pairs) add(op *history.Operation) {
	if op.Outcome != history.OK {
		return
	}
	if op.Produce != nil && op.Produce.Idempotent && op.Produce.Retried {
		p.resent = append(p.resent, judge.Window{From: op.Invoke, To: op.Complete})
	}
	if pair, is := op.Payload().(*history.Pair); is {
		if p.reported == nil {
			p.reported = map[history.Pair]bool{}
		}
		p.reported[history.Pair{Subject: pair.Subject, Event: pair.Event}] = true
	}
}

// reached lists them in words, in alphabetical order.
func (p *pairs) reached(faults []*history.Fault) (names []string) {
	all := slices.Collect(maps.Keys(p.reported))
	for _, f := range faults {
		for _, e := range f.Evidence {
			for _, request := range e.Requests {
				all = append(all, history.Pair{Subject: request, Event: f.Kind})
			}
		}
		waited := func(w judge.Window) bool { return w.From <= f.Effective && f.Asked <= w.To }
		if f.Proven() && chaos.KindOf(f.Kind).Away() && slices.ContainsFunc(p.resent, waited) {
			all = append(all, history.Pair{Subject: history.WaitingWrite, Event: f.Kind})
		}
	}
	for _, pair := range all {
		names = append(names, pair.String())
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// countPairs adds the pairs to a verdict, with a row for their number.
func (c *coverage) countPairs(v *judge.Verdict) {
	if v.Pairs = c.pairs.reached(c.Faults()); len(v.Pairs) > 0 {
		v.Measures = append(v.Measures, judge.Measure{Name: "pairs of state and event", Seen: int64(len(v.Pairs))})
	}
}
