package sim

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/core"
	"soak/chaos"
	"soak/chaos/sim/internal/simclient"
	"soak/history"
	"soak/history/traffic"
	"soak/internal/kafka/tap"
)

// Faults of requests do here what internal/kafka/tap does to real clients.

const (
	// firstRequest is how long such a fault waits for its first hit, as on real clusters.
	firstRequest = int64(15_000_000_000)
	// lateAnswer is how long a node may take to answer a late request.
	lateAnswer = int64(2_000_000_000)
)

// intercepting is the state of a fault of requests.
type intercepting struct {
	spared        map[tap.Sender]int64 // until when; for look-ups only
	hit, answered int64
	keys          []int16 // of the requests that it has hit
}

// hitRequest is a late request, or one whose answer is to be dropped, until its node has answered.
type hitRequest struct {
	by     *fault
	conn   clientConn
	req    *core.ClientRequest
	corr   int32
	key    int16
	held   bool // late, and not sent on yet
	actors bool // an actor records what comes of it
}

func (h *hitRequest) late() bool { return arrivesLate(h.by.spec.Kind) }

func arrivesLate(kind string) bool { return chaos.KindOf(kind).Fate == history.FateLate }

// intercept reports whether a fault keeps a request from its node, for now or for good.
func (s *sim) intercept(o *simclient.Out, c clientConn, req *core.ClientRequest) bool {
	f := s.hitBy(o)
	if f == nil {
		return false
	}
	h := &hitRequest{by: f, conn: c, req: req, corr: o.Corr, key: o.Req.Key()}
	switch chaos.KindOf(f.spec.Kind).Fate {
	case history.FateAnswerDropped:
		s.hit = append(s.hit, h)
		return false
	case history.FateLate:
		due := s.now + int64(f.spec.By) + spread(mix(s.seed, saltLate, uint64(c.id), uint64(s.now)), 0, f.spec.Jitter+1)
		h.held, h.actors = true, s.clients.Befall(s.now, c.id, o.Corr, history.FateLate, due)
		s.hit = append(s.hit, h)
		s.at(due, func() { s.sendOn(h) })
	default:
		s.clients.Befall(s.now, c.id, o.Corr, history.FateDropped, 0)
	}
	s.countHit(h)
	s.breakConn(c)
	return true
}

// hitBy returns the first fault that hits a request, nil if none does.
func (s *sim) hitBy(o *simclient.Out) *fault {
	for _, f := range s.active {
		r, from := f.requests, tap.Sender{Client: o.Client, Key: o.Req.Key()}
		if r == nil || !slices.Contains(f.spec.Nodes, o.Node) || s.now < r.spared[from] {
			continue
		}
		isNamed := strings.EqualFold(kmsg.NameForKey(from.Key), string(f.spec.Request))
		if !isNamed && (f.spec.Request != history.EachRequest || !tap.HitsKey(tap.EachKey, from.Key)) {
			continue
		}
		r.spared[from] = s.now + int64(f.spec.Every)
		return f
	}
	return nil
}

func (s *sim) countHit(h *hitRequest) {
	r := h.by.requests
	if r.hit++; !slices.Contains(r.keys, h.key) {
		r.keys = append(r.keys, h.key)
	}
	s.proveByHits(h.by)
}

// proveByHits confirms a fault by its first hit. In a patient run a late request must have been
// answered, too: one that no node got was only dropped.
func (s *sim) proveByHits(f *fault) {
	r := f.requests
	awaitsAnswer := s.mix.Patient && arrivesLate(f.spec.Kind) && r.answered == 0
	if !f.proven && !f.healed && !awaitsAnswer {
		s.prove(f, chaos.HitsSoFar(f.spec, r.hit), r.hit)
	}
}

// missRequests ends an optional fault that has hit no request, and so has done nothing.
func (s *sim) missRequests(f *fault) {
	f.healed = true
	s.active = slices.DeleteFunc(s.active, func(x *fault) bool { return x == f })
	s.hit = slices.DeleteFunc(s.hit, func(h *hitRequest) bool { return h.by == f })
	s.tellInjected(f, chaos.ErrMissed)
}

// breakConn ends a connection for its client. The node's side stays open for a late request.
func (s *sim) breakConn(c clientConn) {
	s.broken = append(s.broken, c.id)
	s.at(s.now+s.latency(s.link(c.node.id, 0)), func() {
		s.clients.Closed(s.now, c.id)
		s.pumpClients()
		s.broken = slices.DeleteFunc(s.broken, func(id simclient.Conn) bool { return id == c.id })
	})
	s.conns = slices.DeleteFunc(s.conns, func(other clientConn) bool { return other.id == c.id })
	s.closeUnlessLate(c)
}

func (s *sim) closeUnlessLate(c clientConn) {
	if !slices.ContainsFunc(s.hit, func(h *hitRequest) bool { return h.conn.id == c.id && h.late() }) {
		s.closed(c, s.latency(s.link(0, c.node.id)))
	}
}

// sendOn sends a late request on the connection that its client has given up.
func (s *sim) sendOn(h *hitRequest) {
	if !h.held {
		return
	}
	h.held = false
	s.clients.SentOn(s.now, h.conn.id, h.corr)
	if l := s.link(0, h.conn.node.id); !s.taken(l) {
		s.carry(l, h.conn, h.req)
	}
	s.at(s.now+lateAnswer, func() {
		if s.forget(h) {
			s.closeUnlessLate(h.conn)
		}
	})
}

func (s *sim) forget(h *hitRequest) (known bool) {
	i := slices.Index(s.hit, h)
	if i >= 0 {
		s.hit = slices.Delete(s.hit, i, i+1)
	}
	return i >= 0
}

// interceptAnswer reports whether a fault keeps an answer from its client. An actor's record
// gets it all the same.
func (s *sim) interceptAnswer(conn simclient.Conn, corr int32, resp kmsg.Response) bool {
	broken := slices.Contains(s.broken, conn)
	i := slices.IndexFunc(s.hit, func(h *hitRequest) bool { return h.conn.id == conn && h.corr == corr })
	if i < 0 {
		return broken
	}
	h := s.hit[i]
	s.forget(h)
	switch open := slices.ContainsFunc(s.conns, func(c clientConn) bool { return c.id == conn }); {
	case h.late():
		h.by.requests.answered++
		s.proveByHits(h.by)
		s.closeUnlessLate(h.conn)
	case !open:
		return broken
	default:
		h.actors = s.clients.Befall(s.now, conn, corr, history.FateAnswerDropped, 0)
		s.countHit(h)
		s.breakConn(h.conn)
	}
	if h.actors {
		s.clients.Answer(s.now, conn, corr, resp, 0)
	}
	return true
}

// passRequests ends a fault of requests. Those that it holds are sent on at once, and their answers
// are waited for.
func (s *sim) passRequests(f *fault) {
	of := func(h *hitRequest) bool { return h.by == f }
	s.hit = slices.DeleteFunc(s.hit, func(h *hitRequest) bool { return of(h) && !h.late() })
	for _, h := range s.hit {
		if of(h) {
			s.sendOn(h)
		}
	}
	s.when(func() bool { return !slices.ContainsFunc(s.hit, of) }, 0, func() {
		what, count := chaos.HitsInAll(f.spec, f.requests.hit, f.requests.answered)
		f.see("after", what, count, s.now)
		if f.spec.Request == history.EachRequest {
			f.evidence[len(f.evidence)-1].Requests = traffic.Names(f.requests.keys)
		}
		s.over(f)
	})
}
