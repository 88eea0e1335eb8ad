package groups

import (
	"hash/fnv"
	"math/rand/v2"
	"time"

	"soak/history"
)

// episode takes one member away and brings it, or its successor, back. A group has one episode at a
// time, so its other members stay healthy.
type episode struct {
	rest   time.Duration // before it
	seat   int
	change history.MemberChange // stalled, crashed or left
	away   time.Duration
	settle time.Duration // after it, until the session of a crashed member has ended
}

// A stall outlasts the session by this much, so that the others have a new generation by its end.
const (
	leastOverstay = 1500 * time.Millisecond
	mostOverstay  = 4 * time.Second
)

// schedule draws the episodes of one group.
type schedule struct {
	rand           *rand.Rand
	seats          int
	every, session time.Duration
	deck           []history.MemberChange
}

func newSchedule(seed uint64, f Flavour, seats int, every, session time.Duration) *schedule {
	stream := fnv.New64a()
	stream.Write([]byte(f))
	return &schedule{
		rand: rand.New(rand.NewPCG(seed, stream.Sum64())), seats: seats, every: every, session: session,
		deck: []history.MemberChange{history.MemberStalled}, // so that even a short run tests fencing
	}
}

func (s *schedule) next() episode {
	if len(s.deck) == 0 { // dealt in rounds, so that no run lacks a kind by chance
		s.deck = []history.MemberChange{history.MemberStalled, history.MemberCrashed, history.MemberLeft}
		s.rand.Shuffle(len(s.deck), func(i, j int) { s.deck[i], s.deck[j] = s.deck[j], s.deck[i] })
	}
	e := episode{rest: s.between(s.every/2, s.every*3/2), seat: s.rand.IntN(s.seats), change: s.deck[0]}
	s.deck = s.deck[1:]
	if s.session > longestSession { // a silent member would hold its partitions past the run's end
		e.change = history.MemberLeft
	}
	if e.change == history.MemberStalled {
		e.away = s.session + s.between(leastOverstay, mostOverstay)
		return e
	}
	// Static members come back both within their session and after it.
	e.away = s.between(0, min(s.session, longestSession)*3/2)
	if e.change == history.MemberCrashed {
		e.settle = max(0, s.session-e.away)
	}
	return e
}

func (s *schedule) between(low, high time.Duration) time.Duration {
	return low + time.Duration(s.rand.Int64N(int64(high-low)+1))
}
