package sim

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/core"
	"soak/chaos"
	"soak/chaos/late"
	"soak/chaos/scenario"
	"soak/history"
)

// The reference broker has one connection to each peer. To its late messages the simulator gives
// what Kafka has: Kafka's names, and a connection for each type, which keeps its order.

// holds is what the simulator knows of late messages.
type holds struct {
	census *late.Census // nil if the scenario has no such fault
	held   []*heldMessages
	// calls are the types of the requests that await a response, which does not name its type.
	calls map[callID]string
}

type callID struct {
	from  int32
	num   uint64
	ofTxn bool
}

// holding is the state of one fault.
type holding struct {
	rule *late.Rule
	link *link // of a late connection, once it is chosen
}

// heldMessages are a late message, and those that wait behind it.
type heldMessages struct {
	by       *fault
	record   *history.LateMessage
	link     *link
	of       late.Message // without a Request, all types wait
	messages []*core.PeerMessage
}

func (s *sim) planHolds() {
	isHold := func(f scenario.Fault) bool { return chaos.Does(f.Kind, chaos.Holding) }
	if slices.ContainsFunc(s.o.Scenario.Faults, isHold) {
		s.holds = holds{census: late.NewCensus(s.now, s.o.Scenario.SessionTimeout), calls: map[callID]string{}}
	}
}

func (s *sim) armHold(f *fault) {
	f.holding = &holding{rule: s.holds.census.Rule(f.spec, s.o.Scenario.Nodes, s.seed, s.now)}
}

// holdBack reports whether a fault keeps a message from its link for now.
func (s *sim) holdBack(m *core.PeerMessage) bool {
	if s.holds.census == nil {
		return false
	}
	typed, l := s.holds.typeOf(m), s.link(m.From, m.To)
	if !typed.Response {
		s.holds.census.See(typed.Request, s.now)
	}
	for _, h := range s.holds.held {
		// The retry of a request whose connection was reset has a new one.
		if h.link == l && (h.of == typed || h.of.Request == "") && h.record.Fate != history.FateLate {
			h.messages = append(h.messages, m)
			return true
		}
	}
	if l.cuts > 0 || !s.nodes[m.To].alive() { // it would use up a fault, and never arrive
		return false
	}
	return slices.ContainsFunc(s.active, func(f *fault) bool { return f.holding != nil && s.takes(f, m, typed) })
}

// takes lets a fault hold a message, if it wants to.
func (s *sim) takes(f *fault, m *core.PeerMessage, typed late.Message) bool {
	l := s.link(m.From, m.To)
	if f.spec.Kind == chaos.ConnectionDelay {
		if f.holding.link != nil && f.holding.link != l {
			return false
		}
		typed = late.Message{From: m.From, To: m.To}
	}
	record := f.holding.rule.Take(typed, s.now)
	if record == nil {
		return false
	}
	f.holding.link = l
	h := &heldMessages{by: f, record: record, link: l, of: typed, messages: []*core.PeerMessage{m}}
	s.holds.held = append(s.holds.held, h)
	if delay := f.holding.rule.Delay(); delay > 0 {
		s.at(s.now+int64(delay), func() { s.sendHeld(h) })
	}
	if !f.proven {
		confirmation := f.holding.rule.Confirmation()
		s.prove(f, confirmation.What, 1)
		f.evidence[len(f.evidence)-1] = confirmation
	}
	return true
}

func (s *sim) sendHeld(h *heldMessages) {
	if h.record.Released != 0 {
		return
	}
	h.record.Released = s.now
	s.holds.held = slices.DeleteFunc(s.holds.held, func(other *heldMessages) bool { return other == h })
	for _, m := range h.messages {
		s.carryPeer(m)
	}
}

func (s *sim) releaseHold(f *fault) {
	for _, h := range slices.Clone(s.holds.held) {
		if h.by == f {
			s.sendHeld(h)
		}
	}
	f.evidence = append(f.evidence, f.holding.rule.Ending(s.now)...)
	s.over(f)
}

// typeOf names a message after the request of Kafka that does its job.
func (h *holds) typeOf(m *core.PeerMessage) late.Message {
	request := func(name string) late.Message { return late.Message{Request: name, From: m.From, To: m.To} }
	response := func(name string) late.Message {
		return late.Message{Request: name, Response: true, From: m.To, To: m.From}
	}
	call := func(id callID, key kmsg.Key) late.Message {
		h.calls[id] = key.Name()
		return request(key.Name())
	}
	answer := func(id callID) late.Message {
		name, awaited := h.calls[id]
		delete(h.calls, id)
		if !awaited { // the request has arrived twice
			name = kmsg.Envelope.Name()
		}
		return response(name)
	}
	switch {
	case m.Raft != nil:
		return request(chaos.QuorumFetch)
	case m.Heartbeat != nil:
		return request(kmsg.BrokerHeartbeat.Name())
	case m.Fetch != nil:
		return request(kmsg.Fetch.Name())
	case m.FetchResp != nil:
		return response(kmsg.Fetch.Name())
	case m.Forward != nil:
		return call(callID{from: m.From, num: m.Forward.Num}, kmsg.Key(m.Forward.Req.Key()))
	case m.Answer != nil:
		return answer(callID{from: m.To, num: m.Answer.Num})
	case m.TxnCall != nil && m.TxnCall.Kind == core.TxnMark:
		return call(callID{m.From, m.TxnCall.Num, true}, kmsg.WriteTxnMarkers)
	case m.TxnCall != nil:
		return call(callID{m.From, m.TxnCall.Num, true}, kmsg.AddPartitionsToTxn)
	case m.TxnAnswer != nil:
		return answer(callID{m.To, m.TxnAnswer.Num, true})
	}
	return request(kmsg.ElectLeaders.Name())
}
