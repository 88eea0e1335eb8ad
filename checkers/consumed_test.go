package checkers

import (
	"slices"
	"testing"

	"soak/chaos"
	"soak/history"
)

// readAlong has 30 s of load. Each second a record is written to orders-0, and read.
func readAlong() (s *story, reads []*history.Operation) {
	s = newStory()
	begin := s.now
	s.run.Readers = 1
	s.run.RecordTopics = []history.TopicInfo{{Name: "orders", Partitions: 1, Replicas: []int32{1}}}
	s.run.Phases = []history.Phase{{Name: "steady", Start: begin, End: begin + 30e9}, {Name: "drain", Start: begin + 30e9}}
	for i := range int64(30) {
		s.now = begin + i*second
		s.op(history.Operation{Produce: &history.ProduceOp{Topic: "orders", FirstSeq: uint64(i), Count: 1, Offsets: []int64{i}}})
		reads = append(reads, s.op(history.Operation{Client: "consume-1", Node: 1, Consume: &history.ConsumeOp{
			Topic: "orders", From: i, To: i + 1, High: i + 1, Spans: []history.Span{{Offset: i, Seq: uint64(i), Count: 1}},
		}}))
	}
	s.op(history.Operation{Drain: &history.DrainOp{Topic: "orders", Replica: 1, To: 30, LogEnd: 30, High: 30, End: true, Spans: []history.Span{{Count: 30}}}})
	return s, reads
}

func TestWhatConsumersGet(t *testing.T) {
	type reads = []*history.Operation
	outOfRange := failWith("OFFSET_OUT_OF_RANGE (1)")
	stop := func(s *story, at int64) { dropFetches(func(f *history.ConsumeOp) bool { return f.From >= at })(s) }
	fault := func(s *story, kind string, until int64) {
		begin := s.run.Phases[0].Start
		s.faults = []*history.Fault{{ID: 1, Kind: kind, Asked: begin + 5*second, Healed: begin + until*second}}
		stop(s, 5)
	}
	logFromOne := func(s *story) { s.ops[len(s.ops)-1].Drain.Spans = []history.Span{{Offset: 1, Seq: 1, Count: 29}} }
	for _, c := range []struct {
		name    string
		change  func(*story, reads)
		outcome Outcome
		reason  string
		kinds   []string
	}{
		{"everything", func(*story, reads) {}, Holds, "all of 30 records", nil},
		{"a record is left out", func(_ *story, r reads) { r[7].Consume.Spans = nil }, Violated, "n1 let consume-1 skip the offsets 7 to 7", []string{KindReadSkipped}},
		{"an offset without a record", func(s *story, r reads) { r[0].Consume.Spans = nil; logFromOne(s) }, Holds, "", nil},
		{"a true log start", func(s *story, r reads) { outOfRange(r[0]); logFromOne(s) }, Holds, "", nil},
		{"a false log start", func(s *story, r reads) { outOfRange(r[0]); outOfRange(r[1]); logFromOne(s) }, Violated, "offsets 0 to 1", []string{KindReadSkipped}},
		{"back to the start after a truncation", func(_ *story, r reads) {
			outOfRange(r[28])
			r[29].Consume = r[0].Consume
		}, Holds, "", nil},
		{"bytes that are no batch", func(_ *story, r reads) { r[29].Outcome, r[29].Error = history.Failed, "magic 7" }, Violated, "magic 7", []string{KindReadCorrupt}},
		{"corruption with unclean elections", func(s *story, r reads) {
			s.run.Contract.Unclean, r[3].Consume.Bad = true, []history.BadRecord{{Offset: 3, Why: "corrupt"}}
		}, Violated, "offset 3 (corrupt)", []string{KindReadCorrupt}},
		{"no answer at all", func(s *story, _ reads) { stop(s, 0) }, Inconclusive, "consumers read nothing of orders-0", nil},
		{"no consumers", func(s *story, _ reads) { stop(s, 0); s.run.Readers = 0 }, NotApplicable, "no consumer", nil},
		{"all but the last seconds", func(s *story, _ reads) { stop(s, 25) }, Holds, "", nil},
		{"one of two consumers stops", func(_ *story, r reads) { r[0].Client = "consume-2" }, Inconclusive, "consume-2 read nothing of orders-0 after", nil},
		{"a quota holds it back", func(s *story, r reads) { stop(s, 5); r[4].Throttle = 20 * second }, Holds, "", nil},
		{"a quota of another node", func(s *story, r reads) { stop(s, 5); r[3].Node, r[3].Throttle = 3, 25*second }, Inconclusive, "waited for 25 s", nil},
		{"it stays silent after the quota's wait", func(s *story, r reads) { stop(s, 5); r[4].Throttle = 5 * second }, Inconclusive, "waited for 25 s", nil},
		{"a crashed consumer", func(s *story, _ reads) { fault(s, chaos.ClientCrash, 28) }, Holds, "", nil},
		{"it does not read after its restart", func(s *story, _ reads) { fault(s, chaos.ClientCrash, 10) }, Inconclusive, "waited for 20 s", nil},
		{"a fault that writes survive", func(s *story, _ reads) { fault(s, chaos.Kill, 28) }, Inconclusive, "waited for 25 s", nil},
		{"the last record of an idle partition", func(s *story, _ reads) { s.ops = slices.Delete(s.ops, 11, 60) }, Inconclusive, "waited for 24 s", nil},
		{"an idle partition that is read to its end", func(s *story, _ reads) { s.ops = slices.Delete(s.ops, 12, 60) }, Holds, "", nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			s, r := readAlong()
			c.change(s, r)
			wants(t, feed(newPhantomRead(alone(&s.run)), s), c.outcome, c.reason, c.kinds...)
		})
	}
}
