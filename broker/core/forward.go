package core

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// forwarder holds the requests that this node has sent to the controller and that are not answered yet.
type forwarder struct {
	next    uint64
	pending []*forwarded // ascending num
}

type forwarded struct {
	num   uint64
	to    int32
	done  func(ctlResult)
	timer *timer
}

// initForwarder begins the numbers of this boot above those of all earlier ones, so that a late answer to an earlier boot's request
// matches none of this boot's.
func (n *Node) initForwarder() {
	n.fwd.next = n.cfg.Boot << 32
	n.ctl.seen = map[int32]seenForwards{}
}

// controllerRequest hands a request to the raft leader, wherever it is, and calls done once. It is sent at most once: when
// it may have reached the log and no answer comes, the result is ctlUnknown.
func (n *Node) controllerRequest(req kmsg.Request, info ctlInfo, done func(ctlResult)) {
	n.triedController(req, info)
	if n.AmILeader() {
		n.handleOnce(req, info, n.cfg.ID, done)
		return
	}
	leader, known, _ := n.LeaderStatus()
	boot := uint64(0)
	if known {
		boot = n.heardBoot(leader)
	}
	if boot == 0 {
		done(ctlResult{status: ctlRefused})
		return
	}
	n.fwd.next++
	f := &forwarded{num: n.fwd.next, to: leader, done: done}
	f.timer = n.after(forwardTimeout, func() {
		takeOut(&n.fwd.pending, func(x *forwarded) bool { return x == f })
		done(ctlResult{status: ctlUnknown})
	})
	n.fwd.pending = append(n.fwd.pending, f)
	n.send(leader, &PeerMessage{Forward: &Forward{
		Num: f.num, Term: n.rn.status().Term, CtrlBoot: boot, Req: req, Cause: info.cause, Via: info.via, Op: info.op,
	}})
}

// handleOnce carries out a request here and bounds how long its asker waits.
func (n *Node) handleOnce(req kmsg.Request, info ctlInfo, from int32, done func(ctlResult)) {
	first := n.either(n.now+int64(forwardTimeout), func() { done(ctlResult{status: ctlUnknown}) })
	n.handle(req, info, from, func(r ctlResult) { first(func() { done(r) }) })
}

func (n *Node) onForwardAnswer(from int32, a *ForwardAnswer) {
	r := ctlResult{resp: a.Resp, index: a.Index}
	if a.Refused {
		r.status = ctlRefused
	}
	for _, f := range takeOut(&n.fwd.pending, func(f *forwarded) bool { return f.num == a.Num && f.to == from }) {
		f.timer.cancel()
		f.done(r)
	}
}

// seenForwards are the numbers of one sender that this node has handled in its present boot, in whatever term.
type seenForwards struct {
	boot  uint64
	nums  []uint64 // ascending; everything up to floor counts as handled
	floor uint64
}

// maxSeen bounds the numbers kept of one sender; more than that are never under way at once.
const maxSeen = 4096

// handled reports whether a forwarded request was handled by this node in this boot, or may have been.
func (n *Node) handled(from int32, boot, num uint64) bool {
	s := n.ctl.seen[from]
	_, found := slices.BinarySearch(s.nums, num)
	return boot < s.boot || boot == s.boot && (found || num <= s.floor)
}

// remember notes that a forwarded request, which is new to this node in this boot, is handled.
func (n *Node) remember(from int32, boot, num uint64) {
	s := n.ctl.seen[from]
	if boot > s.boot {
		s = seenForwards{boot: boot}
	}
	at, _ := slices.BinarySearch(s.nums, num)
	s.nums = slices.Insert(s.nums, at, num)
	if len(s.nums) > maxSeen {
		s.floor = s.nums[len(s.nums)/2]
		s.nums = slices.Delete(s.nums, 0, len(s.nums)/2+1)
	}
	n.ctl.seen[from] = s
}

// onForward takes a request that another node passes on. One that is meant for another term is refused: it surely has no effect. One
// that was handled already, perhaps by an earlier boot of this node, is dropped: its answer has been sent or will be, or only the sender's time-out
// may speak.
func (n *Node) onForward(from int32, boot uint64, f *Forward) {
	n.noteRole()
	if f.CtrlBoot != n.cfg.Boot || n.handled(from, boot, f.Num) {
		return
	}
	if !n.AmILeader() || f.Term != n.role.Term {
		n.send(from, &PeerMessage{Answer: &ForwardAnswer{Num: f.Num, Refused: true}})
		return
	}
	n.remember(from, boot, f.Num)
	n.handle(f.Req, ctlInfo{cause: f.Cause, op: f.Op, via: f.Via}, from, func(r ctlResult) {
		if r.status == ctlUnknown {
			return // the sender's own time-out says so
		}
		n.send(from, &PeerMessage{Answer: &ForwardAnswer{Num: f.Num, Refused: r.status == ctlRefused, Resp: r.resp, Index: r.index}})
	})
}
