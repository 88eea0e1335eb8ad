package searched

import (
	"crypto/rand"
	"fmt"
	"io"
	"runtime"
	"slices"
	"strings"
	"time"

	"soak/broker/core"
	"soak/broker/disk"
	"soak/broker/wire"
	"soak/internal/node/vfs"
	"soak/internal/version"
	"soak/protocol/internal/rawconn"
)

// leastWake is as in package broker. It lets time pass for a core that always wants a turn.
const leastWake = 100 * time.Microsecond

// node is one broker of a Virtual. It does for its core what package broker does for a real one.
type node struct {
	of      *Virtual
	id      int32
	latency int64
	fs      *vfs.Sim
	stopped bool // on request, so Start starts it

	core  *core.Node // nil while it is down
	dir   *disk.Dir
	conns map[core.ConnID]*virtualConn
	inbox []arrival // in order of time
	due   int64     // its next turn
}

// arrival is an input, or else a client's request, or else the end of that client's connection.
type arrival struct {
	at      int64
	input   core.Input
	conn    core.ConnID
	request []byte
}

// execute is the only way into the broker's code. An error or a panic there ends the node.
func (v *Virtual) execute(n *node, work func(*node) error) {
	if v.shape.Exact {
		defer func(old io.Reader) { rand.Reader = old }(rand.Reader)
		rand.Reader = v.random
	}
	defer func() {
		if p := recover(); p != nil {
			n.crash(fmt.Errorf("panic: %v%s", p, panicSite()))
		}
	}()
	if err := work(n); err != nil {
		n.crash(fmt.Errorf("fatal: %w", err))
	}
}

// panicSite names the innermost functions of the broker. Unlike a stack trace it has no addresses,
// so it is the same in each run.
func panicSite() string {
	var callers [16]uintptr
	var site strings.Builder
	frames := runtime.CallersFrames(callers[:runtime.Callers(0, callers[:])])
	for more := true; more; {
		var f runtime.Frame
		if f, more = frames.Next(); strings.HasPrefix(f.Function, "soak/broker/") {
			fmt.Fprintf(&site, " … %s:%d", f.Function, f.Line)
		}
	}
	return site.String()
}

func (n *node) runs() bool { return n.core != nil }

func (n *node) crash(why error) {
	n.end()
	if v := n.of; v.crash == nil {
		v.crash = fmt.Errorf("n%d of %s has ended: %w", n.id, v.name(), why)
	}
}

// end is that of the node's process.
func (n *node) end() {
	for _, c := range n.conns {
		c.closed = true
	}
	n.core, n.dir, n.conns, n.inbox = nil, nil, nil, nil
}

// start sets what the command of the profile black-box sets.
func (n *node) start() error {
	v := n.of
	n.fs.Crash(v.now) // frees the last boot's lock
	dir, boot, number, err := disk.Open(n.fs, "/data", disk.Options{Node: n.id, Members: v.Brokers(), Bugs: v.shape.Bugs, RaftSegmentBytes: 4096})
	if err != nil {
		return err
	}
	n.dir, n.conns, n.due = dir, map[core.ConnID]*virtualConn{}, v.now
	n.core, err = core.New(core.Config{
		ID: n.id, Peers: v.Brokers(), Seed: v.random.Uint64(), Boot: number, Bugs: v.shape.Bugs, Spares: &v.spares,
		Advertise: fmt.Sprintf("127.0.0.1:%d", 9091+n.id), Version: version.Version,
		AutoCreate: true, InitialLeader: core.InitialLeaderBalanced,
		ElectionInterval: 500 * time.Millisecond, RetentionCheck: 500 * time.Millisecond, SnapshotEntries: n.snapshotEntries(), CacheBytes: 4096,
	}, boot, v.now)
	return err
}

// snapshotEntries is lower than in the profile for two tested nodes in three. Real nodes serve many
// sequences at once, so snapshots fall inside each. Here a sequence is alone, and would meet none.
func (n *node) snapshotEntries() int64 {
	const inProfile = 100
	if !n.of.shape.UnderTest {
		return inProfile
	}
	return []int64{inProfile, 4, 11}[n.id%3]
}

// receive has something arrive after the node's latency.
func (n *node) receive(a arrival) {
	if n.runs() {
		a.at = n.of.now + n.latency
		n.inbox = append(n.inbox, a)
		n.due = min(n.due, a.at)
	}
}

// turn gives the core all that has arrived, and does what it says.
func (n *node) turn() error {
	now := n.of.now
	n.core.Step(now, core.Tick{})
	taken := 0
	for ; taken < len(n.inbox) && n.inbox[taken].at <= now; taken++ {
		if in := n.inputOf(n.inbox[taken]); in != nil {
			n.core.Step(now, in)
		}
	}
	n.inbox = slices.Delete(n.inbox, 0, taken)
	out := n.core.Ready()
	if out.Fatal != nil {
		return out.Fatal
	}
	n.due = now + int64(max(out.Wake, leastWake))
	if len(n.inbox) > 0 {
		n.due = min(n.due, n.inbox[0].at)
	}
	n.useDisk(out.Disk)
	for _, m := range out.Messages {
		n.send(m)
	}
	n.respond(&out)
	if !out.Stopped {
		return nil
	}
	if err := n.dir.Close(); err != nil {
		return err
	}
	n.end()
	n.stopped = true
	return nil
}

// inputOf is nil for what comes on a connection that the node has closed.
func (n *node) inputOf(a arrival) core.Input {
	if a.input != nil || n.conns[a.conn] == nil {
		return a.input
	}
	if a.request != nil {
		if r, err := wire.ParseRequest(a.request); err == nil {
			return &core.ClientRequest{Conn: a.conn, Corr: r.Corr, Req: r.Req, Op: r.Op, ClientID: r.ClientID, Host: "/127.0.0.1"}
		}
	}
	n.drop(a.conn)
	return core.ConnClosed{Conn: a.conn}
}

func (n *node) drop(id core.ConnID) {
	if c := n.conns[id]; c != nil {
		c.closed = true
		delete(n.conns, id)
	}
}

func (n *node) respond(out *core.Output) {
	for _, r := range out.Responses {
		if c := n.conns[r.Conn]; c != nil && !c.closed && r.Kmsg != nil {
			r.Index = 0 // a black box tells no raft index
			c.arrived = append(c.arrived, wire.AppendResponse(make([]byte, 0, 256), &r))
		}
	}
	for _, id := range out.Close {
		n.drop(id)
		n.receive(arrival{input: core.ConnClosed{Conn: id}})
	}
}

// useDisk executes operations at once. The core learns of their end after the node's latency.
func (n *node) useDisk(ops []core.DiskOp) {
	n.fs.Begin(n.of.now)
	var raft, logs []core.DiskOp
	for _, op := range ops {
		switch op.Kind {
		case core.OpRaftSave, core.OpRaftSnapshot:
			raft = append(raft, op)
		case core.OpLogRead:
			n.receive(arrival{input: new(n.dir.Read(op))})
		default:
			logs = append(logs, op)
		}
	}
	for _, queue := range [][]core.DiskOp{raft, logs} {
		if len(queue) > 0 {
			done := n.dir.Do(queue, n.fs.SyncAll)
			for i := range done {
				n.receive(arrival{input: &done[i]})
			}
		}
	}
}

// send encodes the messages that carry what a client has sent or will get, since the encoding may
// change odd values. The others are most of the work, and pass as they are.
func (n *node) send(m *core.PeerMessage) {
	if m.Forward != nil || m.Answer != nil || m.TxnCall != nil || m.TxnAnswer != nil {
		frame, err := wire.AppendPeer(nil, m)
		if err == nil {
			m, err = wire.ParsePeer(frame[rawconn.SizeBytes:])
		}
		if err != nil {
			return // real nodes lose such a message too
		}
	}
	n.of.nodes[m.To-1].receive(arrival{input: core.PeerInput{Msg: m}})
}
