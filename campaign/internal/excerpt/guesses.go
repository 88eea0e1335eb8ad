package excerpt

import (
	"math"
	"slices"
	"time"

	"soak/chaos/scenario"
)

// asTheyWere keeps the gaps between episodes.
const asTheyWere = time.Duration(math.MaxInt64)

// mostSingles bounds the episodes that are tried alone although no violation names them.
const mostSingles = 6

// Guesses are the excerpts to try, the short and likely ones first: what the violations name, then
// single episodes, then ever more of what came before. The last one has the whole schedule.
func (s *Source) Guesses() (all []*scenario.Scenario) {
	for _, c := range s.clues {
		all = append(all, s.cut(c.episodes, s.frame(c, shortLead), gap))
	}
	root := s.clues[0]
	roomy := s.frame(root, longLead)
	roomy.Tail += 2 * shortTail
	last := -1
	if n := len(root.episodes); n > 0 {
		last = root.episodes[n-1]
		if before := root.episodes[0] - 1; before >= 0 { // its damage may have been seen during the next fault
			all = append(all, s.cut([]int{before}, Frame{shortLead, 2 * shortTail}, gap))
		}
		all = append(all, s.cut(slices.Repeat(root.episodes, 3), s.frame(root, shortLead), gap))
	}
	all = append(all, s.cut(root.episodes, roomy, gap))
	// Damage has the time of its discovery, or that of a write before the fault.
	for i := min(last+1, len(s.episodes)-1); i >= max(0, last+2-mostSingles); i-- {
		if !slices.Contains(root.episodes, i) {
			all = append(all, s.cut([]int{i}, Frame{shortLead, 2 * shortTail}, gap))
		}
	}
	for n := 2; n/2 <= last; n *= 2 {
		all = append(all, s.cut(s.window(last+1-n, last), roomy, gap))
	}
	return append(all, s.cut(s.window(0, len(s.episodes)-1), FrameOf(s.plan), asTheyWere))
}

// Before has the faults of the time before the root violation, as they were.
func (s *Source) Before(length time.Duration) *scenario.Scenario {
	root := s.clues[0]
	c := clue{s.window(s.episodeAt(root.seen-length)+1, s.episodeAt(root.seen)), root.seen}
	in := s.frame(c, longLead)
	return s.cut(c.episodes, Frame{min(in.Lead, length), min(in.Tail, length)}, length/3)
}

// Likeliest has only the faults that the root violation names, and none if it came before the
// first. It aims at twice the usual records, so that it has enough on a server that refuses some
// writers.
func (s *Source) Likeliest() *scenario.Scenario {
	root := s.clues[0]
	p := s.cut(root.episodes, s.frame(root, longLead), gap)
	if produce := &p.Workloads.Produce; s.outside && produce.Rate > 0 {
		produce.Rate = max(produce.Rate, int(2*enoughRecords*time.Second/Length(p)))
	}
	return p
}

// window is the episodes from one to another, and those that the root violation names.
func (s *Source) window(from, to int) []int {
	all := slices.Clone(s.clues[0].episodes)
	for i := max(0, from); i <= to; i++ {
		all = append(all, i)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// frame lasts until the violation was seen.
func (s *Source) frame(c clue, lead time.Duration) Frame {
	const margin = 2 * time.Second
	if len(c.episodes) == 0 {
		return Frame{max(lead, c.seen+margin).Round(time.Second), shortTail}
	}
	return Frame{lead, max(shortTail, c.seen+margin-s.episodes[c.episodes[len(c.episodes)-1]].to)}
}

func (s *Source) cut(which []int, in Frame, widest time.Duration) *scenario.Scenario {
	var episodes []episode
	for _, i := range which {
		episodes = append(episodes, s.episodes[i])
	}
	p := s.plan.WithFaults(nil)
	s.place(p, episodes, in, widest)
	return p
}
