package groups

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/segmentio/kafka-go"

	"soak/history"
	"soak/internal/kafka/bounded"
	"soak/internal/kafka/tap"
	"soak/workloads/workload"
)

// reader is a member on kafka-go's Reader.
type reader struct {
	*member
	reader *kafka.Reader
}

func newReader(m *member) consumer {
	g := m.group
	addrs, access := g.env.Access()
	dialer := &kafka.Dialer{ClientID: m.line.ClientID(), DialFunc: tap.Guarded(m.line.Dial, bounded.KafkaGo), Timeout: 10 * time.Second}
	if access.Login != nil {
		dialer.SASLMechanism = mechanism{access.Login}
	}
	// The Reader always asks its first broker first, so each member begins with another.
	brokers := slices.Sorted(maps.Values(addrs))
	first := g.started % len(brokers)
	return &reader{m, kafka.NewReader(kafka.ReaderConfig{
		Brokers:           slices.Concat(brokers[first:], brokers[:first]),
		Dialer:            dialer,
		GroupID:           g.name,
		GroupTopics:       workload.TopicNames(g.Topics...),
		StartOffset:       kafka.FirstOffset,
		SessionTimeout:    g.Session,
		HeartbeatInterval: g.Heartbeat(),
		RebalanceTimeout:  g.RebalanceTimeout(),
		// A member rejoins only when its fetches are back, and the default of 10 s outlasts the
		// session. The Reader keeps one second of this for the answer's way.
		MaxWait:          fetchWait + time.Second,
		JoinGroupBackoff: time.Second / 2,
		Logger:           generations{m.tenures, workload.Partitions(g.Topics...)},
	})}
}

func (r *reader) poll(ctx context.Context) []record {
	mark := r.tenures.mark()
	m, err := r.reader.FetchMessage(ctx)
	if err != nil {
		return nil
	}
	p := history.TopicPartition{Topic: m.Topic, Partition: int32(m.Partition)}
	return []record{{TopicPartition: p, offset: m.Offset, tenure: r.tenures.of(p, mark), value: m.Value}}
}

func (r *reader) commit(ctx context.Context, last []record) {
	var messages []kafka.Message
	for _, l := range last {
		messages = append(messages, kafka.Message{Topic: l.Topic, Partition: int(l.Partition), Offset: l.offset})
	}
	_ = r.reader.CommitMessages(ctx, messages...)
}

func (r *reader) close() { _ = r.reader.Close() }

// The Reader has no callbacks for rebalances, but it logs each step before it takes the next. A
// test holds these formats to the library's source.
const (
	logSynced     = "sync group finished for group, %v"
	logNoOffsets  = "Failed to fetch offsets for group %s: %v"
	logSubscribed = "subscribed to topics and partitions: %+v"
	logEnded      = "stopped heartbeat for group %s\n"
)

// generations follows a Reader by its log. The Reader returns queued records of the old generation
// until it subscribes anew, which is some time between logSynced and logSubscribed.
type generations struct {
	tenures *tenures
	all     []history.TopicPartition
}

// Printf implements kafka.Logger.
func (g generations) Printf(format string, _ ...any) {
	switch format {
	case logSynced:
		g.tenures.doubt()
		g.tenures.give(g.all)
	case logSubscribed:
		g.tenures.resolve()
	case logNoOffsets: // it will not subscribe in this generation
		g.tenures.take(g.all)
		g.tenures.resolve()
	case logEnded:
		g.tenures.take(g.all)
	}
}
