package group

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/internal/journal/journaltest"
)

const (
	session          = 10 * time.Second
	rebalanceTimeout = 30 * time.Second
)

// world is a coordinator with the group "g" in mind. Each topic has the partitions from 0 up.
type world struct {
	*testing.T
	*Coordinator
	host     *journaltest.Host
	topicIDs map[string]byte
}

func newWorld(t *testing.T) *world {
	w := &world{T: t, host: new(journaltest.Host), topicIDs: map[string]byte{"t": 1, "u": 2}}
	w.start()
	return w
}

func (w *world) start() {
	w.Coordinator = New(w.host, func(topic string, partition int32) ([16]byte, bool) {
		id, exists := w.topicIDs[topic]
		return [16]byte{id}, exists && partition >= 0
	})
	if err := w.Start(w.host.Entries()); err != nil {
		w.Fatal(err)
	}
}

func (w *world) failover(surviving int) {
	w.host = w.host.Failover(w.Coordinator, surviving)
	w.start()
}

// call is a request that may not have its answer yet.
type call[R comparable] struct {
	t        *testing.T
	answer   R
	answered bool
}

func (c *call[R]) done(answer R) {
	if c.answered {
		c.t.Fatalf("answered twice: %+v, then %+v", c.answer, answer)
	}
	c.answer, c.answered = answer, true
}

func (c *call[R]) get() R {
	c.t.Helper()
	if !c.answered {
		c.t.Fatal("no answer")
	}
	return c.answer
}

func send[Q kmsg.Request, R comparable](w *world, handle func(Q, func(R)), req Q) *call[R] {
	c := &call[R]{t: w.T}
	handle(req, c.done)
	return c
}

func equal[T comparable](t testing.TB, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Fatalf("%s: got %v, want %v", what, got, want)
	}
}

// client is a member, as it sees itself.
type client struct {
	w          *world
	group, id  string
	instance   *string
	generation int32
	version    int16 // of JoinGroup
	protocols  []string
	metadata   []byte
}

type (
	joinCall = call[*kmsg.JoinGroupResponse]
	syncCall = call[*kmsg.SyncGroupResponse]
)

// dynamic is a client that needs no second request to join.
func (w *world) dynamic() *client {
	subscription := kmsg.ConsumerMemberMetadata{Topics: []string{"t"}}
	return &client{w: w, group: "g", generation: -1, version: 3, protocols: []string{"range"}, metadata: subscription.AppendTo(nil)}
}

func (w *world) static(instance string) *client {
	c := w.dynamic()
	c.instance, c.version = &instance, 9
	return c
}

func (c *client) joinRequest() *kmsg.JoinGroupRequest {
	req := &kmsg.JoinGroupRequest{
		Version: c.version, Group: c.group, MemberID: c.id, InstanceID: c.instance, ProtocolType: consumerProtocol,
		SessionTimeoutMillis: int32(session.Milliseconds()), RebalanceTimeoutMillis: int32(rebalanceTimeout.Milliseconds()),
	}
	for _, name := range c.protocols {
		req.Protocols = append(req.Protocols, kmsg.JoinGroupRequestProtocol{Name: name, Metadata: c.metadata})
	}
	return req
}

func (c *client) join() *joinCall { return c.joinWith(c.joinRequest()) }

func (c *client) joinWith(req *kmsg.JoinGroupRequest) *joinCall {
	out := &joinCall{t: c.w.T}
	c.w.Join(req, Client{"app", "/127.0.0.1"}, func(r *kmsg.JoinGroupResponse) {
		if r.ErrorCode == errNone || r.ErrorCode == errMemberIDRequired {
			c.id, c.generation = r.MemberID, r.Generation
		}
		out.done(r)
	})
	return out
}

// sync assigns each of members its own id.
func (c *client) sync(members ...*client) *syncCall {
	req := &kmsg.SyncGroupRequest{Version: 4, Group: c.group, MemberID: c.id, InstanceID: c.instance, Generation: c.generation}
	for _, m := range members {
		req.GroupAssignment = append(req.GroupAssignment, kmsg.SyncGroupRequestGroupAssignment{MemberID: m.id, MemberAssignment: []byte(m.id)})
	}
	return send(c.w, c.w.Sync, req)
}

func (c *client) heartbeat() int16 {
	c.w.Helper()
	return send(c.w, c.w.Heartbeat, &kmsg.HeartbeatRequest{Version: 4, Group: c.group, MemberID: c.id, InstanceID: c.instance, Generation: c.generation}).get().ErrorCode
}

func (c *client) leave() int16 {
	return send(c.w, c.w.Leave, &kmsg.LeaveGroupRequest{Group: c.group, MemberID: c.id}).get().ErrorCode
}

// commitRequest is for partition 0 of "t".
func (c *client) commitRequest(offset int64) *kmsg.OffsetCommitRequest {
	return &kmsg.OffsetCommitRequest{
		Version: 8, Group: c.group, MemberID: c.id, InstanceID: c.instance, Generation: c.generation,
		Topics: []kmsg.OffsetCommitRequestTopic{{Topic: "t", Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: offset}}}},
	}
}

func firstCode(r *kmsg.OffsetCommitResponse) int16 { return r.Topics[0].Partitions[0].ErrorCode }

func (c *client) commit(offset int64) int16 {
	c.w.Helper()
	return firstCode(send(c.w, c.w.Commit, c.commitRequest(offset)).get())
}

func (c *client) txnRequest(producer, offset int64) *kmsg.TxnOffsetCommitRequest {
	return &kmsg.TxnOffsetCommitRequest{
		Version: 4, Group: c.group, MemberID: c.id, InstanceID: c.instance, Generation: c.generation, ProducerID: producer,
		Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: "t", Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: offset}}}},
	}
}

func (w *world) inTransaction(req *kmsg.TxnOffsetCommitRequest, number int32) int16 {
	c := &call[*kmsg.TxnOffsetCommitResponse]{t: w.T}
	w.CommitInTransaction(req, number, c.done)
	return c.get().Topics[0].Partitions[0].ErrorCode
}

func (w *world) end(producer int64, number int32, commit bool) *call[bool] {
	c := &call[bool]{t: w.T}
	w.EndTransaction(producer, number, commit, c.done)
	return c
}

// fetched is the answer for one partition.
type fetched struct {
	offset int64
	code   int16
}

func (w *world) fetchLater(group string, stable bool, done func(fetched)) {
	q := kmsg.OffsetFetchRequestGroup{Group: group, Topics: []kmsg.OffsetFetchRequestGroupTopic{{Topic: "t", Partitions: []int32{0}}}}
	w.Fetch(q, stable, func(r kmsg.OffsetFetchResponseGroup) {
		if r.ErrorCode != errNone {
			done(fetched{-1, r.ErrorCode})
			return
		}
		done(fetched{r.Topics[0].Partitions[0].Offset, r.Topics[0].Partitions[0].ErrorCode})
	})
}

func (w *world) fetch(stable bool) fetched {
	w.Helper()
	c := &call[fetched]{t: w.T}
	w.fetchLater("g", stable, c.done)
	return c.get()
}

func (w *world) describe(version int16) (out kmsg.DescribeGroupsResponseGroup) {
	w.Describe("g", version, func(r kmsg.DescribeGroupsResponseGroup) { out = r })
	return out
}

func (w *world) wantGroup(state string, members int) {
	w.Helper()
	if d := w.describe(5); d.State != state || len(d.Members) != members {
		w.Fatalf("the group is %s with %d members, want %s with %d", d.State, len(d.Members), state, members)
	}
}

func (w *world) delete(group string) int16 {
	c := &call[int16]{t: w.T}
	w.Delete(group, c.done)
	return c.get()
}

// joined brings new members into one generation, which the first leads.
func (w *world) joined(members ...*client) {
	for _, m := range members {
		m.join()
	}
	if len(members) > 1 {
		members[0].join()
	}
	w.wantGroup("CompletingRebalance", len(members))
}

// stable also gives them their assignments.
func (w *world) stable(members ...*client) {
	w.joined(members...)
	for _, m := range members {
		equal(w, "assignment", string(m.sync(members...).get().MemberAssignment), m.id)
	}
}

// pass lets time pass in which some members send heartbeats.
func (w *world) pass(d time.Duration, alive ...*client) {
	for ; d > 0; d -= time.Second {
		for _, m := range alive {
			m.heartbeat()
		}
		w.host.Advance(min(d, time.Second))
	}
}
