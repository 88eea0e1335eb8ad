package attempt

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// routine reports whether a frequent request went as it should, and is not worth a record.
func (x *exchange) routine(code int16) bool { return x.answered && code == 0 && x.Fate == "" }

func (x *exchange) findCoordinator(req *kmsg.FindCoordinatorRequest, resp *kmsg.FindCoordinatorResponse) {
	if req.CoordinatorType != 0 || x.forgotten() { // the former is of a transaction
		return
	}
	groups := req.CoordinatorKeys
	if req.Version < 4 {
		groups = []string{req.CoordinatorKey}
	}
	for _, group := range groups {
		code := resp.ErrorCode
		if i := slices.IndexFunc(resp.Coordinators, func(c kmsg.FindCoordinatorResponseCoordinator) bool { return c.Key == group }); i >= 0 {
			code = resp.Coordinators[i].ErrorCode
		}
		if !x.routine(code) {
			x.record(history.RequestFindCoordinator, &history.GroupRequestOp{Membership: history.Membership{Group: group, Generation: -1}}, code)
		}
	}
}

func (x *exchange) join(req *kmsg.JoinGroupRequest, resp *kmsg.JoinGroupResponse) {
	who := history.Membership{Group: req.Group, Member: cmp.Or(resp.MemberID, req.MemberID), Instance: text(req.InstanceID), Generation: -1}
	if x.outcome(resp.ErrorCode) == history.OK {
		who.Generation = resp.Generation
	}
	x.record(history.RequestJoinGroup, &history.GroupRequestOp{Membership: who}, resp.ErrorCode)
}

func (x *exchange) sync(req *kmsg.SyncGroupRequest, resp *kmsg.SyncGroupResponse) {
	p := &history.AssignmentOp{Membership: history.Membership{Group: req.Group, Member: req.MemberID, Instance: text(req.InstanceID), Generation: req.Generation}}
	var given kmsg.ConsumerMemberAssignment
	_ = given.ReadFrom(resp.MemberAssignment) // a member without partitions may get no bytes
	for _, t := range given.Topics {
		p.Partitions = append(p.Partitions, partitions(t.Topic, t.Partitions)...)
	}
	x.record(history.RequestSyncGroup, p, resp.ErrorCode)
}

func partitions(topic string, numbers []int32) []history.TopicPartition {
	var out []history.TopicPartition
	for _, n := range numbers {
		out = append(out, history.TopicPartition{Topic: topic, Partition: n})
	}
	return out
}

func (x *exchange) heartbeat(req *kmsg.HeartbeatRequest, resp *kmsg.HeartbeatResponse) {
	if !x.routine(resp.ErrorCode) || x.forgotten() {
		who := history.Membership{Group: req.Group, Member: req.MemberID, Instance: text(req.InstanceID), Generation: req.Generation}
		x.record(history.RequestHeartbeat, &history.GroupRequestOp{Membership: who}, resp.ErrorCode)
	}
}

func (x *exchange) leave(req *kmsg.LeaveGroupRequest, resp *kmsg.LeaveGroupResponse) {
	who := history.Membership{Group: req.Group, Member: req.MemberID, Generation: -1}
	if len(req.Members) > 0 {
		who.Member, who.Instance = req.Members[0].MemberID, text(req.Members[0].InstanceID)
	}
	x.record(history.RequestLeaveGroup, &history.GroupRequestOp{Membership: who}, resp.ErrorCode)
}

// assignment is the last that a KIP-848 coordinator told a member.
type assignment struct {
	epoch      int32
	partitions []history.TopicPartition
}

func (x *exchange) groupHeartbeat(req *kmsg.ConsumerGroupHeartbeatRequest, resp *kmsg.ConsumerGroupHeartbeatResponse) {
	who := history.Membership{Group: req.Group, Member: cmp.Or(text(resp.MemberID), req.MemberID), Instance: text(req.InstanceID), Generation: req.MemberEpoch}
	leaving := req.MemberEpoch < 0
	if !leaving && x.outcome(resp.ErrorCode) == history.OK {
		if now, changed := x.reassign(req, resp); changed {
			who.Generation = now.epoch
			x.record(history.RequestGroupHeartbeat, &history.AssignmentOp{Membership: who, Partitions: now.partitions})
			return
		}
	}
	if leaving || !x.routine(resp.ErrorCode) {
		x.record(history.RequestGroupHeartbeat, &history.GroupRequestOp{Membership: who}, resp.ErrorCode)
	}
}

// reassign applies an answer. One without an assignment leaves the partitions as they are, unless
// the member is joining.
func (x *exchange) reassign(req *kmsg.ConsumerGroupHeartbeatRequest, resp *kmsg.ConsumerGroupHeartbeatResponse) (now assignment, changed bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	before := x.assigned
	now = assignment{resp.MemberEpoch, before.partitions}
	if resp.Assignment != nil || req.MemberEpoch == 0 {
		now.partitions = nil
	}
	if resp.Assignment != nil {
		for _, t := range resp.Assignment.Topics {
			now.partitions = append(now.partitions, partitions(x.site.topic("", t.TopicID), t.Partitions)...)
		}
	}
	x.assigned = now
	return now, now.epoch != before.epoch || !slices.Equal(now.partitions, before.partitions)
}
