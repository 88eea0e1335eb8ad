package groups

import (
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

func TestOnlyAGroupWithoutOffsetsMayBeginAnew(t *testing.T) {
	accused := func(committed bool, seconds ...float64) bool {
		s := newGroupStory()
		if s.Run.Server = (&history.Server{MetadataLog: true}); committed {
			s.commits(1, 1, 10, history.OK)
		}
		for i, at := range seconds {
			a := &history.AssignmentOp{Partitions: []history.TopicPartition{{Topic: "orders"}}}
			a.Group, a.Member, a.Generation = "g", string(rune('a'+i)), 1
			op := s.Op(history.Operation{Node: 1, Tagged: history.Tag(a)})
			op.Invoke, op.Complete = runSecond(at), runSecond(at)+judgetest.Second/100
		}
		return s.judgedBy(OneOwner.Make).Outcome == judge.Violated
	}
	if accused(false, 2, 17) {
		t.Error("a new group is accused")
	}
	if !accused(true, 2, 17) || !accused(false, 2, 2.1) || !accused(false, 2, 17, 17.1) {
		t.Error("two owners are missed")
	}
}

func TestOnlyAMemberOfANewGroupMayCommitInALowerGeneration(t *testing.T) {
	for name, c := range map[string]struct {
		before   func(groupStory) // b has got generation 2 at 5 s, and a commits in generation 1 at 30 s
		violated bool
	}{
		"a has joined a new group":     {func(s groupStory) { s.joins(20, "a", 1) }, false},
		"a is of the former group":     {func(s groupStory) { s.joins(1, "a", 1) }, true},
		"the former group had offsets": {func(s groupStory) { s.commits(6, 1, 5, history.OK); s.joins(20, "a", 1) }, true},
		"the new group has gone on":    {func(s groupStory) { s.joins(20, "a", 1); s.joins(25, "c", 2) }, true},
		"the server is exact":          {func(s groupStory) { s.Run.Server = &history.Server{Exact: true}; s.joins(20, "a", 1) }, true},
	} {
		s := newGroupStory()
		s.Run.Server = &history.Server{MetadataLog: true}
		s.joins(5, "b", 2)
		c.before(s)
		commit := commitIn(s.commits(30, 1, 10, history.OK))
		commit.Member, commit.Generation = "a", 1
		if v := s.judgedBy(MembersFenced.Make); (v.Outcome == judge.Violated) != c.violated {
			t.Errorf("%s: it is %s: %s", name, v.Outcome, v.Reason)
		}
	}
}

func (s groupStory) joins(at float64, member string, generation int32) {
	s.record(at, member, 1, history.OK, &history.GroupRequestOp{
		Attempt: history.Attempt{Request: history.RequestJoinGroup}, Membership: history.Membership{Group: "g", Member: member, Generation: generation},
	})
	s.assigns(at+0.1, history.RequestSyncGroup, member, generation, 0)
}

func TestAnotherServerMayCountGenerationsAnewAndKeepTheOffsets(t *testing.T) {
	restarts := func(s groupStory) { s.joins(20, "c", 1) }
	for name, c := range map[string]struct {
		server              history.Server
		then                func(groupStory) // a has had generation 1, and b has generation 3
		committer           string           // commits in generation 1 at 30 s
		twoOwners, isFenced bool
	}{
		"the group has begun anew":       {then: restarts, committer: "c", isFenced: true},
		"a member of the former group":   {then: restarts, committer: "a"},
		"the new group has gone on":      {then: func(s groupStory) { restarts(s); s.joins(25, "d", 2) }, committer: "c"},
		"the new group has two owners":   {then: func(s groupStory) { restarts(s); s.joins(25, "d", 1) }, committer: "c", twoOwners: true, isFenced: true},
		"a later generation comes again": {then: func(s groupStory) { s.joins(20, "c", 3) }, committer: "a", twoOwners: true},
		"the server is exact":            {server: history.Server{Exact: true}, then: restarts, committer: "c", twoOwners: true},
		"the server is Kafka":            {server: history.Server{MetadataLog: true}, then: restarts, committer: "c", twoOwners: true},
	} {
		s := newGroupStory()
		s.Run.Server = &c.server
		s.joins(1, "a", 1)
		s.commits(2, 1, 5, history.OK)
		s.joins(5, "b", 3)
		c.then(s)
		commit := commitIn(s.commits(30, 1, 10, history.OK))
		commit.Member, commit.Generation = c.committer, 1
		if v := s.judgedBy(OneOwner.Make); (v.Outcome == judge.Violated) != c.twoOwners {
			t.Errorf("%s: one-owner is %s: %s", name, v.Outcome, v.Reason)
		}
		if v := s.judgedBy(MembersFenced.Make); (v.Outcome == judge.Violated) == c.isFenced {
			t.Errorf("%s: members-fenced is %s: %s", name, v.Outcome, v.Reason)
		}
	}
}
