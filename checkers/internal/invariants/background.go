package invariants

import (
	"fmt"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
)

// The work that no client waits for must go on: nothing else notices that it has stopped, until a
// disk is full or a replica is needed. Both rules count what the node had the chance to do, so no
// fault excuses anything.

// keeping is a segment that retention lets go.
type keeping struct {
	since  *history.Event
	passed bool // the node has been seen after its next check was due
}

// kept checks that a leader deletes such a segment at its next check. As in coordinators.overdue,
// it must have run for a second after that. Only the record topics keep their configs.
func (c *boundedWork) kept(e *history.Event, s *history.SegmentSeen) {
	if c.Topic(s.Topic) == nil {
		return
	}
	r := judge.Replica{Partition: s.TopicPartition, Node: s.Of}
	k, known := c.keeps[r]
	first := s
	if known {
		first = k.since.Body.(*history.SegmentSeen)
	}
	if !known || first.Boot != s.Boot || first.LeaderEpoch != s.LeaderEpoch || first.Base != s.Base || first.End != s.End {
		c.keeps[r] = keeping{since: e}
		return
	}
	took := s.Clock - first.Clock
	c.keeps[r] = keeping{k.since, took > s.Every}
	if k.passed && took > s.Every && c.told.first(workFinding{kind: kindRetentionStopped, Boot: judge.Boot{Node: s.Of, Number: s.Boot}}) {
		facts := judge.About(s.TopicPartition).InEpoch(s.LeaderEpoch).By(s.Of).Overdue(time.Duration(s.Every), took)
		c.Violate(shown(kindRetentionStopped, s.Of, facts, fmt.Sprintf("the leader n%d still had offsets %d to %d of %s %s after %s let their segment go; it is to check every %s",
			s.Of, s.Base, s.End-1, s.TopicPartition, length(took), s.Config, length(s.Every)), k.since, e))
	}
}

// mostIgnored is how many history.FetchSeen in a row are no violation. A follower may ignore one
// response when its leader epoch changes.
const mostIgnored = 2

// ignoring is a follower whose log stays as it is.
type ignoring struct {
	since *history.Event
	times int
}

// ignored checks that a follower stores what its leader gives it, or cuts its log.
func (c *replication) ignored(e *history.Event, f *history.FetchSeen) {
	r := judge.Replica{Partition: f.TopicPartition, Node: f.Of}
	x := c.ignores[r]
	if x.since == nil || *x.since.Body.(*history.FetchSeen) != *f {
		x = ignoring{since: e}
	}
	x.times++
	if c.ignores[r] = x; x.times > mostIgnored && c.told.first(finding{kindFollowerStuck, r, f.LeaderEpoch}) {
		c.Violate(shown(kindFollowerStuck, f.Of, judge.About(f.TopicPartition).InEpoch(f.LeaderEpoch), fmt.Sprintf(
			"the follower n%d got %s from offset %d on from its leader n%d again and again, and stored nothing; its log starts at %d and ends at %d",
			f.Of, f.TopicPartition, f.First, f.Leader, f.Start, f.End), c.decisions[r], x.since, e))
	}
}
