package timeouts

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/internal/kafka/router"
	"soak/workloads/internal/client"
	"soak/workloads/lane"
	"soak/workloads/protocol"
)

const (
	transactionTimeout = 3 * time.Second
	// abortWait is how long a coordinator gets to notice a timeout: twice Kafka's default interval.
	// Then a successor ends the transaction, so that a server which looks seldom is not accused.
	abortWait = 20 * time.Second
	// stuckWait is how long offsets that stay pending are watched after the load. The checker
	// responses needs 40 s without a fault to accuse them.
	stuckWait = 45 * time.Second
	lookPause = time.Second
)

// step is one request of a transaction.
type step func(*producer) error

// transactionState is what a producer has done when it falls silent.
type transactionState struct {
	name    string
	steps   []step
	open    bool // the transaction has not ended
	inGroup bool // it needs a group coordinator
}

func (s *settings) transactionStates() []transactionState {
	partition := []step{(*producer).addPartition}
	records := []step{(*producer).addPartition, (*producer).write}
	group := []step{(*producer).addGroup}
	offsets := []step{(*producer).addGroup, (*producer).sendOffset}
	commit, abort := []step{(*producer).commit}, []step{(*producer).abort}
	all := []transactionState{
		{name: "an unused transactional id"},
		{name: "a transaction with a partition", steps: partition, open: true},
		{name: "a transaction with records", steps: records, open: true},
		{name: "a committed transaction", steps: slices.Concat(records, commit)},
		{name: "a transaction with a group", steps: group, open: true, inGroup: true},
		{name: "a transaction with offsets", steps: offsets, open: true, inGroup: true},
		{name: "a transaction with records and offsets", steps: slices.Concat(records, offsets), open: true, inGroup: true},
		{name: "an aborted transaction with offsets", steps: slices.Concat(offsets, abort), inGroup: true},
		{name: "a second transaction with offsets", steps: slices.Concat(records, commit, offsets), open: true, inGroup: true},
	}
	return slices.DeleteFunc(all, func(state transactionState) bool { return state.inGroup && !s.Groups })
}

// producer keeps its transactional id and its group, so each round builds on what a timeout has
// left. It never commits a transaction with offsets, so its group must never show one.
type producer struct {
	*client.Producer
	state    transactionState
	leader   *router.Leader
	group    router.Coordinator
	input    history.TopicPartition // whose offset it sends
	sequence int32
}

func (s *settings) producerLanes(team *client.Team) []lane.Lane {
	topic, ready := team.Prefix+"timeouts", false
	lanes := []lane.Lane{team.Lane("timeouts", func(c *client.Client) {
		ready = c.Transacts() && c.EnsureTopic(topic, 1, c.SafeConfigs()...)
	})}
	for i, state := range s.transactionStates() {
		name := fmt.Sprint("timeouts-producer-", i+1)
		lanes = append(lanes, team.Lane(name, func(c *client.Client) {
			p := &producer{
				Producer: client.NewProducer(c, c.Prefix+name),
				state:    state,
				leader:   router.NewLeader(topic, 0),
				group:    router.Coordinator{Key: c.Prefix + name},
				input:    history.TopicPartition{Topic: topic},
			}
			for round := i; c.Rest(lookPause); round++ {
				if !ready {
					continue
				}
				if supported := p.leaveToTimeOut(round); !supported {
					return
				}
				c.Rest(s.Every)
			}
		}))
	}
	return lanes
}

// leaveToTimeOut reaches the state, outwaits the timeout, and comes back. It sends no request
// again after an error, since a late copy would act on the next transaction. It returns false if
// the server lacks a request that the state needs.
func (p *producer) leaveToTimeOut(round int) (supported bool) {
	err := p.init()
	for _, next := range p.state.steps {
		if err == nil {
			err = next(p)
		}
	}
	if err != nil {
		return !errors.Is(err, client.ErrUnserved)
	}
	left := lane.Begin(p, p.Name, p.Node)
	if !lane.Rest(p, transactionTimeout+lookPause) {
		return true
	}
	recordTimeout(p.Client, left, p.state.name)
	if p.state.inGroup {
		p.awaitStableOffset()
	}
	// In turn, the producer ends the transaction, adds to it, or leaves it to a successor.
	switch {
	case round%3 == 0 && p.state.open:
		_ = p.End(!p.state.inGroup) // the checker judges the response
	case round%3 == 1:
		_ = p.addPartition()
	}
	return true
}

func (p *producer) init() error {
	if !p.FindCoordinator(&p.Coordinator) {
		return protocol.ErrNotAnswered
	}
	p.sequence = 0
	return p.InitUpTo(transactionTimeout)
}

func (p *producer) addPartition() error { return p.Add(p.leader.Topic, []int32{p.leader.Partition}) }

func (p *producer) commit() error { return p.End(true) }

func (p *producer) abort() error { return p.End(false) }

func (p *producer) write() error {
	if !p.FindLeader(p.leader) {
		return protocol.ErrNotAnswered
	}
	batch := request.Batch{By: p.ProducerEpoch, Sequence: p.sequence, Transactional: true, Millis: p.Now() / 1e6}
	batch.Records = []kmsg.Record{{Value: []byte(p.Name)}}
	p.sequence++
	req := request.Produce(p.leader.TopicPartition, batch.Encode())
	req.Version = p.Version(kmsg.Produce, 3, 11)
	req.TransactionID, req.TimeoutMillis = &p.Key, protocol.TimeoutMillis(patience)
	err := request.Err(p.Ask(p.leader.Node, req, patience))
	p.leader.Known = err == nil
	return err
}

func (p *producer) addGroup() error { return p.AddGroup(p.group.Key) }

func (p *producer) sendOffset() error {
	if !p.FindCoordinator(&p.group) {
		return protocol.ErrNotAnswered
	}
	offset := history.PartitionOffset{TopicPartition: p.input, Offset: 1}
	req := request.TxnOffsetCommit(p.Key, p.ProducerEpoch, request.NonMember(p.group.Key), nil, offset)
	req.Version = p.Version(kmsg.TxnOffsetCommit, 0, 3)
	err := request.Err(p.Ask(p.group.Node, req, patience))
	p.group.Known = err == nil
	return err
}

// awaitStableOffset fetches the group's offset as a consumer does, until none is pending.
func (p *producer) awaitStableOffset() {
	overdue, replaced := p.Now()+int64(abortWait), false
	for afterLoad := time.Duration(0); afterLoad < stuckWait; p.Sleep(lookPause) {
		err := p.fetchOffset()
		if err == nil || errors.Is(err, client.ErrUnserved) {
			return
		}
		if !replaced && p.Now() > overdue {
			replaced = p.init() == nil
		}
		if !p.LoadOver() {
			continue
		}
		if !replaced || !client.Is(err, kerr.UnstableOffsetCommit) {
			return
		}
		afterLoad += lookPause
	}
}

// fetchOffset records the offset for the checker admin-state.
func (p *producer) fetchOffset() error {
	const firstStable = 7 // the version that has require_stable
	req := request.OffsetFetch(p.group.Key, true, p.input)
	req.Version = p.Version(kmsg.OffsetFetch, firstStable, 8)
	if !p.FindCoordinator(&p.group) {
		return protocol.ErrNotAnswered
	}
	op := lane.Begin(p, p.Name, p.group.Node)
	resp, err := p.Ask(p.group.Node, req, patience)
	if err == nil {
		err = client.CodeError(request.Code(resp))
	}
	p.group.Known = err == nil || client.Is(err, kerr.UnstableOffsetCommit)
	offset, answered := client.ReadOffsets(request.ReadOffsetFetch(resp))[p.input]
	if err != nil || !answered {
		return cmp.Or(err, protocol.ErrNotAnswered)
	}
	saw := history.AdminFact{Property: "offset of partition 0"}
	if offset >= 0 {
		saw.Value = fmt.Sprintf("%d ()", offset)
	}
	p.Succeed(op, &history.AdminOp{
		Request: "OffsetFetch", Version: req.Version, Object: history.AdminGroup, Name: p.group.Key,
		Saw: []history.AdminFact{saw},
	})
	return nil
}
