// Package live runs the lanes of a workload on real connections, each in a goroutine.
package live

import (
	"context"
	"errors"
	"maps"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/tap"
	"soak/workloads/lane"
	"soak/workloads/protocol"
	"soak/workloads/workload"
)

// longestWait is above every wait of a lane: franz-go's own time-out must not come first.
const longestWait = time.Minute

// asker is the part of *workloads.Clients that lanes need.
type asker interface {
	NewClient(options ...kgo.Opt) (*kgo.Client, error)
	Ask(ctx context.Context, client *kgo.Client, node int32, req kmsg.Request, within time.Duration) (resp kmsg.Response, sent bool, err error)
	Values() protocol.Values
}

type actor struct {
	env   *workload.Env
	asker asker
	lanes []lane.Lane

	life     context.Context
	end      context.CancelFunc
	loadOver atomic.Bool
	written  chan struct{} // closed after the last write
	turn     sync.Mutex    // held by the lane that runs
	running  sync.WaitGroup
}

// Actor makes the actor of a workload's lanes. The runner calls it for settings that have no actor
// of their own.
func Actor(env *workload.Env, script lane.Scripted) (workload.Actor, error) {
	asker, ok := env.Connector.(asker)
	if !ok {
		return nil, errors.New("the run's clients cannot send single requests")
	}
	addrs, _ := env.Access()
	a := &actor{env: env, asker: asker, written: make(chan struct{}), lanes: script.Lanes(lane.Site{
		Seed: env.Seed, Prefix: env.Prefix, Nodes: slices.Sorted(maps.Keys(addrs)), Topics: env.Topics,
		Values: asker.Values(), Foreign: env.LaggingReads, Real: true,
	})}
	a.life, a.end = context.WithCancel(context.Background())
	return a, nil
}

// Run implements workload.Actor.
func (a *actor) Run(ctx context.Context) error {
	for _, l := range a.lanes {
		a.running.Go(func() {
			c := &client{actor: a, name: l.Client}
			defer c.HangUp()
			a.turn.Lock()
			defer a.turn.Unlock()
			l.Run(c)
		})
	}
	<-ctx.Done()
	a.loadOver.Store(true)
	return nil
}

// Finish implements workload.Actor.
func (a *actor) Finish(ctx context.Context) error {
	defer context.AfterFunc(ctx, a.end)()
	close(a.written)
	a.running.Wait()
	return nil
}

// Close implements workload.Actor. The lanes' topics end with the cluster, or by workload.Naming.
func (a *actor) Close(context.Context) error {
	a.end()
	a.running.Wait()
	return nil
}

// client implements lane.Client.
type client struct {
	*actor
	name   string
	conns  *kgo.Client // nil: none are open
	resets bool        // they end with a reset
}

// block lets the other lanes run meanwhile, and unwinds this one if the run is over.
func (c *client) block(wait func()) {
	c.turn.Unlock()
	wait()
	c.turn.Lock()
	if c.life.Err() != nil {
		runtime.Goexit()
	}
}

func (c *client) Ask(node int32, req kmsg.Request, wait time.Duration) (resp kmsg.Response, err error) {
	c.block(func() { resp, err = c.ask(node, req, wait) })
	return resp, err
}

func (c *client) ask(node int32, req kmsg.Request, wait time.Duration) (kmsg.Response, error) {
	if c.conns == nil {
		options := []kgo.Opt{kgo.ClientID("soak-" + c.name), kgo.RequestTimeoutOverhead(longestWait)}
		if c.resets {
			_, access := c.env.Access()
			options = append(options, tap.FranzDialer(tap.Resetting(access.Dial)))
		}
		conns, err := c.asker.NewClient(options...)
		if err != nil {
			return nil, lane.Unsent(err)
		}
		c.conns = conns
	}
	resp, sent, err := c.asker.Ask(c.life, c.conns, node, req, wait)
	if err == nil {
		return resp, nil
	}
	c.HangUp() // a broker reads no other request from the connection before it has answered this one
	if !sent {
		err = lane.Unsent(err)
	}
	return nil, err
}

// HangUp closes the lane's connections, as the end of a process does. Simulated lanes cannot.
func (c *client) HangUp() {
	if c.conns != nil {
		c.conns.Close()
		c.conns = nil
	}
}

// EndByReset hangs up, and says whether the lane's next connections end with a reset.
func (c *client) EndByReset(resets bool) {
	c.HangUp()
	c.resets = resets
}

func (c *client) Sleep(d time.Duration) { c.block(func() { workload.Sleep(c.life, d) }) }

func (c *client) AwaitLastWrite() {
	c.block(func() {
		select {
		case <-c.written:
		case <-c.life.Done():
		}
	})
}

func (c *client) Now() int64 { return c.env.Now() }

func (c *client) LoadOver() bool { return c.loadOver.Load() }

func (c *client) Record(op *history.Operation) { c.env.Record(op) }

func (c *client) Note(format string, args ...any) { c.env.Note(format, args...) }

func (c *client) LeaveOut(part, format string, args ...any) { c.env.LeaveOut(part, format, args...) }
