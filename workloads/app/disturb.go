package app

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"soak/history"
	"soak/workloads/app/internal/traffic"
)

// This file has the faults that leave the application running.

const (
	responsesLost = 4 * time.Second
	// failoverWithin is how long the cluster has to serve without a node.
	failoverWithin = 20 * time.Second
)

func (r *trial) loseResponse(a *attempt) error { return r.dropResponses(a, 0) }

func (r *trial) loseResponses(a *attempt) error { return r.dropResponses(a, responsesLost) }

// dropResponses drops that to the next write, and all others for a time.
func (r *trial) dropResponses(a *attempt, length time.Duration) error {
	chosen := false
	confirm := sync.OnceFunc(func() { a.saw(1, "a broker's response to Produce is dropped, and the connection ends") })
	end := r.watch.Aim(a.fault.ID, func(q *traffic.Request) traffic.Action {
		if len(q.Batches) == 0 || q.Acks == 0 || chosen && length == 0 {
			return traffic.Action{}
		}
		chosen = true
		return traffic.Action{DropResponse: true, Answered: func(bool) { confirm() }}
	})
	defer end()
	if hit, err := r.await(r.requestWithin(), a.hit); !hit {
		return err
	}
	return r.pause(length)
}

// refusals are the error codes for those requests that the application sends.
func (r *trial) refusals(f traffic.Facts) map[history.Request]*kerr.Error {
	all := maps.Clone(r.errors)
	if len(all) == 0 {
		all = map[history.Request]*kerr.Error{
			history.RequestProduce: kerr.NotEnoughReplicas, history.RequestOffsetCommit: kerr.CoordinatorLoadInProgress,
			history.RequestTxnOffsetCommit: kerr.CoordinatorLoadInProgress, history.RequestEndTxn: kerr.CoordinatorLoadInProgress,
		}
		if len(f.Writes) == 0 {
			delete(all, history.RequestProduce) // it may write other things, and seldom
		}
	}
	maps.DeleteFunc(all, func(request history.Request, _ *kerr.Error) bool { return !f.Sends(request) })
	return all
}

// refuse gives each type of request its own time, from its first on: one that fails holds the
// others up.
func (r *trial) refuse(a *attempt) error {
	codes := r.refusals(r.watch.Facts())
	var mu sync.Mutex
	first, last := map[history.Request]time.Time{}, time.Time{}
	end := r.watch.Aim(a.fault.ID, func(q *traffic.Request) traffic.Action {
		mu.Lock()
		defer mu.Unlock()
		code := codes[q.Request]
		if q.Request == history.RequestOffsetCommit && !q.OfInput {
			return traffic.Action{} // another client would use the time up
		}
		if code != nil && first[q.Request].IsZero() {
			last = time.Now()
			first[q.Request] = last
			a.saw(1, "%s gets %s", q.Request, code.Message)
		}
		if code == nil || time.Since(first[q.Request]) > r.c.ErrorFor {
			return traffic.Action{}
		}
		return traffic.Action{Refuse: code.Code}
	})
	defer end()
	r.cutOff = true
	defer func() { r.cutOff = false }()
	_, err := r.await(r.requestWithin()+time.Duration(len(codes))*r.c.ErrorFor, func() bool {
		mu.Lock()
		defer mu.Unlock()
		return len(first) == len(codes) && time.Since(last) > r.c.ErrorFor
	})
	return err
}

func refusals(r *trial, f traffic.Facts) []turn {
	all := []turn{{do: (*trial).refuse}}
	if r.c.Ordered && r.refusals(f)[history.RequestProduce] != nil {
		all = append(all, turn{target: "single writes", do: (*trial).refuseSingle})
	}
	for _, request := range slices.Sorted(maps.Keys(r.errors)) {
		if !f.Sends(request) {
			lack := "it sends no " + string(request) + ", which --error names"
			all = append(all, turn{target: string(request), lack: lack})
		}
	}
	return all
}

// refuseSingle has writes fail while the next ones succeed. If all fail, their retries keep their
// order.
func (r *trial) refuseSingle(a *attempt) error {
	const (
		times   = 5
		queueUp = 300 * time.Millisecond
	)
	r.feeder.setMode(busy)
	code, refused, last := r.refusals(r.watch.Facts())[history.RequestProduce], atomic.Int32{}, time.Time{}
	defer r.watch.Aim(a.fault.ID, func(q *traffic.Request) traffic.Action {
		if len(q.Batches) == 0 || refused.Load() == times || time.Since(last) < 3*queueUp {
			return traffic.Action{}
		}
		last = time.Now()
		refused.Add(1)
		a.saw(1, "a Produce request with %s gets %s, and the next ones pass", r.app.Token(q.Tokens()[0]), code.Message)
		return traffic.Action{Refuse: code.Code, RefuseAfter: queueUp}
	})()
	if _, err := r.await(r.requestWithin(), func() bool { return refused.Load() == times }); err != nil {
		return err
	}
	return r.pause(queueUp)
}

// behindGateway reports whether one address stands for all nodes, whose roles are hidden then.
func (r *trial) behindGateway() bool { return len(r.env.Brokers) == 1 }

func (r *trial) killCoordinator(a *attempt) error {
	group := r.watch.Facts().MainGroup()
	node, err := r.admin.coordinator(r.ctx, group)
	if err != nil {
		return err
	}
	return r.killNode(a, node, fmt.Sprintf("%s(%s)", history.GroupCoordinator, group))
}

// killLeader prefers a topic that the application writes, and a node that was not killed yet.
func (r *trial) killLeader(a *attempt) error {
	if r.behindGateway() {
		return r.killNode(a, 1, "any")
	}
	facts := r.watch.Facts()
	spared := int32(-1)
	if len(facts.Groups) > 0 {
		spared, _ = r.admin.coordinator(r.ctx, facts.MainGroup()) // then any node will do
	}
	node, target := int32(-1), ""
	if err := r.admin.retry(r.ctx, "finding a leader", func(ctx context.Context) error {
		all, err := r.admin.partitions(ctx, slices.Concat(r.c.Outputs, r.c.Inputs, r.c.Topics)...)
		for _, p := range all {
			if p.Leader > 0 && (node < 0 || node == spared && p.Leader != spared) {
				node, target = p.Leader, fmt.Sprintf("leader(%s-%d)", p.Topic, p.Partition)
			}
		}
		if err == nil && node < 0 {
			return errors.New("no partition has one")
		}
		return err
	}); err != nil {
		return err
	}
	return r.killNode(a, node, target)
}

func (r *trial) killNode(a *attempt, node int32, target string) error {
	return r.stopNode(a, node, target, func() (func() (history.Fault, error), error) { return r.env.KillNode(node) })
}

// stopNode keeps a node down until the application works without it. Its output flows without a
// coordinator, so that takes a commit as well.
func (r *trial) stopNode(a *attempt, node int32, target string, stop func() (restart func() (history.Fault, error), err error)) error {
	restart, err := stop()
	if err != nil {
		return err
	}
	flows, killed := r.flowsBeyond(r.ledger.Last()), time.Now()
	awaitsCommit := r.interval > 0 && a.fault.Kind == faultKillCoordinator
	within := failoverWithin
	if awaitsCommit {
		within += r.interval
	}
	r.nodeDown = true
	_, waited := r.await(within, func() bool { return flows() && (!awaitsCommit || r.watch.Facts().LastCommit.After(killed)) })
	r.nodeDown = false
	if waited == nil && !flows() {
		waited = r.awaitFailover(a, node, target)
	}
	f, err := restart()
	f.ID, f.Trigger, f.Target = a.fault.ID, a.fault.Trigger, target
	a.fault = f // no goroutine of the proxy knows this attempt
	if err := errors.Join(waited, err); err != nil {
		return err
	}
	if err := r.admin.healthy(r.ctx); err != nil || !r.unburied {
		return err
	}
	return r.bury()
}

// awaitFailover keeps the node down for as long as the application may stall, if the cluster serves
// without it. In production, a node may stay away for hours.
func (r *trial) awaitFailover(a *attempt, node int32, target string) error {
	if why := r.admin.whyNotServing(r.ctx, node); why != "" {
		r.reportUntestedFailover(a.fault.ID, why)
		return nil
	}
	if r.unburied {
		if err := r.bury(); err != nil {
			return err
		}
	}
	r.env.Say("the cluster serves without the node, and the application does not: waiting up to %s (--patience)", round(r.patience()))
	return r.orRestart(fmt.Sprintf("while a node was down, in fault %d (%s)", a.fault.ID, target), time.Now(), r.works)
}

// reportUntestedFailover is a gap, unless the application has only one address and so no other node
// to turn to.
func (r *trial) reportUntestedFailover(fault int, why string) {
	what := fmt.Sprintf("failover was not tested in fault %d, as %s without the node", fault, why)
	if r.behindGateway() {
		r.app.Warnings = append(r.app.Warnings, "its "+what)
		return
	}
	r.env.Gap(history.Gap{
		Name: "app:failover", What: "the application's " + what,
		Advice: "give each topic three replicas, and see that the cluster fails over within " + failoverWithin.String(),
	})
}
