package checkers

import (
	"slices"
	"strings"
	"testing"

	"soak/history"
)

// waits adds a plain write that n1 got at one time, and that ended at another.
func (s *story) waits(partition int32, sent, ended float64) *history.Operation {
	s.at(sent)
	q := &history.ProduceOp{Topic: "orders", Partition: partition, Count: 1, Acks: -1, Sent: s.now}
	s.at(ended)
	return s.op(history.Operation{Node: 1, Invoke: q.Sent, Complete: s.now, Outcome: history.Unknown, Produce: q})
}

func (s *story) commits(seconds float64, ch history.PartitionChange) {
	s.at(seconds)
	s.enter(1, 1, changes("change_isr", ch), 1, 2)
}

func (s *story) alsoBreaks(kind string, node int32, from, to float64) {
	at := func(seconds float64) int64 { return s.faults[0].Effective + int64(seconds*float64(second)) }
	s.faults = append(s.faults, &history.Fault{
		ID: 2, Kind: kind, Nodes: []int32{node}, Asked: at(from), Effective: at(from), HealAsked: at(to), Healed: at(to),
	})
}

// The follower n3 is dead for four seconds. Each excuse stands next to the violation that is left.
func TestAWaitingWriteIsAnsweredOnceTheISRHasShrunk(t *testing.T) {
	shrunk := change(1, 0, 1, 1, 2)
	forgotten := func(s *story) { s.commits(1, shrunk); s.waits(0, 0.1, 3.1) }
	with := func(more func(s *story)) func(s *story) { return func(s *story) { forgotten(s); more(s) } }
	// behind lets the write wait behind one to orders-1, whose ISR shrinks at a time of its own.
	behind := func(shrinks float64) func(s *story) {
		return func(s *story) {
			s.run.RecordTopics[0].Partitions = 2
			other := change(1, 0, 0, 1, 2, 3)
			other.Partition = 1
			s.commits(-0.5, other)
			forgotten(s)
			other.PartitionEpoch, other.ISR = 1, []int32{1, 2}
			s.commits(shrinks, other)
			s.waits(1, 0.05, 3.1)
		}
	}
	const late = "orders-0: the ISR shrank to n1, n2"
	for name, c := range map[string]struct {
		tell func(s *story)
		want string
	}{
		"forgotten":                    {forgotten, late},
		"answered at once":             {func(s *story) { s.commits(1, shrunk); s.waits(0, 0.1, 1.01) }, ""},
		"answered within the bound":    {func(s *story) { s.commits(1, shrunk); s.waits(0, 0.1, 2.49) }, ""},
		"answered just after it":       {func(s *story) { s.commits(1, shrunk); s.waits(0, 0.1, 2.51) }, late},
		"the ISR shrinks late":         {func(s *story) { s.commits(2, shrunk); s.waits(0, 0.1, 3.1) }, ""},
		"the ISR never shrinks":        {func(s *story) { s.waits(0, 0.1, 3.1) }, ""},
		"the wrong member leaves":      {func(s *story) { s.commits(1, change(1, 0, 1, 1, 3)); s.waits(0, 0.1, 3.1) }, ""},
		"a deposed leader forgets":     {func(s *story) { s.commits(1, change(2, 1, 1, 1, 2)); s.waits(0, 0.1, 3.1) }, "n1 ceased to be the leader"},
		"its sending was not recorded": {with(func(s *story) { s.ops[0].Produce.Sent = 0 }), ""},
		"a quota":                      {with(func(s *story) { s.ops[0].Throttle = second }), ""},
		"the other follower is slow":   {with(func(s *story) { s.alsoBreaks("slow-disk", 2, 2, 4) }), ""},
		"it is slow later":             {with(func(s *story) { s.alsoBreaks("slow-disk", 2, 2.6, 4) }), late},
		"the leader has just returned": {with(func(s *story) { s.alsoBreaks("pause", 1, -9, -1) }), ""},
		"it returned long ago":         {with(func(s *story) { s.alsoBreaks("pause", 1, -9, -4) }), late},
		"behind a write that waits":    {behind(2), ""},
		"behind one that is free too":  {behind(1.2), late},
	} {
		t.Run(name, func(t *testing.T) {
			s := outageStory("kill")
			s.faults[0].Nodes = []int32{3}
			c.tell(s)
			s.ends(5)
			found := slices.DeleteFunc(feed(newRecovery(alone(&s.run)), s).Violations, func(v Violation) bool {
				return v.Kind != KindAnswerLate || v.Facts.Subject() != "orders-0"
			})
			if c.want == "" && len(found) > 0 || c.want != "" && (len(found) != 1 || !strings.Contains(found[0].Sentence, c.want)) {
				t.Errorf("found %+v, want %q", found, c.want)
			}
		})
	}
}

func TestALateAnswerOnAMachineThatStallsProvesNothing(t *testing.T) {
	s := outageStory("kill")
	s.faults[0].Nodes = []int32{3}
	s.commits(1, change(1, 0, 1, 1, 2))
	s.at(2)
	s.event(0, &history.Stall{Nanos: second / 2})
	s.waits(0, 0.1, 3.1)
	s.ends(5)
	wants(t, feed(newRecovery(alone(&s.run)), s), Inconclusive, "the machine stalled")
}

func TestInVirtualTimeAnAnswerIsDueAsFastAsBeforeTheFault(t *testing.T) {
	for name, c := range map[string]struct {
		driver                 string
		usual, reported, ended float64
		late                   bool
	}{
		"left for the next fetch":       {"sim", 0.01, 1, 1.3, true},
		"answered at once":              {"sim", 0.01, 1, 1.01, false},
		"the leader applies it late":    {"sim", 0.01, 1.25, 1.3, false},
		"a slow machine":                {"sim", 0.1, 1, 1.3, false},
		"a slow machine, and late":      {"sim", 0.1, 1, 1.6, true},
		"a real machine may be so late": {"process", 0.01, 1, 1.3, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := outageStory("kill")
			s.run.Driver, s.faults[0].Nodes = c.driver, []int32{3}
			s.writes(history.OK, -0.9, -0.5, c.usual)
			s.commits(1, change(1, 0, 1, 1, 2))
			s.at(c.reported)
			s.view(1, "leader", 1, 0, 1, 0, 0).ISR = []int32{1, 2}
			s.waits(0, 0.1, c.ended)
			s.ends(5)
			if v := feed(newRecovery(alone(&s.run)), s); (v.Outcome == Violated) != c.late {
				t.Errorf("%v: %s", v.Outcome, v.Reason)
			}
		})
	}
}
