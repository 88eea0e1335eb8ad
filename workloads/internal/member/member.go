// Package member is a simulated consumer in a classic group, for the workloads groups and
// transactions. As Java's consumer does, it rebalances only inside Poll, and sends heartbeats from
// a task of its own. So its generation and its partitions stay as they are between two polls, and
// a caller that commits after each poll needs no callback before it loses partitions.
//
//	m := member.Start(env, env.Client("member-1"), config)
//	for … {
//		records := m.Poll()
//		m.Commit(m.Membership(), m.Positions(), "")
//	}
//	m.Leave()
//
// One task calls the methods that block. A member records what it is given, and must not judge.
package member

import (
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/workloads/gen"
	"soak/workloads/internal/actor"
	"soak/workloads/internal/client"
	"soak/workloads/workload"
)

// Config describes a member. All members of a group have the same topics and protocol.
type Config struct {
	Group    string
	Instance string                // of a static member
	Protocol history.GroupProtocol // eager or cooperative
	Topics   []history.TopicInfo
	Level    actor.Isolation
	Pipeline bool // it commits its offsets in transactions

	Session, Heartbeat, RebalanceTimeout time.Duration
}

// Member is one process of an application.
type Member struct {
	env    *actor.Env
	client *actor.Client
	config Config
	rand   *gen.Rand

	id         string
	generation int32 // of its last assignment, -1: none
	beating    bool  // it is in that generation, and is not joining the next one
	need       need

	owned    []*partition // in the order of the assignment
	tenures  int64
	fetching map[int32]*actor.Task // by node
}

// need is what the next poll must do first. Each includes those before it.
type need int

const (
	needNothing need = iota
	needJoin
	needDrop  // its generation is over, so others may have its partitions
	needNewID // the coordinator does not know it
)

// Start records a member's start. It joins in its first Poll, and ends when its client is cut.
func Start(env *actor.Env, c *actor.Client, config Config) *Member {
	m := &Member{
		env:        env,
		client:     c,
		config:     config,
		rand:       env.Rand("member " + c.Name()),
		generation: -1,
		need:       needJoin,
		fetching:   map[int32]*actor.Task{},
	}
	m.Changed(history.MemberStarted)
	c.Go(m.beat)
	return m
}

// Changed records what the workload did to the member.
func (m *Member) Changed(change history.MemberChange) {
	c := &m.config
	op := &history.MemberOp{Group: c.Group, Change: change, Protocol: c.Protocol, Instance: c.Instance, Session: int64(c.Session), Pipeline: c.Pipeline}
	if change == history.MemberStarted {
		op.Topics = workload.TopicNames(c.Topics...)
	}
	m.env.Did(m.client.Name(), m.env.Now(), op)
}

// Membership is what a commit of the last poll's records must say.
func (m *Member) Membership() history.Membership {
	return history.Membership{Group: m.config.Group, Member: m.id, Instance: m.config.Instance, Generation: m.generation}
}

// Answered takes the error code of a request that was sent with a membership. The next poll
// rejoins if the code asks for it.
func (m *Member) Answered(as history.Membership, code int16) {
	if as == m.Membership() && m.beating {
		m.need = max(m.need, needOf(code))
	}
}

func needOf(code int16) need {
	switch code {
	case kerr.RebalanceInProgress.Code:
		return needJoin
	case kerr.IllegalGeneration.Code:
		return needDrop
	case kerr.UnknownMemberID.Code:
		return needNewID
	case kerr.FencedInstanceID.Code: // a late join has taken its place; a supervisor would restart it
		return needNewID
	}
	return needNothing
}

func (m *Member) beat() {
	for {
		m.env.Sleep(m.config.Heartbeat)
		for try := 0; m.beating; try++ {
			as := m.Membership()
			resp, err := m.client.ToCoordinator(m.key(), request.Heartbeat(as), 0)
			if err == nil && !client.Retriable(client.MainCode(resp)) {
				m.Answered(as, client.MainCode(resp))
				break
			}
			m.client.PauseAfter(try + slowRetry)
		}
	}
}

// slowRetry skips the shortest pauses of PauseAfter. A failover outlasts them anyway.
const slowRetry = 3

// commitWait lets a member hear what a coordinator says when it gives up a commit, after 5 s.
const commitWait = 3 * time.Second

// Commit makes one attempt to commit offsets, and reports whether it was acknowledged.
func (m *Member) Commit(as history.Membership, offsets []history.PartitionOffset, metadata string) bool {
	req := request.OffsetCommit(as, &metadata, offsets...)
	resp, err := m.client.ToCoordinator(m.key(), req, commitWait)
	if err != nil {
		return false
	}
	code := client.MainCode(resp)
	m.Answered(as, code)
	return code == 0
}

// Leave says goodbye, unless the member is static. The caller bounds it, and then cuts the client.
func (m *Member) Leave() {
	m.beating = false
	if m.id != "" && m.config.Instance == "" {
		m.client.RetryAtCoordinator(m.key(), request.LeaveGroup(m.Membership()), 0)
	}
}

func (m *Member) key() actor.Key { return actor.Group(m.config.Group) }
