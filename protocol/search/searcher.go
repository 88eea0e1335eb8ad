package search

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/workloads/gen"
)

// The paces. A difference is first seen in haste, and then confirmed with patience.
var (
	searching  = pace{response: 12 * time.Second, lag: 3 * time.Second}
	shrinking  = pace{response: 3 * time.Second, lag: time.Second, pause: 100 * time.Millisecond}
	confirming = pace{response: 20 * time.Second, lag: 10 * time.Second, pause: 300 * time.Millisecond}
)

// ofSecond is the pace of a play that has no expectation to wait for. It pauses instead.
func (at pace) ofSecond(c Cluster) pace {
	if at.pause = max(at.pause, 200*time.Millisecond); c.Virtual() {
		at = pace{response: 20 * time.Second, lag: 10 * time.Second, pause: 30 * time.Millisecond}
	}
	return at
}

type searcher struct {
	Options
	server, second *stage
	offer          offer
	began          time.Time
	plots          [][]disruption  // the next one first
	stream         *sequenceStream // nil for a virtual server

	known    knownRanks
	findings map[string]*Finding
	covered  map[string]*Finding // by the signature of each difference that it names
	harmless map[string]*Finding
	fickle   map[string]int // differences that did not repeat
	report   Report

	onlyInOld map[string]int // differences that did not repeat in a version that clients send

	suspects    map[string]*inquiry // that wait to be looked into, by signature
	hasCrashed  bool
	confirmed   []*inquiry
	unconfirmed []string  // signatures for which the time ran out
	lastEnd     time.Time // of a sequence

	sighted         map[string]*Finding // by signature: each suspect as it was first seen
	unconfirmedHang map[string]string   // by signature: sentences of requests that have got no response

	stop         *Finding // nil while service has never stopped
	stopHasCause bool
	added        time.Duration     // to For, because of stops; mu guards both while they change
	blamedBefore map[kmsg.Key]bool // for a stop

	uncounted atomic.Int64 // sequences of the stream that have ended, for the reports of progress

	mu       sync.Mutex // guards what the stream's plays and the reports of progress use
	status   Progress
	tried    experience
	novelty  novelty
	seeds    *gen.Rand
	numbers  int // of plays
	reserved int // sequences
}

func newSearcher(o Options) *searcher {
	s := &searcher{
		Options: o, server: newStage(o.Server, o), second: newStage(o.Second, o), seeds: gen.NewRand(o.Seed), began: time.Now(),
		tried: experience{map[string]int{}, map[string]int{}, map[string]int{}},
		known: knownRanks{}, findings: map[string]*Finding{}, covered: map[string]*Finding{}, harmless: map[string]*Finding{}, fickle: map[string]int{},
		onlyInOld: map[string]int{}, novelty: newNovelty(), suspects: map[string]*inquiry{},
		sighted: map[string]*Finding{}, unconfirmedHang: map[string]string{}, blamedBefore: map[kmsg.Key]bool{},
	}
	if !o.Server.Virtual() { // the embedded broker gets new nodes every few sequences
		s.server.cluster.journal, s.server.cluster.separation = new(journal), newSeparation()
		s.server.cluster.journal.reset()
		s.server.cluster.separation.isAmongChanges = o.Tests != nil
		s.server.cluster.separation.isOn.Store(o.Tests != nil)
	}
	if o.For > 0 {
		s.server.timeUp = s.began.Add(o.For)
	}
	s.numbers = s.seeds.Intn(500_000) // other names have other coordinators
	s.offer = offer{&s.server.traits, &s.second.traits, len(o.Server.Brokers()), o.Replicas, o.Without, o.Avoid}
	return s
}

// Run searches. With an error it still returns what it has found.
func Run(ctx context.Context, o Options) (*Report, error) {
	s := newSearcher(o)
	stop := s.reportProgress()
	err := s.run(ctx)
	stop()
	s.server.hangUp()
	s.second.hangUp()
	return s.finish(), err
}

func (s *searcher) meet(ctx context.Context) error {
	if err := s.second.meet(ctx); err != nil {
		return fmt.Errorf("the second server: %w: %w", ErrUnsearchable, err)
	}
	if err := s.server.meet(ctx); err != nil {
		return fmt.Errorf("%w: %w", ErrUnsearchable, err)
	}
	s.server.rollsByDefault = longSegments(&s.server.traits, &s.second.traits) != nil
	return nil
}

func (s *searcher) run(ctx context.Context) error {
	s.server.playsInTurn = s.Tests != nil // a deadlock now would pass for a lack of features
	err := s.meet(ctx)
	if err == nil && s.Steps == nil && s.Tests == nil {
		err = s.lookIntoColdStart(ctx)
	}
	if crash := s.Server.Crashed(); crash != nil {
		s.recordCrash(crash, nil)
		return nil
	}
	if err != nil {
		return err
	}
	if s.Steps != nil {
		return s.replay(ctx)
	}
	if s.Tests != nil {
		return s.playTests(ctx)
	}
	if !s.offer.has(kmsg.CreateTopics) {
		s.report.Notes = append(s.report.Notes, "the server does not offer CreateTopics, so sequences have no topics")
	}
	if s.Restarts && s.Outages && !s.offer.bearsFrailty() {
		s.note("no partition loses its last replica: that needs three brokers, replica assignments and min.insync.replicas")
	}
	s.plots = s.possiblePlots()
	s.keepHalfOfTime()
	if s.Server.Virtual() {
		err = s.playInTurn(ctx)
	} else {
		err = s.playStreaming(ctx)
	}
	if err != nil {
		return err
	}
	return s.shrinkFurther(ctx)
}

// keepHalfOfTime puts the search's start off, so that at least half of its time is left. Nodes that
// are slow to serve would otherwise leave a short search none.
func (s *searcher) keepHalfOfTime() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if lost := time.Since(s.began) - s.For/2; s.For > 0 && lost > 0 {
		s.began = s.began.Add(lost)
		s.server.timeUp = s.began.Add(s.For)
	}
}

func (s *searcher) newPlay(on *stage, steps sequence, at pace) *play {
	s.mu.Lock()
	s.numbers++
	number := s.numbers
	s.mu.Unlock()
	if on == s.second {
		at = at.ofSecond(on.cluster)
	}
	p := on.newPlay(number, steps, at)
	if steps.isRuled() {
		p.useRules()
	}
	return p
}

// play has the second server play sequences of one plot, and then the server under test.
func (s *searcher) play(ctx context.Context, seconds []*play, at pace, known knownRanks) ([]*play, error) {
	if err := s.lookIntoStop(ctx); err != nil {
		return nil, err
	}
	if err := s.playOnSecond(ctx, seconds); err != nil {
		return nil, err
	}
	if crash := s.second.crashed(); crash != nil {
		s.note(fmt.Sprintf("the second server crashed: %.300s", crash))
	}
	var plays []*play
	for _, second := range seconds {
		plays = append(plays, s.playAfter(second, at, known))
	}
	if err := s.server.perform(ctx, plays, s.doing); err != nil {
		return plays, err
	}
	for _, p := range plays {
		p.spoiled = s.server.cluster.stopped.Load()
		if p.spoiled && !p.ended {
			p.noteEnd()
		}
	}
	return plays, s.lookIntoStop(ctx)
}

func (s *searcher) playOnSecond(ctx context.Context, seconds []*play) error {
	playable := slices.DeleteFunc(slices.Clone(seconds), s.needsNoSecond)
	if len(playable) == 0 {
		return nil
	}
	if err := s.second.perform(ctx, playable, func(string) {}); err != nil {
		return fmt.Errorf("on the second server: %w", err)
	}
	return nil
}

// needsNoSecond is true for a ruled play, unless the second server has all that the first one has.
func (s *searcher) needsNoSecond(p *play) bool {
	lacks := func(f feature) bool { return !slices.Contains(s.second.traits.ruled, f) }
	return p.isRuled() && (len(s.second.traits.ruled) == 0 || slices.ContainsFunc(s.server.traits.ruled, lacks))
}

// playAfter makes the play of the server under test. It draws a ruled one to its end, as the second
// server may have stopped early.
func (s *searcher) playAfter(second *play, at pace, known knownRanks) *play {
	p := s.newPlay(s.server, second.steps, at)
	p.known, p.stressed = known, second.stressed
	p.sought, p.goesOn = second.sought, second.goesOn
	p.notAfter, p.endBy = second.notAfter, second.endBy
	if !second.isRuled() {
		p.expected = append([]result{}, second.results...)
		return p
	}
	p.useRules()
	p.reference, p.more = second.results, second.more
	return p
}

func (s *searcher) note(text string) {
	const most = 10
	if len(s.report.Notes) < most && !slices.Contains(s.report.Notes, text) {
		s.report.Notes = append(s.report.Notes, text)
	}
}

// examine counts what the plays have seen, and looks into all that is new.
func (s *searcher) examine(ctx context.Context, plays []*play) error {
	if crash := s.Server.Crashed(); crash != nil && len(plays) > 0 {
		return s.examineCrash(ctx, crash, plays)
	}
	s.learnFrom(plays, s.suspects)
	for len(s.suspects) > 0 {
		if err := s.examineWorst(ctx); err != nil {
			return err
		}
	}
	return nil
}

// examineWorst looks into the suspects that harm data, or into all if none does.
func (s *searcher) examineWorst(ctx context.Context) error {
	maps.DeleteFunc(s.suspects, func(_ string, q *inquiry) bool { return s.known.has(q.first.difference) })
	if len(s.suspects) == 0 {
		return nil
	}
	open := slices.SortedFunc(maps.Values(s.suspects), func(a, b *inquiry) int {
		return cmp.Or(worstFirst(a.best.difference, b.best.difference), cmp.Compare(a.signature, b.signature))
	})
	if open[0].harmsData() {
		open = slices.DeleteFunc(open, func(q *inquiry) bool { return !q.harmsData() })
	}
	for _, q := range open {
		delete(s.suspects, q.signature)
	}
	defer s.doing("")
	defer s.stream.limitTo(s.streamBeside(open))()
	return s.inquire(ctx, open)
}

// streamBeside is how many plays the stream may have during some inquiries. A difference that
// depends on a wait needs spare CPU time, and a server that has crashed may do so again.
func (s *searcher) streamBeside(open []*inquiry) int {
	dependsOnWait := func(q *inquiry) bool {
		isTimed := slices.ContainsFunc(q.first.steps, func(s *step) bool { return s.disruption == outwait })
		return isTimed || q.first.dependsOnWait()
	}
	switch {
	case s.hasCrashed:
		return 0
	case slices.ContainsFunc(open, dependsOnWait):
		return atOnce / 4
	}
	return atOnce
}

// examineCrash drops the plays' differences, which may be consequences of the crash.
func (s *searcher) examineCrash(ctx context.Context, crash error, plays []*play) error {
	defer s.stream.pause()()
	s.hasCrashed = true
	if s.stream != nil { // it has met the same crash
		streamed, _, _ := s.stream.take() // an error stays for the next call
		plays = append(plays, streamed...)
	}
	s.learnFrom(plays, map[string]*inquiry{})
	return s.lookIntoCrash(ctx, crash, plays)
}

// learnFrom counts what the plays have seen, and adds their new differences to some suspects.
func (s *searcher) learnFrom(plays []*play, suspects map[string]*inquiry) {
	for _, p := range plays {
		s.gainExperience(p)
		s.sortOut(p, suspects)
	}
}

// sortOut counts a play's differences, and adds the new ones to the suspects.
func (s *searcher) sortOut(p *play, suspects map[string]*inquiry) {
	counted, suspected := map[string]bool{}, map[*step]bool{}
	for _, seen := range s.leadersFirst(p.found) {
		signature, played := seen.signature(), seen.step
		first := !counted[signature]
		counted[signature] = true
		if s.known.has(seen.difference) && seen.harm != Harmless {
			s.covered[signature].count(played.version, first && s.covered[signature].Signature == signature)
			continue
		}
		if seen.harm == Harmless {
			s.countHarmless(seen, first)
			seen = s.inSupportedVersion(seen)
		}
		// A play does not wait for a lag behind a difference that is already suspected.
		isNew := seen.harm != Harmless && !s.known.has(seen.difference) && !p.known.has(seen.difference)
		if isNew && !suspected[played] {
			s.keepSighting(seen, first)
		}
		if isNew && !suspected[played] && s.deservesTry(seen) { // the others of that response go with it
			suspected[played] = true
			suspects[signature] = suspects[signature].with(seen, first)
		}
	}
}

func (s *searcher) countHarmless(seen sighting, firstInSequence bool) {
	signature := seen.signature()
	if s.harmless[signature] == nil {
		s.harmless[signature] = describe(seen, sequence{seen.step})
	}
	s.harmless[signature].count(seen.step.version, firstInSequence)
}

// mostTries is how often a difference that does not repeat is looked into at once.
const mostTries = 3

// deservesTry is true less often for a difference that does not repeat, but never stays false: a
// defect may look like it.
func (s *searcher) deservesTry(seen sighting) bool {
	const retryEvery = 8
	misses, signature := s.missesOf(seen), seen.signature()
	if misses[signature] >= mostTries && misses[signature]%retryEvery != 0 {
		misses[signature]++
		return false
	}
	return true
}

// missesOf counts how often differences like this one did not repeat. That is no news for one that
// was moved to another version.
func (s *searcher) missesOf(seen sighting) map[string]int {
	if seen.moved {
		return s.onlyInOld
	}
	return s.fickle
}

// leadersFirst orders differences, so that the worst of a response names its finding. Given steps
// keep the name that they test.
func (s *searcher) leadersFirst(found []sighting) []sighting {
	rank := func(seen sighting) int {
		if seen.signature() == s.Finding {
			return -1
		}
		return s.inSupportedVersion(seen).rank()
	}
	return slices.SortedStableFunc(slices.Values(found), func(a, b sighting) int { return cmp.Compare(rank(a), rank(b)) })
}

func (s *searcher) gainExperience(p *play) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lastEnd = time.Now()
	s.novelty.learn(p, s.lastEnd)
	costly := map[*step]bool{}
	for _, seen := range p.found {
		costly[seen.step] = costly[seen.step] || seen.parts || seen.harm == Unanswered
	}
	for _, played := range p.steps[:len(p.results)] {
		for _, tag := range played.tags {
			if s.tried.played[tag]++; costly[played] {
				s.tried.ended[tag]++
			}
		}
	}
}

func (s *searcher) record(f *Finding) {
	old := s.findings[f.Signature]
	s.findings[f.Signature] = f
	if s.Found != nil && old == nil {
		s.Found(*f)
	}
}

func (s *searcher) doing(what string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.status = Progress{Sequences: s.report.Sequences, Harmful: s.countDefects(), Harmless: len(s.repeatedHarmless()), Doing: what}
}

// countDefects counts as the verdict will: symptoms are joined, and unsure findings left out.
func (s *searcher) countDefects() int {
	var copies []*Finding
	for _, f := range s.findings {
		if !f.Starved {
			copies = append(copies, new(*f))
		}
	}
	return len(joinSymptoms(copies))
}

// reportProgress does so until the function that it returns is called.
func (s *searcher) reportProgress() (stop func()) {
	if s.Progress == nil {
		return func() {}
	}
	var running sync.WaitGroup
	done, ticks := make(chan struct{}), time.NewTicker(time.Second)
	running.Go(func() {
		for {
			select {
			case <-done:
				return
			case <-ticks.C:
				s.mu.Lock()
				now, isOutOfTime := s.status, s.isOutOfTime()
				now.Added = s.added
				s.mu.Unlock()
				now.Requests = s.server.requests()
				now.Sequences += int(s.uncounted.Load())
				if isOutOfTime {
					now.Doing = "time is up; finishing: " + cmp.Or(now.Doing, "the last sequences")
				}
				s.Progress(now)
			}
		}
	})
	return func() {
		ticks.Stop()
		close(done)
		running.Wait()
	}
}

// repeatedHarmless leaves out those that only one sequence has shown: they may be chance.
func (s *searcher) repeatedHarmless() (all []*Finding) {
	for _, f := range s.harmless {
		ofFinding := s.covered[f.Signature] != nil // its harmless forms would only confuse
		if !ofFinding && (f.Seen > 1 || s.Steps != nil) {
			all = append(all, f)
		}
	}
	return all
}

func (s *searcher) finish() *Report {
	r := &s.report
	r.Requests, r.Restarts, r.Tallies = s.server.requests(), s.server.restarts, s.server.tallied(&s.second.traits)
	r.Situations = len(s.novelty.seen)
	if s.For > 0 { // otherwise a seed must give the same report
		r.NewInLastMinute = s.novelty.inLastMinute(s.lastEnd)
		r.SituationSums = s.novelty.sums()
	}
	for _, f := range joinSymptoms(slices.SortedFunc(maps.Values(s.findings), byImpact)) {
		r.Findings = append(r.Findings, *f)
	}
	r.Findings = append(r.Findings, s.unrepeatedFindings()...)
	for _, f := range slices.SortedFunc(slices.Values(s.repeatedHarmless()), byImpact) {
		listed := *f
		listed.Signature += ":harmless"
		r.Findings = append(r.Findings, listed)
	}
	for _, signature := range slices.Sorted(maps.Keys(s.unconfirmedHang)) {
		if s.covered[signature] == nil { // no limit on notes may drop these
			r.Notes = append(r.Notes, "not confirmed for lack of time, but a client would hang: "+s.unconfirmedHang[signature])
			r.UnconfirmedHangs = append(r.UnconfirmedHangs, s.unconfirmedHang[signature])
		}
	}
	if len(s.unconfirmed) > 0 {
		s.note("the time ran out before these differences were confirmed: " + strings.Join(s.unconfirmed, ", "))
	}
	for _, signature := range slices.Sorted(maps.Keys(s.fickle)) {
		if n := s.fickle[signature]; s.covered[signature] == nil {
			if r.Unrepeated += n; n > 2 {
				s.note(fmt.Sprintf("%s came %d times, and never again when its sequence was repeated", signature, n))
			}
		}
	}
	if len(s.findings) >= mostFindings {
		s.note(fmt.Sprintf("the search ended at %d findings", len(s.findings)))
	}
	return r
}
