package workloads

import (
	"context"
	"errors"
	"maps"
	"sync"
	"time"

	"soak/history"
)

// turnPatience is how long an operation waits for those before it in its partition, which were
// begun before it and are on their way here.
const turnPatience = time.Second

var (
	errSuperseded = errors.New("a later incarnation of the producer has begun")
	errOvertaken  = errors.New("later records of the producer were sent before")
)

type turnKey struct {
	producerKey
	history.TopicPartition
}

// sequencer has the operations of one producer, incarnation and partition pass in the order of
// their sequences. Each is carried out in a goroutine of its own, so that without it a later one
// could be sent first, and the log would have their order wrong through no fault of the broker's.
type sequencer struct {
	mu    sync.Mutex
	next  uint64        // sequence of the operation that passes next
	moved chan struct{} // closed when next has changed
}

// enter waits until it is a sequence's turn, and leaves the sequencer locked. One that does not
// come is waited for no longer than turnPatience, and may not pass any more.
func (t *sequencer) enter(ctx context.Context, seq uint64) error {
	patience := time.NewTimer(turnPatience)
	defer patience.Stop()
	for waits := true; ; {
		t.mu.Lock()
		switch {
		case t.next > seq:
			t.mu.Unlock()
			return errOvertaken
		case t.next == seq || !waits:
			return nil
		}
		moved := t.moved
		t.mu.Unlock()
		select {
		case <-moved:
		case <-patience.C:
			waits = false
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (t *sequencer) leave(next uint64) {
	t.next = next
	close(t.moved)
	t.moved = make(chan struct{})
	t.mu.Unlock()
}

// turn is the sequencer that an operation has to pass.
func (p *producers) turn(k turnKey) (*sequencer, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return nil, errClosed
	}
	switch newest := p.newest[k.producer]; {
	case k.incarnation < newest:
		return nil, errSuperseded
	case k.incarnation > newest:
		p.newest[k.producer] = k.incarnation
		maps.DeleteFunc(p.turns, func(old turnKey, _ *sequencer) bool { return old.producer == k.producer })
	}
	t := p.turns[k]
	if t == nil {
		t = &sequencer{moved: make(chan struct{})}
		p.turns[k] = t
	}
	return t, nil
}

// pass waits until it is an operation's turn, and leaves the sequencer locked.
func (p *producers) pass(ctx context.Context, k producerKey, q *history.ProduceOp) (*sequencer, error) {
	t, err := p.turn(turnKey{k, history.TopicPartition{Topic: q.Topic, Partition: q.Partition}})
	if err == nil {
		err = t.enter(ctx, q.FirstSeq)
	}
	return t, err
}
