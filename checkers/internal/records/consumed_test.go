package records

import (
	"slices"
	"testing"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// readAlong has 30 s of load. Each second a record is written to orders-0, and read.
func readAlong() (s *judgetest.Story, reads []*history.Operation) {
	s = judgetest.NewStory()
	begin := s.Now
	s.Run.Readers = 1
	s.Run.RecordTopics = []history.TopicInfo{{Name: "orders", Partitions: 1, Replicas: []int32{1}}}
	s.Run.Phases = []history.Phase{{Name: "steady", Start: begin, End: begin + 30e9}, {Name: "drain", Start: begin + 30e9}}
	for i := range int64(30) {
		s.Now = begin + i*judgetest.Second
		s.Op(history.Operation{Produce: &history.ProduceOp{Topic: "orders", FirstSeq: uint64(i), Count: 1, Offsets: []int64{i}}})
		reads = append(reads, s.Op(history.Operation{Client: "consume-1", Node: 1, Consume: &history.ConsumeOp{
			Topic: "orders", From: i, To: i + 1, High: i + 1, Spans: []history.Span{{Offset: i, Seq: uint64(i), Count: 1}},
		}}))
	}
	s.Op(history.Operation{Drain: &history.DrainOp{Topic: "orders", Replica: 1, To: 30, LogEnd: 30, High: 30, End: true, Spans: []history.Span{{Count: 30}}}})
	return s, reads
}

func TestWhatConsumersGet(t *testing.T) {
	type reads = []*history.Operation
	outOfRange := judgetest.FailWith("OFFSET_OUT_OF_RANGE (1)")
	stop := func(s *judgetest.Story, at int64) {
		judgetest.DropFetches(func(f *history.ConsumeOp) bool { return f.From >= at })(s)
	}
	fault := func(s *judgetest.Story, kind string, until int64) {
		begin := s.Run.Phases[0].Start
		s.Faults = []*history.Fault{{ID: 1, Kind: kind, Asked: begin + 5*judgetest.Second, Healed: begin + until*judgetest.Second}}
		stop(s, 5)
	}
	logFromOne := func(s *judgetest.Story) {
		s.Ops[len(s.Ops)-1].Drain.Spans = []history.Span{{Offset: 1, Seq: 1, Count: 29}}
	}
	for _, c := range []struct {
		name    string
		change  func(*judgetest.Story, reads)
		outcome judge.Outcome
		reason  string
		kinds   []string
	}{
		{"everything", func(*judgetest.Story, reads) {}, judge.Holds, "all of 30 records", nil},
		{"a record is left out", func(_ *judgetest.Story, r reads) { r[7].Consume.Spans = nil }, judge.Violated, "n1 let consume-1 skip the offsets 7 to 7", []string{judge.KindReadSkipped}},
		{"an offset without a record", func(s *judgetest.Story, r reads) { r[0].Consume.Spans = nil; logFromOne(s) }, judge.Holds, "", nil},
		{"a true log start", func(s *judgetest.Story, r reads) { outOfRange(r[0]); logFromOne(s) }, judge.Holds, "", nil},
		{"a false log start", func(s *judgetest.Story, r reads) { outOfRange(r[0]); outOfRange(r[1]); logFromOne(s) }, judge.Violated, "offsets 0 to 1", []string{judge.KindReadSkipped}},
		{"back to the start after a truncation", func(_ *judgetest.Story, r reads) {
			outOfRange(r[28])
			r[29].Consume = r[0].Consume
		}, judge.Holds, "", nil},
		{"bytes that are no batch", func(_ *judgetest.Story, r reads) { r[29].Outcome, r[29].Error = history.Failed, "magic 7" }, judge.Violated, "magic 7", []string{KindReadCorrupt}},
		{"corruption with unclean elections", func(s *judgetest.Story, r reads) {
			s.Run.Contract.Unclean, r[3].Consume.Bad = true, []history.BadRecord{{Offset: 3, Why: "corrupt"}}
		}, judge.Violated, "offset 3 (corrupt)", []string{KindReadCorrupt}},
		{"no answer at all", func(s *judgetest.Story, _ reads) { stop(s, 0) }, judge.Inconclusive, "consumers read nothing of orders-0", nil},
		{"no consumers", func(s *judgetest.Story, _ reads) { stop(s, 0); s.Run.Readers = 0 }, judge.NotApplicable, "no consumer", nil},
		{"all but the last seconds", func(s *judgetest.Story, _ reads) { stop(s, 25) }, judge.Holds, "", nil},
		{"one of two consumers stops", func(_ *judgetest.Story, r reads) { r[0].Client = "consume-2" }, judge.Inconclusive, "consume-2 read nothing of orders-0 after", nil},
		{"a quota holds it back", func(s *judgetest.Story, r reads) { stop(s, 5); r[4].Throttle = 20 * judgetest.Second }, judge.Holds, "", nil},
		{"a quota of another node", func(s *judgetest.Story, r reads) { stop(s, 5); r[3].Node, r[3].Throttle = 3, 25*judgetest.Second }, judge.Inconclusive, "waited for 25 s", nil},
		{"it stays silent after the quota's wait", func(s *judgetest.Story, r reads) { stop(s, 5); r[4].Throttle = 5 * judgetest.Second }, judge.Inconclusive, "waited for 25 s", nil},
		{"a crashed consumer", func(s *judgetest.Story, _ reads) { fault(s, chaos.ClientCrash, 28) }, judge.Holds, "", nil},
		{"it does not read after its restart", func(s *judgetest.Story, _ reads) { fault(s, chaos.ClientCrash, 10) }, judge.Inconclusive, "waited for 20 s", nil},
		{"a fault that writes survive", func(s *judgetest.Story, _ reads) { fault(s, chaos.Kill, 28) }, judge.Inconclusive, "waited for 25 s", nil},
		{"the last record of an idle partition", func(s *judgetest.Story, _ reads) { s.Ops = slices.Delete(s.Ops, 11, 60) }, judge.Inconclusive, "waited for 24 s", nil},
		{"an idle partition that is read to its end", func(s *judgetest.Story, _ reads) { s.Ops = slices.Delete(s.Ops, 12, 60) }, judge.Holds, "", nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			s, r := readAlong()
			c.change(s, r)
			judgetest.Wants(t, s.Verdict(PhantomRead), c.outcome, c.reason, c.kinds...)
		})
	}
}

func TestConsumersAreNotStuckWhileTheirFetchesAreDropped(t *testing.T) {
	for r, stuck := range map[history.Request]bool{history.RequestFetch: false, history.RequestProduce: true, history.RequestEndTxn: true} {
		s := judgetest.CalmRun()
		var kept []*history.Operation
		for _, op := range s.Ops {
			if op.Consume == nil || op.Invoke < s.Run.Phases[0].Start+20e9 {
				kept = append(kept, op)
			}
		}
		s.Ops = kept
		s.Intercept(r, 20, 60)
		c := PhantomRead.Make(judgetest.Alone(&s.Run)).(*phantomRead)
		judgetest.Feed(c, s)
		if got := c.stuck(); len(got) > 0 != stuck {
			t.Errorf("with a fault of %s: %q", r, got)
		}
	}
}
