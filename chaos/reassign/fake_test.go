package reassign

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"soak/chaos"
	"soak/history"
	"soak/internal/kafka/state"
	"soak/workloads/connect"
)

// fake is a controller. A move completes at a look, unless a new replica is throttled or away.
type fake struct {
	mu         sync.Mutex
	alive      []int32
	partitions map[history.TopicPartition]placement
	lists      map[string]throttled
	rates      map[int32]int64

	unable  bool                   // it lacks the requests
	down    bool                   // no controller answers
	forgets int                    // so many accepted moves are lost with their controller
	stuck   bool                   // no move completes
	late    []map[string]throttled // requests that a paused broker holds
	paused  bool

	goals []string // all that were asked for, in order
}

var errDown = errors.New("no controller")

// newFake has three partitions of orders, and one of a topic that is not the run's.
func newFake(brokers int32) (*fake, *Mover) {
	f := &fake{lists: map[string]throttled{}, rates: map[int32]int64{}, partitions: map[history.TopicPartition]placement{
		{Topic: "orders", Partition: 0}: {replicas: []int32{1, 2, 3}}, {Topic: "orders", Partition: 1}: {replicas: []int32{2, 3, 1}}, {Topic: "orders", Partition: 2}: {replicas: []int32{3, 1, 2}},
		{Topic: "other", Partition: 0}: {replicas: []int32{1, 2, 3}},
	}}
	c := Config{Topics: []string{"orders"}, Seed: 1}
	for id := int32(1); id <= brokers; id++ {
		f.alive, c.Brokers = append(f.alive, id), append(c.Brokers, connect.Broker{ID: id})
	}
	return f, newMover(c, f)
}

func (f *fake) do(change func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	change()
}

func (f *fake) look(context.Context) (*sight, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case f.unable:
		return nil, chaos.ErrNotOffered
	case f.down:
		return nil, errDown
	}
	for p, at := range f.partitions {
		held := func(id int32) bool {
			return !slices.Contains(f.alive, id) || slices.Contains(strings.Split(f.lists[p.Topic].followers, ","), fmt.Sprintf("%d:%d", p.Partition, id))
		}
		if !f.stuck && !slices.ContainsFunc(at.adding, held) {
			f.partitions[p] = placement{replicas: without(at.replicas, at.removing)}
		}
	}
	return &sight{alive: slices.Clone(f.alive), partitions: maps.Clone(f.partitions)}, nil
}

func (f *fake) alter(_ context.Context, goals map[history.TopicPartition][]int32) (accepted []history.TopicPartition, _ error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, p := range slices.SortedFunc(maps.Keys(goals), state.ComparePartitions) {
		at, goal := f.partitions[p], goals[p]
		f.goals, accepted = append(f.goals, fmt.Sprint(p, goal)), append(accepted, p)
		old := without(at.replicas, at.adding)
		switch {
		case f.forgets > 0:
			f.forgets--
		case goal == nil:
			f.partitions[p] = placement{replicas: old}
		default:
			f.partitions[p] = placement{slices.Concat(goal, without(old, goal)), without(goal, old), without(old, goal)}
		}
	}
	return accepted, nil
}

func (f *fake) throttle(_ context.Context, topics map[string]throttled) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case f.down:
		return errDown
	case f.paused:
		f.late = append(f.late, maps.Clone(topics))
		return context.DeadlineExceeded
	}
	maps.Copy(f.lists, topics)
	return nil
}

func (f *fake) limit(_ context.Context, brokers []int32, rate int64) []int32 {
	for _, id := range brokers {
		f.do(func() { f.rates[id] = rate })
	}
	return brokers
}

func (f *fake) minInSync(context.Context, []string) (map[string]int, error) {
	return map[string]int{"orders": 2}, nil
}

func (f *fake) sizes(context.Context, []int32) map[history.TopicPartition]int64 { return nil }

func (f *fake) elect(_ context.Context, all []history.TopicPartition) (int, error) {
	return len(all), nil
}

func (f *fake) close() {}
