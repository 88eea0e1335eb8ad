package servers

import (
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// Times of the polls of a SightedTopic.
const (
	PollEvery   = 250 * time.Millisecond
	PollTimeout = 3 * time.Second // a broker that takes longer does not answer; a busy machine takes one
)

// SightedTopic turns a topic's Metadata responses into events, one for each change. Package outside
// polls real brokers for it, and the simulator polls its black box.
type SightedTopic struct {
	topic string
	sink  Sink

	mu      sync.Mutex
	answers map[int32]bool
	retired map[int32]bool
	parts   map[int32]history.PartitionSeen
}

// NewSightedTopic watches one topic.
func NewSightedTopic(topic string, sink Sink) *SightedTopic {
	return &SightedTopic{topic: topic, sink: sink, answers: map[int32]bool{}, retired: map[int32]bool{}, parts: map[int32]history.PartitionSeen{}}
}

// Silent takes a poll without a response.
func (s *SightedTopic) Silent(broker int32, why string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if was, known := s.answers[broker]; known && !was {
		return
	}
	s.answers[broker] = false
	s.sink.Event(history.Event{Body: &history.BrokerSeen{Of: broker, Error: why}})
}

// Missed reports whether a broker is silent, and not known to be retired.
func (s *SightedTopic) Missed(broker int32) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	answers, known := s.answers[broker]
	return known && !answers && !s.retired[broker]
}

// Retire takes the news that the cluster no longer needs a broker, unless that has answered since.
func (s *SightedTopic) Retire(broker int32) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.answers[broker] {
		s.retired[broker] = true
		s.sink.Event(history.Event{Body: &history.BrokerSeen{Of: broker, Retired: true}})
	}
}

// Answer takes the response to a poll.
func (s *SightedTopic) Answer(broker int32, resp *kmsg.MetadataResponse) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.answers[broker] {
		s.answers[broker], s.retired[broker] = true, false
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

// partition takes what a broker says of a partition. Every broker answers from its own copy of
// the metadata, which may lag. So a later epoch counts, and of one epoch the leader's own word, or
// that of any broker while the leader says nothing.
func (s *SightedTopic) partition(broker int32, p *kmsg.MetadataResponseTopicPartition, up []kmsg.MetadataResponseBroker) {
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
