package control

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/checkers/internal/resources"
	"soak/history"
)

// calm is a correct cluster of three: n2 leads term 3, checks and elects.
func calm() *judgetest.Story {
	s := judgetest.NewStory()
	s.Leads(2, 3)
	s.Follows(1, 3, 2)
	s.Follows(3, 3, 2)
	s.Commit(2, 3, judgetest.TopicCommand("create_topic", "orders"), 1, 2, 3)
	s.Check(2, 3, history.RoleLeader)
	s.Commit(2, 3, judgetest.Election("orders-0", 0), 2, 1, 3)
	return s
}

func TestSingleLeaderAccepts(t *testing.T) {
	for name, more := range map[string]func(s *judgetest.Story){
		"a calm cluster": func(*judgetest.Story) {},
		"a change of leader": func(s *judgetest.Story) {
			s.Leads(3, 4)
			s.Check(3, 4, history.RoleLeader)
			s.Commit(3, 4, judgetest.Election("orders-0", 1), 3, 1)
		},
		"an old leader that does not know it yet": func(s *judgetest.Story) {
			s.Leads(3, 4)
			s.Check(2, 3, history.RoleLeader)
			s.Check(3, 4, history.RoleLeader)
		},
		"a role event that is read after what follows from it": func(s *judgetest.Story) {
			s.Commit(3, 4, judgetest.Election("orders-0", 1), 1, 2)
			s.Leads(3, 4)
		},
		"a restart that applies old entries again": func(s *judgetest.Story) {
			first := slices.Clone(s.Events)
			s.Restart(1)
			for _, e := range first {
				if a, ok := e.Body.(*history.Apply); ok && e.Node == 1 {
					s.Event(1, a)
				}
			}
		},
		"a topic deleted and created anew": func(s *judgetest.Story) {
			s.Commit(2, 3, judgetest.TopicCommand("delete_topic", "orders"), 1, 2, 3)
			s.Commit(2, 3, judgetest.TopicCommand("create_topic", "orders"), 1, 2, 3)
			s.Commit(2, 3, judgetest.Election("orders-0", 0), 1, 2, 3)
		},
		"a topic deleted and created anew behind a snapshot, of which others tell later": func(s *judgetest.Story) {
			s.Index += 2
			s.Event(1, &history.Snapshot{What: history.SnapshotInstalled, Index: s.Index, Term: 3})
			s.Commit(2, 3, judgetest.Election("orders-0", 0), 1)
			s.Index -= 3
			s.Commit(2, 3, judgetest.TopicCommand("delete_topic", "orders"), 2, 3)
			s.Commit(2, 3, judgetest.TopicCommand("create_topic", "orders"), 2, 3)
		},
		"an election refused because its topic is gone": func(s *judgetest.Story) {
			a := judgetest.Election("orders-0", 0)
			a.Outcome, a.Error = history.Refused, "unknown topic or partition"
			s.Commit(2, 3, a, 1, 2, 3)
		},
		"a boot's end cut by a kill": func(s *judgetest.Story) {
			s.Restart(2)
			s.Follows(2, 3, 0)
		},
		"raft's own empty entry": func(s *judgetest.Story) { s.Enter(0, 9, history.Apply{Command: "empty"}, 1, 2, 3) },
	} {
		t.Run(name, func(t *testing.T) {
			s := calm()
			more(s)
			judgetest.Wants(t, s.Verdict(SingleLeaderProposing), judge.Holds, "only its leader")
		})
	}
}

func TestSingleLeaderRefuses(t *testing.T) {
	for _, c := range []struct {
		name   string
		more   func(s *judgetest.Story)
		reason string
		kinds  []string
	}{
		{"a follower's check", func(s *judgetest.Story) { s.Check(1, 3, history.RoleFollower) }, "n1 ran a partition leader check in term 3 while its raft role was follower", []string{KindCheckByOther}},
		{"a follower's check of before any leader", func(s *judgetest.Story) { s.Check(1, 0, history.RoleFollower) }, "", []string{KindCheckByOther}},
		{"each follower's check", func(s *judgetest.Story) {
			s.Check(1, 3, history.RoleFollower)
			s.Check(3, 3, history.RoleFollower)
			s.Check(3, 3, history.RolePreCandidate)
		}, "(and 2 more)", []string{KindCheckByOther, KindCheckByOther, KindCheckByOther}},
		{"a follower's refused proposal", func(s *judgetest.Story) {
			s.Event(1, &history.Propose{Command: "create_topic", Key: "a", Term: 3, Role: history.RoleFollower, Leader: 2, Outcome: history.ProposeRefused})
		}, "n1 tried to propose create_topic a", []string{KindProposalByOther}},
		{"a follower's forwarded proposal, and its entry", func(s *judgetest.Story) {
			s.Event(1, &history.Propose{Command: "set_partition_leader", Key: "orders-0", Term: 3, Role: history.RoleFollower, Leader: 2, Outcome: history.ProposeForwards})
			s.Enter(1, 3, judgetest.Election("orders-0", 7), 1, 2, 3)
		}, "", []string{KindProposalByOther, KindForeignProposer}},
		{"a foreign proposer, whose term's leader is learnt later", func(s *judgetest.Story) {
			s.Enter(1, 5, judgetest.TopicCommand("create_topic", "a"), 1, 2, 3)
			s.Leads(3, 5)
		}, "was proposed by n1, but the active controller of its term 5 is n3", []string{KindForeignProposer}},
		{"two leaders of a term", func(s *judgetest.Story) { s.Leads(1, 3) }, "n2 and n1 both led raft term 3", []string{KindTwoLeaders}},
		{"two that act as leader of a term nobody is known to lead", func(s *judgetest.Story) {
			s.Check(1, 5, history.RoleLeader)
			s.Check(3, 5, history.RoleLeader)
		}, "both acted", []string{KindTwoLeaders}},
		{"a check in another's term", func(s *judgetest.Story) { s.Check(1, 3, history.RoleLeader) }, "whose active controller is n2", []string{KindCheckByOther}},
		{"a check in what turns out to be another's term", func(s *judgetest.Story) {
			s.Check(1, 5, history.RoleLeader)
			s.Leads(3, 5)
		}, "whose active controller is n3", []string{KindCheckByOther}},
		{"an election committed twice, the second refused", func(s *judgetest.Story) {
			a := judgetest.Election("orders-0", 0)
			a.Outcome, a.Error = history.Refused, "partition epoch is not the expected one"
			s.Commit(2, 3, a, 1, 2, 3)
		}, "orders-0 was elected a leader twice for partition epoch 0", []string{KindTwiceElected}},
		{"an election committed three times", func(s *judgetest.Story) {
			s.Commit(2, 3, judgetest.Election("orders-0", 0), 1, 2, 3)
			s.Commit(2, 3, judgetest.Election("orders-0", 0), 1, 2, 3)
		}, "", []string{KindTwiceElected, KindTwiceElected}},
		{"a repeated election that no node showed both of", func(s *judgetest.Story) {
			s.Commit(2, 3, judgetest.Election("orders-1", 0), 1)
			s.Commit(2, 3, judgetest.Election("orders-1", 0), 3)
		}, "", []string{KindTwiceElected}},
		{"a repeated election behind a snapshot", func(s *judgetest.Story) {
			s.Commit(2, 3, judgetest.TopicCommand("create_topic", "b"), 2)
			s.Event(1, &history.Snapshot{What: history.SnapshotInstalled, Index: s.Index, Term: 3})
			s.Commit(2, 3, judgetest.Election("orders-0", 0), 1)
		}, "orders-0 was elected a leader twice for partition epoch 0", []string{KindTwiceElected}},
		{"a violation outweighs a gap", func(s *judgetest.Story) {
			s.Seqs[judge.Boot{Node: 1, Number: 1}] += 3
			s.Check(1, 3, history.RoleFollower)
		}, "", []string{KindCheckByOther}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := calm()
			c.more(s)
			judgetest.Wants(t, s.Verdict(SingleLeaderProposing), judge.Violated, c.reason, c.kinds...)
		})
	}
}

func TestSingleLeaderCannotTell(t *testing.T) {
	for _, c := range []struct {
		name, reason string
		make         func() *judgetest.Story
	}{
		{"nothing seen", "no partition leader check was seen", judgetest.NewStory},
		{"a gap", "2 events of n2 in boot 1 missing from number", func() *judgetest.Story {
			s := calm()
			s.Seqs[judge.Boot{Node: 2, Number: 1}] += 2
			s.Check(2, 3, history.RoleLeader)
			return s
		}},
		{"a boot whose begin is missing", "1 event of n1 in boot 2 missing from number 1", func() *judgetest.Story {
			s := calm()
			s.Restart(1)
			s.Seqs[judge.Boot{Node: 1, Number: 2}] = 1
			s.Follows(1, 3, 2)
			return s
		}},
		{"an unknown leader", "the active controller of term 7 is unknown, and 2 entries were committed in it", func() *judgetest.Story {
			s := calm()
			s.Commit(3, 7, judgetest.TopicCommand("create_topic", "a"), 1)
			s.Commit(3, 7, judgetest.TopicCommand("create_topic", "b"), 1)
			return s
		}},
		{"no proposer", "without a proposer", func() *judgetest.Story {
			s := calm()
			s.Enter(0, 3, judgetest.TopicCommand("create_topic", "a"), 1)
			return s
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := c.make()
			judgetest.Wants(t, s.Verdict(SingleLeaderProposing), judge.Inconclusive, c.reason)
		})
	}
}

func TestAnEventThatComesLateIsNoGap(t *testing.T) {
	s := calm()
	at := len(s.Events)
	for range 4 {
		s.Check(2, 3, history.RoleLeader)
	}
	tail := s.Events[at:]
	tail[0], tail[3] = tail[3], tail[0]
	judgetest.Wants(t, s.Verdict(SingleLeaderProposing), judge.Holds, "")
}

// During a run, a violation is reported with its event, and names the faults that are active.
func TestSingleLeaderJudgesLive(t *testing.T) {
	s := calm()
	of := judgetest.Alone(&s.Run)
	c := judge.SelfFed(SingleLeaderProposing.Make(of), judgetest.IntakeOf(of))
	for _, e := range s.Events {
		c.Event(e)
	}
	if v := c.Violations(); len(v) != 0 {
		t.Fatalf("a sound cluster is accused: %v", v)
	}
	at := len(s.Events)
	s.Enter(1, 3, judgetest.TopicCommand("create_topic", "x"), 2)
	c.Event(s.Events[at])
	v := c.Violations()
	if len(v) != 1 || v[0].Kind != KindForeignProposer || len(v[0].Faults) != 0 {
		t.Fatalf("got %v", v)
	}
	c.Fault(&history.Fault{ID: 1, Asked: 1, Healed: 2})
	c.Fault(&history.Fault{ID: 2, Asked: s.Now - 10, Healed: s.Now + 10})
	c.Fault(&history.Fault{ID: 3, Asked: s.Now - 10})
	c.Fault(&history.Fault{ID: 4, Asked: s.Now + 10})
	if v := c.Violations(); !slices.Equal(v[0].Faults, []int{2, 3}) {
		t.Errorf("faults %v; want 2 and 3", v[0].Faults)
	}
}

// soundCluster draws a history of a correct cluster: leaders change, nodes restart and apply
// entries again, topics are created and deleted.
func soundCluster(t *rapid.T) *judgetest.Story {
	s := judgetest.NewStory()
	applied := []*history.Apply{}
	epochs := map[string]int32{}
	for term := uint64(1); term <= uint64(rapid.IntRange(1, 4).Draw(t, "terms")); term++ {
		leader := rapid.Int32Range(1, 3).Draw(t, "leader")
		s.Leads(leader, term)
		for n := int32(1); n <= 3; n++ {
			if n != leader {
				s.Follows(n, term, leader)
			}
		}
		applied = append(applied, s.Commit(leader, term, judgetest.TopicCommand("create_topic", fmt.Sprint("of-term-", term)), 1, 2, 3))
		for range rapid.IntRange(1, 8).Draw(t, "steps") {
			switch rapid.IntRange(0, 5).Draw(t, "step") {
			case 0, 1:
				s.Check(leader, term, history.RoleLeader)
			case 2, 3:
				p := rapid.SampledFrom([]string{"a-0", "a-1", "b-0"}).Draw(t, "partition")
				applied = append(applied, s.Commit(leader, term, judgetest.Election(p, epochs[p]), 1, 2, 3))
				epochs[p]++
			case 4:
				topic := rapid.SampledFrom([]string{"a", "b"}).Draw(t, "topic")
				applied = append(applied,
					s.Commit(leader, term, judgetest.TopicCommand("delete_topic", topic), 1, 2, 3),
					s.Commit(leader, term, judgetest.TopicCommand("create_topic", topic), 1, 2, 3))
				for p := range epochs {
					if p[:1] == topic {
						delete(epochs, p)
					}
				}
			case 5:
				n := rapid.Int32Range(1, 3).Draw(t, "restarted")
				if n == leader {
					continue
				}
				s.Restart(n)
				for _, a := range applied {
					s.Event(n, a)
				}
			}
		}
		s.Check(leader, term, history.RoleLeader)
	}
	return s
}

func TestSingleLeaderAcceptsEverySoundCluster(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := soundCluster(t)
		for _, c := range []judge.Checker{SingleLeaderProposing.Make(judgetest.Alone(&s.Run)), resources.NoCrash.Make(judgetest.Alone(&s.Run))} {
			if v := judgetest.Feed(c, s); v.Outcome != judge.Holds {
				t.Fatalf("%s: %s: %s", v.Checker, v.Outcome, v.Reason)
			}
		}
	})
}

func TestSingleLeaderRefusesEveryMutation(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := soundCluster(t)
		// The last leader, and the events that may be changed.
		var checks, entries, roles []int
		for i, e := range s.Events {
			switch b := e.Body.(type) {
			case *history.LeaderCheck:
				checks = append(checks, i)
			case *history.Apply:
				entries = append(entries, i)
			case *history.RoleChange:
				if b.Role == history.RoleLeader {
					roles = append(roles, i)
				}
			}
		}
		change := func(i int, body history.Body) {
			e := *s.Events[i]
			e.Body = body
			s.Events[i] = &e
		}
		want := judge.Violated
		switch rapid.SampledFrom([]string{"role", "node", "proposer", "leader", "gap"}).Draw(t, "mutation") {
		case "role":
			i := rapid.SampledFrom(checks).Draw(t, "check")
			b := *s.Events[i].Body.(*history.LeaderCheck)
			b.Role = rapid.SampledFrom([]history.Role{history.RoleFollower, history.RoleCandidate, history.RolePreCandidate}).Draw(t, "role")
			change(i, &b)
		case "node":
			b := *s.Events[rapid.SampledFrom(checks).Draw(t, "check")].Body.(*history.LeaderCheck)
			l := judgetest.Alone(&s.Run)
			for _, i := range roles {
				judgetest.IntakeOf(l).Event(s.Events[i])
			}
			s.Event(l.Leaders().Leader(b.Term)%3+1, &b)
		case "proposer":
			i := rapid.SampledFrom(entries).Draw(t, "entry")
			b := *s.Events[i].Body.(*history.Apply)
			b.Proposer = b.Proposer%3 + 1
			change(i, &b)
		case "leader":
			e := s.Events[rapid.SampledFrom(roles).Draw(t, "role event")]
			b := *e.Body.(*history.RoleChange)
			s.Event(e.Node%3+1, &b)
		case "gap":
			// The last event of a boot may be missing; the first one may not.
			s.Events = slices.Delete(s.Events, 0, 1)
			want = judge.Inconclusive
		}
		v := s.Verdict(SingleLeaderProposing)
		// Without its role event, a term's leader may be unknown, or the node may have reported
		// nothing more.
		if want == judge.Inconclusive {
			if v.Outcome == judge.Violated {
				t.Fatalf("a gap accuses: %s", v.Reason)
			}
			return
		}
		if v.Outcome != want {
			t.Fatalf("got %s: %s", v.Outcome, v.Reason)
		}
	})
}
