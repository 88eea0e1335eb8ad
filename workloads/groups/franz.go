package groups

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/workloads/gen"
	"soak/workloads/workload"
)

// franz is a member on franz-go.
type franz struct {
	*member
	client *kgo.Client

	mu        sync.Mutex
	committed []record // of the last commit; each was processed
}

// revokeCommitLimit keeps a commit that gets no response from holding a rebalance up.
const revokeCommitLimit = time.Second

// eagerAssignors are lists as applications have them. All have range, which kafka-go offers too.
var eagerAssignors = [][]kgo.GroupBalancer{
	{kgo.RangeBalancer()},
	{kgo.RangeBalancer(), kgo.RoundRobinBalancer()},
	{kgo.RoundRobinBalancer(), kgo.RangeBalancer()},
	{kgo.StickyBalancer(), kgo.RoundRobinBalancer(), kgo.RangeBalancer()},
}

func newFranz(m *member) (consumer, error) {
	f, g := &franz{member: m}, m.group
	options := []kgo.Opt{
		kgo.WithContext(m.life),
		kgo.ConsumerGroup(g.name),
		kgo.ConsumeTopics(workload.TopicNames(g.Topics...)...),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.KeepControlRecords(), // else no commit reaches a high watermark behind a transaction's marker
		kgo.FetchMaxWait(fetchWait),
		kgo.DisableAutoCommit(),
		kgo.SessionTimeout(g.Session),
		kgo.HeartbeatInterval(g.Heartbeat()),
		kgo.RebalanceTimeout(g.RebalanceTimeout()),
		kgo.AdjustFetchOffsetsFn(f.starting),
		kgo.OnPartitionsLost(f.ending),
	}
	habits := gen.NewRand(g.env.Seed + uint64(g.started))
	options = append(options, kgo.OnPartitionsRevoked(gen.Pick(habits, f.ending, f.commitAndEnd)))
	switch g.Protocol {
	case history.ProtocolCooperative:
		options = append(options, kgo.Balancers(kgo.CooperativeStickyBalancer()))
	case history.ProtocolConsumer: // the server's assignors are uniform and range
		options = append(options, kgo.Balancers(gen.Pick(habits, kgo.CooperativeStickyBalancer(), kgo.RangeBalancer())), kgo.ServerSideBalancer())
	default:
		options = append(options, kgo.Balancers(gen.Pick(habits, eagerAssignors...)...))
	}
	if m.instance != "" {
		options = append(options, kgo.InstanceID(m.instance))
	}
	var err error
	f.client, err = m.line.Client(options...)
	return f, err
}

// starting comes after the library has dropped what it had buffered of these partitions, and before
// it fetches them from the group's offsets.
func (f *franz) starting(_ context.Context, offsets map[string]map[int32]kgo.Offset) (map[string]map[int32]kgo.Offset, error) {
	var given []history.TopicPartition
	for topic, partitions := range offsets {
		for n := range partitions {
			given = append(given, history.TopicPartition{Topic: topic, Partition: n})
		}
	}
	f.tenures.give(given)
	return offsets, nil
}

func (f *franz) ending(_ context.Context, _ *kgo.Client, lost map[string][]int32) {
	var taken []history.TopicPartition
	for topic, partitions := range lost {
		for _, n := range partitions {
			taken = append(taken, history.TopicPartition{Topic: topic, Partition: n})
		}
	}
	f.tenures.take(taken)
}

// commitAndEnd commits before the member joins again, as automatic commits do. It repeats its last
// commit, since later records may not be processed yet.
func (f *franz) commitAndEnd(ctx context.Context, client *kgo.Client, lost map[string][]int32) {
	defer f.ending(ctx, client, lost)
	f.mu.Lock()
	last := slices.DeleteFunc(slices.Clone(f.committed), func(r record) bool { return !f.tenures.holds(r.TopicPartition, r.tenure) })
	f.mu.Unlock()
	if len(last) == 0 || len(lost) == 0 {
		return
	}
	done := make(chan struct{})
	go func() { // an ended context would close the connection that the join needs
		defer close(done)
		f.send(f.life, last)
	}()
	select {
	case <-done:
	case <-time.After(revokeCommitLimit):
	}
}

func (f *franz) poll(ctx context.Context) []record {
	var records []record
	mark := f.tenures.mark()
	f.client.PollFetches(ctx).EachPartition(func(fetched kgo.FetchTopicPartition) {
		if len(fetched.Records) == 0 {
			return
		}
		p := history.TopicPartition{Topic: fetched.Topic, Partition: fetched.Partition}
		tenure := f.tenures.of(p, mark)
		for _, r := range fetched.Records {
			records = append(records, record{p, r.Offset, r.LeaderEpoch, tenure, r.Value, r.Attrs.IsControl()})
		}
	})
	return records
}

func (f *franz) commit(ctx context.Context, last []record) {
	f.mu.Lock()
	f.committed = last
	f.mu.Unlock()
	f.send(ctx, last)
}

func (f *franz) send(ctx context.Context, last []record) {
	offsets := map[string]map[int32]kgo.EpochOffset{}
	for _, r := range last {
		if offsets[r.Topic] == nil {
			offsets[r.Topic] = map[int32]kgo.EpochOffset{}
		}
		offsets[r.Topic][r.Partition] = kgo.EpochOffset{Epoch: r.epoch, Offset: r.offset + 1}
	}
	f.client.CommitOffsetsSync(kgo.PreCommitFnContext(ctx, f.stamp), offsets, nil)
}

// stamp makes a commit's metadata unique. It keeps the member id that the library puts there.
func (f *franz) stamp(req *kmsg.OffsetCommitRequest) error {
	metadata := fmt.Sprintf("%s #%d", req.MemberID, f.group.commits.Add(1))
	for _, t := range req.Topics {
		for i := range t.Partitions {
			t.Partitions[i].Metadata = &metadata
		}
	}
	return nil
}

func (f *franz) close() { f.client.Close() }
