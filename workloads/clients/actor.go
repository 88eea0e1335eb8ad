package clients

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/history"
	"soak/internal/node/machine"
	"soak/workloads/workload"
)

const (
	// writeEvery is the pause between two rounds of input. Each round has a record for each partition.
	writeEvery = 200 * time.Millisecond
	lookEvery  = 100 * time.Millisecond
	// startLimit is how long faults wait for each group to copy its first record.
	startLimit = 40 * time.Second
	// catchUpLimit bounds one wait for the groups. Three waits and the final read must fit into the
	// two minutes in which a workload finishes.
	catchUpLimit = 25 * time.Second
	freshStarts  = 2
)

// actor runs one process for each library. They outlive Run, because Finish needs them.
type actor struct {
	*settings
	env     *workload.Env
	admin   *kgo.Client
	started chan struct{}

	topics    topicPair
	offer     serverOffer
	input     *inputWriter // nil until the topics exist
	groups    []*copyGroup
	processes []*libraryProcess
	began     int64
}

// Actor implements workload.Acting.
func (s *settings) Actor(env *workload.Env) (workload.Actor, error) {
	if len(env.Topics) == 0 {
		return nil, errors.New("it needs a test topic, whose replicas its own topics take")
	}
	admin, err := env.NewClient()
	if err != nil {
		return nil, err
	}
	topics := topicPair{input: env.Prefix + "clients-in", output: env.Prefix + "clients-out"}
	return &actor{settings: s, env: env, admin: admin, topics: topics, started: make(chan struct{})}, nil
}

// Started implements workload.Starting.
func (a *actor) Started() <-chan struct{} { return a.started }

// Run implements workload.Actor.
func (a *actor) Run(ctx context.Context) error {
	begin := sync.OnceFunc(func() { close(a.started) })
	defer begin()
	a.began = a.env.Now()
	if err := a.prepare(ctx); err != nil {
		a.recordUnstarted(history.ClientGroup{Library: strings.Join(a.libraries(), " and ")}, err)
		a.groups = nil
	}
	if len(a.groups) == 0 {
		return nil
	}
	var err error
	if a.input, err = newInputWriter(a.env, a.topics.input, a.offer.hasIdempotence); err != nil {
		return err
	}
	deadline := time.Now().Add(startLimit)
	for ok := true; ok; ok = workload.Sleep(ctx, writeEvery) {
		a.input.writeRound()
		for _, p := range a.processes {
			if err := p.keepRunning(); err != nil {
				return err
			}
		}
		if time.Now().After(deadline) || !slices.ContainsFunc(a.groups, (*copyGroup).hasCopiedNothing) {
			begin()
		}
	}
	return nil
}

// Finish implements workload.Actor. Groups that do not catch up get fresh processes, as a library
// may hang for a reason of its own.
func (a *actor) Finish(ctx context.Context) error {
	if a.input == nil {
		return nil
	}
	for _, p := range a.processes {
		p.settle()
	}
	behind := a.awaitGroups(ctx, a.groups, false)
	for range freshStarts {
		if len(behind) == 0 || ctx.Err() != nil {
			break
		}
		a.stopProcesses(closeLimit)
		for _, p := range a.processes {
			if err := p.startSettled(behind); err != nil {
				return err
			}
		}
		behind = a.awaitGroups(ctx, behind, true)
	}
	a.stopProcesses(closeLimit)
	a.recordGroups(ctx)
	return nil
}

// awaitGroups writes a last round, and returns the groups that have not copied it in time. A wait
// counts only if the cluster has taken that round.
func (a *actor) awaitGroups(ctx context.Context, groups []*copyGroup, isFresh bool) (behind []*copyGroup) {
	limit := machine.Stretch(catchUpLimit)
	if deadline, isLimited := ctx.Deadline(); isLimited { // the machine may have become busier since that was set
		limit = min(limit, max(catchUpLimit, time.Until(deadline)/3))
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for _, g := range groups {
		g.resetProgress()
	}
	last, err := a.input.writeLastRound(ctx)
	if err != nil {
		return groups
	}
	wait := history.ClientWait{Began: a.env.Now()}
	behind = slices.Clone(groups)
	for ok := true; ok && len(behind) > 0; ok = workload.Sleep(ctx, lookEvery) {
		behind = slices.DeleteFunc(behind, func(g *copyGroup) bool { return g.hasCaughtUp(last) })
	}
	wait.Ended = a.env.Now()
	for _, g := range behind {
		wait.Fresh = isFresh && !a.hasEndedProgram(g)
		g.noteWait(wait)
	}
	return behind
}

// hasEndedProgram reports whether a program of a group has ended by itself, as if it is broken.
func (a *actor) hasEndedProgram(g *copyGroup) bool {
	return slices.ContainsFunc(a.processes, func(p *libraryProcess) bool {
		return slices.Contains(g.libraries, p.library.Name) && len(p.ended) > 0
	})
}

func (a *actor) stopProcesses(limit time.Duration) {
	var stopping sync.WaitGroup
	for _, p := range a.processes {
		stopping.Go(func() { p.stop(limit) })
	}
	stopping.Wait()
}

func (a *actor) recordGroups(ctx context.Context) {
	logs, unread := a.readTopics(ctx)
	for _, g := range a.groups {
		op := g.describe(logs)
		op.Topic, op.Partitions = a.topics.output, partitions
		if unread != nil {
			op.Unread = unread.Error()
		}
		a.record(op)
	}
}

// recordUnstarted keeps a run from holding in which the server has refused the preparations.
func (a *actor) recordUnstarted(g history.ClientGroup, err error) {
	a.record(&history.ClientCopyOp{ClientGroup: g, Partitions: partitions, Unread: "it has not started: " + err.Error()})
}

func (a *actor) record(p *history.ClientCopyOp) {
	a.env.Record(&history.Operation{Client: p.Library, Node: -1, Invoke: a.began, Complete: a.env.Now(), Outcome: history.OK, Tagged: history.Tag(p)})
}

// Close implements workload.Actor.
func (a *actor) Close(context.Context) error {
	a.stopProcesses(0)
	if a.input != nil {
		a.input.client.Close()
	}
	a.admin.Close()
	return nil
}
