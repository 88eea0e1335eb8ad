package sim

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos/runloop"
	"soak/chaos/sim/internal/simclient"
)

// The happenings of which there is one for each operation or more.

// unused are happenings that have happened.
type unused[T any] []*T

func (u *unused[T]) take() *T {
	last := len(*u) - 1
	if last < 0 {
		return new(T)
	}
	h := (*u)[last]
	*u = (*u)[:last]
	return h
}

// telling is an input on its way to the run loop.
type telling struct {
	s  *sim
	in runloop.Input
}

// tell passes an input to the run loop, after all that is set for this instant.
func (s *sim) tell(in runloop.Input) {
	t := s.tellings.take()
	t.s, t.in = s, in
	s.set(s.now, t)
}

func (t *telling) happen() {
	s := t.s
	s.step(t.in)
	s.tellings = append(s.tellings, t)
}

// arrival is a node's answer on its way to a client.
type arrival struct {
	s     *sim
	conn  simclient.Conn
	corr  int32
	resp  kmsg.Response
	index uint64
}

func (a *arrival) happen() {
	s := a.s
	if !s.outside.response(a) && !s.interceptAnswer(a.conn, a.corr, a.resp) {
		kept := s.clients.KeepsAnswers(a.conn)
		s.clients.Answer(s.now, a.conn, a.corr, a.resp, a.index)
		if fetched, is := a.resp.(*kmsg.FetchResponse); is && !kept {
			s.spares.KeepAnswer(fetched)
		}
	}
	s.arrivals = append(s.arrivals, a)
	s.pumpClients()
}

// loopTick is the time that the run loop has asked for.
type loopTick struct{ s *sim }

func (t loopTick) happen() {
	s := t.s
	if s.now >= s.loopWake {
		s.loopWake = 0
	}
	if !s.finished {
		s.step(runloop.Tick{})
	}
}

// clientTick is the time that the clients have asked for.
type clientTick struct{ s *sim }

func (t clientTick) happen() {
	s := t.s
	if s.now >= s.clientWake {
		s.clientWake = 0
	}
	s.clients.Tick(s.now)
	s.pumpClients()
}
