package search

import (
	"context"
	"maps"
	"slices"
	"time"

	"soak/internal/concurrent"
	"soak/workloads/gen"
)

// playInTurn is the search of a virtual server, which plays one sequence at a time. Each third
// batch has disruptions, and in another third some sequences let a timer run out.
func (s *searcher) playInTurn(ctx context.Context) error {
	const size, timed = 5, 3
	for batch := 0; !s.over() && ctx.Err() == nil; batch++ {
		var plot []disruption
		if batch%3 == 1 {
			plot = s.nextPlot()
		}
		var drawn []*play
		for i := range s.reserve(size) {
			drawn = append(drawn, s.drawnPlay(s.nextSeed(), plot, batch%3 == 0 && i < timed))
		}
		plays, err := s.play(ctx, drawn, searching, s.known)
		if err != nil {
			return err
		}
		s.countSequences(plays)
		if err := s.examine(ctx, plays); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// playStreaming is the search of real nodes. A stream of sequences keeps them busy, also while the
// search waits for lags or looks into differences. Now and then a batch shares some disruptions.
func (s *searcher) playStreaming(ctx context.Context) error {
	const lookEvery = 500 * time.Millisecond
	var disruptions disruptionBudget
	if s.Sequences > atOnce && len(s.plots) > 0 { // the stream would take them all
		disruptions.reserved = s.reserve(min(s.Sequences/3, s.Sequences-atOnce, 2*atOnce))
	}
	s.startStream(ctx)
	defer s.endStream()
	for isDry := false; !s.over() && !isDry && concurrent.Sleep(ctx, lookEvery) == nil; {
		isDry = s.stream.isDry()
		if err := s.learnFromStream(ctx); err != nil {
			return err
		}
		// The differences of a young server could take all the time before its first restart.
		isYoung := disruptions.batches == 0 && len(s.plots) > 0
		if isYoung && s.report.Sequences < atOnce && !s.FailFast {
			continue
		}
		if s.isDisruptionDue(disruptions) && !(s.FailFast && len(s.suspects) > 0) {
			if err := s.playDisrupted(ctx, &disruptions); err != nil {
				return err
			}
		}
		if err := s.examineWorst(ctx); err != nil {
			return err
		}
	}
	s.stream.finish()
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err := s.learnFromStream(ctx); err != nil || s.hasEnoughFindings() {
		return err
	}
	return s.examine(ctx, nil)
}

// endStream keeps a crash that an error or an interruption has left no time to look into.
func (s *searcher) endStream() {
	s.stream.stop()
	if _, crash, _ := s.stream.take(); crash != nil {
		s.recordCrash(crash, nil)
	}
}

// learnFromStream takes the sequences that have ended, and replaces nodes that cannot go on.
func (s *searcher) learnFromStream(ctx context.Context) error {
	if err := s.lookIntoStop(ctx); err != nil {
		return err
	}
	plays, crash, err := s.stream.take()
	if err != nil {
		return err
	}
	s.countSequences(plays)
	if crash == nil {
		s.learnFrom(plays, s.suspects)
	} else if err := s.examineCrash(ctx, crash, plays); err != nil {
		return err
	}
	s.doing("")
	if s.over() {
		return nil
	}
	for _, st := range []*stage{s.second, s.server} {
		if err := st.freshenForStream(ctx); err != nil {
			return err
		}
	}
	s.stream.goOn(s.knownOrSuspected())
	return nil
}

// disruptionBudget is what the batches with disruptions have taken so far.
type disruptionBudget struct {
	batches    int
	reserved   int           // sequences for the next one
	last, down time.Duration // the last batch's time, and how long all have had nodes down
}

// isDisruptionDue keeps the time in which nodes are down to a tenth, as few sequences play then.
func (s *searcher) isDisruptionDue(spent disruptionBudget) bool {
	const share = 10
	elapsed := time.Since(s.began)
	fits := s.For == 0 || elapsed+spent.last < s.For
	isPossible := len(s.plots) > 0 && s.report.Sequences >= atOnce
	isWithinShare := share*spent.down <= elapsed
	return isPossible && fits && isWithinShare
}

// playDisrupted makes its batch as large as the time allows: to cut it short wastes its restarts.
func (s *searcher) playDisrupted(ctx context.Context, spent *disruptionBudget) error {
	const smallest, largest = 2 * atOnce, 16 * atOnce
	began, pausedBefore := time.Now(), s.stream.pausedFor()
	size := min(2*smallest+s.report.Sequences/2, largest)
	if elapsed := time.Since(s.began); s.For > 0 {
		fit := int((s.For - elapsed) * time.Duration(s.report.Sequences) / elapsed)
		size = min(size, max(fit/4, smallest))
	}
	plot := s.nextPlot()
	var drawn []*play
	for range spent.reserved + s.reserve(size-spent.reserved) {
		p := s.drawnPlay(s.nextSeed(), plot, false)
		p.endBy = s.lastDisruptedStep()
		drawn = append(drawn, p)
	}
	spent.batches, spent.reserved = spent.batches+1, 0
	if len(drawn) == 0 {
		return nil
	}
	defer s.stream.limitTo(atOnce / 2)()
	plays, err := s.play(ctx, drawn, searching, s.knownOrSuspected())
	if err != nil {
		return err
	}
	spent.last = time.Since(began)
	spent.down += s.stream.pausedFor() - pausedBefore
	s.countSequences(plays)
	if crash := s.Server.Crashed(); crash != nil {
		return s.examineCrash(ctx, crash, plays)
	}
	s.learnFrom(plays, s.suspects)
	return nil
}

// lastDisruptedStep is zero for a search without a limit of time. It leaves some time to confirm
// the differences that wait for that.
func (s *searcher) lastDisruptedStep() time.Time {
	if s.For > 0 && len(s.suspects) > 0 {
		return s.began.Add(s.For + shrinkingGrace)
	}
	return s.lastConfirmation()
}

// knownOrSuspected are the differences that a play neither waits for, nor ends at.
func (s *searcher) knownOrSuspected() knownRanks {
	known := maps.Clone(s.known)
	for signature, q := range s.suspects {
		known[signature] = q.first.rank()
	}
	return known
}

// countSequences leaves out those that had no time to begin, and those that a disruption has cut
// off.
func (s *searcher) countSequences(plays []*play) {
	for _, p := range plays {
		if (len(p.results) > 0 || s.For == 0) && !p.interrupted {
			s.report.Sequences++
		}
	}
}

// reserve returns how many of some further sequences the search may still play.
func (s *searcher) reserve(wanted int) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.Sequences > 0 {
		wanted = min(wanted, s.Sequences-s.reserved)
	}
	s.reserved += wanted
	return wanted
}

// release gives back the reservation of a sequence that does not count.
func (s *searcher) release() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.reserved--
}

func (s *searcher) nextSeed() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.seeds.Uint64()
}

// nextPlot takes the plots in turn; nil if the server can have none.
func (s *searcher) nextPlot() []disruption {
	if len(s.plots) == 0 {
		return nil
	}
	plot := s.plots[0]
	s.plots = append(s.plots[1:], plot)
	return plot
}

func (s *searcher) possiblePlots() (plots [][]disruption) {
	if s.Restarts {
		plots = [][]disruption{{killAll}, {restartAll}}
	}
	if s.Restarts && s.Outages {
		plots = [][]disruption{{killAll}, {killOne, startOne}, {restartAll}, {stopOne, startOne}, {killOne, killAll}}
		if s.For > 0 && s.For <= time.Minute { // there is time for only one
			plots[0] = []disruption{killOne, startOne, killAll}
		}
	}
	return plots
}

func (s *searcher) over() bool {
	enough := s.Sequences > 0 && s.report.Sequences >= s.Sequences
	return s.isOutOfTime() || enough || s.hasEnoughFindings()
}

func (s *searcher) hasEnoughFindings() bool {
	return s.FailFast && len(s.findings) > 0 || len(s.findings) >= mostFindings
}

func (s *searcher) isOutOfTime() bool { return s.For > 0 && time.Since(s.began) >= s.For }

// mostFindings ends the search of a server whose author has enough to do.
const mostFindings = 100

// drawnPlay is a play on the second server that draws its steps as it goes. A timed one may wait
// for a timer of the server.
func (s *searcher) drawnPlay(seed uint64, plot []disruption, timed bool) *play {
	r := gen.NewRand(seed)
	first := s.chooseArea(r, slices.Concat(stressedAreas, s.offer.ruledAreas()))
	if first > areas {
		return s.drawnRuledPlay(r.Uint64(), first, plot, r.OneIn(2))
	}
	p := s.newPlay(s.second, nil, searching)
	p.stressed = []area{first}
	p.goesOn = !s.FailFast // a young server's first defects must not hide the others
	if r.OneIn(2) {
		p.stressed = append(p.stressed, s.chooseArea(r, stressedAreas))
	}
	g := newGenerator(&s.offer, &s.tried, r.Uint64(), p.stressed, plot)
	g.world = p.world
	if timed && g.frail == sturdy {
		g.mortals()
	}
	p.more = func(*play) *step {
		s.mu.Lock()
		defer s.mu.Unlock()
		if n := len(p.results); n > 0 {
			g.latest = p.results[n-1].outcome
		}
		return g.next()
	}
	return p
}

func (s *searcher) chooseArea(r *gen.Rand, from []area) area {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.novelty.choose(r, from)
}

// drawnRuledPlay draws its steps on whichever server plays them first.
func (s *searcher) drawnRuledPlay(seed uint64, of area, plot []disruption, slow bool) *play {
	p := s.newPlay(s.second, nil, searching)
	p.stressed = []area{of}
	p.useRules()
	g := newRuledGenerator(&s.offer, &s.tried, seed, of, plot, slow)
	p.more = func(on *play) *step {
		s.mu.Lock()
		defer s.mu.Unlock()
		g.world = on.world
		return g.next()
	}
	return p
}
