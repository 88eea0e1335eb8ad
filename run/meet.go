package run

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/chaos"
	"soak/chaos/outside"
	"soak/history"
	"soak/internal/clientprotocol"
	"soak/workloads/connect"
)

// cautiousClient is a release whose requests every server knows. Some hang up on newer ones.
const cautiousClient = "2.4"

// meet waits until the nodes of a profile's server are one cluster. A gateway hides that.
func (r *Run) meet(ctx context.Context, brokers []connect.Broker) error {
	if r.behindGateway() {
		return nil
	}
	defer r.waits.Begin("each node to list all others in its Metadata response").End()
	return outside.Meet(ctx, func(more ...kgo.Opt) (*kgo.Client, error) {
		return kgo.NewClient(append(more, clientprotocol.Options(r.serverLimit(), cautiousClient)...)...)
	}, brokers)
}

// earlyEnds sees a node end that has just logged its start. Nothing has been asked of it yet, so
// the profile is the likely cause, and waiting for the node is in vain.
type earlyEnds struct {
	chaos.Sink

	once  sync.Once
	ended chan struct{} // closed with the first such end; then:
	words string
}

func (e *earlyEnds) watch(sink chaos.Sink) chaos.Sink {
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
	select {
	case <-e.ended:
		return &chaos.ProfileError{Err: errors.New(e.words)}
	default:
		return err
	}
}
