package watch

import (
	"soak/chaos/runloop"
	"soak/checkers"
	"soak/cmd/soak/internal/show"
	"soak/history"
)

// tellFinding says at once what the search has found. A harmless difference is only counted.
func (w *Watch) tellFinding(f *history.SearchFinding) {
	w.json("finding", map[string]any{"harm": f.Harm, "signature": f.Signature, "sentence": f.Sentence, "violation": f.Violates()})
	switch {
	case f.Violates():
		w.found++
		w.json("violation", map[string]any{"checker": checkers.Sequences, "kind": f.Harm, "sentence": f.Sentence, "nodes": nil, "time": 0})
		w.printLine(w.clock() + "  " + w.c.Style.Violation(checkers.Sequences) + ": " + w.c.Style.Text(f.Harm+": "+f.Sentence))
	case f.Change:
		w.print(w.clock() + "  differs: " + f.Sentence)
	case f.Unconfirmed:
		w.print(w.clock() + "  unsure, as it is not confirmed: " + f.Sentence)
	case !f.Harmless():
		w.print(w.clock() + "  unsure, as the machine is busy: " + f.Sentence)
	}
}

func (w *Watch) searchJSON(s runloop.Status) {
	x := s.Search
	w.noLead = false // a search has no leader to wait for
	w.json("search", map[string]any{
		"sequences": x.Sequences, "requests": x.Requests, "harmful": x.Harmful, "harmless": x.Harmless, "doing": x.Doing, "left_seconds": s.Left.Seconds(),
	})
}

// searchLine says how far the search has come.
func searchLine(s runloop.Status) string {
	x, parts := s.Search, []string{s.Phase}
	if x.Requests > 0 {
		parts = append(parts, show.Plural(int64(x.Sequences), "sequence"), show.Plural(int64(x.Requests), "request"),
			show.Plural(int64(x.Harmful), "finding")+", "+show.Count(int64(x.Harmless))+" harmless")
	}
	if x.Doing != "" {
		parts = append(parts, x.Doing)
	}
	return lineOf(parts, s, 0)
}
