package invariants

import (
	"fmt"

	"soak/checkers/internal/judge"
	"soak/history"
)

// epochEnd is a right response to OffsetForLeaderEpoch. Its offset may be any from first to last.
type epochEnd struct {
	epoch       int32
	first, last int64
}

// epochEndOf follows KIP-101 and KIP-279: the largest epoch up to the asked one, and the start of
// the next. The leader's own epoch counts without records. One that is older than the whole log
// ends where the log's first begins.
func epochEndOf(s *history.EpochEndSeen) epochEnd {
	switch {
	case s.Asked < 0 || s.Asked > s.LeaderEpoch:
		return epochEnd{-1, -1, -1}
	case s.Asked == s.LeaderEpoch:
		return epochEnd{s.Asked, s.EndBefore, s.End}
	}
	right := epochEnd{s.Asked, s.End, s.End}
	for _, e := range s.Epochs {
		if e.Epoch > s.Asked {
			right.first, right.last = e.Start, e.Start
			break
		}
		right.epoch = e.Epoch
	}
	return right
}

// toldEpochEnd checks a response by which a consumer decides whether its records were truncated.
func (c *replication) toldEpochEnd(e *history.Event, s *history.EpochEndSeen) {
	if s.Changed {
		c.unjudgedEnds++
		return
	}
	c.checked++
	right := epochEndOf(s)
	if s.Epoch == right.epoch && right.first <= s.Offset && s.Offset <= right.last {
		return
	}
	if r := (judge.Replica{Partition: s.TopicPartition, Node: s.Of}); c.told.first(finding{kindEpochEnd, r, s.LeaderEpoch}) {
		c.Violate(shown(kindEpochEnd, s.Of, judge.About(s.TopicPartition).InEpoch(s.LeaderEpoch).By(s.Of), fmt.Sprintf(
			"asked where leader epoch %d of %s ends, n%d gave epoch %d and offset %d; by its log, that is epoch %d and offset %d",
			s.Asked, s.TopicPartition, s.Of, s.Epoch, s.Offset, right.epoch, right.last), e))
	}
}
