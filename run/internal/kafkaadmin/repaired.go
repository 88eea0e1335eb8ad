package kafkaadmin

import (
	"context"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos"
	"soak/internal/concurrent"
	"soak/internal/kafka/request"
)

const (
	electEvery  = 250 * time.Millisecond // the next fault may follow after half a second
	electWithin = time.Minute            // a node that is not in sync by then is recovery's business
)

// Repairs has a node lead again after a fault has damaged its files. Some damage shows only in a
// leader, and Kafka moves leaders back only every five minutes. The same goes for a node that has
// got another release than some others: both must lead and coordinate. It is safe for concurrent
// use.
type Repairs struct {
	Brokers Brokers

	mu      sync.Mutex
	damaged map[int]int32  // a node of each fault that is not healed
	next    map[int32]bool // the nodes that have the next release
	stop    context.CancelFunc
}

// Injecting ends the elections, which would take a leader from under the next fault.
func (r *Repairs) Injecting(s chaos.Spec) {
	r.Close()
	r.mu.Lock()
	defer r.mu.Unlock()
	mixed := r.noteRelease(s)
	torn := chaos.KindOf(s.Kind).TearsFiles || s.Point.Words() != ""
	if len(s.Nodes) == 0 || (!mixed && !torn) {
		return
	}
	if r.damaged == nil {
		r.damaged = map[int]int32{}
	}
	r.damaged[s.ID] = s.Nodes[0]
}

// noteRelease reports whether the nodes have different releases after a fault. It needs r.mu.
func (r *Repairs) noteRelease(s chaos.Spec) (mixed bool) {
	if r.next == nil {
		r.next = map[int32]bool{}
	}
	for _, id := range s.Nodes {
		switch chaos.KindOf(s.Kind).Release {
		case chaos.NextRelease:
			r.next[id] = true
		case chaos.FirstRelease:
			delete(r.next, id)
		case chaos.SameRelease:
			return false
		}
	}
	return len(r.next) > 0 && len(r.next) < len(r.Brokers.All)
}

// Healed asks for the preferred leaders until all of them lead. It does not wait for that, because
// the bounds of the recovery count from the healing. recovery names a node that never led.
func (r *Repairs) Healed(id int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	node, damaged := r.damaged[id]
	if !damaged {
		return
	}
	delete(r.damaged, id)
	if r.stop != nil {
		r.stop()
	}
	ctx, stop := context.WithTimeout(context.Background(), electWithin)
	r.stop = stop
	go func() {
		defer stop()
		for concurrent.Sleep(ctx, electEvery) == nil {
			elect := request.ElectLeadersOfAll(request.DefaultTimeoutMillis)
			resp, err := ask[*kmsg.ElectLeadersResponse](ctx, r.Brokers, node, elect)
			if request.Err(resp, err) == nil {
				return
			}
		}
	}()
}

// Close ends the elections.
func (r *Repairs) Close() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.stop != nil {
		r.stop()
	}
}
