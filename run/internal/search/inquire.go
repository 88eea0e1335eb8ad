package search

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"soak/internal/machine"
)

// inquiry repeats, shrinks and confirms one difference.
type inquiry struct {
	signature string
	first     sighting // as the search saw it
	best      sighting // with the shortest sequence so far
	seen      Finding  // counts its sequences and versions
	shrinker  shrinker
}

// with adds a sighting. A sequence without disruptions is cheaper to repeat than a shorter one.
func (q *inquiry) with(seen sighting, firstInSequence bool) *inquiry {
	if q == nil {
		q = &inquiry{signature: seen.signature(), first: seen}
	}
	if cmp.Or(len(seen.steps.plot())-len(q.first.steps.plot()), byHarm(seen.harm, q.first.harm), len(seen.steps)-len(q.first.steps)) < 0 {
		q.first = seen
	}
	q.best = q.first
	q.seen.count(seen.step.version, firstInSequence)
	return q
}

// trial is a sequence that may show an inquiry's difference.
type trial struct {
	of    *inquiry
	steps sequence
	shown *sighting
	also  []sighting // in the same response
}

// crashSignature is that of an inquiry into a crash, whose request is not known before its end.
const crashSignature = "crash"

// try plays trials on fresh objects. Those of one plot share their disruptions.
func (s *searcher) try(ctx context.Context, trials []*trial, at pace, until time.Time) error {
	known := maps.Clone(s.known)
	plots := map[string][]*trial{}
	for i, t := range trials {
		plot := t.steps.plot()
		if t.of.signature == crashSignature { // a crash ends all plays
			plot = fmt.Sprintf("%4d", i)
		}
		plots[plot], known[t.of.signature] = append(plots[plot], t), true
	}
	for _, plot := range slices.Sorted(maps.Keys(plots)) {
		if s.late(until) {
			break
		}
		var seconds []*play
		for _, t := range plots[plot] {
			p := s.newPlay(s.second, t.steps, at)
			p.sought, seconds = t.of.signature, append(seconds, p)
		}
		plays, err := s.play(ctx, seconds, at, known)
		if err != nil {
			return err
		}
		if crash := s.Server.Crashed(); crash != nil && plots[plot][0].of.signature != crashSignature {
			s.recordCrash(crash, nil)
		}
		for i, t := range plots[plot] {
			t.shown = plays[i].shows(t.of)
			t.also = slices.DeleteFunc(slices.Clone(plays[i].found), func(other sighting) bool {
				return t.shown == nil || t.shown.difference == nil || other.step != t.shown.step || other.harm == Harmless
			})
		}
	}
	return nil
}

// late is never true in virtual time, where a seed must repeat.
func (s *searcher) late(until time.Time) bool {
	return !s.Server.Virtual() && !until.IsZero() && time.Now().After(until)
}

func (p *play) shows(q *inquiry) *sighting {
	if crashed := p.stage.cluster.Crashed() != nil; crashed && q.signature == crashSignature {
		n := len(p.results)
		if n < len(p.steps) && p.steps[n].disruption != "" {
			n++
		}
		return &sighting{steps: p.steps[:n]}
	} else if crashed {
		return nil
	}
	for i, seen := range p.found {
		if q.first.difference != nil && (seen.harm == q.first.harm || seen.harm == Forgotten) && seen.signature() == q.signature {
			return &p.found[i]
		}
	}
	return nil
}

// shrinkUntil leaves the search most of its time, and the last findings theirs.
func (s *searcher) shrinkUntil() time.Time {
	allowed := cmp.Or(s.Shrink, time.Minute)
	if s.FailFast || s.Steps != nil {
		return s.began
	}
	if s.For == 0 {
		return time.Now().Add(allowed)
	}
	end := s.began.Add(s.For + allowed/2)
	if soon := time.Now().Add(max(allowed/3, s.For/8)); soon.Before(end) {
		return soon
	}
	return end
}

// inquire takes all inquiries through each stage together, so that they share waits and restarts.
func (s *searcher) inquire(ctx context.Context, open []*inquiry) (err error) {
	if len(open) == 0 {
		return nil
	}
	s.doing(fmt.Sprintf("repeating %s", open[0].signature))
	if open, err = s.repeat(ctx, open); err != nil || len(open) == 0 {
		return err
	}
	s.doing(fmt.Sprintf("shrinking %s", open[0].signature))
	if err := s.shrink(ctx, open); err != nil {
		return err
	}
	if open, err = s.confirm(ctx, open); err != nil {
		return err
	}
	// Shrinking may have found a race instead of the defect.
	var again []*inquiry
	for _, q := range open {
		if q.best.steps.size() < q.first.steps.size() {
			q.best, again = q.first, append(again, q)
		} else {
			s.fickle[q.signature]++
		}
	}
	again, err = s.confirm(ctx, again)
	for _, q := range again {
		s.fickle[q.signature]++
	}
	return err
}

// repeat returns the inquiries whose difference comes again. It tries the cheaper forms first.
func (s *searcher) repeat(ctx context.Context, open []*inquiry) (repeated []*inquiry, err error) {
	for _, calm := range []bool{true, false} {
		var trials []*trial
		for _, q := range open {
			steps := q.first.steps
			if calm {
				steps = steps.without(func(i int) bool { return steps[i].stopsOrStarts() })
			} else if steps.plot() == "" {
				continue
			}
			needless := func(i int) bool { return !steps[i].changes() && steps[i] != q.first.step }
			changes := steps.without(needless)
			if around := steps.aroundRestart(q.first.step); around != nil && q.first.harm != Forgotten {
				trials = append(trials, &trial{of: q, steps: around})
			}
			trials = append(trials, &trial{of: q, steps: s.essence(ctx, q, changes)}, &trial{of: q, steps: changes}, &trial{of: q, steps: steps})
		}
		if err := s.try(ctx, trials, repeating, time.Time{}); err != nil {
			return nil, err
		}
		for _, t := range trials {
			if t.shown != nil && slices.Contains(open, t.of) {
				if t.shown.harm != t.of.first.harm {
					t.of.first = *t.shown
				}
				t.of.best, repeated = *t.shown, append(repeated, t.of)
				open = slices.DeleteFunc(slices.Clone(open), func(q *inquiry) bool { return q == t.of })
			}
		}
	}
	for _, q := range open {
		s.fickle[q.signature]++
	}
	return repeated, nil
}

// aroundRestart has a read just before and just after the restart of all nodes, which shows whether
// the server contradicts itself. It is nil without such a read or restart.
func (q sequence) aroundRestart(read *step) sequence {
	i := slices.IndexFunc(q, func(s *step) bool { return s.disruption == killAll || s.disruption == restartAll })
	if i < 0 || read.changes() || read.mayWait() {
		return nil
	}
	return slices.Concat(q[:i], sequence{read, q[i], read})
}

// essence keeps only the steps that the second server needs for its response. Most differences
// need no others, and an embedded second server says so in no time.
func (s *searcher) essence(ctx context.Context, q *inquiry, steps sequence) sequence {
	want := q.first.want.show(q.first.difference)
	for i := len(steps) - 2; i >= 0 && s.Second.Virtual() && !s.FailFast && s.Steps == nil; i-- {
		if steps[i].disruption != "" || steps[i] == q.first.step {
			continue
		}
		p := s.newPlay(s.second, steps.without(func(j int) bool { return j == i }), shrinking)
		if s.second.perform(ctx, []*play{p}, func(string) {}) != nil {
			break
		}
		at := slices.Index(p.steps, q.first.step)
		if at >= 0 && len(p.results) == len(p.steps) && !p.results[at].void && p.results[at].show(q.first.difference) == want {
			steps = p.steps
		}
	}
	return steps
}

var repeating = pace{response: searching.response, lag: searching.lag, pause: 30 * time.Millisecond}

func (s *searcher) shrink(ctx context.Context, open []*inquiry) error {
	const together = 4 // more would each get too little of the time
	for until := s.shrinkUntil(); !s.FailFast && s.Steps == nil && !s.late(until); {
		var trials []*trial
		var active []*inquiry
		for _, q := range open {
			if len(active) == together {
				break
			}
			candidates := q.shrinker.candidates(q.best.steps)
			for _, steps := range candidates {
				trials = append(trials, &trial{of: q, steps: steps})
			}
			if len(candidates) > 0 {
				active = append(active, q)
			}
		}
		if len(active) == 0 {
			break
		}
		if err := s.try(ctx, trials, shrinking, until); err != nil {
			return err
		}
		for _, q := range active {
			own := slices.DeleteFunc(slices.Clone(trials), func(t *trial) bool { return t.of != q })
			if shorter := q.shrinker.learn(own); shorter != nil {
				q.best = *shorter
			}
		}
	}
	return nil
}

// watchPressure returns a function that reports whether real nodes have lacked CPU since this call.
func (s *searcher) watchPressure() (wasStarved func() bool) {
	const starvedPressure = 80 // percent, as in the checkers
	var pressure machine.Pressure
	began := time.Now()
	pressure.Percent(0)
	return func() bool { return !s.Server.Virtual() && pressure.Percent(time.Since(began)) >= starvedPressure }
}

// confirm records the differences that come twice more, with patience. The second server plays
// anew each time, so what varies there is no finding. It returns the other inquiries.
func (s *searcher) confirm(ctx context.Context, open []*inquiry) (failed []*inquiry, err error) {
	var trials []*trial
	for _, q := range open {
		s.doing(fmt.Sprintf("confirming %s", open[0].signature))
		trials = append(trials, &trial{of: q, steps: q.best.steps}, &trial{of: q, steps: q.best.steps})
	}
	wasStarved := s.watchPressure()
	if err := s.try(ctx, trials, confirming, time.Time{}); err != nil {
		s.report.Open += len(open)
		return nil, err
	}
	starved := wasStarved()
	for i, q := range open {
		a, b := trials[2*i].shown, trials[2*i+1].shown
		if a == nil || b == nil || show(a.difference.want) != show(b.difference.want) {
			failed = append(failed, q)
			continue
		}
		if s.covered[q.signature] != nil {
			continue
		}
		f := describe(*a, a.steps.sent(a.results))
		got, _, _ := a.codes()
		f.Seen, f.Versions, f.Starved = q.seen.Seen, q.seen.Versions, starved && (a.difference.got == silent || waited.has(got))
		s.known[q.signature], s.known[a.step.kind.name()+":"+got.String()], s.covered[q.signature] = true, true, f
		for _, other := range trials[2*i].also {
			signature := other.signature()
			twice := slices.ContainsFunc(trials[2*i+1].also, func(again sighting) bool { return again.signature() == signature })
			if twice && s.covered[signature] == nil && !strings.Contains(f.Sentence, strings.TrimPrefix(other.sentence(), f.Request+": ")) {
				s.known[signature], s.covered[signature] = true, f
				f.Sentence += "; " + strings.TrimPrefix(other.sentence(), f.Request+": ")
			}
		}
		s.record(f)
	}
	return failed, nil
}

// lookIntoCrash finds the sequence that has ended a node. A crash is a finding even without one.
func (s *searcher) lookIntoCrash(ctx context.Context, crash error, plays []*play) error {
	q := &inquiry{signature: crashSignature}
	plays = slices.DeleteFunc(slices.Clone(plays), func(p *play) bool { return !p.cut })
	// The one that has lost its response is the likeliest.
	slices.SortStableFunc(plays, func(a, b *play) int { return cmp.Compare(b.closings, a.closings) })
	s.doing("looking for the request that ends a node")
	for _, p := range plays {
		t := &trial{of: q, steps: p.steps}
		if err := s.try(ctx, []*trial{t}, shrinking, s.began.Add(s.For+cmp.Or(s.Shrink, time.Minute))); err != nil {
			s.recordCrash(crash, nil)
			return err
		}
		if t.shown != nil {
			q.best, crash = *t.shown, s.Server.Crashed()
			break
		}
	}
	if blamed := q.best.steps.blamed(); blamed != nil {
		for _, tag := range blamed.tags {
			s.tried.ended[tag] += 3
		}
		if f := s.findings[blamed.kind.name()+":crash"]; f != nil {
			f.count(blamed.version, true)
			return nil
		}
	}
	var err error
	if q.best.steps != nil {
		err = s.shrink(ctx, []*inquiry{q})
	}
	s.recordCrash(crash, q.best.steps)
	s.doing("")
	return err
}

// blamed is the last request of a sequence that ends in a crash; nil if it has none.
func (q sequence) blamed() *step {
	for _, s := range slices.Backward(q) {
		if s.kind != nil {
			return s
		}
	}
	return nil
}

func (s *searcher) recordCrash(crash error, steps sequence) {
	f := &Finding{Harm: Crash, Signature: crashSignature, Seen: 1, Steps: steps.lines(), Got: crash.Error(), Wanted: "the node goes on"}
	f.Sentence = "a node ended by itself, and no single sequence repeats that"
	if blamed := steps.blamed(); blamed != nil {
		f.Request, f.Versions, f.Signature = blamed.kind.name(), []int16{blamed.version}, blamed.kind.name()+":crash"
		f.Sentence = "a node ends by itself after " + f.Request
	}
	if old := s.findings[f.Signature]; old != nil {
		old.Seen++
		return
	}
	s.record(f)
}
