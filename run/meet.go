package run

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"

	"soak/chaos"
	"soak/history"
	"soak/internal/concurrent"
	"soak/internal/kafka/roster"
	"soak/internal/kafka/tap"
	"soak/run/internal/renumber"
	"soak/servers"
)

// layout is how a profile's server shows its nodes to clients. The start finds it out. The zero
// value has each node under its own number and address, or all of them behind one gateway.
type layout struct {
	ids   []int32 // of the brokers, in the order of the nodes
	table renumber.Table
	ports *roster.Ports // of a gateway that shows each broker
}

func (r *Run) layout() layout {
	if l := r.met.Load(); l != nil {
		return *l
	}
	return layout{}
}

// dial lets clients find each node by its number. It returns next if they do so anyway.
func (l layout) dial(next tap.Dial) tap.Dial {
	if l.ports != nil {
		next = l.ports.Dial(next)
	}
	return l.table.Dial(next)
}

// describe corrects what the profile alone has suggested, and returns notes on it.
func (l layout) describe(s *history.Server, p *servers.Profile) (notes []string) {
	if l.ports != nil {
		s.Gateway, s.Replicas = false, p.Replication
		if s.SharedStorage == nil && len(p.Companions) == 1 { // such a gateway is no store
			s.SharedStorage = new(false)
		}
		notes = append(notes, "the gateway shows each broker at a port of its own, so leaders and replicas are judged")
	}
	if l.table.Changes() {
		var words []string
		for i, id := range l.ids {
			words = append(words, fmt.Sprintf("n%d is broker %d", i+1, id))
		}
		notes = append(notes, strings.Join(words, ", ")+"; only the nodes' logs and the survey have such ids")
	}
	return notes
}

// fenced keeps a dialer to the addresses of the cluster that the run has started. Every client of
// such a cluster dials through it. A nil dial is plain TCP.
func (r *Run) fenced(dial tap.Dial) tap.Dial {
	if f := r.fence.Load(); f != nil {
		return f.Dial(dial)
	}
	return dial
}

// Dialer reaches each address of the session's cluster, and no other. It is for after the start.
func (s *Session) Dialer() tap.Dial { return s.r.fenced(nil) }

// foreignAddress is the refusal with which a fence has ended ctx, or nil.
func foreignAddress(ctx context.Context) error {
	if refusal, is := errors.AsType[*roster.ForeignAddressError](context.Cause(ctx)); is {
		return refusal
	}
	return nil
}

func (r *Run) asking() roster.Ask { return roster.AskingUpTo(r.serverLimit(), r.fenced(nil)) }

// meet waits until the nodes of a profile's server are one cluster, and learns its layout. A
// gateway may hide both.
func (r *Run) meet(ctx context.Context, c chaos.Cluster) error {
	l, err := r.findLayout(ctx, c)
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil:
		return &servers.ProfileError{Err: err}
	}
	r.met.Store(&l)
	return r.fence.Load().Verify(ctx)
}

func (r *Run) findLayout(ctx context.Context, c chaos.Cluster) (l layout, err error) {
	wait := r.waits.Begin("each node to list all others in its Metadata response")
	defer wait.End()
	ask := func(ctx context.Context, addr string) (roster.Listing, error) {
		listed, err := r.asking()(ctx, addr)
		if err != nil {
			wait.Failed(err)
		}
		return listed, err
	}
	gateway := r.o.Server.Gateway() != nil
	nodes := roster.NodesOf(c, r.o.Plan.Nodes, gateway)
	switch {
	case !gateway:
	case !roster.Shows(ctx, ask, c.Addr(1), nodes):
		return l, nil
	case nodes == nil:
		return l, roster.ErrOnePort
	case r.o.App != nil:
		return l, errors.New("the gateway shows each broker at a port of its own, where Soak cannot see the application's requests: leave it out")
	}
	if l.ids, err = roster.Meet(ctx, ask, nodes, roster.MeetTime); err != nil {
		return l, err
	}
	l.table = renumber.Following(l.ids, func(addr string) (int32, bool) { return roster.NodeAt(nodes, addr) })
	if l.table.Changes() && r.o.Server.MetadataLog {
		return l, fmt.Errorf("observe: metadata-log needs the broker ids of {{.ID}}, and the nodes have %v", l.ids)
	}
	if gateway {
		l.ports, err = roster.AwaitPorts(ctx, ask, c.Addr(1), nodes, l.ids)
	}
	return l, err
}

// stillHidden refuses a gateway that has begun to show its brokers only after the meeting. The run
// would send all requests to one of them, and accuse it.
func (r *Run) stillHidden(ctx context.Context, c chaos.Cluster) error {
	if !r.behindGateway() {
		return nil
	}
	if listed, _ := r.asking()(ctx, c.Addr(1)); listed.Several() {
		return &servers.ProfileError{Err: fmt.Errorf("the gateway listed one address at first, and now %s: started must match only once a node has joined", listed)}
	}
	return nil
}

// earlyEnds sees a node end that has just logged its start. Nothing has been asked of it yet, so
// the profile is the likely cause, and waiting for the node is in vain.
type earlyEnds struct {
	servers.Sink

	once  sync.Once
	ended chan struct{} // closed with the first such end; then:
	words string
}

func (e *earlyEnds) watch(sink servers.Sink) servers.Sink {
	e.Sink, e.ended = sink, make(chan struct{})
	return e
}

func (e *earlyEnds) Event(event history.Event) {
	if l, is := event.Body.(*history.LogLine); is && l.What == "tail" {
		e.once.Do(func() {
			e.words = fmt.Sprintf("n%d ended right after its start; its log ends: %s", l.Of, l.Line)
			close(e.ended)
		})
	}
	e.Sink.Event(event)
}

// cut runs a wait, and ends it if a node does.
func (e *earlyEnds) cut(ctx context.Context, wait func(context.Context) error) error {
	ctx, cancel := chaos.Until(ctx, e.ended)
	defer cancel()
	err := wait(ctx)
	if concurrent.IsClosed(e.ended) {
		return &servers.ProfileError{Err: errors.New(e.words)}
	}
	return err
}
