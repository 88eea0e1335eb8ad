package transactions

import (
	"context"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

const (
	observeEvery = 500 * time.Millisecond
	// catchUpLimit bounds the wait at the end, and replacedLimit that for new members.
	catchUpLimit  = 35 * time.Second
	replacedLimit = 25 * time.Second
)

// pipeline is a consumer group that copies the first record topic, partition by partition. Each
// transaction holds the copies and the offsets of what they were made from.
type pipeline struct {
	*actor
	group, output string
	input         history.TopicInfo
	members       []*identity

	stopMembers context.CancelFunc
	working     sync.WaitGroup
}

func newPipeline(a *actor) *pipeline {
	return &pipeline{actor: a, group: a.env.Prefix + pipelineName, output: a.env.Prefix + outputName, input: a.env.Topics[0], stopMembers: func() {}}
}

// start runs the members, which crash and stall until load ends, and an observer of their offsets.
func (p *pipeline) start(load context.Context) {
	for len(p.members) < p.Pipeline {
		p.members = append(p.members, p.newIdentity(pipelineName))
	}
	var ctx context.Context
	ctx, p.stopMembers = context.WithCancel(p.life)
	for i, id := range p.members {
		m := &member{identity: id, load: load}
		if i > 0 || p.Pipeline == 1 { // of several, the first stays healthy
			m.trouble = newPeriod(troubleEvery, id.rand)
		}
		p.working.Go(func() { m.run(ctx) })
	}
	p.working.Go(func() {
		p.observe(ctx, false, func(map[int32]int64) bool { return false })
	})
}

// stop returns when no member sends anything more.
func (p *pipeline) stop() {
	p.stopMembers()
	p.working.Wait()
}

// finish waits until all input is committed, with new members if the old ones do not get there.
func (p *pipeline) finish(ctx context.Context) {
	if !p.catchUp(ctx, catchUpLimit, false) && ctx.Err() == nil {
		p.stop()
		over, cancel := context.WithCancel(ctx)
		cancel()
		p.start(over)
		p.catchUp(ctx, replacedLimit, true)
	}
	p.stop()
}

func (p *pipeline) catchUp(life context.Context, limit time.Duration, replaced bool) (done bool) {
	ctx, cancel := context.WithTimeout(life, limit)
	defer cancel()
	wait := &history.GroupEndOp{Group: p.group, Replaced: replaced}
	op := &history.Operation{Client: "pipeline-observer", Library: history.FranzGo, Node: -1, Invoke: p.env.Now(), Outcome: history.OK, Tagged: history.Tag(wait)}
	if retry(ctx, func(ctx context.Context) (err error) { wait.Ends, err = p.inputEnds(ctx); return err }) == nil {
		done = p.observe(ctx, false, func(committed map[int32]int64) bool {
			wait.Behind = nil
			for _, end := range wait.Ends {
				if at := committed[end.Partition]; max(at, 0) < end.Offset {
					wait.Behind = append(wait.Behind, history.PartitionOffset{TopicPartition: end.TopicPartition, Offset: at})
				}
			}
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

func (p *pipeline) inputEnds(ctx context.Context) ([]history.PartitionOffset, error) {
	listed, err := p.admin.ListEndOffsets(ctx, p.input.Name)
	if err != nil {
		return nil, err
	}
	var ends []history.PartitionOffset
	for n := range p.input.Partitions {
		end, ok := listed.Lookup(p.input.Name, n)
		if !ok || end.Err != nil {
			return nil, kerr.LeaderNotAvailable
		}
		ends = append(ends, history.PartitionOffset{TopicPartition: history.TopicPartition{Topic: p.input.Name, Partition: n}, Offset: end.Offset})
	}
	return ends, nil
}

func (p *pipeline) finalFetch(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, endLimit)
	defer cancel()
	p.observe(ctx, true, func(map[int32]int64) bool { return true })
}

// observe fetches the group's stable offsets until enough accepts a whole answer, or ctx ends.
func (p *pipeline) observe(ctx context.Context, final bool, enough func(committed map[int32]int64) bool) bool {
	line := p.site.Line("pipeline-observer")
	line.Final = final
	client, err := line.Client()
	if err != nil {
		return false
	}
	defer client.Close()
	for {
		if committed := p.committed(ctx, client); len(committed) == int(p.input.Partitions) && enough(committed) {
			return true
		}
		if !sleep(ctx, observeEvery) {
			return false
		}
	}
}

// committed returns the offsets that the coordinator gives without an error.
func (p *pipeline) committed(ctx context.Context, client *kgo.Client) map[int32]int64 {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	topic, req := kmsg.NewOffsetFetchRequestTopic(), kmsg.NewPtrOffsetFetchRequest()
	topic.Topic = p.input.Name
	for n := range p.input.Partitions {
		topic.Partitions = append(topic.Partitions, n)
	}
	req.Group, req.RequireStable, req.Topics = p.group, true, append(req.Topics, topic)
	resp, err := req.RequestWith(ctx, client)
	if err != nil || resp.ErrorCode != 0 {
		return nil
	}
	committed := map[int32]int64{}
	for _, t := range resp.Topics {
		for _, o := range t.Partitions {
			if o.ErrorCode == 0 {
				committed[o.Partition] = o.Offset
			}
		}
	}
	return committed
}
