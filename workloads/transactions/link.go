package transactions

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/router"
	"soak/workloads/internal/client"
	"soak/workloads/lane"
	"soak/workloads/workload"
)

// asker is the part of *workloads.Clients that sends single requests.
type asker interface {
	Ask(ctx context.Context, client *kgo.Client, node int32, req kmsg.Request, within time.Duration) (resp kmsg.Response, sent bool, err error)
}

var errNoCoordinator = lane.Unsent(errors.New("no coordinator is known"))

// link sends single requests for a transactional id, and knows the id's coordinator. A library
// would not let its caller choose epochs, or repeat a request that has succeeded.
type link struct {
	router.Router
	coordinator router.Coordinator

	env     *workload.Env
	life    context.Context
	options []kgo.Opt
	conns   *kgo.Client // nil: none are open
	turn    int         // index of the node that is asked for leaders and coordinators
}

func newLink(life context.Context, env *workload.Env, id string, options ...kgo.Opt) *link {
	addrs, _ := env.Access()
	l := &link{
		coordinator: router.Coordinator{Key: id, Transactional: true},
		env:         env,
		life:        life,
		options:     options,
	}
	l.Brokers = slices.Sorted(maps.Keys(addrs))
	l.Version = func(_ kmsg.Key, _, newest int16) int16 { return newest }
	l.ToAny = func(req kmsg.Request) (kmsg.Response, error) {
		return l.Ask(l.Brokers[l.turn%len(l.Brokers)], req, time.Second)
	}
	return l
}

// Ask sends a request once. After an error it hangs up, because a broker reads no other
// request from a connection before it has responded to this one.
func (l *link) Ask(node int32, req kmsg.Request, timeout time.Duration) (kmsg.Response, error) {
	if l.conns == nil {
		conns, err := l.env.NewClient(l.options...)
		if err != nil {
			return nil, lane.Unsent(err)
		}
		l.conns = conns
	}
	resp, err := l.send(node, req, timeout)
	if err != nil {
		l.hangUp()
	}
	return resp, err
}

// send uses the open connections. Many goroutines may call it at once.
func (l *link) send(node int32, req kmsg.Request, timeout time.Duration) (kmsg.Response, error) {
	resp, sent, err := l.env.Connector.(asker).Ask(l.life, l.conns, node, req, timeout)
	if err != nil && !sent {
		err = lane.Unsent(err)
	}
	return resp, err
}

func (l *link) hangUp() {
	if l.conns != nil {
		l.conns.Close()
		l.conns = nil
	}
}

// toCoordinator makes one attempt. An error code is an error.
func (l *link) toCoordinator(req kmsg.Request) (kmsg.Response, error) {
	if !l.FindCoordinator(&l.coordinator) {
		l.turn++
		return nil, errNoCoordinator
	}
	resp, err := l.Ask(l.coordinator.Node, req, requestTimeout)
	if err == nil {
		err = client.CodeError(client.MainCode(resp))
	}
	if err != nil {
		l.coordinator.Known = false
		l.turn++
	}
	return resp, err
}

// coordinatorStays asks the coordinator whether it still is the one.
func (l *link) coordinatorStays() bool {
	was := l.coordinator.Node
	l.turn = max(0, slices.Index(l.Brokers, was))
	l.coordinator.Known = false
	return l.FindCoordinator(&l.coordinator) && l.coordinator.Node == was
}
