package search

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"soak/internal/kafka/clientharm"
)

// inquiry repeats, shrinks and confirms one difference.
type inquiry struct {
	signature string
	first     sighting // as the search saw it
	best      sighting // with the shortest sequence so far
	seen      Finding  // counts its sequences and versions
	shrinker  shrinker
	finding   *Finding // once it is confirmed
}

// is reports whether a difference is the inquiry's, with as bad a consequence.
func (q *inquiry) is(d *difference) bool {
	if q.first.difference == nil || d.harm == Harmless {
		return false
	}
	return d.signature() == q.signature && d.rank() <= q.first.rank()
}

func (q *inquiry) harmsData() bool { return q.first.consequence.Harm == clientharm.Data }

// with adds a sighting. A sequence without disruptions is cheaper to repeat than a shorter one.
func (q *inquiry) with(seen sighting, firstInSequence bool) *inquiry {
	if q == nil {
		q = &inquiry{signature: seen.signature(), first: seen}
	}
	order := cmp.Or(seen.rank()-q.first.rank(), len(seen.steps.plot())-len(q.first.steps.plot()), byHarm(seen.harm, q.first.harm), len(seen.steps)-len(q.first.steps))
	better := order < 0
	if seen.moved != q.first.moved { // one that was really seen goes before a guess
		better = q.first.moved
	}
	if seen.breach != nil && seen.steps.isRuled() != q.first.steps.isRuled() { // only rules can show it again
		better = seen.steps.isRuled()
	}
	if better {
		q.first = seen
	}
	q.best = q.first
	q.seen.count(seen.step.version, firstInSequence)
	return q
}

// trial is a sequence that may show an inquiry's difference.
type trial struct {
	of      *inquiry
	steps   sequence
	inTime  bool // it was played before the time ran out
	upset   bool // another defect has ended it early
	spoiled bool // as in play
	shown   *sighting
	also    []sighting // in the same response
}

// try plays trials on fresh objects. It gives one that another defect has upset further chances,
// each among fewer others: a young server may fail when many create topics at once.
func (s *searcher) try(ctx context.Context, trials []*trial, at pace, until time.Time) error {
	for range mostTries {
		if err := s.tryOnce(ctx, trials, at, until); err != nil {
			return err
		}
		trials = slices.DeleteFunc(slices.Clone(trials), func(t *trial) bool { return !t.deservesChance() })
	}
	return nil
}

func (t *trial) deservesChance() bool { return t.spoiled || t.upset && t.steps.plot() == "" }

// tryOnce lets the trials of one plot share their disruptions.
func (s *searcher) tryOnce(ctx context.Context, trials []*trial, at pace, until time.Time) error {
	plots := map[string][]*trial{}
	for i, t := range trials {
		plot := t.steps.plot()
		if t.of.signature == crashSignature { // a crash ends all plays
			plot = fmt.Sprintf("%4d", i)
		}
		plots[plot] = append(plots[plot], t)
	}
	for _, plot := range slices.Sorted(maps.Keys(plots)) {
		if s.late(until) {
			break
		}
		var seconds []*play
		for _, t := range plots[plot] {
			p := s.newPlay(s.second, t.steps, at)
			p.sought = t.of
			if !s.Server.Virtual() && !until.IsZero() {
				p.notAfter, p.endBy = until, until.Add(at.lag)
			}
			seconds = append(seconds, p)
		}
		plays, err := s.play(ctx, seconds, at, s.known)
		if err != nil {
			return err
		}
		if crash := s.Server.Crashed(); crash != nil && plots[plot][0].of.signature != crashSignature && !s.stream.hasMetCrash() {
			s.recordCrash(crash, nil)
		}
		for i, t := range plots[plot] {
			cutShort := len(plays[i].results) == 0 || plays[i].outOfTime || seconds[i].outOfTime
			t.shown = plays[i].shows(t.of)
			s.suspectEarlyResponse(plays[i], t.of)
			t.spoiled = plays[i].spoiled && t.shown == nil
			t.inTime = !t.spoiled && (!cutShort || !s.late(until))
			t.upset = t.shown == nil && slices.ContainsFunc(plays[i].found, func(other sighting) bool {
				return other.parts && other.kind() == Refused && !other.lawful
			})
			t.also = slices.DeleteFunc(slices.Clone(plays[i].found), func(other sighting) bool {
				noDifference := t.shown == nil || t.shown.difference == nil
				return noDifference || other.step != t.shown.step || other.lawful
			})
		}
	}
	return nil
}

// suspectEarlyResponse gives an inquiry to a response that should have waited. A drawn play is too
// hasty to see that of a slow server, and blames the response's fields instead.
func (s *searcher) suspectEarlyResponse(trial *play, of *inquiry) {
	for _, seen := range trial.found {
		signature := seen.signature()
		isEarly := seen.field() == earlyField && seen.harm != Harmless
		isNew := signature != of.signature && !s.known.has(seen.difference)
		if isEarly && isNew && s.deservesTry(seen) {
			s.suspects[signature] = s.suspects[signature].with(seen, true)
		}
	}
}

// late is never true in virtual time, where a seed must repeat.
func (s *searcher) late(until time.Time) bool {
	return !s.Server.Virtual() && !until.IsZero() && time.Now().After(until)
}

func (p *play) shows(q *inquiry) *sighting {
	if crashed := p.stage.cluster.Cluster.Crashed() != nil; crashed && q.signature == crashSignature {
		n := len(p.results)
		if n < len(p.steps) && p.steps[n].disruption != "" {
			n++
		}
		return &sighting{play: p, steps: p.steps[:n], results: p.results}
	} else if crashed {
		return nil
	}
	for i, seen := range p.found {
		if q.is(seen.difference) && (seen.harm == q.first.harm || seen.harm == Forgotten) {
			return &p.found[i]
		}
	}
	return nil
}

// How long after its time a search goes on with what it has seen.
const (
	shrinkingGrace  = 15 * time.Second
	confirmingGrace = 30 * time.Second
	dataGrace       = time.Minute // beyond that
)

// mayShrink is false where the first form of a finding must do.
func (s *searcher) mayShrink() bool { return !s.FailFast && (s.Steps == nil || s.Shrink > 0) }

// shrinkUntil leaves the search most of its time, and the last findings theirs.
func (s *searcher) shrinkUntil() time.Time {
	const least = 20 * time.Second
	switch {
	case s.Steps != nil:
		return s.began.Add(s.Shrink)
	case s.For == 0:
		return time.Now().Add(time.Minute)
	}
	end, soon := s.began.Add(s.For+shrinkingGrace), time.Now().Add(max(least, s.For/8))
	if soon.Before(end) {
		return soon
	}
	return end
}

// confirmUntil is zero while the verdict depends on the inquiries: it is worth any wait. Harm to
// data is worth a longer one.
func (s *searcher) confirmUntil(open []*inquiry) time.Time {
	if len(s.findings) == 0 || s.For == 0 {
		return time.Time{}
	}
	until := s.began.Add(s.For + cmp.Or(s.Confirm, confirmingGrace))
	if slices.ContainsFunc(open, (*inquiry).harmsData) {
		return until.Add(dataGrace)
	}
	return until
}

// lastConfirmation is zero for a search without a limit of time.
func (s *searcher) lastConfirmation() time.Time {
	if s.For == 0 {
		return time.Time{}
	}
	return s.began.Add(s.For + confirmingGrace)
}

// inquire begins with the differences that repeat without a disruption, so that they wait for no
// restart.
func (s *searcher) inquire(ctx context.Context, open []*inquiry) error {
	until := s.confirmUntil(open)
	for _, calm := range []bool{true, false} {
		repeated, err := s.repeat(ctx, open, calm, until)
		if err != nil {
			return err
		}
		if err := s.establish(ctx, repeated); err != nil {
			return err
		}
		open = slices.DeleteFunc(slices.Clone(open), func(q *inquiry) bool { return slices.Contains(repeated, q) })
	}
	for _, q := range open {
		if s.late(until) {
			s.giveUp(q)
		} else {
			s.missesOf(q.first)[q.signature]++
		}
	}
	return nil
}

// establish shrinks and confirms inquiries together, so that they share waits and restarts.
func (s *searcher) establish(ctx context.Context, open []*inquiry) (err error) {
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
			q.best, q.shrinker = q.first, shrinker{gaveUp: true}
			again = append(again, q)
		} else {
			s.countUnconfirmed(q)
		}
	}
	again, err = s.confirm(ctx, again)
	for _, q := range again {
		s.countUnconfirmed(q)
	}
	return err
}

// countUnconfirmed is for a difference that has come twice, and then not in both confirmations.
func (s *searcher) countUnconfirmed(q *inquiry) {
	s.missesOf(q.first)[q.signature]++
	if !q.first.moved {
		s.note(q.signature + " came again when its sequence was repeated, but not each time")
	}
}

// shrinkFurther gives the time that is left to the findings whose shrinking was cut short.
func (s *searcher) shrinkFurther(ctx context.Context) error {
	open := slices.DeleteFunc(slices.Clone(s.confirmed), func(q *inquiry) bool {
		return q.finding.Minimal || s.findings[q.signature] != q.finding
	})
	if len(open) == 0 || s.For == 0 {
		return nil
	}
	slices.SortFunc(open, func(a, b *inquiry) int { return byImpact(a.finding, b.finding) })
	if err := s.shrinkTill(ctx, open, s.began.Add(s.For+shrinkingGrace)); err != nil {
		return err
	}
	var shorter []*inquiry
	for _, q := range open {
		if len(q.best.steps.sent(q.best.results)) < len(q.finding.Steps) {
			shorter = append(shorter, q)
		} else {
			q.finding.Minimal = q.shrinker.noStepCanGo
		}
	}
	_, err := s.confirm(ctx, shorter) // one that fails keeps its longer steps
	return err
}

// doingFor names one difference, or counts several.
func (s *searcher) doingFor(verb string, open []*inquiry) {
	if len(open) == 1 {
		s.doing(verb + " " + open[0].signature)
	} else {
		s.doing(fmt.Sprintf("%s %d differences", verb, len(open)))
	}
}

// giveUp counts a difference for which there was no time.
func (s *searcher) giveUp(q *inquiry) {
	if q.finding == nil && !q.first.moved {
		s.report.Open++
		s.unconfirmed = append(s.unconfirmed, q.signature)
		if q.first.difference.got == silent {
			s.unconfirmedHang[q.signature] = q.first.sentence()
		}
	}
}

// repeat returns the inquiries whose difference comes again; if calm, without their disruptions. It
// tries the cheaper forms first.
func (s *searcher) repeat(ctx context.Context, open []*inquiry, calm bool, until time.Time) (repeated []*inquiry, err error) {
	var trials []*trial
	for _, q := range open {
		if s.late(until) {
			break
		}
		steps := q.first.steps
		if calm {
			steps = steps.without(func(i int) bool { return steps[i].stopsOrStarts() })
		} else if steps.plot() == "" {
			continue
		}
		needless := func(i int) bool {
			isNaming := nameEndings[steps[i].disruption] != ""
			return isNaming || !steps[i].changes() && steps[i] != q.first.step
		}
		changes := steps.without(needless)
		if around := steps.aroundRestart(q.first.step); around != nil && q.first.harm != Forgotten {
			trials = append(trials, &trial{of: q, steps: around})
		}
		if ofAll := changes.withOutagesOfAll(); ofAll != nil {
			trials = append(trials, &trial{of: q, steps: ofAll})
		}
		if s.mayShrink() {
			trials = append(trials, &trial{of: q, steps: s.essence(ctx, q, changes)})
		}
		trials = append(trials, &trial{of: q, steps: changes}, &trial{of: q, steps: steps})
	}
	if len(trials) == 0 {
		return nil, nil
	}
	s.doingFor("repeating", open)
	if err := s.try(ctx, trials, repeating, until); err != nil {
		return nil, err
	}
	for _, t := range trials {
		if t.shown != nil && !slices.Contains(repeated, t.of) {
			if t.shown.harm != t.of.first.harm {
				t.of.first = *t.shown
			}
			t.of.best, repeated = *t.shown, append(repeated, t.of)
		}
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

// withOutagesOfAll kills all nodes instead of one, so it does not matter which of them has the new
// group or partition of a trial. It is nil for a sequence without an outage.
func (q sequence) withOutagesOfAll() sequence {
	isOutage := func(s *step) bool { return s.disruption == killOne || s.disruption == stopOne }
	if !slices.ContainsFunc(q, isOutage) {
		return nil
	}
	ofAll := q.without(func(i int) bool { return q[i].disruption == startOne })
	for i, s := range ofAll {
		if isOutage(s) {
			ofAll[i] = &step{disruption: killAll}
		}
	}
	return ofAll
}

// essence keeps only the steps that the second server needs for its response. Most differences
// need no others, and an embedded second server says so in no time.
func (s *searcher) essence(ctx context.Context, q *inquiry, steps sequence) sequence {
	want := q.first.want.show(q.first.difference)
	for i := len(steps) - 2; i >= 0 && s.Second.Virtual() && !steps.isRuled(); i-- {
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
	return s.shrinkTill(ctx, open, s.shrinkUntil())
}

// shrinkTill begins with the first inquiries, and takes on others as those end.
func (s *searcher) shrinkTill(ctx context.Context, open []*inquiry, until time.Time) error {
	const enough = 6 * atOnce // trials in a round; all wait for its slowest
	for s.mayShrink() && !s.late(until) {
		open = slices.DeleteFunc(slices.Clone(open), func(q *inquiry) bool { return q.shrinker.done() })
		if len(open) == 0 {
			break
		}
		s.doingFor("shrinking", open)
		var trials []*trial
		active := map[*inquiry][]*trial{}
		for _, q := range open {
			if len(trials) >= enough {
				break
			}
			for _, steps := range q.shrinker.candidates(q.best.steps, &s.offer) {
				active[q] = append(active[q], &trial{of: q, steps: steps})
			}
			trials = append(trials, active[q]...)
		}
		if err := s.try(ctx, trials, shrinking, until); err != nil {
			return err
		}
		for q, own := range active {
			if shorter := q.shrinker.learn(own); shorter != nil {
				q.best = *shorter
			}
		}
	}
	return nil
}

// watchStarvation is that of Inspectable. Other nodes never lack a processor.
func (s *searcher) watchStarvation() (wasStarved func() bool) {
	if nodes, canTell := s.Server.(Inspectable); canTell {
		return nodes.WatchStarvation()
	}
	return func() bool { return false }
}

// confirm records the differences that come twice more, with patience. The second server plays
// anew each time, so what varies there is no finding. It returns the other inquiries.
func (s *searcher) confirm(ctx context.Context, open []*inquiry) (failed []*inquiry, err error) {
	if len(open) == 0 {
		return nil, nil
	}
	s.doingFor("confirming", open)
	var trials []*trial
	for _, q := range open {
		trials = append(trials, &trial{of: q, steps: q.best.steps}, &trial{of: q, steps: q.best.steps})
	}
	wasStarved := s.watchStarvation()
	if err := s.try(ctx, trials, confirming, s.confirmUntil(open)); err != nil {
		s.report.Open += len(open)
		return nil, err
	}
	starved := wasStarved()
	for i, q := range open {
		a, b := trials[2*i], trials[2*i+1]
		switch {
		case !a.inTime || !b.inTime:
			s.giveUp(q)
		case a.shown == nil || b.shown == nil || show(a.shown.difference.want) != show(b.shown.difference.want):
			failed = append(failed, q)
		case q.finding != nil || !s.known.has(a.shown.difference):
			s.recordConfirmed(a, b, starved)
		}
	}
	return failed, nil
}

// recordConfirmed makes a finding of two trials. It replaces one with its signature.
func (s *searcher) recordConfirmed(a, b *trial, starved bool) {
	q, seen := a.of, a.shown
	got, _, _ := seen.codes()
	f := describe(*seen, seen.steps.sent(seen.results))
	f.Seen, f.Versions = q.seen.Seen, slices.Clone(q.seen.Versions)
	f.count(seen.step.version, false)
	if q.shrinker.onlyOlder && f.Impact != clientharm.None {
		f.Consequence += fmt.Sprintf("; this needs a client that sends version %d, and not a newer one", seen.step.version)
		f.onlyOlder = true
		f.outdated = !clientharm.Sent(seen.step.kind.key, seen.step.version, s.server.advertised[seen.step.kind.key][1])
	}
	f.Starved = starved && seen.dependsOnWait()
	f.defectKey = seen.defectKey()
	s.addEvidence(f, seen, q)
	f.Facts = seen.facts(f)
	if old := s.findings[q.signature]; old != nil {
		f.Also, f.Aliases = old.Also, old.Aliases
		f.Seen = max(f.Seen, old.Seen)
	}
	if q.finding == nil {
		s.confirmed = append(s.confirmed, q)
	} else {
		f.Versions = q.finding.Versions
	}
	q.finding = f
	s.known[q.signature], s.covered[q.signature] = seen.rank(), f
	s.known[seen.step.kind.name()+":"+got.String()] = seen.rank()
	for _, other := range a.also {
		twice := slices.ContainsFunc(b.also, func(again sighting) bool { return again.signature() == other.signature() })
		// A violation on another object may be another defect, so it gets its own inquiry.
		belongs := other.harm == Harmless || other.sharesObject(seen.difference)
		if twice && belongs && other.signature() != q.signature {
			s.addSymptom(f, other)
		}
	}
	s.record(f)
}

// dependsOnWait is true for a difference that a starved machine can cause.
func (d *difference) dependsOnWait() bool {
	got, _, _ := d.codes()
	return d.got == silent || waited.has(got)
}

// addSymptom joins another difference of the same response to a finding.
func (s *searcher) addSymptom(f *Finding, other sighting) {
	signature := other.signature()
	kind := other.harm
	if kind == Harmless { // older releases named a finding by any of its differences
		kind = other.kind()
	}
	alias := string(kind) + ":" + signature
	if slices.Contains(f.Aliases, alias) {
		return
	}
	f.Aliases = append(f.Aliases, alias)
	if other.harm != Harmless && s.covered[signature] == nil {
		s.known[signature], s.covered[signature] = other.rank(), f
		f.Also = append(f.Also, other.sentence())
	}
}

// addEvidence adds what a bug report needs.
func (s *searcher) addEvidence(f *Finding, seen *sighting, q *inquiry) {
	f.Sent, f.Minimal = seen.sentLines(), q.shrinker.noStepCanGo || len(f.Steps) == 1
	if seen.play.isRuled() { // its members act on their responses, which a list of requests cannot
		return
	}
	var err error
	if f.GoTest, err = seen.goTest(f); err != nil {
		s.note(fmt.Sprintf("%s has no Go test: %v", f.Signature, err))
	}
}
