package group

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestFromVersion4AMemberNeedsAnID(t *testing.T) {
	w := newWorld(t)
	a := w.dynamic()
	a.version = 4
	equal(t, "first join", a.join().get().ErrorCode, errMemberIDRequired)
	equal(t, "the id begins with the client's", strings.HasPrefix(a.id, "app-"), true)
	w.wantGroup("Empty", 0)
	r := a.join().get()
	equal(t, "generation", r.Generation, 1)
	equal(t, "leader", r.LeaderID, a.id)
}

func TestARebalanceWaitsForAnInvitedMemberUntilItsSessionEnds(t *testing.T) {
	w := newWorld(t)
	a, b := w.dynamic(), w.dynamic()
	w.stable(a)
	b.version = 4
	b.join()
	again := a.join()
	equal(t, "answered", again.answered, false)
	w.pass(session)
	equal(t, "generation", again.get().Generation, 2)
	equal(t, "the late member", b.join().get().ErrorCode, errUnknownMember)
}

func TestARebalance(t *testing.T) {
	w := newWorld(t)
	a, b := w.dynamic(), w.dynamic()
	w.stable(a)
	second := b.join()
	equal(t, "heartbeat", a.heartbeat(), errRebalanceInProgress)
	equal(t, "sync", a.sync(a).get().ErrorCode, errRebalanceInProgress)
	equal(t, "the last commit of the old generation", a.commit(5), errNone)
	equal(t, "members that the leader sees", len(a.join().get().Members), 2)
	equal(t, "members that the other sees", len(second.get().Members), 0)
	equal(t, "heartbeat before the sync", a.heartbeat(), errNone)
	equal(t, "commit before the sync", a.commit(6), errRebalanceInProgress)
	early := b.sync()
	equal(t, "answered before the leader", early.answered, false)
	equal(t, "a member that is not named", len(a.sync(b).get().MemberAssignment), 0)
	equal(t, "assignment", string(early.get().MemberAssignment), b.id)
	a.generation--
	equal(t, "old heartbeat", a.heartbeat(), errIllegalGeneration)
	equal(t, "old sync", a.sync().get().ErrorCode, errIllegalGeneration)
	equal(t, "old commit", a.commit(7), errIllegalGeneration)
	equal(t, "offset", w.fetch(false), fetched{5, errNone})
}

func TestWhichJoinOfAMemberRebalances(t *testing.T) {
	w := newWorld(t)
	a, b := w.dynamic(), w.dynamic()
	w.stable(a, b)
	equal(t, "a follower without news", b.join().get().Generation, a.generation)
	w.wantGroup("Stable", 2)
	b.metadata = []byte("it has given up partitions") // the second round of a cooperative assignor
	first, second := b.join(), b.join()
	equal(t, "the request that was given up", first.get().ErrorCode, errRebalanceInProgress)
	equal(t, "metadata", string(a.join().get().Members[1].ProtocolMetadata), string(b.metadata))
	equal(t, "a leader that has missed its answer", a.join().get().Generation, second.get().Generation)
	a.sync(a, b)
	a.join()
	w.wantGroup("PreparingRebalance", 2)
}

func TestANewMemberEndsTheWaitForAssignments(t *testing.T) {
	w := newWorld(t)
	a, b := w.dynamic(), w.dynamic()
	w.joined(a, b)
	waiting := b.sync()
	w.dynamic().join()
	equal(t, "sync", waiting.get().ErrorCode, errRebalanceInProgress)
}

func TestTheLastAssignmentShowsThroughOneRebalance(t *testing.T) {
	w := newWorld(t)
	a := w.dynamic()
	w.stable(a)
	a.join()
	equal(t, "assignment", string(w.describe(5).Members[0].MemberAssignment), a.id)
	w.dynamic().join()
	equal(t, "after a generation without one", len(w.describe(5).Members[0].MemberAssignment), 0)
}

func TestTheProtocolIsChosenByVote(t *testing.T) {
	w := newWorld(t)
	a, b, c, d := w.dynamic(), w.dynamic(), w.dynamic(), w.dynamic()
	a.protocols, b.protocols, c.protocols, d.protocols = []string{"x", "y", "z"}, []string{"z", "y", "x"}, []string{"y", "x"}, []string{"z"}
	w.stable(a, b, c)
	equal(t, "protocol", w.describe(5).Protocol, "y")
	equal(t, "no common protocol", d.join().get().ErrorCode, errInconsistentProtocol)
	other := c.joinRequest()
	other.ProtocolType = "connect"
	equal(t, "another type", c.joinWith(other).get().ErrorCode, errInconsistentProtocol)
	sync := &kmsg.SyncGroupRequest{Version: 5, Group: "g", MemberID: a.id, Generation: a.generation, ProtocolType: new(consumerProtocol)}
	equal(t, "sync without a protocol", send(w, w.Sync, sync).get().ErrorCode, errInconsistentProtocol)
	sync.Protocol = new("x")
	equal(t, "sync of another protocol", send(w, w.Sync, sync).get().ErrorCode, errInconsistentProtocol)
	sync.Protocol = new("y")
	equal(t, "sync", send(w, w.Sync, sync).get().ErrorCode, errNone)
}

func TestASilentMemberIsRemoved(t *testing.T) {
	w := newWorld(t)
	a, b := w.dynamic(), w.dynamic()
	w.stable(a, b)
	w.pass(session-time.Millisecond, b)
	w.wantGroup("Stable", 2)
	w.pass(time.Millisecond)
	equal(t, "its heartbeat", a.heartbeat(), errUnknownMember)
	equal(t, "its commit", a.commit(1), errUnknownMember)
	equal(t, "leader", b.join().get().LeaderID, b.id)
}

func TestAMemberThatOnlySendsHeartbeatsIsRemoved(t *testing.T) {
	t.Run("no join", func(t *testing.T) {
		w := newWorld(t)
		a, b := w.dynamic(), w.dynamic()
		w.stable(a, b)
		waiting := a.join() // for longer than its session
		w.pass(rebalanceTimeout, b)
		equal(t, "members", len(waiting.get().Members), 1)
	})
	t.Run("no sync", func(t *testing.T) { // KAFKA-12890
		w := newWorld(t)
		a, b := w.dynamic(), w.dynamic()
		w.joined(a, b)
		waiting := b.sync()
		w.pass(rebalanceTimeout, a)
		equal(t, "sync", waiting.get().ErrorCode, errRebalanceInProgress)
		equal(t, "the leader", a.heartbeat(), errUnknownMember)
	})
}

func TestASessionLastsWhileTheCoordinatorOwesAnAnswer(t *testing.T) {
	w := newWorld(t)
	a := w.dynamic()
	req := a.joinRequest()
	req.SessionTimeoutMillis = 1000
	w.host.Lagging = true
	waiting := a.joinWith(req)
	w.pass(3500 * time.Millisecond)
	equal(t, "a generation that is not replicated was given out", waiting.answered, false)
	w.host.Replicate(1)
	w.pass(900 * time.Millisecond)
	equal(t, "heartbeat", a.heartbeat(), errNone)
}

func TestLeave(t *testing.T) {
	w := newWorld(t)
	a, b, c, d := w.dynamic(), w.static("b"), w.static("c"), w.dynamic()
	equal(t, "no group", a.leave(), errUnknownMember)
	w.stable(a, b, c, d)
	r := send(w, w.Leave, &kmsg.LeaveGroupRequest{Version: 3, Group: "g", Members: []kmsg.LeaveGroupRequestMember{
		{MemberID: a.id}, {InstanceID: b.instance}, {MemberID: "old", InstanceID: c.instance}, {MemberID: "nobody"}, {InstanceID: new("nobody")},
	}}).get()
	for i, want := range []int16{errNone, errNone, errFencedInstance, errUnknownMember, errUnknownMember} {
		equal(t, "code", r.Members[i].ErrorCode, want)
	}
	w.wantGroup("PreparingRebalance", 2)
	waiting := c.join()
	equal(t, "leave", d.leave(), errNone)
	equal(t, "members", len(waiting.get().Members), 1)
	c.leave()
	w.wantGroup("Empty", 0)
}

func TestAStaticMemberComesBackWithoutARebalance(t *testing.T) {
	for _, version := range []int16{5, 9} {
		w := newWorld(t)
		old, b, next := w.static("a"), w.dynamic(), w.static("a")
		w.stable(old, b)
		next.version = version
		r := next.join().get()
		equal(t, "generation", r.Generation, old.generation)
		equal(t, "told that it leads", r.LeaderID == next.id && len(r.Members) == 2, version == 9)
		equal(t, "SkipAssignment", r.SkipAssignment, version == 9)
		w.failover(0)
		equal(t, "assignment", string(next.sync().get().MemberAssignment), old.id)
		equal(t, "the other member", b.heartbeat(), errNone)
		for _, code := range []int16{old.heartbeat(), old.commit(1), old.sync().get().ErrorCode, old.join().get().ErrorCode} {
			equal(t, "its predecessor", code, errFencedInstance)
		}
		next.join()
		w.wantGroup("PreparingRebalance", 2) // so it is the leader
	}
}

func TestWhenAStaticMemberComesBackToARebalance(t *testing.T) {
	t.Run("the leader knows its old id", func(t *testing.T) {
		w := newWorld(t)
		a, old := w.dynamic(), w.static("b")
		w.joined(a, old)
		waiting := old.sync()
		w.static("b").join()
		equal(t, "sync", waiting.get().ErrorCode, errFencedInstance)
		w.wantGroup("PreparingRebalance", 2)
	})
	t.Run("it prefers another protocol", func(t *testing.T) {
		w := newWorld(t)
		old, next := w.static("a"), w.static("a")
		w.stable(old)
		next.protocols = []string{"sticky", "range"}
		r := next.join().get()
		equal(t, "generation", r.Generation, old.generation+1)
		equal(t, "protocol", *r.Protocol, "sticky")
	})
}

func TestAStaticMemberOutlastsTheRebalanceTimeout(t *testing.T) {
	w := newWorld(t)
	a, b := w.static("a"), w.dynamic()
	w.stable(a)
	waiting := b.join()
	w.pass(rebalanceTimeout, a)
	equal(t, "leader", waiting.get().LeaderID, b.id)
	equal(t, "members", len(waiting.get().Members), 2)
}

func TestAStableGroupSurvivesFailover(t *testing.T) {
	w := newWorld(t)
	a, b := w.dynamic(), w.dynamic()
	w.stable(a, b)
	w.pass(session - time.Second)
	w.failover(0)
	w.pass(session - time.Second)
	equal(t, "heartbeat", a.heartbeat(), errNone)
	d := w.describe(5).Members[1]
	equal(t, "member", d.ClientID+d.ClientHost+string(d.MemberAssignment), "app/127.0.0.1"+b.id)
	w.pass(time.Second)
	w.wantGroup("PreparingRebalance", 1)
}

func TestARebalanceGoesOnAfterFailover(t *testing.T) {
	w := newWorld(t)
	a, b := w.dynamic(), w.dynamic()
	w.stable(a)
	waiting := b.join()
	w.failover(0)
	equal(t, "the parked join", waiting.get().ErrorCode, errNotCoordinator)
	w.wantGroup("PreparingRebalance", 1) // b does not know its id, and nobody must wait for it
	b.join()
	a.join()
	w.failover(0)
	a.sync(a, b)
	equal(t, "assignment", string(b.sync().get().MemberAssignment), b.id)
}
