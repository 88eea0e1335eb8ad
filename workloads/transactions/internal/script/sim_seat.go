package script

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"

	"soak/history"
	"soak/workloads/internal/actor"
	"soak/workloads/internal/member"
	"soak/workloads/protocol"
)

// seat is one place in the pipeline's group, which one process after the other has.
type seat struct {
	*identity
	over     *actor.Event
	trouble  Period // stalls and crashes, in turn
	troubles int
	worked   int64 // when it last began a process or a transaction
}

func (s *seat) run() {
	for !s.over.IsSet() {
		s.runProcess()
		s.env.WaitFor(s.over, RetryPause)
	}
}

func (s *seat) runProcess() {
	p, end := s.newProcess(), history.MemberCrashed
	s.worked = s.env.Now()
	m := member.Start(s.env, p.Client, member.Config{
		Group: s.pipeline.group, Protocol: history.ProtocolEager, Topics: []history.TopicInfo{s.pipeline.input}, Level: actor.ReadCommitted,
		Pipeline: true, Session: Session, Heartbeat: Heartbeat, RebalanceTimeout: Session,
	})
	defer func() {
		p.Cut()
		m.Changed(end)
	}()
	// Until the predecessor's transaction has ended, its offsets block every fetch of the group.
	var err error
	s.env.Until(s.over, func() { err = p.initialise() })
	for pause := PollPause; err == nil && !s.env.WaitFor(s.over, pause); {
		var polled []actor.Fetched
		s.env.Until(s.over, func() { polled = m.Poll() })
		pause = PollPause
		if polled != nil && s.env.LoadOver.IsSet() {
			pause = 0 // a fetch brings one segment at most, and those may be tiny
		}
		// A member without input has its trouble too, or its group might never rebalance.
		if err = s.transact(p, m, polled); err == nil && s.env.Now()-s.worked > int64(Session) {
			err = s.suffer(p, m)
		}
	}
	if err == nil && s.env.Within(LeaveLimit, m.Leave) {
		end = history.MemberLeft
	}
}

// transact copies the records of one poll. After an error the process must not go on.
func (s *seat) transact(p *process, m *member.Member, polled []actor.Fetched) error {
	if len(polled) == 0 {
		return nil
	}
	t := p.begin()
	defer t.leave()
	t.op.Group, s.worked = s.pipeline.group, s.env.Now()
	var writes []*write
	var offsets []history.PartitionOffset
	for _, f := range polled {
		offsets = append(offsets, history.PartitionOffset{TopicPartition: f.TopicPartition, Offset: f.Next})
		var sources []int64
		for _, r := range f.Records {
			sources = append(sources, r.Offset)
		}
		if sources != nil { // else retention has moved the position
			writes = append(writes, t.add(history.TopicPartition{Topic: s.pipeline.output, Partition: f.Partition}, sources))
		}
	}
	var err error
	if writes != nil {
		err = t.send(writes)
	}
	if err == nil {
		err = s.conclude(t, m, offsets)
	}
	t.record(err)
	return err
}

// conclude sends the offsets and ends the transaction. As with Java's client, trouble and aborts
// may come after the offsets: then the group's coordinator has to hold them back or drop them.
func (s *seat) conclude(t *transaction, m *member.Member, offsets []history.PartitionOffset) error {
	as, early := m.Membership(), s.rand.Intn(2) == 0
	if early {
		if err := s.suffer(t.process, m); err != nil {
			return err
		}
	}
	commit := s.env.LoadOver.IsSet() || s.rand.Intn(100) >= PipelineAborts
	if err := t.commitOffsets(as, offsets); err != nil {
		refusal, ok := errors.AsType[*protocol.BrokerError](err)
		if !ok || !rebalanced(refusal.Code) {
			return err
		}
		m.Answered(as, refusal.Code)
		commit = false
	}
	if !early {
		if err := s.suffer(t.process, m); err != nil {
			return err
		}
	}
	if !commit {
		m.Rewind()
	}
	return t.end(commit)
}

func rebalanced(code int16) bool {
	return code == kerr.RebalanceInProgress.Code || code == kerr.IllegalGeneration.Code || code == kerr.UnknownMemberID.Code
}

// suffer now and then stalls or crashes the member.
func (s *seat) suffer(p *process, m *member.Member) error {
	if s.env.LoadOver.IsSet() || !s.trouble.Due(s.env.Now()) {
		return nil
	}
	if s.troubles++; s.troubles%2 == 0 {
		return errCrashed
	}
	m.Changed(history.MemberStalled)
	p.Freeze()
	s.env.WaitFor(s.env.LoadOver, Stall)
	p.Thaw()
	m.Changed(history.MemberResumed)
	return nil
}
