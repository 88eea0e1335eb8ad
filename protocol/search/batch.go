package search

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history/failure"
	"soak/internal/node/machine"
)

// This file plays the tests of one plot side by side. An upset is a crash of a node, or a stop of
// service. It cuts off all tests under way, and must still cost only the test that has caused it.

const (
	// Each upset costs new nodes. After so many, or so long after the first, the tests that may cause
	// another one stay undecided.
	mostUpsets = 40
	upsetTime  = 90 * time.Second
	// waveTime bounds the tests that play together, on a server on which most requests hang.
	waveTime = 4 * time.Minute
)

type testBatch struct {
	*searcher
	// upsetting are the requests at which a test has upset the nodes alone.
	upsetting   map[kmsg.Key]bool
	upsets      int
	firstUpset  time.Time
	unexplained error // the first upset, until a test causes one alone
}

// play goes on with new nodes after an upset. The tests without an upsetting request go first, and
// area by area unless they share a restart: a race in one area must not cost the others. The rest
// go in waves, which shrink with each upset and grow without one. Those that were cut off go last.
func (b *testBatch) play(ctx context.Context, open []*testCase) error {
	const firstWave, shrinking = 8, 4
	for size := firstWave; len(open) > 0 && b.upsets < mostUpsets; {
		wave := slices.DeleteFunc(slices.Clone(open), b.mayUpset)
		isRisky := len(wave) == 0
		if b.isOutOfTime(isRisky) {
			break
		}
		if isRisky {
			wave = slices.Clone(open[:min(size, len(open))])
		} else if b.upsets > 0 && wave[0].steps.plot() == "" {
			area := failure.AreaOf(wave[0].name)
			wave = slices.DeleteFunc(wave, func(c *testCase) bool { return failure.AreaOf(c.name) != area })
		}
		upsetsBefore := b.upsets
		cut, err := b.playWave(ctx, wave)
		if err != nil {
			return err
		}
		open = append(slices.DeleteFunc(open, func(c *testCase) bool { return slices.Contains(wave, c) }), cut...)
		if isRisky && b.upsets == upsetsBefore {
			size *= 2
		} else if isRisky {
			size = max(size/shrinking, 1)
		}
	}
	for _, c := range open {
		why := fmt.Sprintf("the nodes ended or stopped serving %d times before it could end", b.upsets)
		b.endTest(c, failure.Try{Outcome: failure.Undecided, Why: why})
	}
	return nil
}

func (b *testBatch) mayUpset(c *testCase) bool {
	return slices.ContainsFunc(c.steps, func(s *step) bool { return s.kind != nil && b.upsetting[s.kind.key] })
}

// isOutOfTime gives the tests without an upsetting request twice the time.
func (b *testBatch) isOutOfTime(isRisky bool) bool {
	limit := machine.Stretch(upsetTime)
	if !isRisky {
		limit *= 2
	}
	return b.upsets > 0 && !b.Server.Virtual() && time.Since(b.firstUpset) >= limit
}

// playWave returns the tests that an upset has cut off. Those that may have caused it play alone,
// until one of them does it again.
func (b *testBatch) playWave(ctx context.Context, wave []*testCase) ([]*testCase, error) {
	cut, suspects, err := b.playTogether(ctx, wave)
	if len(suspects) == 0 && len(cut) > 0 && b.upsets > 1 { // then a restart has done it
		suspects, cut = cut[:1], cut[1:]
	}
	for upsets := b.upsets; err == nil && len(suspects) > 0 && b.upsets == upsets && !b.isOutOfTime(true); {
		_, _, err = b.playTogether(ctx, suspects[:1])
		suspects = suspects[1:]
	}
	return slices.Concat(cut, suspects), err
}

// playTogether reports the tests that come to an end. It returns those that an upset has cut off,
// and apart from them those that may have caused it. A single test always comes to an end.
func (b *testBatch) playTogether(ctx context.Context, cases []*testCase) (cut, suspects []*testCase, err error) {
	wasStarved := b.watchStarvation()
	plays, err := b.performTests(ctx, cases)
	if err != nil {
		return nil, nil, err
	}
	isInterrupted := b.server.crashed() != nil
	upset := b.confirmUpset(ctx)
	isAlone := len(cases) == 1
	// The first stop may be a deadlock between two tests, which none has alone.
	hasCulprit := upset != nil && (b.upsets > 0 || !errors.Is(upset, errStopped))
	for i, p := range plays {
		switch {
		case isAlone || !isInterrupted || (len(p.results) > 0 && !p.cut):
			try := b.tryOf(cases[i], p)
			if isAlone && upset != nil {
				try.Add(b.upsetSymptom(upset, p))
				b.noteUpsetting(p)
			}
			try.IsSpoilt = wasStarved()
			b.endTest(cases[i], try)
		case hasCulprit && p.wasWaitingAtUpset():
			suspects = append(suspects, cases[i])
		default:
			cut = append(cut, cases[i])
		}
	}
	if isInterrupted {
		b.countUpset(upset, isAlone)
	}
	return cut, suspects, ctx.Err()
}

// performTests has the second server play the tests once, and then the server under test.
func (b *testBatch) performTests(ctx context.Context, cases []*testCase) ([]*play, error) {
	var seconds, plays []*play
	for _, c := range cases {
		if c.second == nil {
			c.second = b.newPlay(b.second, c.steps, searching)
			seconds = append(seconds, c.second)
		}
	}
	if err := b.playOnSecond(ctx, seconds); err != nil {
		return nil, err
	}
	for _, c := range cases {
		p := b.playAfter(c.second, searching, nil)
		p.goesOn, p.isTest = true, true
		if !b.Server.Virtual() {
			p.endBy = time.Now().Add(machine.Stretch(waveTime))
		}
		plays = append(plays, p)
	}
	return plays, b.server.perform(ctx, plays, b.doing)
}

// confirmUpset returns the crash or the stop that has ended the plays. It is nil if there was none,
// or if the nodes serve again now that they are at rest.
func (b *testBatch) confirmUpset(ctx context.Context) error {
	st := b.server
	if st.cluster.stopped.Swap(false) && st.crashed() == nil {
		st.renameCheck()
		if failures := st.runProbes(ctx, st.service.probes, doubtAfter, false); len(failures) > 0 {
			st.unwell = true // the next plays get new nodes
			return fmt.Errorf("%w: %s", errStopped, failures[0])
		}
	}
	return st.crashed()
}

// countUpset also keeps changes apart after a stop, or the new nodes might stop again.
func (b *testBatch) countUpset(upset error, isExplained bool) {
	if b.upsets++; b.upsets == 1 {
		b.firstUpset = time.Now()
	}
	if upset == nil || errors.Is(upset, errStopped) {
		b.server.keepChangesApart(true)
	}
	switch {
	case isExplained && upset != nil:
		b.unexplained = nil
	case b.unexplained == nil:
		b.unexplained = upset
	}
}

func (b *testBatch) noteUpsetting(p *play) {
	if last := p.steps[:len(p.results)].blamed(); last != nil {
		b.upsetting[last.kind.key] = true
	}
}

// wasWaitingAtUpset reports whether the play's last request got no response.
func (p *play) wasWaitingAtUpset() bool {
	return len(p.results) > 0 && (p.closings > 0 || p.results[len(p.results)-1].lost != "")
}
