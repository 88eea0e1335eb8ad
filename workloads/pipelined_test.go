package workloads

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/testkit/longtest"
	"soak/workloads/protocol"
)

// pipelinedOp is an operation of one record of a pipelined producer.
func pipelinedOp(first uint64) *history.Operation {
	return idempotentOp(fmt.Sprint("p2.", first), 2, 1, 0, first, 1)
}

// newSequencedLeader is a leader whose answer to a produce depends on the batch's sequence.
func newSequencedLeader(t *testing.T, code func(batchHead) int16) *fakeBroker {
	b, l := newIdempotentLeader(t, always(0))
	other := b.handle
	b.handle = func(r kmsg.Request) kmsg.Response {
		if p, ok := r.(*kmsg.ProduceRequest); ok {
			return l.answer(b, r, always(code(headsOf(p)[0])))
		}
		return other(r)
	}
	return b
}

// The second batch is sent while the first has no good answer. If it is refused as out of order, it
// is sent again behind the first.
func TestAPipelinedProducerDoesNotWait(t *testing.T) {
	var mu sync.Mutex
	stored := map[int32]bool{}
	overtook := make(chan struct{})
	b := newSequencedLeader(t, func(h batchHead) int16 {
		mu.Lock()
		defer mu.Unlock()
		switch {
		case h.sequence == 1 && !stored[0]:
			select {
			case <-overtook:
			default:
				close(overtook)
			}
			return protocol.CodeOutOfOrderSequence
		case h.sequence == 0:
			select {
			case <-overtook:
			default:
				return protocol.CodeNotLeader
			}
		}
		stored[h.sequence] = true
		return 0
	})
	c := newClients(t, Config{Addrs: map[int32]string{1: b.addr()}, RunHash: testRun})
	ops := []*history.Operation{pipelinedOp(0), pipelinedOp(1)}
	var under sync.WaitGroup
	for _, op := range ops {
		under.Go(func() { c.Do(t.Context(), op) })
	}
	under.Wait()
	for i, op := range ops {
		if op.Outcome != history.OK || !slices.Equal(op.Produce.Offsets, []int64{logStart + int64(i)}) || op.Node != 1 {
			t.Errorf("%s: %q (%s), offsets %v, node %d", op.ID, op.Outcome, op.Error, op.Produce.Offsets, op.Node)
		}
	}
}

// A first batch that is out of order can never be appended. All operations under way end, and the
// next id begins with sequence 0.
func TestAPipelinedProducerGivesUpItsID(t *testing.T) {
	longtest.Medium(t)
	behind := make(chan struct{}, 100)
	b := newSequencedLeader(t, func(h batchHead) int16 {
		switch {
		case h.producer != 100:
			return 0
		case h.sequence == 1:
			behind <- struct{}{}
		case len(behind) > 0:
			return protocol.CodeOutOfOrderSequence
		}
		return protocol.CodeNotLeader
	})
	c := newClients(t, Config{Addrs: map[int32]string{1: b.addr()}, RunHash: testRun})
	ops := []*history.Operation{pipelinedOp(0), pipelinedOp(1)}
	var under sync.WaitGroup
	for _, op := range ops {
		under.Go(func() { c.Do(t.Context(), op) })
	}
	under.Wait()
	for _, op := range ops {
		if op.Outcome != history.Unknown || op.Error == "" {
			t.Errorf("%s: %q (%s), want unknown and why", op.ID, op.Outcome, op.Error)
		}
	}
	time.Sleep(idPause)
	next := pipelinedOp(2)
	if c.Do(t.Context(), next); next.Outcome != history.OK {
		t.Errorf("after the pause: %q (%s)", next.Outcome, next.Error)
	}
	if hs := heads(b); hs[len(hs)-1].producer != 101 || hs[len(hs)-1].sequence != 0 {
		t.Errorf("the last batch is %+v, want the first one of another id", hs[len(hs)-1])
	}
}

// Records sent with an old id may still be appended. If operations overlapped, the log would have them
// in the wrong order through no fault of the broker.
func TestNoOperationOverlapsThoseOfAnOldID(t *testing.T) {
	p := newClients(t, Config{Addrs: map[int32]string{1: closedPort(t)}}).producers
	k := producerKey{2, 1}
	old, err := p.join(k)
	if err != nil {
		t.Fatal(err)
	}
	old.giveUp()
	if _, err := p.join(k); !errors.Is(err, errNoID) {
		t.Errorf("with an operation under way: %v, want %v", err, errNoID)
	}
	old.leave()
	old.left = old.left.Add(-idPause)
	if next, err := p.join(k); err != nil || next == old {
		t.Errorf("after the pause: the same producer %v, error %v", next == old, err)
	}
}

func TestAPipelinedProduceEndsInTime(t *testing.T) {
	longtest.Medium(t)
	b := newSequencedLeader(t, func(batchHead) int16 { return protocol.CodeNotLeader })
	synctest.Test(t, func(t *testing.T) {
		c := newClients(t, Config{Addrs: map[int32]string{1: b.addr()}, Access: b.piped(), RunHash: testRun, Timeout: 200 * time.Millisecond})
		op := pipelinedOp(0)
		if c.Do(t.Context(), op); op.Outcome != history.Unknown || op.Error == "" {
			t.Errorf("%q (%s), want unknown and why", op.Outcome, op.Error)
		}
		var under sync.WaitGroup
		under.Go(func() { c.Do(t.Context(), pipelinedOp(1)) })
		c.Close()
		under.Wait()
	})
	nobody := newClients(t, Config{Addrs: map[int32]string{1: closedPort(t)}, RunHash: testRun, Timeout: 200 * time.Millisecond})
	op := pipelinedOp(0)
	if nobody.Do(t.Context(), op); op.Outcome != history.Failed || op.Node != 0 {
		t.Errorf("without a node: %q (%s), want that nothing was sent", op.Outcome, op.Error)
	}
}
