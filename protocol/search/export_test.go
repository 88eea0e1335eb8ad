package search

import (
	"context"
	"testing"

	"soak/workloads/gen"
)

// Bench plays single sequences, without the search around them.
type Bench struct{ s *searcher }

func NewBench(t *testing.T, o Options) Bench {
	s := newSearcher(o)
	if err := s.meet(t.Context()); err != nil {
		t.Fatal(err)
	}
	return Bench{s}
}

// Draw returns a new sequence, and a function that plays it on the server under test. That gives
// the harm of each difference, by its signature.
func (b Bench) Draw(ctx context.Context, seed uint64, outage bool) (steps []string, replay func() map[string]Harm, err error) {
	var plot []disruption
	if outage {
		plot = []disruption{killOne, startOne}
	}
	second := b.s.drawnPlay(gen.NewRand(seed).Uint64(), plot, false)
	err = b.s.second.perform(ctx, []*play{second}, func(string) {})
	return second.steps.lines(), func() map[string]Harm {
		harms := map[string]Harm{}
		p := b.s.newPlay(b.s.server, second.steps, searching)
		p.expected = second.results
		if err := b.s.server.perform(ctx, []*play{p}, func(string) {}); err != nil {
			harms[err.Error()] = Unanswered
		}
		for _, seen := range p.found {
			harms[seen.signature()] = seen.harm
		}
		return harms
	}, err
}

// Excuses are the reasons of the table of lawful differences. Those that need a fault are true.
func Excuses() map[string]bool {
	all := map[string]bool{}
	for _, r := range lawful {
		all[r.why] = r.after != nil
	}
	return all
}

// Reprint reads steps, and writes them again.
func Reprint(lines []string) ([]string, error) {
	q, err := parseSequence(lines)
	return q.lines(), err
}

// Examine treats a sequence as if the search had drawn it, but plays past its differences.
func (b Bench) Examine(ctx context.Context, lines []string) (*Report, error) {
	steps, err := parseSequence(lines)
	if err != nil {
		return nil, err
	}
	second := b.s.newPlay(b.s.second, steps, searching)
	second.goesOn = true
	plays, err := b.s.play(ctx, []*play{second}, searching, b.s.known)
	if err == nil {
		err = b.s.examine(ctx, plays)
	}
	return b.s.finish(), err
}

// SearchConsumerGroups ends when it has the finding with a signature. Each fourth sequence has a
// restart.
func (b Bench) SearchConsumerGroups(ctx context.Context, signature string, sequences int) (*Report, error) {
	for i := 0; i < sequences && b.s.findings[signature] == nil; i++ {
		var plot []disruption
		if i%4 == 3 {
			plot = []disruption{killAll}
		}
		drawn := b.s.drawnRuledPlay(b.s.seeds.Uint64(), ofConsumerGroups, plot, true)
		plays, err := b.s.play(ctx, []*play{drawn}, searching, b.s.known)
		if err == nil {
			err = b.s.examine(ctx, plays)
		}
		if err != nil {
			return nil, err
		}
	}
	return b.s.finish(), nil
}

// Refusals plays steps on the second server, as they are written or fitted. It returns the error
// code of each change, and 0 for a read.
func (b Bench) Refusals(t *testing.T, lines []string, isFitted bool) []int16 {
	t.Helper()
	steps, err := parseSequence(lines)
	if err != nil {
		t.Fatal(err)
	}
	if isFitted {
		steps = b.s.fitTest("", steps).steps
	}
	p := b.s.newPlay(b.s.second, steps, searching)
	if err := b.s.playOnSecond(t.Context(), []*play{p}); err != nil || len(steps) != len(lines) {
		t.Fatalf("%d of %d steps can be sent: %v", len(steps), len(lines), err)
	}
	var codes []int16
	for i, r := range p.results {
		if !steps[i].changes() {
			r.view = nil
		}
		codes = append(codes, int16(r.view.refusal()))
	}
	return codes
}
