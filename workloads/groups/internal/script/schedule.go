package script

import (
	"hash/fnv"
	"slices"
	"time"

	"soak/history"
	"soak/workloads/gen"
)

// Episode takes one member away and brings it, or its successor, back. A group has one episode at a
// time, so its other members stay healthy.
type Episode struct {
	Rest   time.Duration // before it
	Seat   int
	Change history.MemberChange // stalled, crashed or left
	Away   time.Duration
	Settle time.Duration // after it, until the session of a crashed member has ended
}

// A stall outlasts the session by this much, so that the others have a new generation by its end.
const (
	leastOverstay = 1500 * time.Millisecond
	mostOverstay  = 4 * time.Second
)

// Schedule draws the episodes of one group.
type Schedule struct {
	group *Group
	rand  *gen.Rand
	deck  []history.MemberChange

	firstRest time.Duration // the most before the first episode; 0: as before any other
}

// Schedule is for a group whose members change.
func (g *Group) Schedule(seed uint64) *Schedule {
	stream := fnv.New64a()
	stream.Write([]byte(g.Flavour))
	return &Schedule{
		group: g, rand: gen.NewRand(seed ^ stream.Sum64()),
		deck: []history.MemberChange{history.MemberStalled}, // so that even a short run tests fencing
	}
}

// Within begins the first episode in the first third of a load, so that a short run has a
// rebalance to judge. A load of 0 is one of unknown length.
func (s *Schedule) Within(load time.Duration) *Schedule {
	s.firstRest = load / 3
	return s
}

// Next draws an episode.
func (s *Schedule) Next() Episode {
	if len(s.deck) == 0 { // dealt in rounds, so that no run lacks a kind by chance
		s.deck = []history.MemberChange{history.MemberStalled, history.MemberCrashed, history.MemberLeft}
	}
	g, card := s.group, s.rand.Intn(len(s.deck))
	e := Episode{Rest: s.between(g.ChangeEvery/2, g.ChangeEvery*3/2), Seat: s.rand.Intn(g.Members), Change: s.deck[card]}
	s.deck = slices.Delete(s.deck, card, card+1)
	if s.firstRest > 0 {
		e.Rest = min(e.Rest, s.firstRest)
		s.firstRest = 0
	}
	if g.Session > LongestSession { // a silent member would hold its partitions past the run's end
		e.Change = history.MemberLeft
	}
	if e.Change == history.MemberStalled {
		e.Away = g.Session + s.between(leastOverstay, mostOverstay)
		return e
	}
	// Static members come back both within their session and after it.
	e.Away = s.between(0, min(g.Session, LongestSession)*3/2)
	if e.Change == history.MemberCrashed {
		e.Settle = max(0, g.Session-e.Away)
	}
	return e
}

func (s *Schedule) between(low, high time.Duration) time.Duration {
	return low + time.Duration(s.rand.Uint64()%uint64(high-low+1))
}
