package core

import (
	"bytes"
	"encoding/binary"
	"slices"
	"time"

	"soak/broker/bugs"

	"go.etcd.io/raft/v3"
)

// reads makes metadata answers linearizable: the raft leader confirms its leadership to a majority and names an index
// (ReadIndex, raft thesis 6.4); the answer is given at or past that index. All requests that wait at one Ready share one confirmation.
type reads struct {
	next  uint64  // number of the last ReadIndex; never used twice in a boot, so that a late answer confirms nothing younger
	fresh []*read // not asked for yet
	asked []*readBatch
}

// readBatch is one ReadIndex and the reads that share it.
type readBatch struct {
	ctx   uint64
	reads []*read
	retry *timer
}

type read struct {
	deadline int64
	ok, fail func()
}

func (r *reads) waiting() int {
	c := len(r.fresh)
	for _, b := range r.asked {
		c += len(b.reads)
	}
	return c
}

// linearizable calls ok once this node's applied state holds everything that was committed when it was called, or fail if that
// is not confirmed in time.
func (n *Node) linearizable(ok, fail func()) {
	if n.repl.active && n.injected(bugs.ReadWithoutBarrier) {
		ok()
		return
	}
	n.reads.fresh = append(n.reads.fresh, &read{deadline: n.now + int64(readTimeout), ok: ok, fail: fail})
}

// flushReads asks for one confirmation for all fresh reads.
func (n *Node) flushReads() {
	if len(n.reads.fresh) > 0 {
		fresh := n.reads.fresh
		n.reads.fresh = nil
		n.askRead(fresh)
	}
}

func (n *Node) askRead(rs []*read) {
	n.reads.next++
	b := &readBatch{ctx: n.reads.next, reads: rs}
	n.reads.asked = append(n.reads.asked, b)
	n.rn.edit().ReadIndex(n.readContext(b.ctx))
	// The next look is when the first of them may give up, at the latest after the retry period.
	wait := readRetry
	for _, r := range rs {
		wait = min(wait, max(time.Duration(r.deadline-n.now), time.Millisecond))
	}
	b.retry = n.after(wait, func() { n.retryRead(b) })
}

// readContext names a ReadIndex of this boot of this node among all that the leader may be asked for: the numbers begin anew in each boot.
func (n *Node) readContext(number uint64) []byte {
	ctx := make([]byte, 20)
	binary.BigEndian.PutUint64(ctx, number)
	binary.BigEndian.PutUint64(ctx[8:], n.cfg.Boot)
	binary.BigEndian.PutUint32(ctx[16:], uint32(n.cfg.ID))
	return ctx
}

// retryRead gives up what has waited too long and asks again, with a new context, for the rest.
func (n *Node) retryRead(b *readBatch) {
	n.forgetBatch(b)
	var left []*read
	for _, r := range b.reads {
		if n.now >= r.deadline {
			r.fail()
		} else {
			left = append(left, r)
		}
	}
	if len(left) > 0 {
		n.askRead(left)
	}
}

func (n *Node) forgetBatch(b *readBatch) {
	n.reads.asked = slices.DeleteFunc(n.reads.asked, func(x *readBatch) bool { return x == b })
}

// readConfirmed takes raft's confirmation of one context. One that an earlier boot asked for may come late: it names an index of that time, and
// confirms nothing of what is asked now.
func (n *Node) readConfirmed(rs raft.ReadState) {
	for _, b := range n.reads.asked {
		if bytes.Equal(rs.RequestCtx, n.readContext(b.ctx)) {
			b.retry.cancel()
			n.forgetBatch(b)
			for _, r := range b.reads {
				n.whenAppliedOr(rs.Index, r.deadline, r.ok, r.fail)
			}
			return
		}
	}
}

// whenAppliedOr calls ok once index is applied here, or late if that has not come by a time.
func (n *Node) whenAppliedOr(index uint64, deadline int64, ok, late func()) {
	if n.applied >= index {
		ok()
		return
	}
	first := n.either(deadline, late)
	n.whenApplied(index, func() { first(ok) })
}
