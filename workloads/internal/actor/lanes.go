package actor

import (
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/operror"
	"soak/workloads/lane"
	"soak/workloads/protocol"
)

// lanes is the actor of a workload that real and simulated clients share as a whole.
type lanes struct {
	env   *Env
	lanes []lane.Lane
	tasks []*Task

	written Event // set after the last write
}

// Lanes makes the actor of such a workload. The values are those of the record topics.
func Lanes(env *Env, script lane.Scripted, values protocol.Values, foreign bool) Actor {
	return &lanes{env: env, lanes: script.Lanes(lane.Site{Seed: env.Seed, Prefix: Prefix, Nodes: env.Nodes, Topics: env.Topics, Values: values, Foreign: foreign})}
}

// Run implements Actor.
func (a *lanes) Run() {
	for _, l := range a.lanes {
		c := a.env.Client(l.Client)
		a.tasks = append(a.tasks, c.Go(func() { l.Run(laneClient{a.env, c, &a.written}) }))
	}
}

// Finish implements Actor.
func (a *lanes) Finish() {
	a.written.Set()
	for _, t := range a.tasks {
		a.env.Wait(&t.Done)
	}
}

// laneClient implements lane.Client.
type laneClient struct {
	*Env
	client  *Client
	written *Event
}

func (c laneClient) LoadOver() bool { return c.Env.LoadOver.IsSet() }

func (c laneClient) AwaitLastWrite() { c.Wait(c.written) }

func (c laneClient) Ask(node int32, req kmsg.Request, wait time.Duration) (kmsg.Response, error) {
	resp, err := c.client.send(node, req, wait, fmt.Errorf("%s %v", operror.NoAnswer, wait), false)
	if errors.Is(err, errRefused) {
		err = lane.Unsent(err)
	}
	return resp, err
}
