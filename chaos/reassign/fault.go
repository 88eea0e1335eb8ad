package reassign

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"soak/chaos"
	"soak/history"
	"soak/internal/concurrent"
	"soak/internal/text/english"
	"soak/workloads/gen"
)

// lookEvery is the time between two looks at the cluster.
const lookEvery = 250 * time.Millisecond

// rates are drawn from where a fault names none, in bytes a second. The lowest holds a move as long
// as the throttle is on. With the highest, replicas are partly copied when another fault comes.
var rates = []int64{1000, 1000, 20_000, 200_000}

// seedSalt keeps these draws apart from the run's others.
const seedSalt = 0x726561737369676e // "reassign"

// fault is one reassign, from its injection to its healing.
type fault struct {
	*Mover
	spec    chaos.Spec
	rate    int64
	courses []*course
	limited []int32              // brokers that have the rate
	lists   map[string]throttled // by topic, as the cluster has accepted them
	moves   task                 // runs the courses; the fields above are its own meanwhile

	began chan struct{} // closed when the first move was seen

	mu      sync.Mutex
	first   string // that move
	tally   tally
	told    tally // by the last probe
	trouble error // the last request that failed
}

// tally counts what was seen or accepted.
type tally struct{ began, completed, cancelled, overridden, elected int }

func (t tally) String() string {
	text := fmt.Sprintf("moves: %d begun, %d completed, %d cancelled", t.began, t.completed, t.cancelled)
	if t.overridden > 0 {
		text += fmt.Sprintf(", %d overridden", t.overridden)
	}
	return fmt.Sprintf("%s; preferred leaders elected: %d", text, t.elected)
}

// prepare chooses the partitions and the rate.
func (f *fault) prepare(ctx context.Context) error {
	s, err := f.admin.look(ctx)
	if err != nil {
		return err
	}
	rand := gen.NewRand(f.c.Seed ^ seedSalt + uint64(f.spec.ID))
	chosen := choose(s, f.c.Topics, f.spec.Nodes, f.admin.sizes(ctx, s.alive), rand)
	if len(chosen) == 0 {
		return errors.New("there is no partition that is not moving already")
	}
	lists := map[string]throttled{}
	for _, p := range chosen {
		lists[p.Topic] = throttled{}
	}
	least, err := f.admin.minInSync(ctx, slices.Sorted(maps.Keys(lists)))
	if err != nil {
		return err
	}
	f.lists, f.rate = lists, rates[rand.Intn(len(rates))]
	if f.spec.BytesPerSecond > 0 {
		f.rate = f.spec.BytesPerSecond
	}
	for _, p := range chosen {
		if f.homes[p] == nil {
			f.homes[p] = s.partitions[p].replicas
		}
		c := &course{TopicPartition: p, home: f.homes[p], rand: gen.NewRand(rand.Uint64()), overrides: f.spec.Override}
		c.away = func() []int32 { return away(c.home, f.spec.Nodes, f.brokers, least[p.Topic], c.rand) }
		f.courses = append(f.courses, c)
	}
	return nil
}

// run moves replicas until ctx ends.
func (f *fault) run(ctx context.Context) {
	for {
		if err := f.round(ctx); err != nil && ctx.Err() == nil {
			f.note(func() { f.trouble = err })
		}
		if concurrent.Sleep(ctx, lookEvery) != nil {
			return
		}
	}
}

func (f *fault) note(change func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	change()
}

// round looks at the cluster, and sends what the courses want. A later round repeats what fails.
func (f *fault) round(ctx context.Context) error {
	s, err := f.admin.look(ctx)
	if err != nil {
		return err
	}
	// A request that is given up halfway may come late, so only the end of the cluster stops these.
	ctx = f.life
	goals, overrides := map[history.TopicPartition][]int32{}, map[history.TopicPartition]bool{}
	var elect []history.TopicPartition
	for _, c := range f.courses {
		at, known := s.partitions[c.TopicPartition]
		if !known { // it is in doubt, this broker is behind, or the user has deleted the topic
			continue
		}
		step := c.next(time.Now(), at)
		f.saw(c, at, step)
		switch {
		case step.ask:
			goals[c.TopicPartition], overrides[c.TopicPartition] = c.goal, step.override
		case step.cancel:
			goals[c.TopicPartition] = nil
		case step.elect:
			elect = append(elect, c.TopicPartition)
		}
	}
	return errors.Join(f.throttle(ctx, s), f.alter(ctx, goals, overrides), f.elect(ctx, elect))
}

func (f *fault) saw(c *course, at placement, s step) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if s.completed {
		f.tally.completed++
	}
	if !s.began {
		return
	}
	if f.tally.began++; f.tally.began == 1 {
		f.first = fmt.Sprintf("%s has moved from %s to %s", c.TopicPartition, english.Nodes(c.from, "+"), english.Nodes(c.goal, "+"))
		if at.moving() {
			f.first = fmt.Sprintf("%s is moving from %s to %s", c.TopicPartition, english.Nodes(c.from, "+"), english.Nodes(c.goal, "+"))
		}
		close(f.began)
	}
}

func (f *fault) alter(ctx context.Context, goals map[history.TopicPartition][]int32, overrides map[history.TopicPartition]bool) error {
	if len(goals) == 0 {
		return nil
	}
	accepted, err := f.admin.alter(ctx, goals)
	f.note(func() {
		for _, p := range accepted {
			if goals[p] == nil {
				f.tally.cancelled++
			} else if overrides[p] {
				f.tally.overridden++
			}
		}
	})
	return err
}

func (f *fault) elect(ctx context.Context, partitions []history.TopicPartition) error {
	if len(partitions) == 0 {
		return nil
	}
	elected, err := f.admin.elect(ctx, partitions)
	f.note(func() { f.tally.elected += elected })
	return err
}

// throttle brings the brokers' rates and the topics' lists in line with the courses.
func (f *fault) throttle(ctx context.Context, s *sight) error {
	// Without its rate, a broker copies at full speed for now.
	f.limited = append(f.limited, f.admin.limit(ctx, without(s.alive, f.limited), f.rate)...)
	lists := f.noLists()
	for _, c := range f.courses {
		leaders, followers := c.throttle()
		t := lists[c.Topic]
		lists[c.Topic] = throttled{listed(t.leaders, c.Partition, leaders), listed(t.followers, c.Partition, followers)}
	}
	if maps.Equal(lists, f.lists) {
		return nil
	}
	if err := f.admin.throttle(ctx, lists); err != nil {
		f.doubt(lists)
		return err
	}
	f.lists = lists
	return nil
}

// noLists has the fault's topics without a throttle.
func (f *fault) noLists() map[string]throttled {
	lists := map[string]throttled{}
	for topic := range f.lists {
		lists[topic] = throttled{}
	}
	return lists
}

// listed adds replicas of a partition to a list in Kafka's form.
func listed(list string, partition int32, replicas []int32) string {
	for _, id := range replicas {
		list += fmt.Sprintf(",%d:%d", partition, id)
	}
	return strings.TrimPrefix(list, ",")
}

// news is evidence of what has happened since the last time.
func (f *fault) news() []history.Evidence {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.tally == f.told {
		return nil
	}
	f.told = f.tally
	return []history.Evidence{seen("during", f.tally.began, f.tally.String())}
}

func seen(phase string, count int, what string) history.Evidence {
	return history.Evidence{Time: time.Now().UnixNano(), Phase: phase, What: what, Count: int64(count)}
}
