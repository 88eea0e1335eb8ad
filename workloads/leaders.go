package workloads

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/concurrent"
	"soak/internal/kafka/operror"
	"soak/internal/kafka/request"
	"soak/workloads/protocol"
)

const (
	metadataAge     = 250 * time.Millisecond // the greatest one of what is known
	refreshPause    = 100 * time.Millisecond // least time from one Metadata to the next, while a leader is sought
	metadataTimeout = time.Second            // of a Metadata: another node is asked then
	refreshesANode  = 16                     // after so many Metadata another node has its turn, so that the answers of all are met
	leaderWait      = time.Second            // bounds the search for a leader
)

var errNoLeader = fmt.Errorf("%w: %s of the partition is known", errNotSent, operror.NoLeader)

// leading is who leads a partition, and in which epoch.
type leading struct{ node, epoch int32 }

// leaders keeps who leads each partition. Consumers go by it, and those producers that are not
// franz-go's.
type leaders struct {
	ask    func(ctx context.Context, node int32, req kmsg.Request) (kmsg.Response, error)
	wanted chan struct{} // holds a token while fresh metadata is asked for

	gateway bool // see Config.Gateway

	mu      sync.Mutex
	topics  []string // those that were asked for
	known   map[history.TopicPartition]leading
	brokers []kmsg.MetadataResponseBroker
	changed chan struct{} // closed when there is another answer
}

func newLeaders(ask func(context.Context, int32, kmsg.Request) (kmsg.Response, error)) *leaders {
	return &leaders{ask: ask, wanted: make(chan struct{}, 1), known: map[history.TopicPartition]leading{}, changed: make(chan struct{})}
}

// find waits until a partition's leader is known.
func (l *leaders) find(ctx context.Context, at history.TopicPartition) (leading, error) {
	if led, ok := l.of(at); ok { // nearly always, and it needs no timer
		return led, nil
	}
	ctx, cancel := context.WithTimeout(ctx, leaderWait)
	defer cancel()
	l.want(at.Topic)
	for {
		changed := l.next()
		if led, ok := l.of(at); ok {
			return led, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return leading{}, errNoLeader
		}
	}
}

// want has a topic asked for from now on.
func (l *leaders) want(topic string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !slices.Contains(l.topics, topic) {
		l.topics = append(l.topics, topic)
		concurrent.Wake(l.wanted)
	}
}

// next is closed with the next answer.
func (l *leaders) next() <-chan struct{} {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.changed
}

func (l *leaders) of(at history.TopicPartition) (leading, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	led, ok := l.known[at]
	return led, ok
}

// advertised is a node's address in the last metadata.
func (l *leaders) advertised(node int32) (string, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, b := range l.brokers {
		if b.NodeID == node {
			return request.BrokerAddress(b), true
		}
	}
	return "", false
}

// distrust forgets a leader that was not the one that it was taken for.
func (l *leaders) distrust(at history.TopicPartition, node int32) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.known[at].node == node {
		delete(l.known, at)
	}
	concurrent.Wake(l.wanted)
}

// follow asks for the metadata of all topics: when it is too old, and sooner where a leader is
// sought. A node that does not answer gives place to the next.
func (l *leaders) follow(ctx context.Context, nodes []int32) {
	select {
	case <-l.wanted:
	case <-ctx.Done():
	}
	for turn, asked := 0, 0; ctx.Err() == nil; asked++ {
		lacking, err := l.refresh(ctx, nodes[turn])
		if err != nil || asked >= refreshesANode {
			turn, asked = (turn+1)%len(nodes), 0
		}
		if concurrent.Sleep(ctx, refreshPause) != nil {
			return
		}
		if err != nil || lacking {
			continue
		}
		rest := time.NewTimer(metadataAge - refreshPause)
		select {
		case <-l.wanted:
		case <-rest.C:
		case <-ctx.Done():
		}
		rest.Stop()
	}
}

// refresh takes what a node says, whatever was believed before. lacking means that a partition has
// no leader.
func (l *leaders) refresh(ctx context.Context, node int32) (lacking bool, err error) {
	l.mu.Lock()
	req := request.InVersion(12, request.Metadata(l.topics...))
	l.mu.Unlock()
	resp, err := l.ask(ctx, node, req)
	if err != nil {
		return true, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	clear(l.known)
	l.brokers = resp.(*kmsg.MetadataResponse).Brokers
	for _, t := range resp.(*kmsg.MetadataResponse).Topics {
		lacking = lacking || t.ErrorCode != protocol.CodeNone
		for _, p := range t.Partitions {
			if l.gateway {
				p.Leader = min(p.Leader, history.GatewayNode)
			}
			if p.Leader < 0 {
				lacking = true
			} else if t.Topic != nil {
				l.known[history.TopicPartition{Topic: *t.Topic, Partition: p.Partition}] = leading{p.Leader, p.LeaderEpoch}
			}
		}
	}
	close(l.changed)
	l.changed = make(chan struct{})
	return lacking, nil
}
