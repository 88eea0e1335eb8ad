package checkers

import (
	"testing"
	"time"

	"soak/chaos"
	"soak/history"
)

// intercept adds a fault of requests to all nodes, in seconds of the run.
func (s *story) intercept(r history.Request, from, to int64) *history.Fault {
	begin := s.run.Phases[0].Start
	f := &history.Fault{
		ID: len(s.faults) + 1, Kind: chaos.RequestDrop, Request: r, Target: "all", Nodes: []int32{1, 2, 3},
		Asked: begin + from*1e9, Effective: begin + from*1e9 + 1, HealAsked: begin + to*1e9, Healed: begin + to*1e9,
	}
	s.faults = append(s.faults, f)
	return f
}

// Each trouble is excused by a fault of the requests that it depends on, and by no other.
func TestAFaultOfRequestsExcusesOnlyWhatItExplains(t *testing.T) {
	errorsQuiet := func(s *shared) Checker { return newErrorsQuiet(s) }
	latency := func(s *shared) Checker { return newLatencyQuiet(s) }
	progress := func(s *shared) Checker { return newProgress(s) }
	recovery := func(s *shared) Checker { return newRecovery(s) }
	for _, c := range []struct {
		name     string
		story    func() *story
		trouble  func(*story)
		checker  func(*shared) Checker
		from, to int64
		explains history.Request // "": none does
	}{
		{"plain writes fail", calmRun, func(s *story) {
			for _, op := range s.ops {
				if op.Produce != nil {
					op.Produce.Idempotent = false
				}
			}
			s.refuse(1, 10*time.Second, 30*time.Second)
		}, errorsQuiet, 10, 30, history.RequestProduce},
		{"writes fail long after it", calmRun, func(s *story) { s.refuse(1, 45*time.Second, time.Minute) }, errorsQuiet, 10, 30, ""},
		{"writes are slow", calmRun, func(s *story) { s.delay(2, 10*time.Second, 25*time.Second, 3*time.Second, false) }, latency, 10, 30, history.RequestProduce},
		{"reads are slow", calmRun, func(s *story) { s.delay(2, 10*time.Second, 25*time.Second, 3*time.Second, true) }, latency, 10, 30, history.RequestFetch},
		{"no writes while a node is down", lastingFault, func(s *story) { s.mute(10, 50, "EOF") }, progress, 8, 50, history.RequestProduce},
		{"no writes after a node is back", lastingFault, func(s *story) {
			s.faults[0].HealAsked, s.faults[0].Healed = s.faults[0].Asked+5e9, s.faults[0].Asked+6e9
			s.mute(10, 40, "EOF")
		}, recovery, 8, 40, history.RequestProduce},
		{"no writes after the fault itself", lastingFault, func(s *story) {
			s.faults[0].HealAsked, s.faults[0].Healed = s.faults[0].Asked+5e9, s.faults[0].Asked+6e9
			s.mute(10, 60, "EOF")
		}, recovery, 8, 25, ""},
	} {
		for _, r := range []history.Request{history.RequestProduce, history.RequestFetch, history.RequestEndTxn, history.RequestOffsetCommit} {
			t.Run(c.name+"/"+string(r), func(t *testing.T) {
				s := c.story()
				c.trouble(s)
				s.intercept(r, c.from, c.to)
				if v := feed(c.checker(alone(&s.run)), s); (v.Outcome == Violated) == (r == c.explains) {
					t.Errorf("%s: %s", v.Outcome, v.Reason)
				}
			})
		}
	}
}

func TestAFaultOfRequestsExcusesNoLateFailover(t *testing.T) {
	s := outageStory(chaos.Kill)
	kill := s.faults[0]
	s.takesOver(9)
	s.ends(30)
	s.faults = append(s.faults, &history.Fault{
		ID: 2, Kind: chaos.RequestDrop, Request: history.RequestProduce, Nodes: []int32{1, 2, 3},
		Asked: kill.Asked - 1e9, Effective: kill.Asked - 1e9, HealAsked: s.now, Healed: s.now,
	})
	wants(t, feed(newRecovery(alone(&s.run)), s), Violated, "took over", KindFailoverLate)
}

// A node is not paused by a fault of the requests to it, so its stall is the machine's.
func TestAStallDuringAFaultOfRequestsIsStillAnExcuse(t *testing.T) {
	s := calmRun()
	s.intercept(history.RequestEndTxn, 5, 50)
	s.delay(1, 20*time.Second, 21*time.Second, 2*time.Second, false)
	s.event(1, &history.Stall{Nanos: 3e9}).Time = s.run.Phases[0].Start + 23e9
	if v := feed(newLatencyQuiet(alone(&s.run)), s); v.Outcome == Violated {
		t.Errorf("%s: %s", v.Outcome, v.Reason)
	}
}

func TestConsumersAreNotStuckWhileTheirFetchesAreDropped(t *testing.T) {
	for r, stuck := range map[history.Request]bool{history.RequestFetch: false, history.RequestProduce: true, history.RequestEndTxn: true} {
		s := calmRun()
		var kept []*history.Operation
		for _, op := range s.ops {
			if op.Consume == nil || op.Invoke < s.run.Phases[0].Start+20e9 {
				kept = append(kept, op)
			}
		}
		s.ops = kept
		s.intercept(r, 20, 60)
		c := newPhantomRead(alone(&s.run))
		feed(c, s)
		if got := c.stuck(); len(got) > 0 != stuck {
			t.Errorf("with a fault of %s: %q", r, got)
		}
	}
}

func TestCoverageOfAttachedRunsWithFaultsOfRequests(t *testing.T) {
	for _, c := range []struct {
		name    string
		more    func(*story, *history.Fault)
		outcome Outcome
		reason  string
	}{
		{"it disturbs a run that only watches", func(*story, *history.Fault) {}, Holds, ""},
		{"nothing met it", func(_ *story, f *history.Fault) { f.Effective = 0 }, Inconclusive, "was not confirmed"},
		{"another never began", func(s *story, _ *history.Fault) {
			s.faults = append(s.faults, &history.Fault{ID: 2, Kind: chaos.AnswerDrop, Request: history.RequestEndTxn, Target: "all"})
		}, Inconclusive, "answer-drop of EndTxn to all nodes, was not confirmed"},
		{"it is no broken broker", func(s *story, _ *history.Fault) { s.run.Attached.BrokenBy = "containers of shop" }, Inconclusive, "Soak broke no broker"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := attachedRun()
			s.faults = nil
			c.more(s, s.intercept(history.RequestProduce, 0, 1))
			wants(t, feed(newAttachedCoverage(alone(&s.run)), s), c.outcome, c.reason)
		})
	}
}

func TestAFaultOfRequestsIsNoLongFault(t *testing.T) {
	s := calmRun()
	s.run.Minimums.LongFaults = 1
	s.intercept(history.RequestProduce, 10, 50)
	for _, m := range feed(newCoverage(alone(&s.run)), s).Measures {
		if want, known := map[string]int64{rowFaults: 1, "long faults": 0}[m.Name]; known && m.Seen != want {
			t.Errorf("%s: %d, want %d", m.Name, m.Seen, want)
		}
	}
}

// A proxy that closes idle connections turns each late request into a dropped one.
func TestLateRequestsMustReachABroker(t *testing.T) {
	for answered, want := range []int{1, 0} {
		f := &history.Fault{ID: 1, Kind: chaos.RequestLate, Request: history.RequestEndTxn, Asked: 1, Effective: 2, Evidence: []history.Evidence{
			{Phase: "during", Count: 9}, {Phase: "after", Count: int64(answered)},
		}}
		if missing := unproven([]*history.Fault{f}); len(missing) != want {
			t.Errorf("%d answered: %q", answered, missing)
		}
	}
}
