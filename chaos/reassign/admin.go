package reassign

import (
	"context"
	"slices"

	"soak/history"
)

// placement is where a partition is. While it moves, replicas holds the old and the new ones.
type placement struct {
	replicas         []int32
	adding, removing []int32
}

func (p placement) moving() bool { return len(p.adding)+len(p.removing) > 0 }

// sight is the cluster at one look.
type sight struct {
	alive      []int32 // brokers that the controller has not fenced
	partitions map[history.TopicPartition]placement
	inDoubt    []history.TopicPartition // an overdue request may still move them; partitions lacks them
}

// lacks reports whether one of the brokers is away.
func (s *sight) lacks(brokers []int32) bool { return len(without(brokers, s.alive)) > 0 }

// throttled are the replicas of a topic that copy slowly, as Kafka lists them: "0:1,0:2".
type throttled struct{ leaders, followers string }

// admin is what a fault asks of the cluster. After an error a request may still take effect.
type admin interface {
	// look fails with chaos.ErrNotOffered if the server cannot move replicas.
	look(ctx context.Context) (*sight, error)
	minInSync(ctx context.Context, topics []string) (map[string]int, error)
	// sizes are in bytes. Those that no broker tells are missing.
	sizes(ctx context.Context, brokers []int32) map[history.TopicPartition]int64
	// alter asks for new replicas; nil cancels a move. It returns those that were accepted.
	alter(ctx context.Context, goals map[history.TopicPartition][]int32) ([]history.TopicPartition, error)
	// elect asks for the preferred leaders, and returns how many were elected.
	elect(ctx context.Context, partitions []history.TopicPartition) (int, error)
	// throttle sets the topics' lists. An empty list is removed.
	throttle(ctx context.Context, topics map[string]throttled) error
	// limit sets the brokers' rate for throttled replicas, and returns those that took it. 0
	// removes it.
	limit(ctx context.Context, brokers []int32, bytesPerSecond int64) []int32
	close()
}

// without lists the brokers of all that are not in some.
func without(all, some []int32) []int32 {
	return slices.DeleteFunc(slices.Clone(all), func(id int32) bool { return slices.Contains(some, id) })
}
