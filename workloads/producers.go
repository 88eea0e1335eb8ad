package workloads

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/history"
	"soak/internal/concurrent"
	"soak/workloads/gen"
	"soak/workloads/protocol"
)

// producers are the run's producers: plain ones, idempotent ones of franz-go, and pipelined ones.
type producers struct {
	clients *Clients
	cfg     *Config

	mu         sync.Mutex
	closed     bool
	lanes      map[laneKey]*lane           // of plain producers
	spare      map[spareKey][]*kgo.Client  // that no lane uses, by the node that they are connected to
	idempotent map[producerKey]*kgo.Client // of franz-go's
	pipelines  map[producerKey]*pipeline   // of pipelined ones
	newest     map[uint32]uint32           // incarnation, by producer
	turns      map[turnKey]*sequencer
	leaving    sync.WaitGroup // clients that finish what they have under way

	attempts attempts              // of franz-go's
	senders  concurrent.Goroutines // of the lanes

	// The kinds of producer share no connections, so the waits of one excuse nothing of another.
	plainWaits, pipelinedWaits throttles
	idempotentWaits            map[uint32]*throttles // by producer
}

type producerKey struct{ producer, incarnation uint32 }

func newProducers(c *Clients) *producers {
	return &producers{
		clients: c, cfg: &c.cfg, lanes: map[laneKey]*lane{}, spare: map[spareKey][]*kgo.Client{},
		idempotent: map[producerKey]*kgo.Client{}, pipelines: map[producerKey]*pipeline{},
		newest: map[uint32]uint32{}, turns: map[turnKey]*sequencer{}, idempotentWaits: map[uint32]*throttles{},
	}
}

// do sends an operation's records in the way of its producer.
func (p *producers) do(ctx context.Context, op *history.Operation) {
	q := op.Produce
	q.Offsets, op.Node, op.Library = nil, 0, p.cfg.Library
	if q.Count <= 0 {
		protocol.Settle(op, history.Failed, fmt.Errorf("a produce of %d records", q.Count))
		return
	}
	// The operation ends some time before the logs are read back: an acknowledgement that comes
	// later would look like lost records.
	tries := time.Duration(1)
	if q.Idempotent {
		tries = deliveryTimeouts
		op.Library = history.FranzGo // kafka-go has no idempotence
	}
	ctx, cancel := context.WithTimeout(ctx, tries*p.cfg.Timeout+dialTimeout)
	defer cancel()
	k := producerKey{q.Producer, q.Incarnation}
	switch {
	case !q.Idempotent:
		p.plain(ctx, op)
	case gen.Pipelined(k.producer, k.incarnation) && p.cfg.oneBatch():
		p.pipe(ctx, k, op)
	default:
		p.deliver(ctx, k, op)
	}
}

func (p *producers) close() {
	p.mu.Lock()
	p.closed = true
	clients := slices.AppendSeq(slices.Concat(slices.Collect(maps.Values(p.spare))...), maps.Values(p.idempotent))
	p.mu.Unlock()
	for _, c := range clients {
		c.Close()
	}
	p.senders.Close()
	p.leaving.Wait()
}
