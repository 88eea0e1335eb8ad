package share

import (
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/workloads/internal/client"
	"soak/workloads/lane"
)

type span = kmsg.ShareFetchResponseTopicPartitionAcquiredRecord

// batchOf has the records 11 to 14 at the offsets 0 to 3.
var batchOf = new(group).encode(&history.ShareWriteOp{First: 11, Count: 4}, client.Plain, 1)

func TestOnlyAcquiredOffsetsAreDelivered(t *testing.T) {
	damaged := append([]byte(nil), batchOf...)
	damaged[len(damaged)-2]++
	for _, c := range []struct {
		records      []byte
		spans        []span
		want, damage string
	}{
		{batchOf, []span{{FirstOffset: 3, LastOffset: 4, DeliveryCount: 1}, {FirstOffset: 1, LastOffset: 1, DeliveryCount: 2}}, "[{1 12 2} {3 14 1} {4 0 1}]", ""},
		{batchOf, []span{{LastOffset: math.MaxInt64}}, "[]", "it acquires the offsets 0 to"},
		{batchOf, []span{{FirstOffset: 2, LastOffset: 1}}, "[]", "it acquires the offsets 2 to 1"},
		{batchOf, []span{{}, {}}, "[{0 11 0}]", "twice"},
		{damaged, []span{{}}, "[{0 0 0}]", "checksum"},
		{client.Batch(client.Plain, 1, "x"), []span{{}}, "[{0 0 0}]", "no writer"},
	} {
		got, damage := acquired(kmsg.ShareFetchResponseTopicPartition{Records: c.records, AcquiredRecords: c.spans})
		if fmt.Sprint(got) != c.want || !strings.Contains(damage, c.damage) || (damage == "") != (c.damage == "") {
			t.Errorf("got %v and %q, want %s and %q", got, damage, c.want, c.damage)
		}
	}
}

func TestAcknowledgementsAreRunsOfOffsets(t *testing.T) {
	a := ack{offsets: []history.ShareAcquired{{Offset: 1}, {Offset: 2}, {Offset: 4}, {Offset: 5}}, verdicts: []verdict{accept, accept, release, gap}}
	var got []string
	for _, b := range a.batches() {
		got = append(got, fmt.Sprint(b.FirstOffset, b.LastOffset, b.AcknowledgeTypes))
	}
	if want := "1 2 [1], 4 5 [2 0]"; strings.Join(got, ", ") != want {
		t.Errorf("got %q, want %s", got, want)
	}
}

// node gives one response to each ShareFetch.
type node struct {
	lane.Client
	resp     *kmsg.ShareFetchResponse
	err      error
	recorded []*history.Operation
}

func (n *node) Ask(_ int32, req kmsg.Request, _ time.Duration) (kmsg.Response, error) {
	if req.Key() == int16(kmsg.ApiVersions) {
		return &kmsg.ApiVersionsResponse{ApiKeys: []kmsg.ApiVersionsResponseApiKey{{ApiKey: int16(kmsg.ShareFetch), MinVersion: 1, MaxVersion: 2}}}, nil
	}
	return n.resp, n.err
}

func (n *node) Record(op *history.Operation) { n.recorded = append(n.recorded, op) }
func (*node) Now() int64                     { return 1 }
func (*node) LoadOver() bool                 { return false }

// The checkers accuse by these outcomes, so each that is not unknown must be certain.
func TestOutcomesOfAFetchWithAnAcknowledgement(t *testing.T) {
	with := func(p kmsg.ShareFetchResponseTopicPartition) *kmsg.ShareFetchResponse {
		return &kmsg.ShareFetchResponse{Topics: []kmsg.ShareFetchResponseTopic{{Partitions: []kmsg.ShareFetchResponseTopicPartition{p}}}}
	}
	type partition = kmsg.ShareFetchResponseTopicPartition
	notLeader := kerr.NotLeaderForPartition.Code
	for name, c := range map[string]struct {
		node    node
		want    []history.Outcome // of the acknowledgement, and of the fetch if it is recorded
		session bool
	}{
		"records":       {node{resp: with(partition{Records: batchOf, AcquiredRecords: []span{{}}})}, []history.Outcome{history.OK, history.OK}, true},
		"a lost lock":   {node{resp: with(partition{AcknowledgeErrorCode: kerr.InvalidRecordState.Code})}, []history.Outcome{history.Failed}, true},
		"not leader":    {node{resp: with(partition{ErrorCode: notLeader, AcknowledgeErrorCode: notLeader})}, []history.Outcome{history.Unknown, history.Failed}, true},
		"not mentioned": {node{resp: with(partition{Partition: 7})}, []history.Outcome{history.Unknown}, true},
		"no session":    {node{resp: &kmsg.ShareFetchResponse{ErrorCode: kerr.ShareSessionNotFound.Code}}, []history.Outcome{history.Failed, history.Failed}, false},
		"server error":  {node{resp: &kmsg.ShareFetchResponse{ErrorCode: kerr.UnknownServerError.Code}}, []history.Outcome{history.Unknown, history.Unknown}, false},
		"no response":   {node{err: errors.New("timeout")}, []history.Outcome{history.Unknown, history.Unknown}, false},
		"not sent":      {node{err: lane.Unsent(errors.New("refused"))}, []history.Outcome{history.Failed}, false},
	} {
		team, m := &client.Team{Site: lane.Site{Nodes: []int32{1}}}, &member{membership: new(membership)}
		team.Lane("member", func(v *client.Client) {
			m.shareClient = shareClient{v, new(group)}
			m.fetch(1, []ack{{m.addPart(), []history.ShareAcquired{{Record: 11}}, []verdict{accept}}})
		}).Run(&c.node)
		var got []history.Outcome
		for _, op := range c.node.recorded {
			if got = append(got, op.Outcome); requestOf(op).InSession != c.session {
				t.Errorf("%s: %+v", name, op.Payload())
			}
		}
		if fmt.Sprint(got) != fmt.Sprint(c.want) || (m.open[1] != nil) != c.session {
			t.Errorf("%s: got %v, want %v; sessions: %v", name, got, c.want, m.open)
		}
	}
}
