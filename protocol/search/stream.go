package search

import (
	"context"
	"slices"
	"sync"
	"time"

	"soak/internal/concurrent"
)

// sequenceStream plays sequences without disruptions on real nodes, all the time. Whatever stops or
// replaces nodes pauses it. A nil stream does nothing.
type sequenceStream struct {
	search   *searcher
	ctx      context.Context
	endWatch context.CancelFunc

	mu      sync.Mutex
	changed sync.Cond
	// period ends with a pause. So do the plays that have begun in it.
	period    context.Context
	interrupt context.CancelFunc
	pauses    int
	paused    time.Duration // by those that have ended
	limit     int           // of plays under way, also those that only wait
	underWay  int
	started   int
	closed    bool // no further play begins
	known     knownRanks

	// These wait for take. After a crash, no play begins until goOn.
	ended   []*play
	crash   error
	err     error
	stalled bool
}

// mostUnderWay lets some plays wait for timers, while atOnce others use the machine.
const mostUnderWay = 4 * atOnce

func (s *searcher) startStream(ctx context.Context) {
	m := &sequenceStream{search: s, ctx: ctx, limit: mostUnderWay}
	m.changed.L = &m.mu
	m.period, m.interrupt = context.WithCancel(ctx)
	s.stream, s.server.stream = m, m
	if !s.Second.Virtual() {
		s.second.stream = m
	}
	go m.dispatch()
	ctx, m.endWatch = context.WithCancel(ctx)
	go m.watchService(ctx)
}

// watchService notices a stop while the plays still wait for their responses. A check counts as a
// play, so that none runs during a pause.
func (m *sequenceStream) watchService(ctx context.Context) {
	for concurrent.Sleep(ctx, time.Second) == nil {
		m.mu.Lock()
		if m.pauses == 0 && !m.closed {
			period := m.period
			m.underWay++
			m.mu.Unlock()
			m.search.server.checkService(period, time.Now().Add(-checkEvery))
			m.mu.Lock()
			m.underWay--
			m.changed.Broadcast()
		}
		m.mu.Unlock()
	}
}

// dispatch begins a play whenever the server has a place for one.
func (m *sequenceStream) dispatch() {
	const timedEvery = 6
	places := m.search.server.places
	for {
		period, number, known := m.awaitTurn()
		if period == nil {
			return
		}
		places <- struct{}{}
		go func() {
			p, err := m.play(period, number%timedEvery == 0, known)
			<-places
			m.record(p, err)
		}()
	}
}

// awaitTurn returns no period once the stream is closed.
func (m *sequenceStream) awaitTurn() (period context.Context, number int, known knownRanks) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for !m.closed && (m.pauses > 0 || m.stalled || m.search.server.cluster.stopped.Load() || m.underWay >= m.limit) {
		m.changed.Wait()
	}
	isOver := m.closed || m.ctx.Err() != nil || m.search.isOutOfTime()
	if isOver || m.search.reserve(1) == 0 {
		m.closed = true
		return nil, 0, nil
	}
	m.underWay++
	m.started++
	return m.period, m.started, m.known
}

// play has both servers play a new sequence.
func (m *sequenceStream) play(period context.Context, timed bool, known knownRanks) (*play, error) {
	s := m.search
	second := s.drawnPlay(s.nextSeed(), nil, timed)
	if s.For > 0 {
		second.endBy = s.began.Add(s.For)
	}
	switch {
	case s.needsNoSecond(second) || period.Err() != nil:
	case s.Second.Virtual():
		if err := s.playOnSecond(m.ctx, []*play{second}); err != nil {
			return nil, err
		}
	default:
		s.second.playInStream(m.ctx, period, second)
	}
	p := s.playAfter(second, searching, known)
	p.aside = s.server.aside
	s.server.playInStream(m.ctx, period, p)
	return p, nil
}

// playInStream forgets a step whose wait for its response the end of the period has cut short.
func (st *stage) playInStream(ctx, period context.Context, p *play) {
	st.plays.Add(1)
	p.advance(period)
	if period.Err() != nil {
		p.interrupted = true
		p.results = p.results[:max(p.judged, len(p.results)-1)]
		p.found = slices.DeleteFunc(p.found, func(seen sighting) bool { return len(seen.steps) > len(p.results) })
	}
	st.noticeCrash(ctx, []*play{p})
	p.cleanUp(ctx)
	p.seen = nil
}

func (m *sequenceStream) record(p *play, err error) {
	crash := m.search.Server.Crashed()
	m.mu.Lock()
	defer m.mu.Unlock()
	defer m.changed.Broadcast()
	m.underWay--
	if err != nil {
		m.err, m.closed = err, true
		return
	}
	m.ended = append(m.ended, p)
	if p.interrupted {
		m.search.release()
	} else {
		m.search.uncounted.Add(1)
	}
	if crash != nil && m.crash == nil {
		m.crash = crash
	}
	m.stalled = m.stalled || crash != nil || m.search.second.stream != nil && m.search.Second.Crashed() != nil
}

// take returns the plays that have ended since the last call. After a crash, these are all.
func (m *sequenceStream) take() (plays []*play, crash, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for m.crash != nil && m.underWay > 0 {
		m.changed.Wait()
	}
	plays, crash, err = m.ended, m.crash, m.err
	m.ended, m.crash = nil, nil
	m.search.uncounted.Store(0)
	return plays, crash, err
}

// goOn says that the nodes serve, and which differences later plays need not wait for.
func (m *sequenceStream) goOn(known knownRanks) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.known, m.stalled = known, m.crash != nil
	m.changed.Broadcast()
}

// hasMetCrash reports whether take will return a crash.
func (m *sequenceStream) hasMetCrash() bool {
	if m == nil {
		return false
	}
	defer m.pause()()
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.crash != nil
}

// pause ends the plays that are under way. None begins until resume is called, which may be done
// twice.
func (m *sequenceStream) pause() (resume func()) {
	if m == nil {
		return func() {}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.pauses++
	began := time.Now()
	m.interrupt()
	for m.underWay > 0 {
		m.changed.Wait()
	}
	m.period, m.interrupt = context.WithCancel(m.ctx)
	return sync.OnceFunc(func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.pauses--
		m.paused += time.Since(began)
		m.changed.Broadcast()
	})
}

func (m *sequenceStream) pausedFor() time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.paused
}

// limitTo leaves more of the machine to others, until restore is called.
func (m *sequenceStream) limitTo(plays int) (restore func()) {
	if m == nil {
		return func() {}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	before := m.limit
	m.limit = min(before, plays)
	return func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.limit = before
		m.changed.Broadcast()
	}
}

// isDry reports whether the last play has ended.
func (m *sequenceStream) isDry() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.closed && m.underWay == 0
}

// finish gives the plays that are under way a moment to end.
func (m *sequenceStream) finish() {
	const moment = 3 * time.Second
	m.mu.Lock()
	defer m.mu.Unlock()
	m.closed = true
	m.changed.Broadcast()
	defer time.AfterFunc(moment, m.interrupt).Stop()
	for m.underWay > 0 {
		m.changed.Wait()
	}
}

// stop ends the stream at once.
func (m *sequenceStream) stop() {
	m.pause()
	m.finish()
	m.interrupt()
	m.endWatch()
}
