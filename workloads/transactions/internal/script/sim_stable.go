package script

import (
	"slices"
	"time"

	"soak/history"
	"soak/workloads/internal/actor"
)

// stableWatch is what is known of the last stable offsets.
type stableWatch struct {
	interval time.Duration // see history.StableOffsetsOp.AbortInterval
	ended    int64
	last     map[history.TopicPartition]int64
}

func (c *cast) watchStable() {
	for c.env.Sleep(StableEvery); c.stable.ended == 0; c.env.Sleep(StableEvery) {
		c.lookAtStable()
	}
}

// lookAtStable records and returns the offsets of the partitions whose leaders answer.
func (c *cast) lookAtStable() []history.StableOffset {
	look := &history.StableOffsetsOp{AbortInterval: int64(c.stable.interval), Ended: c.stable.ended}
	invoke := c.env.Now()
	var answered []history.TopicPartition
	high := map[history.TopicPartition]int64{}
	for _, h := range c.admin.Ends(c.partitions, actor.ReadUncommitted) {
		answered, high[h.TopicPartition] = append(answered, h.TopicPartition), h.Offset
	}
	for _, s := range c.admin.Ends(answered, actor.ReadCommitted) {
		look.Partitions = append(look.Partitions, history.StableOffset{TopicPartition: s.TopicPartition, Stable: s.Offset, High: high[s.TopicPartition]})
		c.stable.last[s.TopicPartition] = s.Offset
	}
	if len(look.Partitions) > 0 {
		c.env.Did(Admin, invoke, look)
	}
	return look.Partitions
}

// endAll initialises each transactional id anew, which ends every transaction that its coordinator
// knows.
func (c *cast) endAll() {
	left := len(c.identities)
	c.env.Within(EndLimit, func() {
		c.env.Each(len(c.identities), func(i int) {
			c.identities[i].start().Cut()
			left--
		})
	})
	if left > 0 {
		c.env.Note("%d transactional ids could not be initialised within %s at the end", left, EndLimit)
		return
	}
	c.stable.ended = c.env.Now()
}

// awaitStable waits until no transaction is open in any partition, and returns its last whole look.
func (c *cast) awaitStable() (last []history.StableOffset) {
	open := func(s history.StableOffset) bool { return s.Stable < s.High }
	for until := c.env.Now() + int64(StableLimit); ; c.env.Sleep(StableEvery / 2) {
		over := c.env.Now() > until
		if seen := c.lookAtStable(); len(seen) == len(c.partitions) {
			last = seen
			over = over || !slices.ContainsFunc(seen, open)
		}
		if over {
			return last
		}
	}
}
