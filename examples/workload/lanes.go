package ends

import (
	"errors"
	"time"

	"example.org/ends/record"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/workloads/gen"
	"soak/workloads/lane"
	"soak/workloads/protocol"
	"soak/workloads/workload"
)

const (
	client = "ends"
	wait   = time.Second // for an answer
	// glance is the wait for metadata under load. A node that is cut off gives none, and a long wait
	// would miss the change of leader.
	glance = 100 * time.Millisecond
	// finalTries lets the last round outlast a change of leader.
	finalTries = 10
)

// Lanes is the workload's one client. It runs on real and on simulated clusters, so it must have no
// clock, goroutine or random numbers of its own. It records, and must not judge.
func (s *settings) Lanes(site lane.Site) []lane.Lane {
	a := &asker{site: site, rand: site.Rand(client)}
	return []lane.Lane{{Client: client, Run: func(c lane.Client) {
		for lane.Rest(c, s.Every) {
			a.askAll(c, false)
		}
		c.AwaitLastWrite()
		for try := 1; !a.askAll(c, true) && try < finalTries; try++ {
			c.Sleep(wait)
		}
	}}}
}

type asker struct {
	site lane.Site
	rand *gen.Rand
}

// askAll asks the leader of each partition, and reports whether all have answered.
func (a *asker) askAll(c lane.Client, final bool) bool {
	answers, node := 0, gen.Pick(a.rand, a.site.Nodes...)
	limit := glance
	if final {
		limit = wait
	}
	for _, t := range lane.Describe(c, node, limit, workload.TopicNames(a.site.Topics...)...) {
		for _, p := range t.Partitions {
			end := &record.EndOp{Topic: *t.Topic, Partition: p.Partition, Epoch: p.LeaderEpoch, Final: final}
			if p.Leader >= 0 && ask(c, p.Leader, end) {
				answers++
			}
		}
	}
	return answers == len(workload.Partitions(a.site.Topics...))
}

// ask records one request, and reports whether it has succeeded.
func ask(c lane.Client, leader int32, end *record.EndOp) bool {
	op := lane.Begin(c, client, leader)
	op.Tagged = history.Tag(end)
	defer lane.End(c, op)

	resp, err := c.Ask(leader, request(end), wait)
	if err != nil {
		protocol.Settle(op, lane.Lost(err), err)
		return false
	}
	if end.End, err = offset(resp.(*kmsg.ListOffsetsResponse)); err != nil {
		protocol.Settle(op, history.Failed, err)
		return false
	}
	op.Outcome, op.Error = history.OK, ""
	return true
}

func request(end *record.EndOp) kmsg.Request {
	const latest = -1
	p := kmsg.NewListOffsetsRequestTopicPartition()
	p.Partition, p.CurrentLeaderEpoch, p.Timestamp = end.Partition, end.Epoch, latest
	req := kmsg.NewPtrListOffsetsRequest()
	req.SetVersion(6)
	req.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: end.Topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{p}}}
	return req
}

func offset(resp *kmsg.ListOffsetsResponse) (int64, error) {
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return 0, errors.New("the answer lacks the partition")
	}
	p := resp.Topics[0].Partitions[0]
	return p.Offset, kerr.ErrorForCode(p.ErrorCode)
}
