package transition

import (
	"slices"
	"strings"
	"testing"
	"time"

	"soak/history"
)

// story shows a watcher events, a millisecond apart, and keeps what it finds.
type story struct {
	*Watcher
	now   int64
	index uint64
	found []string
}

func newStory(server *history.Server) *story {
	return &story{Watcher: NewWatcher([]string{"orders"}, server)}
}

func (s *story) event(node int32, b history.Body) {
	s.now += int64(time.Millisecond)
	if e := (&history.Event{Node: node, Body: b}); Concerns(e) {
		for _, seen := range s.See(s.now, e) {
			s.found = append(s.found, seen.Aim(s.now).Words())
		}
	}
}

// state has two nodes apply a partition's next state.
func (s *story) state(topic string, leader int32, isr ...int32) {
	s.index++
	for node := range int32(2) {
		change := history.PartitionChange{Topic: topic, Leader: leader, ISR: isr, Replicas: []int32{1, 2, 3}}
		s.event(node+1, &history.Apply{Index: s.index, Outcome: history.Applied, Changes: []history.PartitionChange{change}})
	}
}

func (s *story) want(t *testing.T, name history.Transition, words ...string) {
	t.Helper()
	got := slices.DeleteFunc(slices.Clone(s.found), func(w string) bool { return !strings.HasPrefix(w, string(name)+" ") })
	if !slices.Equal(got, words) {
		t.Errorf("%q, want %q", got, words)
	}
}

func TestLeadershipReturnsOnlyBehindAFollowersBack(t *testing.T) {
	for _, followerRejoins := range []bool{false, true} {
		s := newStory(nil)
		s.state("orders", 1, 1, 2, 3)
		s.state("orders", -1, 2)
		s.state("orders", 2, 2)
		s.state("orders", 2, 1, 2)
		if followerRejoins {
			s.state("orders", 2, 1, 2, 3)
			s.state("orders", 2, 1, 2)
		}
		s.state("orders", 1, 1)
		s.want(t, history.BecameLeader, "became_leader of n2 (orders-0)", "became_leader of n1 (orders-0)")
		if followerRejoins {
			s.want(t, history.LeaderReturned)
			continue
		}
		s.want(t, history.LeaderReturned, "leader_returned of n1 (orders-0)")
		s.want(t, history.ISRJoined, "isr_joined of n1 (orders-0)")
	}
}

func TestEntriesThatANodeAppliesAgainAreNoTransitions(t *testing.T) {
	s := newStory(nil)
	for range 2 {
		for index := range uint64(several) {
			s.event(3, &history.Apply{Index: index + 1, Command: "delete_topic", Outcome: history.Applied, Changes: []history.PartitionChange{{Topic: "t", Gone: true}}})
		}
		s.event(3, &history.Apply{Index: 9, Command: "register_broker", Key: "broker-2", Outcome: history.Applied})
		s.now += atOnce
	}
	s.want(t, history.DeletingReplicas, "deleting_replicas of n3 (t-0)")
	s.want(t, history.NodeRegistered, "registered of n2")
}

func TestSingleReplicasAreNotSeveral(t *testing.T) {
	s := newStory(&history.Server{})
	for range 2 * several {
		s.event(0, &history.TransitionSeen{Of: 1, What: history.CreatingReplicas})
		s.now += atOnce
	}
	s.want(t, history.CreatingReplicas)
}

func TestAServersOwnLineReplacesWhatWouldBeInferred(t *testing.T) {
	for logged, want := range map[string][]string{"": {"coordinator_loading of n2 (__consumer_offsets-0)"}, "coordinator_loading": nil} {
		s := newStory(&history.Server{Logged: []string{logged}})
		s.state("__consumer_offsets", 1, 1, 2)
		s.state("__consumer_offsets", 2, 2)
		s.want(t, history.CoordinatorLoading, want...)
		s.want(t, history.BecameLeader)
	}
}

func TestAServerShowsWhatItsProfileNames(t *testing.T) {
	plain, logging := ShownBy(&history.Server{}), ShownBy(&history.Server{Logged: []string{"truncating"}})
	if slices.Contains(plain, history.Truncating) || !slices.Contains(logging, history.Truncating) || !slices.Contains(plain, history.ShuttingDown) {
		t.Errorf("without a pattern %v, with one %v", plain, logging)
	}
}
