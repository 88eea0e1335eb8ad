package search_test

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/protocol/search"
)

// fakeShareGroup has one member, whose topics have one partition each.
type fakeShareGroup struct {
	member   string
	topics   []string
	joined   time.Time
	assigned [][16]byte
}

func (c *withNewGroups) shareHeartbeat(
	req *kmsg.ShareGroupHeartbeatRequest, resp *kmsg.ShareGroupHeartbeatResponse,
) {
	if req.MemberEpoch == 0 {
		joined := fakeShareGroup{member: req.MemberID, topics: req.SubscribedTopicNames, joined: c.Now()}
		c.shareGroups[req.GroupID] = &joined
	}
	group := c.shareGroups[req.GroupID]
	if group == nil {
		resp.ErrorCode = kerr.GroupIDNotFound.Code
		return
	}
	resp.MemberEpoch = 1
	resp.Assignment = &kmsg.ShareGroupHeartbeatResponseAssignment{}
	group.assigned = nil
	for _, name := range group.topics {
		topic, exists := c.topics[name]
		if !exists || c.Now().Sub(group.joined) < c.shareDelay {
			continue
		}
		group.assigned = append(group.assigned, topic.TopicID)
		resp.Assignment.TopicPartitions = append(resp.Assignment.TopicPartitions,
			kmsg.ShareGroupHeartbeatResponseAssignmentTopicPartition{
				TopicID: topic.TopicID, Partitions: []int32{0},
			})
	}
}

func (c *withNewGroups) describeShares(
	req *kmsg.ShareGroupDescribeRequest, resp *kmsg.ShareGroupDescribeResponse,
) {
	for _, name := range req.GroupIDs {
		group := c.shareGroups[name]
		member := kmsg.ShareGroupDescribeResponseGroupMember{
			MemberID: group.member, MemberEpoch: 1, SubscribedTopicNames: group.topics,
		}
		for _, id := range group.assigned {
			member.Assignment.TopicPartitions = append(member.Assignment.TopicPartitions,
				kmsg.ShareGroupDescribeResponseGroupMemberAssignmentTopicPartition{
					TopicID: id, Partitions: []int32{0},
				})
		}
		described := kmsg.ShareGroupDescribeResponseGroup{GroupID: name, GroupState: "Stable"}
		described.Members = append(described.Members, member)
		resp.Groups = append(resp.Groups, described)
	}
}

// searchSlowShares lets a member join with the topics c and d, takes some steps, and has the group
// settle. The coordinator assigns nothing until the delay is over.
func searchSlowShares(t *testing.T, delay time.Duration, steps ...string) *search.Report {
	t.Helper()
	o := withCoordinator(t, "")
	server := o.Server.(*withNewGroups)
	server.shareGroups = map[string]*fakeShareGroup{}
	server.shareDelay = delay
	for _, topic := range []string{"$a.b", "$c", "$d"} {
		o.Steps = append(o.Steps,
			"CreateTopics v7 {Topics: [{Topic: "+topic+", NumPartitions: 1, ReplicationFactor: 3}]}")
	}
	o.Steps = append(o.Steps, "ShareGroupHeartbeat v1 as c1 "+
		"{GroupID: $g1, MemberID: $memberId(c1), MemberEpoch: 0, SubscribedTopicNames: [$c, $d]}")
	o.Steps = append(o.Steps, steps...)
	o.Steps = append(o.Steps, "ShareGroupDescribe v1 once settled {GroupIDs: [$g1]}")
	return run(t, o)
}

func TestAShareGroupMayAwaitOneRetryAfterADeletionOrARestart(t *testing.T) {
	const oneRetry, twoRetries = 31 * time.Second, 61 * time.Second
	const deletion = "DeleteTopics v5 {TopicNames: [$c]}"
	const otherDeletion = "DeleteTopics v5 {TopicNames: [$a.b]}"
	for _, c := range []struct {
		delay time.Duration
		steps []string
		want  string
	}{
		{oneRetry, of(deletion), ""},
		{oneRetry, of(killAll), ""},
		{twoRetries, of(deletion), "Assignment:unassigned"},
		{oneRetry, of(otherDeletion), "Assignment:unassigned"},
		{oneRetry, nil, "Assignment:unassigned"},
	} {
		r := searchSlowShares(t, c.delay, c.steps...)
		got := ""
		for _, f := range harmful(r) {
			got += f.Signature
		}
		if got != c.want || r.Open > 0 {
			t.Errorf("%v after %q: got %q; notes: %q", c.delay, c.steps, got, r.Notes)
		}
	}
}

func TestAnUnassignedPartitionIsShownByTheGroupsDescription(t *testing.T) {
	found := harmful(searchSlowShares(t, time.Hour))
	if len(found) != 1 {
		t.Fatalf("got %+v", found)
	}
	facts := found[0].Facts
	hasMembers := strings.Contains(facts.Received, `GroupState: "Stable", Members: [{MemberID: `)
	if !strings.HasPrefix(facts.Sent, "ShareGroupDescribe v1 {GroupIDs: ") || !hasMembers {
		t.Errorf("%s got %s", facts.Sent, facts.Received)
	}
	if facts.Title != "A subscribed partition is assigned to no member of its share group" {
		t.Errorf("its title is %q", facts.Title)
	}
	if found[0].Got != facts.Received {
		t.Errorf("its response is %s", found[0].Got)
	}
}
