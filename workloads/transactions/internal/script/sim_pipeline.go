package script

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/workloads/internal/actor"
	"soak/workloads/internal/client"
	"soak/workloads/workload"
)

// stableFetch is the version of OffsetFetch that has require_stable. It came with the generation
// in TxnOffsetCommit, and without these a zombie's copies are no fault of the broker (KIP-447).
const stableFetch = 7

// pipeline is a consumer group that copies the first record topic, partition by partition. Each
// transaction holds the copies and the offsets of what they were made from.
type pipeline struct {
	*cast
	group, output string
	input         history.TopicInfo
	inputs        []history.TopicPartition
	members       []*identity
	observer      *actor.Client

	over    *actor.Event // of the members that run now
	working []*actor.Task
}

// newPipeline returns nil if there is none.
func newPipeline(c *cast) *pipeline {
	if c.Pipeline == 0 {
		return nil
	}
	if c.admin.VersionOf(kmsg.OffsetFetch) < stableFetch {
		c.env.LeaveOut("pipeline", "the pipeline was left out: it needs the client protocol 2.5 or a newer one")
		return nil
	}
	input := c.env.Topics[0]
	return &pipeline{
		cast: c, group: actor.Prefix + PipelineName, output: actor.Prefix + OutputName,
		input: input, inputs: workload.Partitions(input), observer: c.env.Client(Observer),
	}
}

// start runs the members, and an observer of their offsets. Members crash and stall until the load
// is over.
func (p *pipeline) start() {
	for len(p.members) < p.Pipeline {
		p.members = append(p.members, p.newIdentity(PipelineName))
	}
	over := new(actor.Event)
	p.over, p.working = over, nil
	for i, id := range p.members {
		s := &seat{identity: id, over: over}
		if i > 0 || p.Pipeline == 1 { // of several, the first stays healthy
			s.trouble = id.period(TroubleEvery)
		}
		p.working = append(p.working, p.env.Go(s.run))
	}
	p.env.Go(func() {
		p.env.Until(p.env.LoadOver, func() { p.observe(func(client.Offsets) bool { return false }) })
	})
}

// halt returns when no member sends anything more.
func (p *pipeline) halt() {
	p.over.Set()
	p.stop(p.working)
}

// finish waits until all input is committed, with new members if the old ones do not get there.
func (p *pipeline) finish() {
	if !p.catchUp(CatchUpLimit, false) {
		p.halt()
		p.start()
		p.catchUp(ReplacedLimit, true)
	}
	p.halt()
}

func (p *pipeline) catchUp(limit time.Duration, replaced bool) (done bool) {
	wait := &history.GroupEndOp{Group: p.group, Replaced: replaced}
	op := &history.Operation{Client: Observer, Node: -1, Invoke: p.env.Now(), Outcome: history.OK, Tagged: history.Tag(wait)}
	done = p.env.Within(limit, func() {
		wait.Ends = p.inputEnds()
		p.observe(func(committed client.Offsets) bool {
			wait.Behind = committed.Behind(wait.Ends, nil)
			return wait.Behind == nil
		})
	})
	if !done {
		op.Outcome, op.Error = history.Failed, "the group had not caught up after "+limit.String()
	}
	op.Complete = p.env.Now()
	p.env.Record(op)
	return done
}

func (p *pipeline) inputEnds() []history.PartitionOffset {
	for ; ; p.env.Sleep(RetryPause) {
		if ends := p.admin.Ends(p.inputs, actor.ReadUncommitted); len(ends) == len(p.inputs) {
			return ends
		}
	}
}

func (p *pipeline) finalFetch() {
	p.observer.Final = true
	p.env.Within(EndLimit, func() { p.observe(func(client.Offsets) bool { return true }) })
}

// observe fetches the group's stable offsets until enough accepts a whole answer.
func (p *pipeline) observe(enough func(committed client.Offsets) bool) {
	for ; ; p.env.Sleep(ObserveEvery) {
		if committed, whole := p.observer.Committed(p.group, p.inputs); whole && enough(committed) {
			return
		}
	}
}
