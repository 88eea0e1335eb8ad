package core

import (
	"fmt"
	"time"

	"soak/broker/partlog/batch"
)

// replicatedLimit is how long a marker or a coordinator waits for the high watermark, as Kafka's
// offsets.commit.timeout.ms.
const replicatedLimit = 5 * time.Second

// replicatedWait waits for what a leader has appended itself.
type replicatedWait struct {
	target int64
	timer  *timer
	done   func(ok bool)
}

// whenReplicated calls done once the high watermark has reached the present log end, or with false
// when time or the leader epoch is over. Calls are answered in order.
func (n *Node) whenReplicated(r *replica, done func(ok bool)) {
	if len(r.waitOwn) == 0 && r.hw >= r.end {
		done(true)
		return
	}
	// All wait equally long, so the one whose time is over is the first.
	expire := func() { n.endWait(r, false) }
	r.waitOwn = append(r.waitOwn, replicatedWait{target: r.end, timer: n.after(replicatedLimit, expire), done: done})
}

func (n *Node) releaseOwn(r *replica) {
	for len(r.waitOwn) > 0 && r.waitOwn[0].target <= r.hw {
		n.endWait(r, true)
	}
}

func (n *Node) endWait(r *replica, ok bool) {
	w := r.waitOwn[0]
	r.waitOwn[0] = replicatedWait{}
	r.waitOwn = r.waitOwn[1:]
	w.timer.cancel()
	w.done(ok)
}

// appendOwn appends a batch that the leader itself has made.
func (n *Node) appendOwn(r *replica, data []byte) {
	batch.SetOffsetAndEpoch(data, r.end, r.state.LeaderEpoch)
	h, err := batch.ParseHeader(data)
	if err != nil {
		n.fatal(fmt.Errorf("a batch of its own for %s: %w", r.name(), err))
		return
	}
	n.appendLog(r, data, []batch.Header{h})
}
