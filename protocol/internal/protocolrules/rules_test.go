package protocolrules

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The search's tests run the rules of KIP-848 against a coordinator with flaws. These are the rest.

// scriptedCoordinator gives its responses in their order.
type scriptedCoordinator struct {
	now       time.Time
	responses []kmsg.Response
}

func (c *scriptedCoordinator) Now() time.Time                            { return c.now }
func (c *scriptedCoordinator) Begin(string, kmsg.Request) PendingRequest { return c }
func (c *scriptedCoordinator) Close()                                    {}

func (c *scriptedCoordinator) Poll() (kmsg.Response, bool) {
	resp := c.Ask("", nil)
	return resp, resp != nil
}

func (c *scriptedCoordinator) Ask(string, kmsg.Request) kmsg.Response {
	if len(c.responses) == 0 {
		return nil
	}
	resp := c.responses[0]
	c.responses = c.responses[1:]
	return resp
}

const session = time.Minute

var topicID = [16]byte{1}

func newScripted() (*Groups, *scriptedCoordinator) {
	c := &scriptedCoordinator{now: time.Unix(0, 0)}
	g := NewGroups(c, session)
	g.SetTopics(map[string]Topic{"t": {ID: topicID, Partitions: 1}})
	return g, c
}

func heartbeat(id string, epoch int32) *kmsg.ConsumerGroupHeartbeatRequest {
	return &kmsg.ConsumerGroupHeartbeatRequest{
		Group:                "g",
		MemberID:             id,
		MemberEpoch:          epoch,
		SubscribedTopicNames: []string{"t"},
		Topics:               []kmsg.ConsumerGroupHeartbeatRequestTopic{},
	}
}

func assigning(partitions ...int32) *kmsg.ConsumerGroupHeartbeatResponse {
	topics := []kmsg.ConsumerGroupHeartbeatResponseAssignmentTopic{{TopicID: topicID, Partitions: partitions}}
	return &kmsg.ConsumerGroupHeartbeatResponse{MemberEpoch: 1, Assignment: &kmsg.ConsumerGroupHeartbeatResponseAssignment{Topics: topics}}
}

func signatureOf(b *Breach) string {
	switch b {
	case nil:
		return ""
	case Undecided:
		return "undecided"
	}
	return b.Signature
}

func TestAServerThatHidesItsSessionMustOnlyAwaitTheNextHeartbeat(t *testing.T) {
	for silence, want := range map[time.Duration]string{
		time.Second:     "ConsumerGroupHeartbeat:UNKNOWN_MEMBER_ID-for-member",
		3 * time.Second: "undecided",
	} {
		g, c := newScripted()
		g.session = 0
		joined := assigning(0)
		joined.HeartbeatIntervalMillis = 2000
		g.Observe("c1", heartbeat("a", 0), joined, c.now)
		c.now = c.now.Add(silence)
		forgotten := &kmsg.ConsumerGroupHeartbeatResponse{ErrorCode: kerr.UnknownMemberID.Code}
		if got := signatureOf(g.Observe("c1", heartbeat("a", 1), forgotten, c.now)); got != want {
			t.Errorf("after %v: %q, want %q", silence, got, want)
		}
	}
}

func TestAMemberMayBeForgottenOnlyAfterItsSession(t *testing.T) {
	for silence, want := range map[time.Duration]string{
		session - time.Second: "ConsumerGroupHeartbeat:UNKNOWN_MEMBER_ID-for-member",
		session:               "undecided",
	} {
		g, c := newScripted()
		g.Observe("c1", heartbeat("a", 0), assigning(0), c.now)
		c.now = c.now.Add(silence)
		unknown := &kmsg.ConsumerGroupHeartbeatResponse{ErrorCode: kerr.UnknownMemberID.Code}
		if got := signatureOf(g.Observe("c1", heartbeat("a", 1), unknown, c.now)); got != want {
			t.Errorf("after %v: %q", silence, got)
		}
	}
}

func TestALimitOfTheServerIsNoBreach(t *testing.T) {
	for refusal, want := range map[*kerr.Error]string{
		kerr.GroupMaxSizeReached: "undecided",
		kerr.GroupIDNotFound:     "ConsumerGroupHeartbeat:GROUP_ID_NOT_FOUND-for-join", // it has no classic member
	} {
		g, c := newScripted()
		refused := &kmsg.ConsumerGroupHeartbeatResponse{ErrorCode: refusal.Code}
		if got := signatureOf(g.Observe("c1", heartbeat("a", 0), refused, c.now)); got != want {
			t.Errorf("%s: %q", refusal.Message, got)
		}
	}
}

func TestAClassicMemberOwnsItsPartitionsToo(t *testing.T) {
	for _, isRecreated := range []bool{false, true} {
		g, c := newScripted()
		g.SetTopics(map[string]Topic{"t": {ID: topicID, Partitions: 1, Recreated: isRecreated}})
		subscription := kmsg.ConsumerMemberMetadata{Topics: []string{"t"}}
		assignment := kmsg.ConsumerMemberAssignment{Topics: []kmsg.ConsumerMemberAssignmentTopic{{Topic: "t", Partitions: []int32{0}}}}
		c.responses = []kmsg.Response{
			&kmsg.JoinGroupResponse{MemberID: "k", Generation: 1},
			&kmsg.SyncGroupResponse{MemberAssignment: assignment.AppendTo(nil)},
			&kmsg.HeartbeatResponse{},
		}
		join := &kmsg.JoinGroupRequest{Group: "g", Protocols: []kmsg.JoinGroupRequestProtocol{{Metadata: subscription.AppendTo(nil)}}}
		if breach := g.JoinClassic("k1", join); breach != nil {
			t.Fatal(breach)
		}
		got := signatureOf(g.Observe("c1", heartbeat("a", 0), assigning(0), c.now))
		if (got == "Assignment:two-owners") == isRecreated {
			t.Errorf("recreated %v: %q", isRecreated, got)
		}
	}
}

func TestMembersOfAShareGroupShareButLeaveNothingOut(t *testing.T) {
	for want, partitions := range map[string][]int32{"": {0}, "Assignment:unassigned": nil} {
		g, c := newScripted()
		topics := []kmsg.ShareGroupHeartbeatResponseAssignmentTopicPartition{{TopicID: topicID, Partitions: partitions}}
		beat := &kmsg.ShareGroupHeartbeatResponse{MemberEpoch: 1, Assignment: &kmsg.ShareGroupHeartbeatResponseAssignment{TopicPartitions: topics}}
		described := kmsg.ShareGroupDescribeResponseGroup{GroupID: "g", GroupState: "Stable"}
		for _, id := range []string{"a", "b"} {
			join := &kmsg.ShareGroupHeartbeatRequest{GroupID: "g", MemberID: id, SubscribedTopicNames: []string{"t"}}
			if breach := g.Observe(id, join, beat, c.now); breach != nil {
				t.Fatal(breach)
			}
			member := kmsg.ShareGroupDescribeResponseGroupMember{MemberID: id, MemberEpoch: 1, SubscribedTopicNames: []string{"t"}}
			member.Assignment.TopicPartitions = []kmsg.ShareGroupDescribeResponseGroupMemberAssignmentTopicPartition{{TopicID: topicID, Partitions: partitions}}
			described.Members = append(described.Members, member)
		}
		c.responses = []kmsg.Response{beat, beat, &kmsg.ShareGroupDescribeResponse{Groups: []kmsg.ShareGroupDescribeResponseGroup{described}}}
		if got := signatureOf(g.Settle("g")); got != want {
			t.Errorf("with %v: %q", partitions, got)
		}
	}
}

func TestOnlyTheFirstAssignmentOfAShareGroupMayAwaitARetry(t *testing.T) {
	p := topicPartition{topicID, 0}
	for name, c := range map[string]struct {
		isShare   bool
		before    partitionSet
		isDeleted bool // the group, after that assignment
		want      time.Duration
	}{
		"a new partition":         {isShare: true, want: shareStateRetry},
		"one that was assigned":   {isShare: true, before: partitionSet{p: true}},
		"one of a deleted group":  {true, partitionSet{p: true}, true, shareStateRetry},
		"one of a consumer group": {},
	} {
		g, _ := newScripted()
		g.assign(&groupMember{group: "g"}, c.before)
		if c.isDeleted {
			groups := []kmsg.DeleteGroupsResponseGroup{{Group: "g"}}
			g.observeDeletions(&kmsg.DeleteGroupsResponse{Groups: groups})
		}
		g.group("g").isShare = c.isShare
		g.NoteRestart()
		if got := g.unassigned("g", p).Grace; got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestAFilterOfACLsSelectsByItsPatternType(t *testing.T) {
	prefixed := kmsg.CreateACLsRequestCreation{
		ResourceType:        kmsg.ACLResourceTypeTopic,
		ResourceName:        "r",
		ResourcePatternType: kmsg.ACLResourcePatternTypePrefixed,
		Principal:           "User:u",
		Host:                "*",
		Operation:           kmsg.ACLOperationAll,
		PermissionType:      kmsg.ACLPermissionTypeAllow,
	}
	for _, c := range []struct {
		name    string
		pattern kmsg.ACLResourcePatternType
		selects bool
	}{
		{"r", kmsg.ACLResourcePatternTypePrefixed, true},
		{"r", kmsg.ACLResourcePatternTypeLiteral, false},
		{"r.a", kmsg.ACLResourcePatternTypeAny, false},
		{"r.a", kmsg.ACLResourcePatternTypeMatch, true},
		{"s", kmsg.ACLResourcePatternTypeMatch, false},
	} {
		acls := NewACLs()
		created := &kmsg.CreateACLsResponse{Results: make([]kmsg.CreateACLsResponseResult, 1)}
		acls.Observe(&kmsg.CreateACLsRequest{Creations: []kmsg.CreateACLsRequestCreation{prefixed}}, created)
		filter := &kmsg.DescribeACLsRequest{
			ResourceType:        kmsg.ACLResourceTypeAny,
			ResourceName:        &c.name,
			ResourcePatternType: c.pattern,
			Principal:           &prefixed.Principal,
			Operation:           kmsg.ACLOperationAny,
			PermissionType:      kmsg.ACLPermissionTypeAny,
		}
		if isMissed := acls.Observe(filter, &kmsg.DescribeACLsResponse{}) != nil; isMissed != c.selects {
			t.Errorf("%+v: an empty response is a breach: %v", c, isMissed)
		}
	}
}

func TestAnOffsetThatAResponseLeavesOutIsLost(t *testing.T) {
	for topic, want := range map[string]string{"t": "OffsetFetch.Offset:of-member", "other": ""} {
		g, c := newScripted()
		g.group("g").offsets[namedPartition{"t", 0}] = 7
		asked := kmsg.OffsetFetchRequestGroup{Group: "g", Topics: []kmsg.OffsetFetchRequestGroupTopic{{Topic: topic, Partitions: []int32{0}}}}
		req := &kmsg.OffsetFetchRequest{Groups: []kmsg.OffsetFetchRequestGroup{asked}}
		resp := &kmsg.OffsetFetchResponse{Groups: []kmsg.OffsetFetchResponseGroup{{Group: "g", ErrorCode: kerr.GroupIDNotFound.Code}}}
		if got := signatureOf(g.Observe("", req, resp, c.now)); got != want {
			t.Errorf("asked for %s: %q", topic, got)
		}
	}
}

func TestAMemberTakesTheIDThatVersion0GivesIt(t *testing.T) {
	for version, want := range []string{"given", "own"} {
		g, c := newScripted()
		resp := assigning(0)
		resp.Version, resp.MemberID = int16(version), new("given")
		g.Observe("c1", heartbeat("own", 0), resp, c.now)
		if got := g.member("c1").id; got != want {
			t.Errorf("version %d: %q", version, got)
		}
	}
}
