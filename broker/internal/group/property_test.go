package group

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/internal/journal"
	"soak/internal/testkit/longtest"
)

// storm sends random requests to one group, and judges the answers as clients could.
type storm struct {
	*world
	rand    *rand.Rand
	clients []*client
	open    int // requests without an answer

	leaders map[int32]string // by generation: the instance or id
	plans   map[int32]string // by generation: the SyncGroup whose assignments were given out
	synced  int32            // the newest generation with assignments

	// Each commit has the next offset, so the register never goes back.
	last, floor int64
	forbidden   map[int64]bool // refused, or in a transaction that nobody has committed
	number      int32          // of the one producer's transaction
	pending     []int64        // its acknowledged offsets
	sent        []int64
	outcome     *bool // once it is decided

	seen map[string]int
}

// once counts a request until it is answered.
func once[R comparable](s *storm, judge func(R)) func(R) {
	s.open++
	c := &call[R]{t: s.T}
	return func(r R) {
		c.done(r)
		s.open--
		judge(r)
	}
}

func (s *storm) join(c *client) {
	if s.rand.IntN(10) == 0 {
		c.id = "" // a restart
	}
	if s.rand.IntN(10) == 0 {
		c.protocols = [][]string{{"x"}, {"x", "y"}, {"y", "x"}, {"y"}}[s.rand.IntN(4)]
	}
	s.Join(c.joinRequest(), Client{ID: "app"}, once(s, func(r *kmsg.JoinGroupResponse) {
		switch r.ErrorCode {
		case errUnknownMember, errFencedInstance:
			c.id = ""
		case errMemberIDRequired:
			c.id = r.MemberID
		case errNone:
			c.id, c.generation = r.MemberID, r.Generation
			if r.LeaderID == r.MemberID {
				s.led(c, r)
			}
			if s.rand.IntN(2) == 0 {
				s.sync(c) // from within an answer, as the core does
			}
		}
	}))
}

func (s *storm) led(c *client, r *kmsg.JoinGroupResponse) {
	who := r.MemberID
	for _, m := range r.Members {
		if m.MemberID == r.MemberID && m.InstanceID != nil {
			who = *m.InstanceID
		}
	}
	if other, led := s.leaders[c.generation]; led && other != who {
		s.Fatalf("generation %d is led by %s and %s", c.generation, other, who)
	}
	s.leaders[c.generation] = who
}

func (s *storm) sync(c *client) {
	req := &kmsg.SyncGroupRequest{Version: 4, Group: "g", MemberID: c.id, InstanceID: c.instance, Generation: c.generation}
	plan := fmt.Sprint(c.generation, "/", s.rand.Uint64())
	for _, m := range s.clients {
		req.GroupAssignment = append(req.GroupAssignment, kmsg.SyncGroupRequestGroupAssignment{MemberID: m.id, MemberAssignment: []byte(plan)})
	}
	s.Sync(req, once(s, func(r *kmsg.SyncGroupResponse) {
		if r.ErrorCode != errNone || len(r.MemberAssignment) == 0 {
			return
		}
		if other, planned := s.plans[req.Generation]; planned && other != string(r.MemberAssignment) {
			s.Fatalf("generation %d has the assignments %s and %s", req.Generation, other, r.MemberAssignment)
		}
		s.plans[req.Generation], s.synced = string(r.MemberAssignment), max(s.synced, req.Generation)
		s.seen["assignments"]++
	}))
}

func (s *storm) commit(c *client) {
	s.last++
	offset, stale := s.last, c.generation >= 0 && c.generation < s.synced
	s.Commit(c.commitRequest(offset), once(s, func(r *kmsg.OffsetCommitResponse) {
		switch code := firstCode(r); {
		case code == errNone && stale:
			s.Fatalf("offset %d of an old generation was taken", offset)
		case code == errNone:
			s.floor = max(s.floor, offset)
			s.seen["commits"]++
		case code != errNotAvailable:
			s.forbidden[offset] = true
			s.seen["refused commits"]++
		}
	}))
}

// commitInTransaction may be late: the transaction's end may have been sent.
func (s *storm) commitInTransaction() {
	s.last++
	offset, number := s.last, s.number-int32(s.rand.IntN(4)/3)
	s.forbidden[offset] = number != s.number || s.outcome == nil || !*s.outcome
	if number == s.number {
		s.sent = append(s.sent, offset)
	}
	s.CommitInTransaction(s.dynamic().txnRequest(7, offset), number, once(s, func(r *kmsg.TxnOffsetCommitResponse) {
		if r.Topics[0].Partitions[0].ErrorCode == errNone {
			equal(s, "the transaction that took offsets", number, s.number)
			s.pending = append(s.pending, offset)
		}
	}))
}

func (s *storm) endTransaction() {
	if s.outcome == nil {
		s.outcome = new(s.rand.IntN(2) == 0)
		for _, offset := range s.sent {
			s.forbidden[offset] = !*s.outcome
		}
	}
	number := s.number
	s.EndTransaction(7, number, *s.outcome, once(s, func(ok bool) {
		if !ok || number != s.number {
			return
		}
		if *s.outcome && len(s.pending) > 0 {
			s.floor = max(s.floor, slices.Max(s.pending))
			s.seen["transactions"]++
		}
		s.number, s.outcome, s.pending, s.sent = number+1, nil, nil, nil
	}))
}

func (s *storm) fetch() {
	floor, stable := s.floor, s.rand.IntN(2) == 0
	unstable := stable && len(s.pending) > 0 && s.outcome == nil
	s.fetchLater("g", stable, once(s, func(f fetched) {
		if f.code != errNone {
			return
		}
		if f.offset < floor || s.forbidden[f.offset] || unstable {
			s.Fatalf("fetched %d after %d; forbidden: %v; unstable: %v", f.offset, floor, s.forbidden[f.offset], unstable)
		}
		s.floor = max(s.floor, f.offset)
	}))
}

func (s *storm) step() {
	c := s.clients[s.rand.IntN(len(s.clients))]
	switch n := s.rand.IntN(100); {
	case n < 25:
		s.join(c)
	case n < 35:
		s.sync(c)
	case n < 40:
		s.Heartbeat(&kmsg.HeartbeatRequest{Group: "g", MemberID: c.id, Generation: c.generation}, once(s, func(*kmsg.HeartbeatResponse) {}))
	case n < 42:
		s.Leave(&kmsg.LeaveGroupRequest{Group: "g", MemberID: c.id}, once(s, func(*kmsg.LeaveGroupResponse) {}))
	case n < 52:
		s.commit(c)
	case n < 57:
		s.commitInTransaction()
	case n < 62:
		s.endTransaction()
	case n < 72:
		s.fetch()
	case n < 88:
		s.host.Replicate(1 + s.rand.IntN(4))
	case n < 95:
		s.host.Advance(time.Duration(s.rand.Int64N(int64(6 * time.Second))))
	case n < 96:
		s.host.Unwritable = s.rand.IntN(4) == 0
	case n < 97:
		s.host.Checkpoint(s.Coordinator)
	default:
		s.seen["appends at risk"] += s.host.Behind()
		s.failover(s.rand.IntN(s.host.Behind() + 1))
		equal(s, "requests that the last coordinator left open", s.open, 0)
	}
}

// consistent compares the state with the log, and with what is counted against the limits.
func (s *storm) consistent() {
	if state, log := s.Checkpoint(), s.host.Entries(); !reflect.DeepEqual(state, log) {
		s.Fatalf("the state is\n%q\nand the log gives\n%q", state, log)
	}
	var members, memberBytes, offsetBytes int
	for _, g := range s.groups {
		members += len(g.members) + len(g.invited)
		for _, m := range g.members {
			memberBytes += sizeOfMember(g.id, m.id, &m.profile) + len(m.assignment)
			if g.state != preparing {
				_, speaks := m.metadata(g.protocol)
				equal(s, "a member speaks the protocol", speaks, true)
			}
		}
		offsets := inOrder(g.offsets)
		for _, pending := range g.pending {
			offsets = append(offsets, pending...)
		}
		for _, o := range offsets {
			offsetBytes += o.size()
		}
	}
	equal(s, "counts", [3]int{s.members, s.memberBytes, s.offsetBytes}, [3]int{members, memberBytes, offsetBytes})
}

// runStorm returns the state at the storm's height.
func runStorm(t *testing.T, seed uint64, seen map[string]int) []journal.Entry {
	s := &storm{
		world: newWorld(t), rand: rand.New(rand.NewPCG(seed, 0)), seen: seen, floor: -1, number: 2,
		leaders: map[int32]string{}, plans: map[int32]string{}, forbidden: map[int64]bool{},
	}
	defer func() {
		if t.Failed() {
			t.Logf("seed %d", seed)
		}
	}()
	s.end(7, 1, false)
	s.host.Lagging = seed%4 != 0
	s.clients = []*client{s.dynamic(), s.dynamic(), s.static("a"), s.static("a"), s.static("b")}[:2+seed%4]
	s.clients[1].version = 4
	for _, c := range s.clients {
		c.protocols = []string{"x", "y"}
	}
	for range 400 {
		s.step()
		s.consistent()
	}
	height := s.Checkpoint()

	s.host.Lagging, s.host.Unwritable = false, false
	s.host.Replicate(s.host.Behind())
	s.endTransaction()
	s.fetch()
	s.host.Advance(firstJoinTimeout)
	equal(t, "requests that are never answered", s.open, 0)
	s.host.Advance(offsetRetention + 2*sweepInterval)
	s.consistent()
	equal(t, "entries left", len(s.host.Entries()), 0)
	equal(t, "timers left, with that of the sweep", s.host.Timers(), 1)
	return height
}

func TestRandomRequestsAndFailovers(t *testing.T) {
	longtest.Medium(t)
	seen := map[string]int{}
	for seed := range uint64(60) {
		runStorm(t, seed, seen)
	}
	for _, what := range []string{"assignments", "commits", "refused commits", "transactions", "appends at risk"} {
		if seen[what] < 50 {
			t.Errorf("only %d %s", seen[what], what)
		}
	}
	if !reflect.DeepEqual(runStorm(t, 3, seen), runStorm(t, 3, seen)) {
		t.Error("one seed gave two states")
	}
}
