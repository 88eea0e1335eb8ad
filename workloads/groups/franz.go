package groups

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/workloads/workload"
)

// franz is a member on franz-go.
type franz struct {
	*member
	client *kgo.Client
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
		kgo.OnPartitionsRevoked(f.ending),
		kgo.OnPartitionsLost(f.ending),
	}
	switch g.Protocol {
	case history.ProtocolCooperative:
		options = append(options, kgo.Balancers(kgo.CooperativeStickyBalancer()))
	case history.ProtocolConsumer:
		options = append(options, kgo.Balancers(kgo.CooperativeStickyBalancer()), kgo.ServerSideBalancer())
	default: // kafka-go offers it too, so franz-go can replace its members
		options = append(options, kgo.Balancers(kgo.RangeBalancer()))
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
