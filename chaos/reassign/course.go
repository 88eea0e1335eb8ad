package reassign

import (
	"slices"
	"time"

	"soak/history"
	"soak/workloads/gen"
)

// How long a partition rests between two moves, and how long the throttle holds a move.
const (
	restAtLeast, restAtMost = 300 * time.Millisecond, 2 * time.Second
	holdAtLeast, holdAtMost = 500 * time.Millisecond, 7 * time.Second
)

// stage is how far a partition's move is.
type stage int

const (
	unplanned stage = iota
	// The throttle is on before the move begins. Kafka limits an average, so the first fetch would
	// pass otherwise, and with it all of a small log.
	resting
	asked // until the move is seen
	held  // by the throttle
	freed // from the throttle, until the move is over
)

// course takes one partition away from home and back, again and again. It sends nothing itself.
type course struct {
	history.TopicPartition
	home []int32
	away func() []int32
	rand *gen.Rand
	// Overriding is a choice of the user: Kafka never completes such a move, which would end most
	// runs before they find anything else.
	overrides bool

	stage      stage
	until      time.Time // of resting and held
	from, goal []int32
}

// step is what a course wants to be done, and what it has seen.
type step struct {
	ask, override bool // for the goal; override: while another move is under way
	cancel        bool
	elect         bool

	began, completed bool
}

// next goes on from where the partition is seen.
func (c *course) next(now time.Time, at placement) (s step) {
	switch c.stage {
	case unplanned:
		c.from, c.goal = at.replicas, c.home
		if slices.Equal(at.replicas, c.home) {
			c.goal = c.away()
		}
		c.stage, c.until = resting, now.Add(c.draw(restAtLeast, restAtMost))
	case resting:
		switch {
		case now.Before(c.until):
		case at.moving() || !slices.Equal(at.replicas, c.from): // the last look was behind, or a request came late
			c.stage = freed
		case slices.Equal(c.from, c.goal): // one replica on one broker has nowhere to go
			c.stage = unplanned
		default:
			c.stage, s.ask = asked, true
		}
	case asked:
		switch {
		case at.moving():
			c.stage, c.until, s.began = held, now.Add(c.draw(holdAtLeast, holdAtMost)), true
		case slices.Equal(at.replicas, c.goal):
			s = c.over(at)
			s.began = true
		default:
			s.ask = true // the request was lost, perhaps with its controller
		}
	case held, freed:
		switch {
		case !at.moving():
			s = c.over(at)
		case c.stage == held && !now.Before(c.until):
			s = c.free()
		}
	}
	return s
}

// free draws how a move ends that was held for long enough.
func (c *course) free() step {
	c.stage = freed
	switch n := c.rand.Intn(4); {
	case n == 0:
		return step{cancel: true}
	case n > 1 && c.overrides:
		c.goal = c.from
		return step{ask: true, override: true}
	}
	return step{}
}

func (c *course) over(at placement) step {
	c.stage = unplanned
	return step{completed: slices.Equal(at.replicas, c.goal) && !slices.Equal(c.goal, c.from), elect: c.rand.Intn(3) > 0}
}

// throttle lists the replicas that must send slowly now, and those that must fetch slowly.
func (c *course) throttle() (leaders, followers []int32) {
	adding := without(c.goal, c.from)
	if c.stage == unplanned || c.stage == freed || len(adding) == 0 {
		return nil, nil
	}
	return c.from, adding
}

func (c *course) draw(low, high time.Duration) time.Duration {
	return low + time.Duration(c.rand.Uint64()%uint64(high-low))
}
