package core

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func deleteRecords(c *testCluster, id int32, topic string, offset int64) kmsg.DeleteRecordsResponseTopicPartition {
	c.t.Helper()
	req := &kmsg.DeleteRecordsRequest{Version: 2, TimeoutMillis: 300, Topics: []kmsg.DeleteRecordsRequestTopic{{
		Topic: topic, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: offset}},
	}}}
	return call[*kmsg.DeleteRecordsResponse](c, id, req).Topics[0].Partitions[0]
}

func TestDeleteRecordsAnswers(t *testing.T) {
	c := newStoringCluster(t)
	configured(c, "table", "cleanup.policy", "compact")
	follower := aFollower(c)
	put(c, "a=0", "b=1", "c=2")
	put(c, "d=3")
	leader := leads(c, "orders")
	for _, tc := range []struct {
		node        int32
		topic       string
		offset, low int64
		code        int16
	}{
		{leader, "orders", 0, 0, errNone},
		{leader, "orders", 5, -1, errOffsetOutOfRange},
		{leader, "orders", -2, -1, errOffsetOutOfRange},
		{follower, "orders", 1, -1, errNotLeader},
		{leader, "missing", 0, -1, errUnknownTopicOrPartition},
		{leader, "__consumer_offsets", 0, -1, errInvalidTopic},
		{leads(c, "table"), "table", 0, -1, errPolicyViolation},
		{leader, "orders", 2, 2, errNone},
		{leader, "orders", 1, 2, errNone},
		{leader, "orders", -1, 4, errNone},
	} {
		if a := deleteRecords(c, tc.node, tc.topic, tc.offset); a.ErrorCode != tc.code || a.LowWatermark != tc.low {
			t.Errorf("%+v: code %d, low watermark %d", tc, a.ErrorCode, a.LowWatermark)
		}
	}
}

func TestDeletedRecordsStayDeletedWhenAllNodesDieAtOnce(t *testing.T) {
	c := newStoringCluster(t)
	put(c, "a=0", "b=1", "c=2")
	if a := deleteRecords(c, leads(c, "orders"), "orders", 2); a.ErrorCode != errNone {
		t.Fatalf("code %d", a.ErrorCode)
	}
	restartAll(c)
	if got := starts(c, "orders"); !slices.Equal(got, []int64{2, 2, 2}) {
		t.Errorf("the logs start at %v", got)
	}
	if a := fetch(c, leads(c, "orders"), "orders", -1, 1); a.ErrorCode != errOffsetOutOfRange {
		t.Errorf("a fetch below the start: code %d", a.ErrorCode)
	}
	wantEntries(c, leads(c, "orders"), "[{2 c=2}]")
}

func TestDeleteRecordsWaitsForTheISR(t *testing.T) {
	c := newStoringCluster(t)
	away := aFollower(c)
	put(c, "a=0", "b=1")
	c.kill(away)
	if a := deleteRecords(c, leads(c, "orders"), "orders", 1); a.ErrorCode != errRequestTimedOut {
		t.Errorf("with a dead member: code %d", a.ErrorCode)
	}
	waitISR(c, "orders", 2)
	if a := deleteRecords(c, leads(c, "orders"), "orders", 1); a.ErrorCode != errNone {
		t.Errorf("without it: code %d", a.ErrorCode)
	}
	// It has all records, but must not join, and perhaps lead, before it has deleted the first.
	c.lose = func(m *PeerMessage) bool { return m.To == away && m.FetchResp != nil }
	c.start(away)
	if c.run(5 * time.Second); slices.Contains(part(c, "orders").ISR, away) {
		t.Errorf("n%d is in sync with a log that starts at %d", away, replicaOn(c, away, "orders").start)
	}
	c.lose = nil
	waitISR(c, "orders", 3)
	wantEntries(c, away, "[{1 b=1}]")
}

func TestAFollowerStartsAgainInsideABatch(t *testing.T) {
	c := newStoringCluster(t)
	away := aFollower(c)
	put(c, "a=0")
	c.kill(away)
	waitISR(c, "orders", 2)
	put(c, "b=1", "c=2", "d=3")
	deleteRecords(c, leads(c, "orders"), "orders", 3)
	c.start(away)
	waitISR(c, "orders", 3)
	put(c, "e=4")
	restartAll(c)
	wantEntries(c, away, "[{3 d=3} {4 e=4}]")
}
