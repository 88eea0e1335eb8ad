package search

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A sequence that stops the cluster costs new nodes, and one that does not is cheap. So the search
// for a stop's cause begins with the shortest candidates.

// stopCause is what has stopped new nodes again.
type stopCause struct {
	steps     sequence      // none: the check of the service does it alone
	blamed    *step         // nil: too many steps are left to tell
	beside    *serviceProbe // ran at the time of the last step; nil: none did
	isMinimal bool
}

func (c *stopCause) name() string {
	switch {
	case c.blamed == nil:
		return ""
	case c.blamed.stopsOrStarts():
		return "a restart"
	}
	return c.blamed.kind.name()
}

// stopTrial says how steps are tried.
type stopTrial struct {
	age    time.Duration   // that the nodes must have
	probes []*serviceProbe // each runs beside the last step once
}

// oldestTried bounds the wait for new nodes to be as old as those that have stopped.
const oldestTried = 30 * time.Second

// findCause returns nil if nothing stops new nodes in time. It leaves nodes that serve.
func (s *searcher) findCause(ctx context.Context, seen *stop) (*stopCause, error) {
	const margin = 3 * time.Second
	probes := s.server.service.probes
	patience := time.Minute
	if s.stopHasCause {
		patience /= 2
	}
	if s.isOutOfTime() && s.stopHasCause || len(probes) == 0 {
		return nil, nil
	}
	age := min(seen.age+margin, oldestTried)
	patience += age
	until := time.Now().Add(patience)
	s.doing(fmt.Sprintf("looking for the requests that stop the cluster, for %v at most", patience.Round(time.Second)))
	candidates := seen.candidates()
	if s.Steps != nil {
		given, _ := parseSequence(s.Steps) // replay has read them
		candidates = []sequence{given}
	}
	// The likeliest may stop young nodes too, which saves the wait.
	writes := slices.DeleteFunc(slices.Clone(probes), func(p *serviceProbe) bool { return p.key != kmsg.Produce })
	if len(candidates) > 1 {
		const topicAndRequest = 2
		how := stopTrial{0, slices.Repeat(writes, 3)}
		cause, err := s.tryAndShrink(ctx, candidates[1], how)
		if cause != nil && err == nil && len(cause.steps) > topicAndRequest { // a step may only have let the nodes age
			how.age = age
			return s.shrinkCause(ctx, cause, how)
		}
		if cause != nil || err != nil {
			return cause, err
		}
	}
	for _, steps := range candidates {
		if s.late(until) || ctx.Err() != nil {
			break
		}
		if cause, err := s.tryAndShrink(ctx, steps, stopTrial{age, probes}); cause != nil || err != nil {
			return cause, err
		}
	}
	return nil, ctx.Err()
}

func (s *searcher) tryAndShrink(ctx context.Context, steps sequence, how stopTrial) (*stopCause, error) {
	cause, err := s.tryToStop(ctx, steps, how)
	if cause == nil || err != nil {
		return cause, err
	}
	return s.shrinkCause(ctx, cause, how)
}

// candidates are: no step; each unusual request with only its topics, and then with all that has
// prepared it; and the last sequences whole.
func (seen *stop) candidates() []sequence {
	const mostPrepared = 4
	var bare, prepared []sequence
	for _, key := range seen.suspects() {
		upTo := seen.lastWith(key)
		if upTo == nil {
			continue
		}
		last := len(upTo) - 1
		bare = append(bare, upTo.without(func(i int) bool { return i < last && !upTo[i].is(kmsg.CreateTopics) }))
		prepares := func(i int) bool { return upTo[i].is(everyday...) && upTo[i].changes() }
		prepared = append(prepared, upTo.without(func(i int) bool { return i < last && !prepares(i) }))
	}
	whole := slices.Clone(seen.recent)
	slices.Reverse(whole)
	first := min(len(bare), mostPrepared)
	return slices.Concat([]sequence{nil}, bare[:first], prepared[:first], bare[first:], whole)
}

// suspects are the requests to try. Each sequence begins and ends with a change of topics, so these
// have had the most chances; but the check creates topics too. Reads come last.
func (seen *stop) suspects() []kmsg.Key {
	changes := slices.DeleteFunc(slices.Clone(seen.unusual), func(key kmsg.Key) bool { return !kindOf(key).changes })
	var all []kmsg.Key
	for _, key := range slices.Concat(in(kmsg.DeleteTopics), changes, in(kmsg.CreateTopics), seen.unusual) {
		if !slices.Contains(all, key) {
			all = append(all, key)
		}
	}
	return all
}

// lastWith is the latest sequence that has a request, up to its last one; nil if none has.
func (seen *stop) lastWith(key kmsg.Key) sequence {
	for _, steps := range slices.Backward(seen.recent) {
		for i, s := range slices.Backward(steps) {
			// An odd value may only have had the request refused.
			if s.is(key) && s.oddity == "" && !s.namesNothing() {
				return steps[:i+1]
			}
		}
	}
	return nil
}

// shrinkCause leaves out ever shorter runs of steps for as long as the cluster still stops.
func (s *searcher) shrinkCause(ctx context.Context, cause *stopCause, how stopTrial) (*stopCause, error) {
	s.doing("shrinking the requests that stop the cluster")
	until := s.shrinkUntil()
	for size := (len(cause.steps) + 1) / 2; ; size = (size + 1) / 2 {
		for at := 0; at < len(cause.steps); {
			if s.late(until) || ctx.Err() != nil {
				return cause, ctx.Err()
			}
			fewer := cause.steps.without(func(i int) bool { return at <= i && i < at+size })
			// No step at all was the first candidate, and it has cleared the everyday requests.
			losesCause := len(fewer) == 0 || cause.blamed != nil && !slices.Contains(fewer, cause.blamed)
			if losesCause || s.checkDisruptions(fewer) != nil {
				at += size
				continue
			}
			shorter, err := s.tryToStop(ctx, fewer, how)
			if shorter != nil {
				cause = shorter
			} else {
				at += size
			}
			if err != nil {
				return cause, err
			}
		}
		if size <= 1 {
			cause.isMinimal = true
			if cause.blamed == nil {
				cause.blamed = cause.steps.lastUnusual()
			}
			return cause, nil
		}
	}
}

// lastUnusual is the last step that is no everyday request, or else the last request.
func (q sequence) lastUnusual() *step {
	for _, s := range slices.Backward(q) {
		if s.stopsOrStarts() || s.kind != nil && !s.is(everyday...) {
			return s
		}
	}
	return q.blamed()
}

// tryToStop plays steps alone. It returns nil if the nodes still serve. Otherwise
// it replaces them.
func (s *searcher) tryToStop(ctx context.Context, steps sequence, how stopTrial) (*stopCause, error) {
	st := s.server
	st.cluster.Sleep(ctx, how.age-time.Since(st.cluster.journal.began))
	lastProbe, hasStopped, err := s.playAndCheck(ctx, steps, how.probes)
	if crash := s.Server.Crashed(); crash != nil {
		s.recordCrash(crash, nil)
		return nil, st.renew(ctx)
	}
	if err != nil || !hasStopped {
		return nil, err
	}
	cause := &stopCause{steps: steps, beside: lastProbe}
	unusual := steps.without(func(i int) bool { return steps[i].is(everyday...) })
	switch {
	case len(steps) == 0 && lastProbe != nil:
		cause.blamed = &step{kind: kindOf(lastProbe.key), version: anyVersion}
	case len(unusual) == 1:
		cause.blamed = steps.lastUnusual()
	}
	return cause, st.renew(ctx)
}

// playAndCheck runs probes one by one, and returns the last that it has begun. Before each, it
// plays a short sequence anew; a long one only before the first.
func (s *searcher) playAndCheck(ctx context.Context, steps sequence, probes []*serviceProbe) (last *serviceProbe, hasStopped bool, err error) {
	const short = 8
	st := s.server
	fails := func(some ...*serviceProbe) bool {
		wasStarved := s.watchStarvation()
		hasFailed := st.cluster.stopped.Load() || len(st.runProbes(ctx, some, doubtAfter, false)) > 0
		return hasFailed && (!wasStarved() || len(st.runProbes(ctx, some, stopAfter, false)) > 0)
	}
	for i, probe := range probes {
		if len(steps) > 0 && (i == 0 || len(steps) <= short && steps.plot() == "") {
			if err := s.playBeside(ctx, steps, probe); err != nil {
				return nil, false, err
			}
		}
		// The first probe shows whether this one has stopped the others.
		if fails(probe) || fails(st.service.probes[0]) {
			return probe, ctx.Err() == nil, ctx.Err()
		}
		st.cluster.stopped.Store(false) // a starved node was only late
	}
	return nil, fails(st.service.probes...) && ctx.Err() == nil, ctx.Err()
}

// playBeside sends the last step at the same time as a probe of a new topic. Many deadlocks need
// two requests at once, and a sequence has only one.
func (s *searcher) playBeside(ctx context.Context, steps sequence, probe *serviceProbe) error {
	st := s.server
	var beside sync.WaitGroup
	defer beside.Wait()
	p := s.newPlay(st, steps, shrinking)
	p.keepsObjects = true
	if !st.avoidsProbe(probe) && steps.plot() == "" {
		st.renameCheck()
		client := &probeClient{ctx: ctx, stage: st, topic: st.service.newest, newest: st.service.newest, patience: shrinking.response}
		client.createTopic() // the check after the play sees what fails
		p.beforeLast = func() {
			ready := make(chan struct{}) // the probe has done its look-ups
			release := sync.OnceFunc(func() { close(ready) })
			client.sending = func(key kmsg.Key) {
				if key == probe.key {
					release()
				}
			}
			beside.Go(func() {
				defer release()
				probe.send(client)
			})
			<-ready
		}
	}
	return st.perform(ctx, []*play{p}, func(string) {})
}

// repeatUntilStop plays the steps of a stop's finding until the nodes are old enough for it.
func (s *searcher) repeatUntilStop(ctx context.Context, steps sequence) error {
	const pause = 2 * time.Second
	st := s.server
	s.doing(fmt.Sprintf("repeating the steps until the cluster stops, for %v at most", oldestTried))
	for isLast := false; !isLast && s.stop == nil && len(st.service.probes) > 0 && s.Server.Crashed() == nil; {
		isLast = time.Since(st.cluster.journal.began) > oldestTried
		_, hasStopped, err := s.playAndCheck(ctx, steps, st.service.probes)
		if err != nil {
			return err
		}
		st.cluster.stopped.Store(hasStopped)
		if err := s.lookIntoStop(ctx); err != nil {
			return err
		}
		st.cluster.Sleep(ctx, pause)
	}
	return nil
}
