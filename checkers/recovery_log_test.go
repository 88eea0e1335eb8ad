package checkers

import (
	"fmt"
	"slices"
	"testing"

	"soak/chaos"
	"soak/history"
)

// n1 leads, and is paused at 5 s. The profile allows 10 s beyond the session.
func TestFailoverByTheMetadataLog(t *testing.T) {
	for _, session := range []int64{3, 9, 18} {
		_, at := foreignRun()
		due := 5 + session + 10
		for _, c := range []struct {
			name          string
			moved, healed int64
			before        func(*story)
			judged, late  bool
		}{
			{name: "in time", moved: due, healed: 50, judged: true},
			{name: "late", moved: due + 1, healed: 50, judged: true, late: true},
			{name: "the fault ends with the failover", moved: due - 9, healed: due - 8, judged: true},
			{name: "the fault ends first", moved: due - 1, healed: due - 2},
			{name: "the leader had shrunk the ISR to itself", moved: 51, healed: 50, before: func(s *story) { s.isr(at(6), "orders", "alter_partition", 1, 1) }},
			{name: "nobody is elected", moved: 51, healed: 50, judged: true, late: true, before: func(s *story) { s.isr(at(6), "orders", "alter_partition", -1, 1) }},
			{name: "late, soon after another fault", moved: due + 1, healed: 50, judged: true, late: true, before: func(s *story) { s.pause(3, at(2), at(4)) }},
			{name: "during another fault", moved: due + 1, healed: 50, before: func(s *story) { s.pause(3, at(2), at(40)) }},
			{name: "only the log was read late", moved: due + 1, healed: 50, judged: true, before: func(s *story) {
				s.op(history.Operation{Node: 2, Invoke: at(due - 2), Complete: at(due - 1), Produce: &history.ProduceOp{Topic: "orders"}})
			}},
		} {
			t.Run(fmt.Sprintf("%s, session %d s", c.name, session), func(t *testing.T) {
				s, _ := foreignRun()
				s.run.SessionTimeout, s.run.Server.ReplicaLag = session*second, 30*second
				s.isr(at(1), "orders", "create_topic", 1, 1, 2, 3)
				if c.before != nil {
					c.before(s)
				}
				s.pause(1, at(5), at(c.healed))
				s.isr(at(c.moved), "orders", "alter_partition", 2, 2, 3)
				v := feed(newRecovery(alone(&s.run)), s)
				judged := slices.ContainsFunc(v.Measures, func(m Measure) bool { return m.Name == "slowest failover" })
				if late := (mutation{kind: KindFailoverLate}).noticed(v); judged != c.judged || late != c.late {
					t.Errorf("judged %t, late %t: %s", judged, late, v.Reason)
				}
			})
		}
	}
}

// A fault on n3 ends at 3 s. The session is 18 s, and the lag time 30 s.
func TestBoundsAfterAFaultFollowTheServersTimeouts(t *testing.T) {
	for _, c := range []struct {
		kind           string
		writes, inSync int64
		kinds          []string
	}{
		{chaos.Kill, 36, 34, nil},
		{chaos.Kill, 36, 35, []string{KindISRLate}},
		{chaos.Kill, 38, 34, []string{KindWriteLate}},
		{chaos.Kill, 36, 37, []string{KindISRLate, KindLeftOut}},
		{"partition-one-way", 53, 36, nil},
		{"partition-one-way", 55, 36, []string{KindWriteLate}},
	} {
		s, at := foreignRun()
		s.run.SessionTimeout, s.run.Server.ReplicaLag = 18*second, 30*second
		s.pause(3, at(1), at(3))
		s.faults[0].Kind = c.kind
		s.isr(at(2), "orders", "create_topic", 1, 1, 2)
		s.isr(at(c.inSync), "orders", "alter_partition", 1, 1, 2, 3)
		s.op(history.Operation{Invoke: at(4), Complete: at(c.writes), Produce: &history.ProduceOp{Topic: "orders"}})
		want := Holds
		if c.kinds != nil {
			want = Violated
		}
		wants(t, feed(newRecovery(alone(&s.run)), s), want, "", c.kinds...)
	}
}
