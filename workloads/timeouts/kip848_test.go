package timeouts

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/workloads/lane"
)

// coordinator serves one lane for two minutes, and gives each subscriber the only partition.
type coordinator struct {
	lane.Client
	session, shown time.Duration // shown is what DescribeConfigs says; 0: nothing
	lacksKIP848    bool

	now   time.Duration
	heard map[string]time.Duration
	pairs []*history.Pair
}

func (c *coordinator) Now() int64            { return int64(c.now) }
func (c *coordinator) Sleep(d time.Duration) { c.now += d }
func (c *coordinator) LoadOver() bool        { return c.now > 2*time.Minute }

func (c *coordinator) Record(op *history.Operation) {
	c.pairs = append(c.pairs, op.Payload().(*history.Pair))
}

func (c *coordinator) Ask(_ int32, req kmsg.Request, _ time.Duration) (kmsg.Response, error) {
	switch req := req.(type) {
	case *kmsg.FindCoordinatorRequest:
		return &kmsg.FindCoordinatorResponse{NodeID: 1}, nil
	case *kmsg.DescribeConfigsRequest:
		shown := request.Configs{{Name: sessionKey, Value: new(strconv.FormatInt(c.shown.Milliseconds(), 10))}}
		return &kmsg.DescribeConfigsResponse{Resources: []kmsg.DescribeConfigsResponseResource{{Configs: shown}}}, nil
	case *kmsg.ConsumerGroupHeartbeatRequest:
		return c.heartbeat(req), nil
	}
	served := []kmsg.ApiVersionsResponseApiKey{{ApiKey: int16(kmsg.FindCoordinator)}, {ApiKey: int16(kmsg.DescribeConfigs), MaxVersion: 4}}
	if !c.lacksKIP848 {
		served = append(served, kmsg.ApiVersionsResponseApiKey{ApiKey: int16(kmsg.ConsumerGroupHeartbeat), MaxVersion: 1})
	}
	return &kmsg.ApiVersionsResponse{ApiKeys: served}, nil
}

func (c *coordinator) heartbeat(req *kmsg.ConsumerGroupHeartbeatRequest) kmsg.Response {
	if req.MemberEpoch != 0 && c.now-c.heard[req.MemberID] > c.session {
		return &kmsg.ConsumerGroupHeartbeatResponse{ErrorCode: kerr.UnknownMemberID.Code}
	}
	c.heard[req.MemberID] = c.now
	assignment := new(kmsg.ConsumerGroupHeartbeatResponseAssignment)
	if len(req.SubscribedTopicNames) > 0 {
		assignment.Topics = []kmsg.ConsumerGroupHeartbeatResponseAssignmentTopic{{Partitions: []int32{0}}}
	}
	return &kmsg.ConsumerGroupHeartbeatResponse{MemberEpoch: 1, Assignment: assignment}
}

func TestEachStateOfAKIP848MemberMeetsItsTimeout(t *testing.T) {
	site := lane.Site{Nodes: []int32{1}, Topics: []history.TopicInfo{{Name: "orders"}}, Real: true}
	for name, want := range map[string]struct {
		server          coordinator
		counted, judged int
	}{
		"a shown session":       {coordinator{session: 20 * time.Second, shown: 20 * time.Second}, 6, 6},
		"members never expire":  {coordinator{session: time.Hour, shown: 3 * time.Second}, 6, 6},
		"a hidden session":      {coordinator{session: defaultSession}, 5, 1},
		"a hidden long session": {coordinator{session: time.Hour}, 1, 1},
		"no KIP-848":            {coordinator{lacksKIP848: true}, 0, 0},
	} {
		var counted, judged int
		for _, l := range (&settings{Groups: true, Every: usualPause}).Lanes(site) {
			if !strings.Contains(l.Client, "kip-848") {
				continue
			}
			server := want.server
			server.heard = map[string]time.Duration{}
			l.Run(&server)
			if len(server.pairs) == 0 {
				continue
			}
			counted++
			overdue := server.pairs[0].Overdue
			if overdue == nil {
				continue
			}
			if timeout := time.Duration(overdue.TimeoutMillis) * time.Millisecond; timeout == server.shown || timeout == shortRebalance {
				judged++
			}
		}
		if counted != want.counted || judged != want.judged {
			t.Errorf("%s: %d pairs are counted, and %d can be judged", name, counted, judged)
		}
	}
}
