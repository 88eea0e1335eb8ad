package transactions

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"soak/history"
	"soak/internal/kafka/clientprotocol"
	"soak/workloads/internal/client"
	"soak/workloads/internal/groupinfo"
	"soak/workloads/transactions/internal/script"
	"soak/workloads/workload"
)

// pipeline is a consumer group that copies the first record topic, partition by partition. Each
// transaction holds the copies and the offsets of what they were made from.
type pipeline struct {
	*actor
	group, output string
	input         history.TopicInfo
	members       []*identity
	chosen        atomic.Pointer[pace]

	stopMembers context.CancelFunc
	working     sync.WaitGroup
}

func newPipeline(a *actor) *pipeline {
	return &pipeline{actor: a, group: a.env.Prefix + script.PipelineName, output: a.env.Prefix + script.OutputName, input: a.env.Topics[0], stopMembers: func() {}}
}

// start runs the members, which crash and stall until load ends, and an observer of their offsets.
func (p *pipeline) start(load context.Context) {
	for len(p.members) < p.Pipeline {
		p.members = append(p.members, p.newIdentity(script.PipelineName))
	}
	var ctx context.Context
	ctx, p.stopMembers = context.WithCancel(p.life)
	p.working.Go(func() {
		p.choosePace(ctx)
		for i, id := range p.members {
			m := &member{identity: id, load: load}
			if i > 0 || p.Pipeline == 1 { // of several, the first stays healthy
				m.trouble = id.period(p.pace().troubleEvery())
			}
			p.working.Go(func() { m.run(ctx) })
		}
	})
	p.working.Go(func() {
		p.observe(ctx, false, func(client.Offsets) bool { return false })
	})
}

// stop returns when no member sends anything more.
func (p *pipeline) stop() {
	p.stopMembers()
	p.working.Wait()
}

// finish waits until all input is committed, with new members if the old ones do not get there.
func (p *pipeline) finish(ctx context.Context) {
	if !p.catchUp(ctx, p.pace().outlasting(script.CatchUpLimit), false) && ctx.Err() == nil {
		p.stop()
		over, cancel := context.WithCancel(ctx)
		cancel()
		p.start(over)
		p.catchUp(ctx, p.pace().outlasting(script.ReplacedLimit), true)
	}
	p.stop()
}

func (p *pipeline) catchUp(life context.Context, limit time.Duration, replaced bool) (done bool) {
	ctx, cancel := context.WithTimeout(life, limit)
	defer cancel()
	wait := &history.GroupEndOp{Group: p.group, Replaced: replaced}
	op := &history.Operation{Client: script.Observer, Library: history.FranzGo, Node: -1, Invoke: p.env.Now(), Outcome: history.OK, Tagged: history.Tag(wait)}
	if wait.Ends = p.inputEnds(ctx); wait.Ends != nil {
		starts := client.Offsets{}
		done = p.observe(ctx, false, func(committed client.Offsets) bool {
			groupinfo.RaiseStarts(ctx, p.admin, starts, p.input)
			wait.Behind = committed.Behind(wait.Ends, starts)
			return wait.Behind == nil
		})
	}
	if !done {
		op.Outcome, op.Error = history.Failed, "the group had not caught up after "+limit.String()
	}
	if op.Complete = p.env.Now(); life.Err() == nil { // a wait that was cut short says nothing
		p.env.Record(op)
	}
	return done
}

// inputEnds returns nil if ctx ends first.
func (p *pipeline) inputEnds(ctx context.Context) []history.PartitionOffset {
	for {
		try, cancel := context.WithTimeout(ctx, requestTimeout)
		ends := groupinfo.Ends(try, p.admin, p.input)
		if cancel(); ends != nil || !workload.Sleep(ctx, script.RetryPause) {
			return ends
		}
	}
}

func (p *pipeline) finalFetch(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, script.EndLimit)
	defer cancel()
	p.observe(ctx, true, func(client.Offsets) bool { return true })
}

// observe fetches the group's stable offsets until enough accepts a whole answer, or ctx ends.
func (p *pipeline) observe(ctx context.Context, final bool, enough func(committed client.Offsets) bool) bool {
	line := p.site.Line(script.Observer)
	line.Final = final
	franz, err := line.Client(clientprotocol.OffsetsByName(p.client))
	if err != nil {
		return false
	}
	defer franz.Close()
	for {
		try, cancel := context.WithTimeout(ctx, requestTimeout)
		committed, whole := groupinfo.Committed(try, franz, p.group, p.input)
		if cancel(); whole && enough(committed) {
			return true
		}
		if !workload.Sleep(ctx, script.ObserveEvery) {
			return false
		}
	}
}
