package outside

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos"
	"soak/history"
	"soak/workloads/connect"
)

// Times of the watching.
const (
	pollEvery   = 250 * time.Millisecond
	pollTimeout = 3 * time.Second // a broker that takes longer does not answer; a busy machine takes one
)

// Open makes a client with more options.
type Open func(...kgo.Opt) (*kgo.Client, error)

// Watch tells the sink of each change that brokers answer of a topic, until ctx ends. It returns at
// once; whoever waits for the end waits for polls.
func Watch(ctx context.Context, polls *sync.WaitGroup, open Open, brokers []connect.Broker, topic string, sink chaos.Sink) {
	seen := newSightings(topic, sink)
	for _, b := range brokers {
		polls.Go(func() { poll(ctx, open, b, topic, seen) })
	}
}

// poll asks one broker four times a second what it knows of the run's topic, on a connection of its own.
func poll(ctx context.Context, open Open, b connect.Broker, topic string, seen *sightings) {
	client, err := open(kgo.SeedBrokers(b.Address), kgo.DisableClientMetrics(), kgo.RequestRetries(0), kgo.MetadataMinAge(time.Hour-time.Minute), kgo.MetadataMaxAge(time.Hour))
	if err != nil {
		seen.silent(b.ID, err)
		return
	}
	defer client.Close()
	every := time.NewTicker(pollEvery)
	defer every.Stop()
	for {
		resp, err := ask(ctx, client, topic)
		switch {
		case ctx.Err() != nil:
			return
		case err != nil:
			seen.silent(b.ID, err)
		default:
			seen.answer(b.ID, resp)
		}
		select {
		case <-ctx.Done():
			return
		case <-every.C:
		}
	}
}

// ask asks the client's one broker for all brokers, and for some topics.
func ask(ctx context.Context, client *kgo.Client, topics ...string) (*kmsg.MetadataResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()
	req := kmsg.NewPtrMetadataRequest()
	req.Topics = []kmsg.MetadataRequestTopic{} // nil would be all of them
	for _, topic := range topics {
		t := kmsg.NewMetadataRequestTopic()
		t.Topic = kmsg.StringPtr(topic)
		req.Topics = append(req.Topics, t)
	}
	return req.RequestWith(ctx, client.SeedBrokers()[0])
}

// sightings turns answers into events, one for each change.
type sightings struct {
	topic string
	sink  chaos.Sink

	mu      sync.Mutex
	answers map[int32]bool
	parts   map[int32]history.PartitionSeen
}

func newSightings(topic string, sink chaos.Sink) *sightings {
	return &sightings{topic: topic, sink: sink, answers: map[int32]bool{}, parts: map[int32]history.PartitionSeen{}}
}

func (s *sightings) silent(broker int32, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if was, known := s.answers[broker]; known && !was {
		return
	}
	s.answers[broker] = false
	s.sink.Event(history.Event{Body: &history.BrokerSeen{Of: broker, Error: why(err)}})
}

// why says in a few words why a broker does not answer, without our own port.
func why(err error) string {
	if errors.Is(err, context.DeadlineExceeded) {
		return "no answer within " + pollTimeout.String()
	}
	if op, ok := errors.AsType[*net.OpError](err); ok {
		return op.Op + ": " + op.Err.Error()
	}
	if code, ok := errors.AsType[*kerr.Error](err); ok {
		return code.Message // the broker's own text may quote a password or a token
	}
	return err.Error()
}

func (s *sightings) answer(broker int32, resp *kmsg.MetadataResponse) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.answers[broker] {
		s.answers[broker] = true
		s.sink.Event(history.Event{Body: &history.BrokerSeen{Of: broker, Answers: true}})
	}
	for i := range resp.Topics {
		t := &resp.Topics[i]
		if t.Topic == nil || *t.Topic != s.topic || t.ErrorCode != 0 && t.ErrorCode != kerr.LeaderNotAvailable.Code {
			continue
		}
		for j := range t.Partitions {
			s.partition(broker, &t.Partitions[j], resp.Brokers)
		}
	}
}

// partition takes what a broker says of a partition. Every broker answers from its own copy of the metadata, which may lag. So a later epoch
// counts, and of one epoch the leader's own word, or that of any broker while the leader says nothing.
func (s *sightings) partition(broker int32, p *kmsg.MetadataResponseTopicPartition, up []kmsg.MetadataResponseBroker) {
	now := history.PartitionSeen{
		Topic: s.topic, Partition: p.Partition, Leader: p.Leader, LeaderEpoch: p.LeaderEpoch,
		ISR: slices.Sorted(slices.Values(p.ISR)), Replicas: slices.Clone(p.Replicas),
	}
	for _, id := range p.OfflineReplicas { // it also lists those of brokers that are down
		if slices.ContainsFunc(up, func(b kmsg.MetadataResponseBroker) bool { return b.NodeID == id }) {
			now.Offline = append(now.Offline, id)
		}
	}
	old, known := s.parts[p.Partition]
	switch {
	case !known:
	case now.LeaderEpoch < old.LeaderEpoch:
		return
	case now.LeaderEpoch == old.LeaderEpoch && broker != now.Leader && s.answers[now.Leader]:
		return
	case now.Leader == old.Leader && now.LeaderEpoch == old.LeaderEpoch && slices.Equal(now.ISR, old.ISR) && slices.Equal(now.Replicas, old.Replicas) &&
		slices.Equal(now.Offline, old.Offline):
		return
	}
	s.parts[p.Partition] = now
	s.sink.Event(history.Event{Body: &now})
}
