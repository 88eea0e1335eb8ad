package client

import (
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/router"
	"soak/workloads/lane"
)

var errSilent = errors.New("no response")

// fakeLane is a lane in virtual time. Its server serves versions 0 to 4 of FindCoordinator and
// EndTxn, and gives the queued responses in turn.
type fakeLane struct {
	lane.Client
	now       int64
	responses []kmsg.Response // after the last, the server is silent
	limit     int16           // of versions; 0: none
	sent      []kmsg.Request
}

func (f *fakeLane) Now() int64            { return f.now }
func (f *fakeLane) Sleep(d time.Duration) { f.now += int64(d) }
func (*fakeLane) LoadOver() bool          { return false }

func (f *fakeLane) Ask(_ int32, req kmsg.Request, _ time.Duration) (kmsg.Response, error) {
	if _, is := req.(*kmsg.ApiVersionsRequest); is {
		return &kmsg.ApiVersionsResponse{ApiKeys: []kmsg.ApiVersionsResponseApiKey{
			{ApiKey: int16(kmsg.FindCoordinator), MaxVersion: 4},
			{ApiKey: int16(kmsg.EndTxn), MaxVersion: 4},
		}}, nil
	}
	if f.limit > 0 {
		req.SetVersion(min(f.limit, req.GetVersion()))
	}
	f.sent = append(f.sent, req)
	if len(f.responses) == 0 {
		return nil, errSilent
	}
	resp := f.responses[0]
	f.responses = f.responses[1:]
	return resp, nil
}

// start returns a client of the brokers 1 to 3 that has learned the versions.
func start(f *fakeLane) (c *Client) {
	team := &Team{Site: lane.Site{Nodes: []int32{1, 2, 3}}, Patience: time.Second}
	team.Lane("test", func(started *Client) { c = started }).Run(f)
	return c
}

func TestOnlyABrokerOfTheClusterIsALeader(t *testing.T) {
	for node, wantNode := range map[int32]int32{2: 2, 9: router.NoNode, router.NoNode: router.NoNode} {
		want := wantNode != router.NoNode
		partitions := []kmsg.MetadataResponseTopicPartition{{Partition: 0, Leader: 1}, {Partition: 1, Leader: node}}
		topics := []kmsg.MetadataResponseTopic{{Topic: new("orders"), Partitions: partitions}}
		c := start(&fakeLane{responses: []kmsg.Response{&kmsg.MetadataResponse{Topics: topics}}})
		leader := router.NewLeader("orders", 1)
		if got := c.FindLeader(leader); got != want || leader.Node != wantNode {
			t.Errorf("leader %d: found %v, %+v", node, got, leader)
		}
		if got := c.FindLeader(leader); got != want { // the server is silent by now
			t.Errorf("leader %d: found %v the second time", node, got)
		}
	}
}

func TestAnOlderLeaderEpochIsIgnoredUpToTheLimit(t *testing.T) {
	c, leader := start(new(fakeLane)), router.NewLeader("orders", 0)
	c.StaleLimit = 2
	c.UpdateLeader(leader, kmsg.MetadataResponseTopicPartition{Leader: 1, LeaderEpoch: 5})
	for i, want := range []int32{1, 1, 2} {
		c.UpdateLeader(leader, kmsg.MetadataResponseTopicPartition{Leader: 2, LeaderEpoch: 4})
		if leader.Node != want {
			t.Errorf("after %d stale responses the leader is %d, want %d", i+1, leader.Node, want)
		}
	}
}

func TestTheCoordinatorIsReadFromTheFieldsOfTheVersion(t *testing.T) {
	type entry = kmsg.FindCoordinatorResponseCoordinator
	decoy := entry{Key: "g.other", NodeID: 1}
	refusal := kerr.CoordinatorNotAvailable.Code
	for name, tc := range map[string]struct {
		version int16
		resp    kmsg.FindCoordinatorResponse
		want    int32 // 0: none
	}{
		"one key":         {3, kmsg.FindCoordinatorResponse{NodeID: 2}, 2},
		"one key refused": {3, kmsg.FindCoordinatorResponse{NodeID: 2, ErrorCode: refusal}, 0},
		"no broker":       {3, kmsg.FindCoordinatorResponse{NodeID: 9}, 0},
		"behind a decoy":  {4, kmsg.FindCoordinatorResponse{Coordinators: []entry{decoy, {Key: "g", NodeID: 3}}}, 3},
		"refused":         {4, kmsg.FindCoordinatorResponse{Coordinators: []entry{decoy, {Key: "g", NodeID: 3, ErrorCode: refusal}}}, 0},
		"left out":        {4, kmsg.FindCoordinatorResponse{NodeID: 2, Coordinators: []entry{decoy}}, 0},
	} {
		c, group := start(&fakeLane{responses: []kmsg.Response{&tc.resp}}), &router.Coordinator{Key: "g"}
		c.Version = func(kmsg.Key, int16, int16) int16 { return tc.version }
		if found := c.FindCoordinator(group); found != (tc.want != 0) || group.Node != tc.want {
			t.Errorf("%s: found %v, %+v", name, found, group)
		}
	}
}

func TestVersionsStayWithinWhatServerAndScenarioAllow(t *testing.T) {
	c := start(&fakeLane{limit: 2})
	if _, err := c.Ask(1, &kmsg.EndTxnRequest{Version: c.Version(kmsg.EndTxn, 5, 6)}, 0); !errors.Is(err, ErrUnserved) {
		t.Errorf("a version that the server lacks: %v", err)
	}
	_, _ = c.Ask(1, &kmsg.EndTxnRequest{Version: 4}, 0) // it shows the scenario's limit
	for range 50 {
		if got := c.Version(kmsg.EndTxn, 1, 9); got < 1 || got > 2 {
			t.Fatalf("drew version %d", got)
		}
	}
}

func TestRetryEndsWithThePatience(t *testing.T) {
	c, tries := start(new(fakeLane)), 0
	err := c.Retry(func() error {
		tries++
		return errSilent
	})
	if !errors.Is(err, errSilent) || tries != 12 { // at 0, 100, … 1100 ms
		t.Errorf("%d tries, %v", tries, err)
	}
}

func TestAProducerWaitsForMarkersAndForgetsAFailedCoordinator(t *testing.T) {
	busy := &kmsg.EndTxnResponse{ErrorCode: kerr.ConcurrentTransactions.Code}
	f := &fakeLane{responses: []kmsg.Response{busy, busy, new(kmsg.EndTxnResponse)}}
	p := NewProducer(start(f), "id")
	if err := p.End(true); err != nil || len(f.sent) != 3 || !p.Known {
		t.Errorf("%d requests, known %v, %v", len(f.sent), p.Known, err)
	}
	if err := p.End(true); lane.Lost(err) != history.Unknown || err == nil || p.Known {
		t.Errorf("without a response: known %v, %v", p.Known, err)
	}
}
