package workloads

import (
	"errors"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/operror"
	"soak/workloads/protocol"
)

// A broker answers a client that exceeds a quota at once, names a wait, and reads nothing from the
// connection meanwhile (KIP-219). A client that sends anyway runs into time-outs.

// throttleOf is the wait that an answer asks for. resp may be nil.
func throttleOf(resp kmsg.Response) time.Duration {
	r, ok := resp.(kmsg.ThrottleResponse)
	if !ok {
		return 0
	}
	millis, _ := r.Throttle()
	return time.Duration(max(millis, 0)) * time.Millisecond
}

var errThrottled = errors.New(operror.Throttled + " by a quota")

// withheld reports whether a broker has answered a fetch with a wait instead of records. Such an
// answer says nothing about the end of a log.
func withheld(resp kmsg.Response) bool {
	fetch, ok := resp.(*kmsg.FetchResponse)
	if !ok || fetch.ThrottleMillis <= 0 || fetch.ErrorCode != protocol.CodeNone {
		return false
	}
	for _, t := range fetch.Topics {
		for _, p := range t.Partitions {
			if len(p.RecordBatches) > 0 || p.ErrorCode != protocol.CodeNone {
				return false
			}
		}
	}
	return true
}

// throttles keeps the waits that each broker has asked of a producer. The zero value has none.
type throttles struct {
	mu    sync.Mutex
	nodes map[int32]throttle
}

type throttle struct {
	until time.Time
	total time.Duration // of all waits up to then; overlaps count once
}

func (t throttle) remaining() time.Duration { return max(time.Until(t.until), 0) }

func (t *throttles) add(node int32, wait time.Duration) {
	if wait <= 0 {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.nodes == nil {
		t.nodes = map[int32]throttle{}
	}
	old := t.nodes[node]
	if longer := wait - old.remaining(); longer > 0 {
		t.nodes[node] = throttle{until: time.Now().Add(wait), total: old.total + longer}
	}
}

// OnBrokerThrottle implements kgo.HookBrokerThrottle. franz-go's producer does the waiting itself.
func (t *throttles) OnBrokerThrottle(broker kgo.BrokerMetadata, wait time.Duration, _ bool) {
	t.add(broker.NodeID, wait)
}

func (t *throttles) of(node int32) throttle {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.nodes[node]
}

// meter returns a function that says how much of a node's waits lies after this call. For an
// unknown leader, it gives the longest wait of all nodes.
func (t *throttles) meter() func(node int32) time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	past := make(map[int32]time.Duration, len(t.nodes))
	for node, x := range t.nodes {
		past[node] = x.total - x.remaining()
	}
	return func(asked int32) (longest time.Duration) {
		t.mu.Lock()
		defer t.mu.Unlock()
		for node, x := range t.nodes {
			if asked == node || asked == unknownLeader.node {
				longest = max(longest, x.total-past[node])
			}
		}
		return longest
	}
}

// maxHalvings takes a fetch of 1 MiB down to 4 KiB. Brokers return the first batch even if it is
// larger.
const maxHalvings = 8

// fetchSizes shrinks the fetches from brokers that throttle them. Kafka discards a whole answer
// that exceeds the quota, so a reader that keeps asking for the same amount may never get any.
type fetchSizes struct {
	mu       sync.Mutex
	halvings map[int32]int // by node
}

func (s *fetchSizes) limit(node int32, req kmsg.Request) {
	if fetch, ok := req.(*kmsg.FetchRequest); ok {
		s.mu.Lock()
		defer s.mu.Unlock()
		fetch.MaxBytes >>= s.halvings[node]
	}
}

// adapt shrinks faster than it grows, so that most fetches succeed.
func (s *fetchSizes) adapt(node int32, resp kmsg.Response) {
	step := -1
	if throttleOf(resp) > 0 {
		step = 4
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.halvings == nil {
		s.halvings = map[int32]int{}
	}
	s.halvings[node] = min(max(s.halvings[node]+step, 0), maxHalvings)
}
