package search

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"time"

	"soak/workloads/gen"
)

// novelty is what the server under test has shown so far. It steers the search to the areas that
// still show something new.
type novelty struct {
	seen   map[string]bool
	recent []time.Time // when those of the last minute were first seen
	// yields are moving averages of how much a sequence has added, by the area that it has stressed.
	yields map[area]float64
}

func newNovelty() novelty { return novelty{seen: map[string]bool{}, yields: map[area]float64{}} }

// learn counts each choice of a play's steps with its response. A choice is a version, an odd
// value, or a move after another one.
func (n *novelty) learn(p *play, now time.Time) {
	const memory = 8 // sequences
	added, restarted := 0, false
	for i, r := range p.results {
		s := p.steps[i]
		restarted = restarted || s.stopsOrStarts()
		if r.void {
			continue
		}
		outcome := fmt.Sprint(r.lost, r.view.refusal())
		situations := []string{fmt.Sprint(s.kind.name(), restarted, outcome)}
		for _, tag := range s.tags {
			situations = append(situations, tag+outcome)
		}
		for _, situation := range situations {
			if !n.seen[situation] {
				n.seen[situation] = true
				n.recent = append(n.recent, now)
				added++
			}
		}
	}
	for _, stressed := range p.stressed {
		n.yields[stressed] += (float64(added) - n.yields[stressed]) / memory
	}
}

// sums has four bytes for each situation, in ascending order of their names.
func (n *novelty) sums() (all []byte) {
	for _, situation := range slices.Sorted(maps.Keys(n.seen)) {
		all = binary.BigEndian.AppendUint32(all, crc32.ChecksumIEEE([]byte(situation)))
	}
	return all
}

// inLastMinute counts what was new then.
func (n *novelty) inLastMinute(now time.Time) int {
	for len(n.recent) > 0 && now.Sub(n.recent[0]) > time.Minute {
		n.recent = n.recent[1:]
	}
	return len(n.recent)
}

// choose draws an area. One that yields much is up to three times as likely as one that yields
// nothing, and one that no sequence has stressed yet counts as the best.
func (n *novelty) choose(r *gen.Rand, from []area) area {
	const base, bonus = 10, 20
	best := 0.0
	for _, a := range from {
		best = max(best, n.yields[a])
	}
	weights, total := make([]int, len(from)), 0
	for i, a := range from {
		weights[i] = base + bonus
		if yield, known := n.yields[a]; known && best > 0 {
			weights[i] = base + int(bonus*yield/best)
		}
		total += weights[i]
	}
	i := 0
	for drawn := r.Intn(total); drawn >= weights[i]; i++ {
		drawn -= weights[i]
	}
	return from[i]
}
