package checkers

import (
	"fmt"
	"strings"
	"testing"

	"soak/history"
)

// attachedRun is a run on somebody's cluster of brokers 1001 and 1002: 1,200 records, all read back from both
// replicas, and a restart of broker 1001.
func attachedRun() *story {
	s := newStory()
	s.run.Driver = "attached"
	s.run.Attached = &history.Attached{Software: "Kafka 4.3", Brokers: []history.Broker{{ID: 1001}, {ID: 1002}}}
	s.run.Nodes = 2
	s.run.RecordTopics = []history.TopicInfo{{Name: "orders", Partitions: 1, Replicas: []int32{1001, 1002}, Assigned: [][]int32{{1002, 1001}}}}
	begin := s.now
	s.seen(1001, 4)
	for i := range int64(120) {
		s.sendTimes(1, uint64(i*10), 10, begin+i*100e6, begin+i*100e6+5e6, i*10)
	}
	s.now = begin + 12e9
	s.seen(1002, 5)
	s.op(history.Operation{Node: 1002, Consume: &history.ConsumeOp{Topic: "orders", To: 1000, High: 1000, Spans: []history.Span{{Producer: 1, Incarnation: 1, Count: 1000}}}})
	s.faults = []*history.Fault{{ID: 1, Kind: history.BrokerAway, Observed: true, Nodes: []int32{1001}, Asked: begin + 5e9, Effective: begin + 5e9, HealAsked: begin + 8e9, Healed: begin + 9e9}}
	for _, replica := range []int32{1001, 1002} {
		s.op(history.Operation{Node: replica, Drain: &history.DrainOp{
			Topic: "orders", Replica: replica, To: 1200, LogEnd: 1200, High: 1200, End: true,
			Spans: []history.Span{{Producer: 1, Incarnation: 1, Count: 1200}}, Stretches: []history.Stretch{{To: 1200, Hash: 7}},
		}})
	}
	s.run.Phases = []history.Phase{{Name: "steady", Start: begin, End: begin + 12e9}, {Name: "drain", Start: begin + 12e9, End: s.now}}
	return s
}

// seen adds what the brokers say of the partition.
func (s *story) seen(leader, epoch int32) {
	s.event(0, &history.PartitionSeen{Topic: "orders", Leader: leader, LeaderEpoch: epoch, ISR: []int32{1001, 1002}, Replicas: []int32{1002, 1001}})
}

func TestJudgeAnAttachedCluster(t *testing.T) {
	for _, c := range []struct {
		name    string
		more    func(s *story)
		outcome Outcome
		reason  string
	}{
		{"a restart that loses nothing", func(*story) {}, Holds, fmt.Sprintf("of %d checkers could judge this cluster: Kafka 4.3, 2 brokers", len(ofEveryRun()))},
		{"nobody restarted anything", func(s *story) { s.faults = nil }, Inconclusive, "coverage: nothing was disturbed: restart a broker while Soak watches"},
		{"a fault that never began", func(s *story) { s.faults = []*history.Fault{{ID: 1, Kind: "kill", Nodes: []int32{1001}}} }, Inconclusive, "nothing was disturbed"},
		{"a fault without effect", func(s *story) {
			s.run.Attached.BrokenBy = "containers of shop"
			s.faults = append(s.faults, &history.Fault{ID: 2, Kind: "kill", Nodes: []int32{1001}, Asked: s.run.Phases[0].Start + 10e9})
		}, Inconclusive, "was not confirmed"},
		{"a topic of somebody else that never gets its replica back", func(s *story) {
			s.run.Attached.BrokenBy = "containers of shop"
			f := s.faults[0]
			f.Kind, f.Observed, f.Healed, f.Error = "kill", false, 0, "audit-0 lacks a replica in sync"
			f.Evidence = []history.Evidence{{Phase: "during"}}
		}, Inconclusive, "did not recover from fault 1"},
		{"ended before the records were read", func(s *story) { s.run.Interrupted = "SIGINT" }, Inconclusive, "before all records were read back: SIGINT"},
		{"a replica that was not read", func(s *story) { s.ops = s.ops[:len(s.ops)-1] }, Inconclusive, "orders-0 on n1002 was never read"},
		{"records that are gone", func(s *story) {
			for _, op := range s.ops {
				if d := op.Drain; d != nil {
					d.Spans[0].Count, d.To, d.LogEnd, d.High, d.Stretches[0].To = 1100, 1100, 1100, 1100, 1100
				}
			}
		}, Violated, "None of n1001, n1002 holds them in the end"},
		{"two leaders in one epoch", func(s *story) { s.seen(1001, 5) }, Violated, "epoch-monotonic: leader epoch 5 of orders-0 has two leaders: n1002 and n1001"},
		{"a server without leader epochs", func(s *story) {
			for _, e := range s.events {
				e.Body.(*history.PartitionSeen).LeaderEpoch = 0
			}
		}, Holds, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := attachedRun()
			c.more(s)
			r, _, err := Judge(folder(t, s), &s.run)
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
		more              func(s *story)
		leader, proposals Outcome
	}{
		{"a log that tells nothing", []string{"leader", "started"}, func(*story) {}, NotApplicable, NotApplicable},
		{"only the leader checks", []string{"cannot_propose", "check", "leader"}, func(*story) {}, Holds, Holds},
		{"followers check, and propose", []string{"cannot_propose", "check", "leader"}, func(s *story) {
			s.event(1, &history.LeaderCheck{Term: 3, Role: history.RoleFollower, Checked: "orders-0"})
			s.event(0, &history.LogLine{Of: 1, What: "cannot_propose", Line: "Cannot propose"})
		}, Violated, Violated},
		{"refusals alone are logged", []string{"cannot_propose"}, func(*story) {}, NotApplicable, Holds},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newStory()
			s.run.Server = &history.Server{Profile: "mine", Logged: c.logged}
			for n := range int32(3) {
				s.event(n+1, &history.Started{})
			}
			s.leads(2, 3)
			s.check(2, 3, history.RoleLeader)
			c.more(s)
			f := NewFeeder(&s.run)
			for _, e := range s.events {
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
		{"it took effect", "", history.Fault{Kind: "upgrade", Asked: 5, Effective: 6}, Holds},
		{"it had none", "was not confirmed", history.Fault{Kind: "kill", Asked: 5}, Inconclusive},
		{"it never began", "", history.Fault{Kind: "kill"}, Holds},
		{"an upgrade that never began", "was not confirmed", history.Fault{Kind: "upgrade"}, Inconclusive},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := attachedRun()
			s.run.Attached, s.run.Server = nil, &history.Server{Profile: "kafka"}
			c.fault.ID, c.fault.Nodes = 2, []int32{1}
			s.faults = append(s.faults, &c.fault)
			f := NewFeeder(&s.run)
			for _, fault := range s.faults {
				f.Fault(fault)
			}
			for _, op := range s.ops {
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
