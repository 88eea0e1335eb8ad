package attached

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"soak/internal/concurrent"
)

// Times of the wait until a cluster is as it was.
const (
	restoreWithin = 90 * time.Second
	restoreLeaves = 15 * time.Second // of the context, for the removal of the run's topic
	restoreEvery  = time.Second
	electEvery    = 5 * time.Second // brokers follow an election with a delay
	mostDiffers   = 10
)

// restore waits until all replicas that were in sync are so again and the leaders are those of
// before or the preferred ones. It has the latter elected: Kafka does that by itself, but only
// every five minutes, and not everywhere. It returns what still differs, and whether it could look.
func restore(ctx context.Context, client *kgo.Client, before *State) (differs []string, compared bool) {
	end := time.Now().Add(restoreWithin)
	if deadline, bounded := ctx.Deadline(); bounded && deadline.Add(-restoreLeaves).Before(end) {
		end = deadline.Add(-restoreLeaves)
	}
	ctx, cancel := context.WithDeadline(ctx, end)
	defer cancel()
	var elected time.Time
	for {
		now, err := listState(ctx, client)
		if err == nil {
			var led kadm.TopicsSet
			compared = true
			if differs, led = now.differs(before); len(differs) == 0 {
				return nil, true
			}
			if len(led) > 0 && time.Since(elected) > electEvery {
				elected = time.Now()
				// What comes of it is seen at the next look.
				_, _ = kadm.NewClient(client).ElectLeaders(ctx, kadm.ElectPreferredReplica, led)
			}
		}
		if concurrent.Sleep(ctx, restoreEvery) != nil {
			return differs, compared
		}
	}
}

// differs says what is not as it was before, and which partitions have a preferred replica that
// could lead again.
func (s *State) differs(before *State) (says []string, elect kadm.TopicsSet) {
	elect = kadm.TopicsSet{}
	more := 0
	say := func(format string, args ...any) {
		if len(says) < mostDiffers {
			says = append(says, fmt.Sprintf(format, args...))
			return
		}
		more++
	}
	here := map[string]*TopicState{}
	for i := range s.Topics {
		here[s.Topics[i].Name] = &s.Topics[i]
	}
	for i := range before.Topics {
		was := &before.Topics[i]
		now := here[was.Name]
		if was.Own() || now == nil { // others may remove their topics
			continue
		}
		for _, p := range was.Partitions {
			at := slices.IndexFunc(now.Partitions, func(n PartitionState) bool { return n.ID == p.ID })
			if at < 0 {
				continue
			}
			n := now.Partitions[at]
			if lost := slices.DeleteFunc(slices.Clone(p.ISR), func(id int32) bool { return slices.Contains(n.ISR, id) || !slices.Contains(n.Replicas, id) }); len(lost) > 0 {
				say("%s-%d: the replicas %v are not in sync any more", was.Name, p.ID, lost)
				continue
			}
			// Kafka itself would have the preferred replica lead.
			if n.Leader == p.Leader || len(n.Replicas) == 0 || n.Leader == n.Replicas[0] {
				continue
			}
			say("%s-%d is led by broker %d, and was by %d", was.Name, p.ID, n.Leader, p.Leader)
			elect.Add(was.Name, p.ID)
		}
	}
	if more > 0 {
		says = append(says, fmt.Sprintf("and %d more partitions differ", more))
	}
	return says, elect
}
