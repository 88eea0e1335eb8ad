package report

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"soak/history"
	"soak/internal/kafka/state"
)

// Bounds of the partitions' lanes. Few are open, so that the load stays in sight.
const (
	openPartitions = 4
	maxPartitions  = 32
)

// partitionLanes chooses the partitions that are in sight and those that are folded. In sight are
// those of the stories; in a run without violations, those whose leader or ISR changed most.
func (c *collected) partitionLanes() (open, folded []history.TopicPartition) {
	for _, s := range c.stories {
		for _, p := range s.Partitions() {
			if len(open) < openPartitions && !slices.Contains(open, p) {
				open = append(open, p)
			}
		}
	}
	changes := func(p history.TopicPartition) int {
		if c.Run.Rests(p.Topic) {
			return 0
		}
		return len(c.states.placings[p])
	}
	folded = slices.SortedFunc(maps.Keys(c.states.placings), func(a, b history.TopicPartition) int {
		return cmp.Or(cmp.Compare(changes(b), changes(a)), state.ComparePartitions(a, b))
	})
	if len(c.stories) == 0 {
		open = slices.Clone(folded[:min(len(folded), openPartitions)])
	}
	folded = slices.DeleteFunc(folded, func(p history.TopicPartition) bool { return slices.Contains(open, p) })
	folded = folded[:min(len(folded), maxPartitions-len(open))]
	slices.SortFunc(folded, state.ComparePartitions)
	return open, folded
}

func (t *timeline) partitions() {
	open, folded := t.c.partitionLanes()
	t.Left = len(t.c.states.placings) - len(open) - len(folded)
	if len(open) > 0 {
		t.title("partitions")
		t.leaders(open)
	}
	if len(folded) > 0 {
		t.Folded = &timeline{c: t.c, Drawn: t.Drawn, lanes: t.lanes, Height: axisHeight}
		t.Folded.leaders(folded)
		t.Folded.finish()
		t.Thinned += t.Folded.Thinned
	}
}

func (t *timeline) leaders(list []history.TopicPartition) {
	t.Partitions = len(list)
	for _, p := range list {
		y := t.lane(labelOf(p), fmt.Sprintf("%s: its leader; the bar's height is the share of its replicas that are in sync (ISR)", p), 16)
		for _, s := range t.thin(t.c.placed(p)) {
			h := 16
			if s.size < s.full {
				h = max(3, int(math.Round(16*float64(s.size)/float64(s.full))))
			}
			t.box(s, y+16-h, h, "placed", s.texts)
		}
	}
}
