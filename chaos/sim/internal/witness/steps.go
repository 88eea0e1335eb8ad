package witness

import (
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"soak/broker/core"
	"soak/broker/meta"
	"soak/history"
	"soak/internal/vfs"
)

// A violation shows long after the step that led to it. So the witness words the steps of which
// nodes say nothing, as history.StepSeen. Where a step does not fit the disks and the messages, it
// says what speaks against it. The methods called note… are the ways in. They do nothing unless
// steps are told, and change nothing that the other events rest on.

// scribe is what the steps of all nodes share. Its maps are for look-ups only.
type scribe struct {
	now     func() int64
	session int64 // the brokers' session timeout

	told       map[subject]telling
	doubts     map[string]int // by sort of step
	controller int32

	pictures     map[uint64]*picture // by raft index
	latest       *picture
	changes      map[string][]*change // by topic
	transactions map[int64]*txnNotes  // by producer id
	groups       map[string]*groupNotes
}

// TellSteps must be called before the first node starts.
func (w *Witness) TellSteps(now func() int64, session time.Duration) {
	w.scribe = &scribe{
		now: now, session: int64(session), told: map[subject]telling{}, doubts: map[string]int{}, pictures: map[uint64]*picture{},
		changes: map[string][]*change{}, transactions: map[int64]*txnNotes{}, groups: map[string]*groupNotes{},
	}
}

// nodeNotes are about one boot of a node. Its maps are for look-ups only.
type nodeNotes struct {
	fs      *vfs.Sim
	boot    uint64
	turn    uint64
	left    uint64 // the last boot in which it asked for a controlled shutdown
	applied uint64

	copies  []*copyNotes
	byID    map[meta.PartitionID]*copyNotes
	onDone  map[uint64]func(*core.DiskDone)
	fetches map[uint64][]fetchPart // its last ones, by number
	calls   []*call
	markers map[uint64]*markerCall // by number
	ending  []*txnNotes            // that it has prepared as their coordinator
	peers   []peerNotes            // by node

	restored string // the snapshot that it has taken over since its metadata last agreed
	deviates bool
	unled    map[meta.PartitionID]int // seconds in which it owed an election
}

func (n *Node) noteBoot(boot core.Boot, fs *vfs.Sim) {
	if n.w.scribe == nil {
		return
	}
	before := n.notes
	n.notes = &nodeNotes{
		fs: fs, byID: map[meta.PartitionID]*copyNotes{}, onDone: map[uint64]func(*core.DiskDone){}, fetches: map[uint64][]fetchPart{},
		markers: map[uint64]*markerCall{}, peers: make([]peerNotes, len(n.w.nodes)),
	}
	if before != nil {
		n.notes.left = before.left
		n.recovered(boot, before)
	}
}

func (n *Node) noteInput(c *core.Node, in core.Input) {
	if n.notes == nil {
		return
	}
	switch in := in.(type) {
	case *core.ClientRequest:
		n.requested(c, in)
	case core.ConnClosed:
		n.hungUp(in.Conn)
	case core.PeerInput:
		n.heard(in.Msg)
		if m := in.Msg; m.FetchResp != nil {
			n.gotFetched(m.FetchResp.Num)
		} else if m.TxnAnswer != nil {
			n.markerAnswered(m.From, m.TxnAnswer)
		}
	}
}

// noteViews takes what the node's writes of this turn must be read by.
func (n *Node) noteViews(c *core.Node, out *core.Output) {
	if n.notes == nil {
		return
	}
	n.notes.turn++
	for i := range out.Events {
		n.notes.boot = out.Events[i].Boot
		switch b := out.Events[i].Body.(type) {
		case *history.Partition:
			n.viewed(c, b)
		case *history.TxnState:
			n.txnStored(b)
		}
	}
}

// noteTurn takes the rest of a turn.
func (n *Node) noteTurn(c *core.Node, out *core.Output) {
	if n.notes == nil {
		return
	}
	for i := range out.Events {
		switch b := out.Events[i].Body.(type) {
		case *history.RoleChange:
			n.tookRole(b)
		case *history.Snapshot:
			if b.What != history.SnapshotTaken {
				n.notes.restored = fmt.Sprintf("has %s a snapshot up to raft entry %d", b.What, b.Index)
			}
		case *history.ISRRequest:
			n.askedISR(c, b)
		case *history.ISRRefusal:
			n.refusedISR(c, b)
		case *history.GroupState:
			n.groupStored(c, b)
		case *history.CoordinatorChange:
			n.coordinatorChanged(b)
		case *history.Work: // once in each second for which the node has run
			n.watchCopies(c)
			n.watchTransactions(c)
			n.watchCluster(c)
		}
	}
	n.compareMetadata(c.Metadata())
	for _, m := range out.Messages {
		switch {
		case m.Fetch != nil:
			n.sentFetch(m)
		case m.FetchResp != nil:
			n.servedFetch(c, m)
		case m.TxnCall != nil && m.TxnCall.Kind == core.TxnMark:
			n.sentMarker(m.TxnCall)
		default:
			n.sent(m)
		}
	}
	for i := range out.Responses {
		n.answered(c, &out.Responses[i])
	}
}

func (n *Node) noteDone(done []core.DiskDone) {
	if n.notes == nil {
		return
	}
	for i := range done {
		if f := n.notes.onDone[done[i].ID]; f != nil {
			if delete(n.notes.onDone, done[i].ID); done[i].Err == nil {
				f(&done[i])
			}
		}
	}
}

// step is a history.StepSeen that is not told yet.
type step struct {
	history.StepSeen
	w *Witness
}

func (n *Node) step(sort, format string, args ...any) *step {
	return &step{history.StepSeen{Of: n.id, Step: sort, Partition: -1, First: -1, Last: -1, What: fmt.Sprintf(format, args...)}, n.w}
}

func (s *step) in(p history.TopicPartition) *step {
	s.Topic, s.Partition = p.Topic, p.Partition
	return s
}

func (s *step) onTopic(name string) *step {
	s.Topic = name
	return s
}

func (s *step) at(first, last int64) *step {
	s.First, s.Last = first, last
	return s
}

func (s *step) inGroup(name string) *step {
	s.Group = name
	return s
}

// by names the transactional id of a producer, if it has one.
func (s *step) by(producer int64) *step {
	if t := s.w.scribe.transactions[producer]; t != nil {
		s.TransactionalID = t.state.ID
	}
	return s
}

// though tells the step with what speaks against it.
func (s *step) though(format string, args ...any) {
	s.But = fmt.Sprintf(format, args...)
	s.tell()
}

// subject is a step without its words and offsets.
type subject struct {
	history.StepSeen
	doubted bool
}

type telling struct {
	at   int64
	what string
}

// A broken node may take the same wrong step all the time.
const (
	maxDoubts   = 300 // of one sort
	doubtEvery  = int64(250 * time.Millisecond)
	repeatEvery = int64(time.Second)
)

func (s *step) tell() {
	sc, key := s.w.scribe, subject{s.StepSeen, s.But != ""}
	key.What, key.But, key.First, key.Last = "", "", 0, 0
	last, now := sc.told[key], sc.now()
	if last.what == s.What && now-last.at < repeatEvery || key.doubted && (now > last.at && now-last.at < doubtEvery || sc.doubts[s.Step] >= maxDoubts) {
		return
	}
	if sc.told[key] = (telling{now, s.What}); key.doubted {
		sc.doubts[s.Step]++
	}
	s.w.tell(&s.StepSeen)
}

func (n *Node) instant() int64 { return n.w.scribe.now() }

// since is the time from an earlier instant to now.
func (n *Node) since(at int64) time.Duration {
	return time.Duration(n.instant() - at).Round(time.Millisecond)
}

func codeWords(code int16) string {
	switch e := kerr.TypedErrorForCode(code); {
	case e == nil:
		return "success"
	case e == kerr.NotLeaderForPartition:
		return "NOT_LEADER_OR_FOLLOWER"
	default:
		return e.Message
	}
}

func nodeWords(ids []int32) string {
	names := make([]string, len(ids))
	for i, id := range ids {
		names[i] = fmt.Sprintf("n%d", id)
	}
	return strings.Join(names, ", ")
}
