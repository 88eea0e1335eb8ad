package reassign

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"soak/history"
	"soak/internal/concurrent"
)

const (
	// homeTime is how long healing waits for moves between healthy brokers. The runner waits for a
	// minute.
	homeTime = 40 * time.Second
	// mostNamed bounds the partitions that evidence names.
	mostNamed = 4
)

// heal lifts the throttle and sends the replicas home. It fails only if the cluster did not take
// these requests. Moves that are still under way then are left to the cluster.
func (f *fault) heal(ctx context.Context) ([]history.Evidence, error) {
	f.moves.stop()
	if len(f.courses) == 0 {
		return nil, nil
	}
	if err := retry(ctx, func(ctx context.Context) error { return f.admin.throttle(ctx, f.noLists()) }); err != nil {
		return nil, fmt.Errorf("lifting the throttle: %w", err)
	}
	evidence := []history.Evidence{seen("after", 0, "the throttle is lifted")}
	way := homeward{fault: f, sent: map[history.TopicPartition]bool{}, cancelled: map[history.TopicPartition]bool{}}
	var s *sight
	for limit, busy := time.Now().Add(homeTime), true; busy && time.Now().Before(limit); {
		err := retry(ctx, func(ctx context.Context) (err error) {
			if s, err = f.admin.look(ctx); err == nil {
				busy, err = way.round(ctx, s)
			}
			return err
		})
		if err != nil {
			return evidence, fmt.Errorf("sending the replicas home: %w", err)
		}
		busy = busy && concurrent.Sleep(ctx, lookEvery) == nil
	}
	return append(evidence, f.finish(ctx, s)), nil
}

// homeward is what healing has asked for so far.
type homeward struct {
	*fault
	sent, cancelled map[history.TopicPartition]bool
}

// round asks for what brings the partitions home, and reports whether more is to come. No move
// waits for a broker that is away: another fault may keep it so for long. Only a partition in doubt
// does, as it cannot be sent anywhere before that broker has responded.
func (h homeward) round(ctx context.Context, s *sight) (busy bool, err error) {
	goals := map[history.TopicPartition][]int32{}
	for _, c := range h.courses {
		at, known := s.partitions[c.TopicPartition]
		switch {
		case !known:
			busy = busy || slices.Contains(s.inDoubt, c.TopicPartition)
		case !at.moving():
			// Once even if it seems to be at home: the broker may not know of the last move yet.
			if !h.sent[c.TopicPartition] || !slices.Equal(at.replicas, c.home) {
				goals[c.TopicPartition] = c.home
			}
		case !s.lacks(at.replicas):
			busy = true
		case !h.cancelled[c.TopicPartition] && !slices.Equal(without(at.replicas, at.removing), c.home):
			goals[c.TopicPartition] = nil
		}
	}
	if len(goals) == 0 {
		return busy, nil
	}
	if err := h.alter(ctx, goals, nil); err != nil {
		return true, err
	}
	for p, goal := range goals {
		h.sent[p], h.cancelled[p] = goal != nil, h.cancelled[p] || goal == nil
	}
	return true, nil
}

// finish gives the leaders back, and says where the partitions are. The rates do nothing without
// the topics' lists, so a broker that is away may keep its own.
func (f *fault) finish(ctx context.Context, s *sight) history.Evidence {
	var home []history.TopicPartition
	var left []string
	for _, c := range f.courses {
		switch at, known := s.partitions[c.TopicPartition]; {
		case !known && !slices.Contains(s.inDoubt, c.TopicPartition):
		case known && !at.moving() && slices.Equal(at.replicas, c.home):
			home = append(home, c.TopicPartition)
		default:
			left = append(left, c.TopicPartition.String())
		}
	}
	_ = f.elect(ctx, home) // any leader will do
	f.admin.limit(ctx, s.alive, 0)
	f.mu.Lock()
	defer f.mu.Unlock()
	what := fmt.Sprintf("%d of %d partitions are back on their replicas", len(home), len(f.courses))
	if len(left) > mostNamed {
		left = append(left[:mostNamed], "…")
	}
	if len(left) > 0 {
		what += "; not yet: " + strings.Join(left, ", ")
	}
	return seen("after", len(home), what+"; "+f.tally.String())
}
