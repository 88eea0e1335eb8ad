package report

import (
	"bytes"
	"cmp"
	"slices"

	"soak/chaos"
	"soak/checkers"
	"soak/history"
	"soak/history/traffic"
	"soak/internal/kafka/state"
	"soak/results/internal/lineage"
	"soak/results/narrate"
)

// Bounds of what tells how a violation came about.
const (
	maxLinks     = 12
	maxForerun   = 3
	forerunTried = 50 // violations of each checker
)

// lineageOf begins the lineage of a violation.
func (c *collected) lineageOf(v *checkers.Violation) *lineage.Lineage {
	var events []*history.Event
	var ops []*history.Operation
	for _, line := range v.Evidence {
		if e, op := evidence(line); e != nil {
			events = append(events, e)
		} else if op != nil {
			ops = append(ops, op)
		}
	}
	return lineage.Of(v, events, ops, c.faults)
}

// suspect gives the lineages what they need before the events: the steps that the simulator has
// doubted, which widen what they follow.
func (c *collected) suspect() {
	if len(c.stories) == 0 || c.Run.SimHash == 0 {
		return
	}
	var doubted []*history.Event
	_, _ = history.ReadLines(c.Dir, history.EventsFile, func(line []byte) error { // errors are noted when it is read again
		if bytes.HasPrefix(line, []byte(`{"event":"step_seen"`)) && bytes.Contains(line, []byte(`,"but":`)) {
			if e, known, _ := history.ParseEvent(line); known && e.Body != nil {
				doubted = append(doubted, &e)
			}
		}
		return nil
	})
	for _, s := range c.stories {
		s.lineage.Suspect(doubted)
	}
}

// followTraffic gives the clients' requests to the lineages that want them. It also reads the
// simulated clocks, if a fault has changed one.
func (c *collected) followTraffic() {
	stories := slices.DeleteFunc(slices.Clone(c.stories), func(s *story) bool { return !s.lineage.WantsExchanges() })
	shifted := c.Run.SimHash != 0 && slices.ContainsFunc(c.faults, func(f history.Fault) bool { return chaos.Does(f.Kind, chaos.Shifting) })
	if len(stories) == 0 && !shifted {
		return
	}
	clocks := state.Clocks{}
	_, _ = traffic.Read(c.Dir, func(r *traffic.Record) { // damage is the matter of the checker that reads it
		if r.Clock != nil && shifted {
			clocks.Add(r.Clock)
		}
		for _, s := range stories {
			if r.Exchange != nil {
				s.lineage.Exchange(r.Exchange)
			}
		}
	})
	c.states.reader.Clocks = clocks
	for _, s := range c.stories {
		s.lineage.UseClocks(clocks)
	}
}

func linkStep(l lineage.Link) step {
	at := placeOf(l.Event)
	return step{at: l.At, event: l.Event, from: at, to: at, rank: traced, failed: l.Doubted, Text: l.Text, Evidence: l.Evidence, Doubted: l.Doubted}
}

// placeOf is the node on which a link is drawn. A committed entry is of the whole cluster.
func placeOf(e *history.Event) int32 {
	if e == nil {
		return nowhere
	}
	switch b := e.Body.(type) {
	case *history.StepSeen:
		return cmp.Or(b.Of, nowhere)
	case *history.Apply:
		return nowhere
	}
	return cmp.Or(e.Node, nowhere)
}

// forerunners are what other checkers found no later in the same partition, group or transaction:
// the first of each. The failure's very first violation is always one: all others may follow from
// it. Violations of other failures are none.
func (s *story) forerunners() []finding {
	var out []finding
	var first *finding
	for _, v := range s.c.broken() {
		var own []*checkers.Violation
		for i := range v.Violations {
			if x := &v.Violations[i]; s.cause.failure == nil || s.cause.failure.Has(v.Checker, x) {
				own = append(own, x)
			}
		}
		if len(own) == 0 {
			continue
		}
		earliest := finding{v.Checker, slices.MinFunc(own, narrate.ByTime)}
		if first == nil || narrate.ByTime(earliest.V, first.V) < 0 {
			first = &earliest
		}
		if v.Checker == s.Checker {
			continue
		}
		var related *checkers.Violation
		for _, x := range own[:min(len(own), forerunTried)] {
			if x.Time != 0 && narrate.ByTime(x, cmp.Or(related, s.V)) <= 0 && s.lineage.Shares(s.c.lineageOf(x)) {
				related = x
			}
		}
		if related != nil {
			out = append(out, finding{v.Checker, related})
		}
	}
	if first != nil && first.Checker != s.Checker && narrate.ByTime(first.V, s.V) < 0 &&
		!slices.ContainsFunc(out, func(f finding) bool { return f.Checker == first.Checker }) {
		out = append(out, *first)
	}
	slices.SortStableFunc(out, func(a, b finding) int { return narrate.ByTime(a.V, b.V) })
	return out[:min(len(out), maxForerun)]
}

// The methods below make collected a lineage.Timeline.

func (c *collected) HasAuditEvents() bool { return !c.Run.Outside() }

// shutOff are the states in which a node may know less than the others, by class.
var shutOff = map[string]string{"down": "down", "paused": "paused", "cut": "cut off"}

func (c *collected) ShutOff(node int32, at int64) string { return shutOff[c.stateAt(node, at)] }

func (c *collected) NewestRaftLeader(except int32, by int64) (int32, uint64, int64) {
	var leader int32
	var newest since[uint64]
	for _, node := range c.Nodes {
		for _, term := range c.states.leads[node] {
			if node != except && term.began <= by && term.state > newest.state {
				leader, newest = node, term
			}
		}
	}
	return leader, newest.state, newest.began
}
