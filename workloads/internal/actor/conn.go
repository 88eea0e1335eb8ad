package actor

import (
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/workloads/internal/attempt"
)

// strayLimit is how long the answer to a request that a fault has hit is waited for.
const strayLimit = 10 * time.Second

var errRefused = errors.New("connection refused")

// conn is a connection. It has one request in flight at most.
type conn struct {
	id     uint64
	node   int32
	client *Client
	corr   int32
	call   *call
}

// call is one attempt.
type call struct {
	conn    uint64
	corr    int32
	node    int32
	limited bool                 // its version is older than the broker's
	end     func(attempt.Ending) // nil: nothing is left to record

	fate      history.Fate
	delivered int64

	over   Event
	answer kmsg.Response
	err    error
}

// received is an answer as the call's version has it.
func (k *call) received(resp kmsg.Response) kmsg.Response {
	if !k.limited {
		return resp
	}
	older := kmsg.ResponseForKey(resp.Key())
	recode(resp, older)
	return older
}

func (s *Stage) record(k *call, resp kmsg.Response) {
	if end := k.end; end != nil {
		k.end = nil
		end(attempt.Ending{At: s.now, Node: k.node, Fate: k.fate, Delivered: k.delivered, Answer: resp})
	}
}

// Answer takes a node's answer. One that nobody waits for is ignored.
func (s *Stage) Answer(now int64, id uint64, corr int32, resp kmsg.Response) {
	s.now = now
	if i := slices.IndexFunc(s.strays, func(k *call) bool { return k.conn == id && k.corr == corr }); i >= 0 {
		s.endStray(s.strays[i], s.strays[i].received(resp))
	} else if cn := s.conns[id]; cn != nil && cn.call != nil && cn.corr == corr && cn.call.fate == "" {
		k := cn.call
		cn.call, k.answer = nil, k.received(resp)
		s.record(k, k.answer)
		k.over.Set()
	}
	s.Tick(now)
}

// Closed reports that a connection has ended.
func (s *Stage) Closed(now int64, id uint64) {
	if s.now = now; s.conns[id] != nil {
		s.lose(s.conns[id], errClosed)
	}
	s.Tick(now)
}

// Refused reports that a connection never came to be. Its request is no attempt: a real client
// would not have written it.
func (s *Stage) Refused(now int64, id uint64) {
	if cn := s.conns[id]; cn != nil {
		if s.now = now; cn.call != nil && cn.call.fate == "" {
			cn.call.end = nil
		}
		s.lose(cn, errRefused)
	}
	s.Tick(now)
}

func (s *Stage) hangUp(cn *conn, why error) {
	s.out.Close(cn.id)
	s.lose(cn, why)
}

func (s *Stage) lose(cn *conn, why error) {
	delete(s.conns, cn.id)
	cn.client.conns = slices.DeleteFunc(cn.client.conns, func(other *conn) bool { return other == cn })
	if k := cn.call; k != nil {
		if k.fate == "" {
			s.record(k, nil)
		}
		cn.call, k.err = nil, why
		k.over.Set()
	}
}

// Befall gives a request in flight its fate, and reports whether there is such a request. From now
// on its record does not depend on its connection.
func (s *Stage) Befall(now int64, id uint64, corr int32, fate history.Fate, delivered int64) bool {
	cn := s.conns[id]
	if cn == nil || cn.call == nil || cn.corr != corr || cn.call.fate != "" {
		return false
	}
	k := cn.call
	s.now, k.fate = now, fate
	switch fate {
	case history.FateDropped:
		s.record(k, nil)
		return true
	case history.FateLate:
		k.delivered = delivered
	}
	s.strays = append(s.strays, k)
	s.Go(func() {
		s.Sleep(time.Duration(max(k.delivered-now, 0)) + strayLimit)
		s.endStray(k, nil)
	})
	s.Tick(now)
	return true
}

// SentOn notes when a late request went to its node.
func (s *Stage) SentOn(now int64, id uint64, corr int32) {
	if i := slices.IndexFunc(s.strays, func(k *call) bool { return k.conn == id && k.corr == corr }); i >= 0 {
		s.strays[i].delivered = now
	}
}

func (s *Stage) endStray(k *call, resp kmsg.Response) {
	s.strays = slices.DeleteFunc(s.strays, func(other *call) bool { return other == k })
	s.record(k, resp)
}
