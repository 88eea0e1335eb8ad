package checkers

import (
	"fmt"
	"strings"
	"testing"

	"soak/checkers/internal/judgetest"
	"soak/history"
)

func TestJudgeAnAttachedCluster(t *testing.T) {
	for _, c := range []struct {
		name    string
		more    func(s *judgetest.Story)
		outcome Outcome
		reason  string
	}{
		{"a restart that loses nothing", func(*judgetest.Story) {}, Holds, fmt.Sprintf("of %d checkers could judge this cluster: Kafka 4.3, 2 brokers", len(ofEveryRun()))},
		{"nobody restarted anything", func(s *judgetest.Story) { s.Faults = nil }, Inconclusive, "coverage: nothing was disturbed: restart a broker while Soak watches"},
		{"a fault that never began", func(s *judgetest.Story) { s.Faults = []*history.Fault{{ID: 1, Kind: "kill", Nodes: []int32{1001}}} }, Inconclusive, "nothing was disturbed"},
		{"a fault without effect", func(s *judgetest.Story) {
			s.Run.Attached.BrokenBy = "containers of shop"
			s.Faults = append(s.Faults, &history.Fault{ID: 2, Kind: "kill", Nodes: []int32{1001}, Asked: s.Run.Phases[0].Start + 10e9})
		}, Inconclusive, "was not confirmed"},
		{"a topic of somebody else that never gets its replica back", func(s *judgetest.Story) {
			s.Run.Attached.BrokenBy = "containers of shop"
			f := s.Faults[0]
			f.Kind, f.Observed, f.Healed, f.Error = "kill", false, 0, "audit-0 lacks a replica in sync"
			f.Evidence = []history.Evidence{{Phase: "during"}}
		}, Inconclusive, "not seen to recover from fault 1"},
		{"a killed broker whose start was never seen", func(s *judgetest.Story) {
			f := s.Faults[0]
			s.Run.Attached.BrokenBy, f.Kind, f.Observed, f.Healed = "containers of shop", "kill", false, 0
		}, Inconclusive, "not seen to recover from fault 1"},
		{"ended before the records were read", func(s *judgetest.Story) { s.Run.Interrupted = "SIGINT" }, Inconclusive, "before all records were read back: SIGINT"},
		{"a replica that was not read", func(s *judgetest.Story) { s.Ops = s.Ops[:len(s.Ops)-1] }, Inconclusive, "orders-0 on n1002 was never read"},
		{"records that are gone", func(s *judgetest.Story) {
			for _, op := range s.Ops {
				if d := op.Drain; d != nil {
					d.Spans[0].Count, d.To, d.LogEnd, d.High, d.Stretches[0].To = 1100, 1100, 1100, 1100, 1100
				}
			}
		}, Violated, "None of n1001, n1002 holds them in the end"},
		{"two leaders in one epoch", func(s *judgetest.Story) { s.Seen(1001, 5) }, Violated, "epoch-monotonic: leader epoch 5 of orders-0 has two leaders: n1002 and n1001"},
		{"a server without leader epochs", func(s *judgetest.Story) {
			for _, e := range s.Events {
				e.Body.(*history.PartitionSeen).LeaderEpoch = 0
			}
		}, Holds, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.AttachedRun()
			c.more(s)
			r, _, err := Judge(folder(t, s), &s.Run)
			if err != nil {
				t.Fatal(err)
			}
			if r.Outcome != c.outcome || !strings.Contains(r.Sentence, c.reason) {
				t.Errorf("%s: %s", r.Outcome, r.Sentence)
			}
			for _, v := range r.Verdicts {
				if v.Outcome == NotApplicable && v.Reason == "" {
					t.Errorf("%s does not say why it cannot judge", v.Checker)
				}
			}
		})
	}
}

// What a server's log tells of is judged as the reference broker's own events are.
func TestJudgeAServerByItsLog(t *testing.T) {
	for _, c := range []struct {
		name              string
		logged            []string
		more              func(s *judgetest.Story)
		leader, proposals Outcome
	}{
		{"a log that tells nothing", []string{"leader", "started"}, func(*judgetest.Story) {}, NotApplicable, NotApplicable},
		{"only the leader checks", []string{"cannot_propose", "check", "leader"}, func(*judgetest.Story) {}, Holds, Holds},
		{"followers check, and propose", []string{"cannot_propose", "check", "leader"}, func(s *judgetest.Story) {
			s.Event(1, &history.LeaderCheck{Term: 3, Role: history.RoleFollower, Checked: "orders-0"})
			s.Event(0, &history.LogLine{Of: 1, What: "cannot_propose", Line: "Cannot propose"})
		}, Violated, Violated},
		{"refusals alone are logged", []string{"cannot_propose"}, func(*judgetest.Story) {}, NotApplicable, Holds},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.NewStory()
			s.Run.Server = &history.Server{Profile: "mine", Logged: c.logged}
			for n := range int32(3) {
				s.Event(n+1, &history.Started{})
			}
			s.Leads(2, 3)
			s.Check(2, 3, history.RoleLeader)
			c.more(s)
			f := NewFeeder(&s.Run)
			for _, e := range s.Events {
				f.Event(e)
			}
			for _, v := range f.Report().Verdicts {
				if v.Checker == SingleLeaderProposing && v.Outcome != c.leader || v.Checker == ZeroProposalErrors && v.Outcome != c.proposals {
					t.Errorf("%s: %s: %s", v.Checker, v.Outcome, v.Reason)
				}
			}
		})
	}
}

// What a run did to its own cluster must have had an effect. On a slow machine a fault may not have begun,
// but half an upgrade is none.
func TestAServersRunWithoutTheEffectOfItsFaults(t *testing.T) {
	for _, c := range []struct {
		name, reason string
		fault        history.Fault
		outcome      Outcome
	}{
		{"it took effect", "", history.Fault{Kind: "upgrade", Asked: 5, Effective: 6, HealAsked: 7, Healed: 8}, Holds},
		{"it never ended", "not seen to recover from fault 2", history.Fault{Kind: "kill", Asked: 5, Effective: 6}, Inconclusive},
		{"it had none", "was not confirmed", history.Fault{Kind: "kill", Asked: 5}, Inconclusive},
		{"it never began", "", history.Fault{Kind: "kill"}, Holds},
		{"an upgrade that never began", "was not confirmed", history.Fault{Kind: "upgrade"}, Inconclusive},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.AttachedRun()
			s.Run.Attached, s.Run.Server = nil, &history.Server{Profile: "kafka"}
			c.fault.ID, c.fault.Nodes = 2, []int32{1}
			s.Faults = append(s.Faults, &c.fault)
			f := NewFeeder(&s.Run)
			for _, fault := range s.Faults {
				f.Fault(fault)
			}
			for _, op := range s.Ops {
				f.Operation(op)
			}
			for _, v := range f.Report().Verdicts {
				if v.Checker == Coverage && (v.Outcome != c.outcome || !strings.Contains(v.Reason, c.reason)) {
					t.Errorf("%s: %s", v.Outcome, v.Reason)
				}
			}
		})
	}
}
