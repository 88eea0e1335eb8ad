package share

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/internal/kafka/router"
	"soak/workloads/internal/client"
	"soak/workloads/lane"
)

// membership is what the two lanes of a member share.
type membership struct {
	id       string // "": it is away
	number   int32  // of the id
	epoch    int32
	assigned []int32
	interval time.Duration // between heartbeats
	refusal  error         // of the last one
	left     []string      // former ids that have yet to say goodbye
}

// beget gives a member a new id. It must look like a UUID to Kafka 4.1.
func (c shareClient) beget(m *membership) {
	c.memberIDs++
	var id [16]byte
	binary.BigEndian.PutUint64(id[:], c.Rand.Uint64())
	binary.BigEndian.PutUint64(id[8:], uint64(c.memberIDs))
	m.id, m.number = uuid(id), c.memberIDs
}

// keepMembership sends the heartbeats of one member, under each id that it has.
func (c shareClient) keepMembership(m *membership) {
	k := &router.Coordinator{Key: c.name}
	var next int64
	for ; c.going(); c.Sleep(poll) {
		for ; len(m.left) > 0; m.left = m.left[1:] {
			c.leave(k, m.left[0])
		}
		if id := m.id; id != "" && (m.epoch == 0 || c.Now() >= next) {
			resp, err := c.heartbeat(k, id, m.epoch)
			if m.id == id {
				m.take(resp, err)
			}
			if err == nil {
				next = c.Now() + int64(m.interval)
			}
		}
	}
	for _, id := range append(m.left, m.id) {
		if id != "" {
			c.leave(k, id)
		}
	}
}

func (m *membership) take(resp *kmsg.ShareGroupHeartbeatResponse, err error) {
	m.refusal = err
	if client.Is(err, kerr.UnknownMemberID, kerr.FencedMemberEpoch, kerr.GroupIDNotFound) {
		m.epoch, m.assigned = 0, nil
	}
	if err != nil {
		return
	}
	m.epoch, m.interval = resp.MemberEpoch, time.Duration(resp.HeartbeatIntervalMillis)*time.Millisecond
	if resp.Assignment != nil {
		m.assigned = nil
		for _, t := range resp.Assignment.TopicPartitions {
			m.assigned = append(m.assigned, t.Partitions...)
		}
	}
}

// heartbeat always names the subscription, so the response to the one before may have been lost.
func (c shareClient) heartbeat(k *router.Coordinator, id string, epoch int32) (*kmsg.ShareGroupHeartbeatResponse, error) {
	if !c.FindCoordinator(k) {
		return nil, client.CodeError(kerr.CoordinatorNotAvailable.Code)
	}
	req := request.ShareGroupHeartbeat(c.name, id, epoch)
	req.Version = c.Version(kmsg.ShareGroupHeartbeat, 1, 1)
	if epoch != request.LeaveEpoch {
		req.SubscribedTopicNames = []string{c.name}
	}
	resp, err := client.Send[kmsg.ShareGroupHeartbeatResponse](c.Client, k.Node, req, c.RandomTimeout())
	err = cmp.Or(err, client.CodeError(resp.ErrorCode))
	k.Known = err == nil
	return resp, err
}

// leave tries once. If that fails, the member's session expires.
func (c shareClient) leave(k *router.Coordinator, id string) {
	_, _ = c.heartbeat(k, id, request.LeaveEpoch)
}

// dismissDead spares the end of the run the wait for sessions, by default 45 s.
func (c shareClient) dismissDead() {
	const recent = 3 // earlier ones have expired
	k := &router.Coordinator{Key: c.name}
	for _, id := range c.dead[max(0, len(c.dead)-recent):] {
		c.leave(k, id)
	}
}

// stateTopic is the share coordinators' log.
const stateTopic = "__share_group_state"

// locate asks a leader that has just stored the first partition's state where it has done so.
// Faults are aimed by that. FindCoordinator would need a broker's permissions.
func (c shareClient) locate(leader int32) {
	if c.Now()-c.located < int64(time.Second) {
		return
	}
	c.located = c.Now()
	var hash int32 // Java's, of the key
	for _, b := range []byte(fmt.Sprintf("%s:%s:0", c.name, uuid(c.topicID))) {
		hash = 31*hash + int32(b)
	}
	op := lane.Begin(c, c.Name, -1)
	for _, t := range lane.Describe(c, leader, c.ShortTimeout(), stateTopic) {
		for _, p := range t.Partitions {
			if p.Partition == max(hash, -hash, 0)%int32(len(t.Partitions)) && p.Leader >= 0 {
				op.Node = p.Leader
				c.Succeed(op, c.step(history.ShareLocated, 0))
				return
			}
		}
	}
}
