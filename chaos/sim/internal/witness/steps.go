package witness

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	pb "go.etcd.io/raft/v3/raftpb"

	"soak/broker/core"
	"soak/broker/meta"
	"soak/history"
)

// A violation shows long after the step that led to it. So the witness words the steps of which
// nodes say nothing, as history.StepSeen. The methods called note… are the ways in. They do nothing
// unless steps are told, and change nothing that the other events or the assertions rest on.

// scribe is what the steps of all nodes share. Its maps are for look-ups only.
type scribe struct {
	topics  map[meta.TopicID]*meta.Topic // their configs, and as many partitions as they have
	groups  map[string]*groupNotes
	markers map[markerCall]core.TxnCallHead
}

// TellSteps must be called before the first node starts.
func (w *Witness) TellSteps() {
	w.scribe = &scribe{topics: map[meta.TopicID]*meta.Topic{}, groups: map[string]*groupNotes{}, markers: map[markerCall]core.TxnCallHead{}}
}

func (n *Node) noteInput(c *core.Node, in core.Input) {
	if n.w.scribe == nil {
		return
	}
	switch in := in.(type) {
	case *core.ClientRequest:
		if req, is := in.Req.(*kmsg.ProduceRequest); is {
			n.retries(c, req)
		}
	case core.PeerInput:
		if m := in.Msg; m.TxnAnswer != nil {
			n.markerAnswered(m.From, m.TxnAnswer)
		}
	}
}

// noteTurn takes a turn's events and messages.
func (n *Node) noteTurn(c *core.Node, out *core.Output) {
	if n.w.scribe == nil {
		return
	}
	for i := range out.Events {
		switch b := out.Events[i].Body.(type) {
		case *history.GroupState:
			n.groupStored(c, b)
		case *history.CoordinatorChange:
			n.coordinatorChanged(b)
		}
	}
	for _, m := range out.Messages {
		switch {
		case m.FetchResp != nil:
			n.servedFetch(m.To, m.FetchResp.Resp)
		case m.TxnCall != nil && m.TxnCall.Kind == core.TxnMark:
			n.w.scribe.markers[markerCall{n.id, m.TxnCall.Num}] = m.TxnCall.TxnCallHead
		case m.Raft.GetType() == pb.MsgSnap:
			n.step("snapshot", "sends n%d a snapshot of the metadata up to raft entry %d", m.To, m.Raft.GetSnapshot().GetMetadata().GetIndex()).tell()
		}
	}
}

func (n *Node) noteResponse(a *asked, r *core.Response) {
	if n.w.scribe == nil {
		return
	}
	if resp, is := r.Kmsg.(*kmsg.DeleteRecordsResponse); is {
		n.answeredDeletion(resp)
	} else {
		n.answeredAdmin(a, r)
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
	if t := s.w.transactions[producer]; t != nil {
		s.TransactionalID = t.state.ID
	}
	return s
}

// though tells the step with what speaks against it: an assertion has failed.
func (s *step) though(broken invariant, format string, args ...any) {
	s.Breaks, s.But = string(broken), fmt.Sprintf(format, args...)
	s.tell()
}

type telling struct {
	at   int64
	what string
}

// A broken node may take the same wrong step all the time.
const (
	maxObjections = 300 // of one kind
	objectEvery   = int64(250 * time.Millisecond)
	repeatEvery   = int64(time.Second)
)

func (s *step) tell() {
	w, subject := s.w, s.StepSeen
	subject.What, subject.But, subject.First, subject.Last = "", "", 0, 0
	last, now := w.told[subject], w.now()
	if last.what == s.What && now-last.at < repeatEvery || s.Breaks != "" && (now-last.at < objectEvery || w.objections[s.Breaks] >= maxObjections) {
		return
	}
	if w.told[subject] = (telling{now, s.What}); s.Breaks != "" {
		w.objections[s.Breaks]++
	}
	w.tell(&s.StepSeen)
}

// since is the time from an earlier instant to now.
func (n *Node) since(at int64) time.Duration {
	return time.Duration(n.w.now() - at).Round(time.Millisecond)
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
