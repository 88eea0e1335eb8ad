package groupstats

import (
	"testing"

	"pgregory.net/rapid"

	"soak/history"
)

type ops = []*history.Operation

func in(partition int32) history.TopicPartition {
	return history.TopicPartition{Topic: "in", Partition: partition}
}

func op(at int64, p history.Payload) *history.Operation {
	return &history.Operation{Invoke: at, Complete: at, Outcome: history.OK, Library: history.KafkaGo, Tagged: history.Tag(p)}
}

func with(outcome history.Outcome, o *history.Operation) *history.Operation {
	o.Outcome = outcome
	return o
}

func start(at int64) *history.Operation {
	return op(at, &history.MemberOp{Group: "g", Change: history.MemberStarted, Protocol: history.ProtocolEager, Topics: []string{"in"}})
}

func assign(at int64, generation int32) *history.Operation {
	return op(at, &history.AssignmentOp{Membership: history.Membership{Group: "g", Generation: generation}})
}

// write acknowledges the record before an end.
func write(at int64, partition int32, end int64) *history.Operation {
	return &history.Operation{Invoke: at, Complete: at, Outcome: history.OK,
		Produce: &history.ProduceOp{Topic: "in", Partition: partition, Count: 1, Offsets: []int64{end - 1}}}
}

func deliver(at int64, partition int32, from, to int64) *history.Operation {
	return op(at, &history.DeliveryOp{Group: "g", TopicPartition: in(partition), From: from, To: to})
}

func position(offset int64) history.PartitionOffset {
	return history.PartitionOffset{TopicPartition: in(0), Offset: offset}
}

func commit(at int64, request history.Request, offset int64, outcome history.Outcome) *history.Operation {
	return with(outcome, op(at, &history.OffsetCommitOp{Attempt: history.Attempt{Request: request}, Membership: history.Membership{Group: "g"},
		Offsets: []history.GroupOffset{{PartitionOffset: position(offset), Outcome: outcome}}}))
}

func transaction(at int64, result history.TxnResult, offset int64) *history.Operation {
	return op(at, &history.TransactionOp{Result: result, Group: "g", Offsets: []history.PartitionOffset{position(offset)}})
}

func figures(t *testing.T, s *Stats, list ops) Group {
	t.Helper()
	for _, o := range list {
		s.Take(o)
	}
	groups := s.Groups()
	if len(groups) != 1 {
		t.Fatalf("groups: %+v, want one", groups)
	}
	return groups[0]
}

func TestLongestStall(t *testing.T) {
	for name, c := range map[string]struct {
		ops  ops
		want Stall
	}{
		"from the acknowledgement, not from the last delivery": {
			ops{start(1), assign(2, 1), write(3, 0, 1), deliver(4, 0, 0, 1), write(100, 0, 2), write(105, 0, 3), deliver(110, 0, 1, 3)}, Stall{in(0), 100, 110}},
		"a delivery that leaves records waiting begins another": {
			ops{start(1), assign(2, 1), write(3, 0, 9), deliver(5, 0, 0, 4), deliver(25, 0, 4, 9)}, Stall{in(0), 5, 25}},
		"delivered before the producer got its answer": {
			ops{start(1), assign(2, 1), deliver(3, 0, 0, 5), write(4, 0, 5), commit(90, history.RequestOffsetCommit, 5, history.OK)}, Stall{}},
		"other partitions do not end it": {
			ops{start(1), assign(2, 1), write(3, 1, 1), write(10, 0, 1), deliver(11, 0, 0, 1), deliver(30, 1, 0, 1)}, Stall{in(1), 3, 30}},
		"old records do not end it": {
			ops{start(1), assign(2, 1), deliver(3, 0, 0, 5), write(10, 0, 6), deliver(20, 0, 2, 5), deliver(30, 0, 5, 6)}, Stall{in(0), 10, 30}},
		"a write of unknown outcome is not waiting": {
			ops{start(1), assign(2, 1), with(history.Unknown, write(3, 0, 1)), write(50, 0, 2), deliver(51, 0, 0, 2)}, Stall{in(0), 50, 51}},
		"the start is none": {
			ops{write(1, 0, 1), start(5), assign(40, 1), deliver(42, 0, 0, 1)}, Stall{in(0), 40, 42}},
		"never assigned": {
			ops{write(1, 0, 1), start(5), with(history.Unknown, assign(40, 1)), write(70, 0, 2)}, Stall{in(0), 5, 70}},
		"it never ends": {
			ops{start(1), assign(2, 1), write(3, 1, 1), write(3, 0, 1), with(history.Failed, op(80, &history.GroupEndOp{Group: "g"}))}, Stall{in(0), 3, 80}},
	} {
		if got := figures(t, new(Stats), c.ops).Stall; got != c.want {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}

func TestLag(t *testing.T) {
	const plain, pending = history.RequestOffsetCommit, history.RequestTxnOffsetCommit
	fetch := func(final bool) *history.Operation {
		return op(5, &history.OffsetFetchOp{Group: "g", Final: final, Offsets: []history.GroupOffset{{PartitionOffset: position(10), Outcome: history.OK}}})
	}
	for name, c := range map[string]struct {
		ops  ops
		want int64
	}{
		"a commit":                 {ops{commit(5, plain, 7, history.OK)}, 3 + 4},
		"a lower commit":           {ops{commit(5, plain, 7, history.OK), commit(6, plain, 2, history.OK)}, 8 + 4},
		"beyond the end":           {ops{commit(5, plain, 99, history.OK)}, 4},
		"refused and unknown":      {ops{commit(5, plain, 7, history.Failed), commit(5, plain, 7, history.Unknown)}, 14},
		"in an open transaction":   {ops{commit(5, pending, 7, history.OK)}, 14},
		"in an aborted one":        {ops{commit(5, pending, 7, history.OK), transaction(6, history.TxnAborted, 7)}, 14},
		"in a committed one":       {ops{commit(5, pending, 7, history.OK), transaction(6, history.TxnCommitted, 7)}, 3 + 4},
		"a fetch that may be old":  {ops{fetch(false)}, 14},
		"the final fetch":          {ops{fetch(true)}, 4},
		"acknowledged out of turn": {ops{write(5, 0, 3)}, 14},
	} {
		var last int64
		s := &Stats{OnLag: func(_ string, _, records int64) { last = records }}
		g := figures(t, s, append(ops{write(1, 0, 10), start(2), write(3, 1, 4)}, c.ops...))
		if last != c.want || g.HighestLag != 14 {
			t.Errorf("%s: the lag is %d, and was %d at most; want %d and 14", name, last, g.HighestLag, c.want)
		}
	}
}

func TestARebalanceIsANewGeneration(t *testing.T) {
	g := figures(t, new(Stats), ops{start(1), assign(2, 3), assign(3, 3), assign(4, 5), assign(5, 4), assign(6, 5), with(history.Failed, assign(7, 6)), assign(8, 7)})
	if g.Rebalances != 2 || g.Fed || g.LongestStall() != "unknown" || g.Client() != "kafka-go, eager" {
		t.Errorf("%+v", g)
	}
}

// The workload offsets uses thousands of them.
func TestGroupsWithoutMembersAreLeftOut(t *testing.T) {
	var s Stats
	s.Take(commit(1, history.RequestOffsetCommit, 1, history.OK))
	if groups := s.Groups(); len(groups) != 0 {
		t.Errorf("%+v", groups)
	}
}

func TestProcessedTwiceAgreesWithCountingEachRecord(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		var s Stats
		s.Take(start(1))
		seen, want := map[[2]int64]bool{}, int64(0)
		for range rapid.IntRange(1, 30).Draw(r, "deliveries") {
			p, from := rapid.Int64Range(0, 1).Draw(r, "partition"), rapid.Int64Range(0, 60).Draw(r, "from")
			to := from + rapid.Int64Range(1, 12).Draw(r, "count")
			s.Take(deliver(2, int32(p), from, to))
			for offset := from; offset < to; offset++ {
				if seen[[2]int64{p, offset}] {
					want++
				}
				seen[[2]int64{p, offset}] = true
			}
		}
		if got := s.Groups()[0].Twice; got != want {
			r.Fatalf("%d, want %d", got, want)
		}
	})
}

func TestGapsTakeBoundedMemory(t *testing.T) {
	var set offsets
	for i := range int64(10 * maxSpans) {
		set.add(3*i, 3*i+2)
	}
	if end := set.end(); len(set) != maxSpans || set.add(end-5, end) != 4 {
		t.Errorf("%d ranges, the last %v", len(set), set[len(set)-1])
	}
}
