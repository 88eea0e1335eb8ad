package transactions

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"soak/history"
	"soak/internal/kafka/operror"
	"soak/workloads/transactions/internal/script"
	"soak/workloads/workload"
)

var errCrashed = errors.New("the workload " + operror.ClientCrashed + " the member")

// member is one place in the pipeline's group, which one process after the other has.
type member struct {
	*identity
	load     context.Context // after its end the member only catches up
	trouble  script.Period   // crashes and stalls, in turn
	troubles int
	tenure   atomic.Int64
	tooLarge bool // the brokers have refused the copies of a poll as one batch
}

func (m *member) run(ctx context.Context) {
	for ctx.Err() == nil {
		m.runProcess(ctx)
		workload.Sleep(ctx, script.RetryPause)
	}
}

func (m *member) runProcess(ctx context.Context) {
	p, options := m.newProcess(m.life)
	defer p.kill()
	// A transaction that is open at the end gets a moment, and then the member may leave.
	defer context.AfterFunc(ctx, func() { time.AfterFunc(script.LeaveLimit, p.cancel) })()
	moved := func(context.Context, *kgo.Client, map[string][]int32) { m.tenure.Add(1) }
	if m.tooLarge {
		// The run has checked that they take a producer's batch. franz-go also counts the four
		// bytes before it.
		const least = 512 // that franz-go takes
		options = append(options, kgo.ProducerBatchMaxBytes(int32(max(least, workload.BatchBytes(m.Batch, m.ValueBytes)+4))))
	}
	pace := m.pipeline.pace()
	s, err := kgo.NewGroupTransactSession(append(options,
		kgo.ConsumerGroup(m.pipeline.group), kgo.ConsumeTopics(m.pipeline.input.Name), kgo.ConsumeStartOffset(kgo.NewOffset().AtStart()),
		kgo.Balancers(kgo.RangeBalancer()), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.FetchMaxWait(script.FetchWait),
		kgo.SessionTimeout(pace.session), kgo.HeartbeatInterval(pace.heartbeat()), kgo.RebalanceTimeout(pace.rebalanceTimeout()),
		kgo.OnPartitionsAssigned(moved), kgo.OnPartitionsRevoked(moved), kgo.OnPartitionsLost(moved),
	)...)
	if err != nil {
		return
	}
	p.client = s.Client()
	m.change(p, history.MemberStarted)
	// Until the predecessor's transaction has ended, its offsets block every fetch of the group.
	err = p.initialise(ctx)
	for err == nil && workload.Sleep(ctx, script.PollPause) {
		invoke := m.env.Now()
		if fetches := s.PollRecords(ctx, script.PollRecords); fetches.NumRecords() > 0 {
			err = m.transact(p, s, invoke, fetches)
		}
	}
	m.tooLarge = m.tooLarge || errors.Is(err, kerr.MessageTooLarge)
	if err == nil && p.client.LeaveGroupContext(p.ctx) == nil {
		m.change(p, history.MemberLeft)
	} else {
		m.change(p, history.MemberCrashed)
	}
}

func (m *member) change(p *process, change history.MemberChange) {
	op := &history.MemberOp{Group: m.pipeline.group, Change: change, Protocol: history.ProtocolEager, Session: int64(m.pipeline.pace().session), Pipeline: true}
	if change == history.MemberStarted {
		op.Topics = []string{m.pipeline.input.Name}
	}
	m.record(p.line.Name(), m.env.Now(), op)
}

// transact copies the records of one poll. After an error the process must not go on.
func (m *member) transact(p *process, s *kgo.GroupTransactSession, polled int64, fetches kgo.Fetches) error {
	t, err := p.begin()
	if err != nil {
		return err
	}
	t.op.Group = m.pipeline.group
	var records []*kgo.Record
	fetches.EachPartition(func(from kgo.FetchTopicPartition) {
		var sources []int64
		for _, r := range from.Records {
			sources = append(sources, r.Offset)
		}
		if len(sources) > 0 {
			for _, d := range workload.Deliveries(m.pipeline.group, m.tenure.Load(), from.Records, m.env.RunHash) {
				m.record(p.line.Name(), polled, d)
			}
			records = append(records, t.add(history.TopicPartition{Topic: m.pipeline.output, Partition: from.Partition}, sources)...)
		}
	})
	if err = t.send(records); err == nil {
		err = m.suffer(p)
	}
	commits := m.load.Err() != nil || m.rand.IntN(100) >= script.PipelineAborts
	if err == nil && !commits {
		err = t.sendOffsets(fetches)
	}
	if err == nil {
		ctx, cancel := context.WithTimeout(p.ctx, m.Timeout)
		defer cancel()
		var committed bool
		if committed, err = s.End(ctx, kgo.TransactionEndTry(commits)); !committed {
			m.tenure.Add(1) // the client goes back to the committed offsets
		}
	}
	t.record(err)
	return err
}

// suffer now and then crashes or stalls the member, between its writes and its commit.
func (m *member) suffer(p *process) error {
	if m.load.Err() != nil || !m.trouble.Due(m.env.Now()) {
		return nil
	}
	if m.troubles++; m.troubles%2 == 0 {
		return errCrashed
	}
	m.change(p, history.MemberStalled)
	thaw := p.line.Freeze()
	workload.Sleep(m.load, m.pipeline.pace().outlasting(script.Stall))
	thaw()
	m.change(p, history.MemberResumed)
	return nil
}
