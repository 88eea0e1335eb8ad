package index

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"soak/history"
)

func drawOperation(t *rapid.T, name string) *history.Operation {
	id := rapid.SampledFrom([]string{"p1.7", "p1.0", "p1.07", "consume-99", "", "a", "3", "x99999999999999999999"})
	op := &history.Operation{
		ID: id.Draw(t, "id"), Client: rapid.SampledFrom([]string{"", "produce-1", "c"}).Draw(t, "client"), Node: rapid.Int32Range(0, 5).Draw(t, "node"),
		Invoke: rapid.Int64().Draw(t, "invoke"), Complete: rapid.Int64().Draw(t, "complete"), Error: rapid.SampledFrom([]string{"", "no answer", "a\"b\n"}).Draw(t, "error"),
		Outcome: rapid.SampledFrom([]history.Outcome{history.OK, history.Failed, history.Unknown, "", "odd"}).Draw(t, "outcome"),
	}
	spans := func() (out []history.Span) {
		for range rapid.IntRange(0, 3).Draw(t, "spans") {
			out = append(out, history.Span{Offset: rapid.Int64().Draw(t, "offset"), Producer: rapid.Uint32().Draw(t, "producer"), Incarnation: rapid.Uint32().Draw(t, "incarnation"),
				Seq: rapid.Uint64().Draw(t, "seq"), Count: rapid.Int32().Draw(t, "count")})
		}
		return out
	}
	if rapid.Bool().Draw(t, name) {
		c := &history.ConsumeOp{Topic: "orders", Partition: 3, LeaderEpoch: rapid.Int32().Draw(t, "epoch"), From: rapid.Int64().Draw(t, "from"), To: rapid.Int64().Draw(t, "to"), High: rapid.Int64().Draw(t, "high"), Spans: spans()}
		if rapid.IntRange(0, 9).Draw(t, "bad") == 0 {
			c.Bad = []history.BadRecord{{Offset: 3, Why: "corrupt"}}
		}
		op.Consume = c
		return op
	}
	p := &history.ProduceOp{Topic: "orders", Partition: 3, Producer: rapid.Uint32().Draw(t, "producer"), Incarnation: rapid.Uint32().Draw(t, "incarnation"), FirstSeq: rapid.Uint64().Draw(t, "seq"),
		Count: rapid.Int32().Draw(t, "count"), Acked: rapid.Int64().Draw(t, "acked"), Acks: rapid.Int16().Draw(t, "acks"), Idempotent: rapid.Bool().Draw(t, "idempotent"), Disordered: rapid.Bool().Draw(t, "disordered")}
	first := rapid.Int64Range(-1, 1<<40).Draw(t, "first")
	for i := range rapid.Int64Range(0, 4).Draw(t, "offsets") {
		p.Offsets = append(p.Offsets, first+i)
	}
	if len(p.Offsets) > 1 && rapid.Bool().Draw(t, "apart") {
		p.Offsets[1] = rapid.Int64().Draw(t, "second")
	}
	op.Produce = p
	return op
}

// Operations come back unchanged, in their order, and one by one with their IDs.
func TestATapeGivesBackWhatItTook(t *testing.T) {
	dir := t.TempDir()
	rapid.Check(t, func(t *rapid.T) {
		s := newSpill(&Storage{Dirs: []string{dir}, Limit: 200, Block: 100})
		defer s.close()
		tape := &OperationLog{spill: s, code: partitionCodec{"orders", 3}.sentOrRead}
		var want []string
		for range rapid.IntRange(1, 30).Draw(t, "operations") {
			op := drawOperation(t, "fetch")
			want = append(want, OperationLine(op))
			tape.add(op)
		}
		seen := 0
		for i, op := range tape.All() {
			x := *op
			if x.ID == "" {
				x.ID = tape.At(i).ID
			}
			if got := OperationLine(&x); i != seen || got != want[i] {
				t.Fatalf("operation %d is %s, want %s", i, got, want[i])
			}
			seen++
		}
		if seen != len(want) || tape.Len() != seen {
			t.Fatalf("%d operations of %d", seen, len(want))
		}
		i := rapid.IntRange(0, seen-1).Draw(t, "at")
		if got := OperationLine(tape.At(i)); got != want[i] {
			t.Fatalf("operation %d alone is %s, want %s", i, got, want[i])
		}
		// No operation with an offset in a range is skipped.
		from := rapid.Int64Range(0, 1<<40).Draw(t, "from")
		w := Offsets{from, from + 1 + rapid.Int64Range(0, 1<<39).Draw(t, "long")}
		touched := map[int]bool{}
		for i := range tape.In(w) {
			touched[i] = true
		}
		for i, op := range tape.All() {
			if op.Produce != nil && slices.ContainsFunc(op.Produce.Offsets, w.Holds) && !touched[i] {
				t.Fatalf("operation %d has an offset in %v", i, w)
			}
		}
	})
}

func TestAnEventTapeGivesBackWhatItTook(t *testing.T) {
	dir := t.TempDir()
	rapid.Check(t, func(t *rapid.T) {
		s := newSpill(&Storage{Dirs: []string{dir}, Limit: 200, Block: 100})
		defer s.close()
		lines := newEvents(s)
		var want []string
		for range rapid.IntRange(1, 30).Draw(t, "events") {
			e := &history.Event{Node: 2, Boot: 1 << 40, Seq: rapid.Uint64Range(1, 100).Draw(t, "seq"), Time: rapid.Int64().Draw(t, "time")}
			if rapid.Bool().Draw(t, "view") {
				e.Body = &history.Partition{Topic: rapid.SampledFrom([]string{"a", "b"}).Draw(t, "topic"), Partition: rapid.Int32().Draw(t, "partition"), Role: "leader", Leader: rapid.Int32().Draw(t, "leader"),
					LeaderEpoch: rapid.Int32().Draw(t, "epoch"), PartitionEpoch: rapid.Int32().Draw(t, "pepoch"), ISR: rapid.SliceOfN(rapid.Int32(), 0, 3).Draw(t, "isr"),
					HighWatermark: rapid.Int64().Draw(t, "high"), LogEnd: rapid.Int64().Draw(t, "end"), LogStart: rapid.Int64().Draw(t, "start"), Cause: rapid.SampledFrom([]string{"", "periodic"}).Draw(t, "cause")}
			} else {
				e.Body = &history.Apply{Index: rapid.Uint64().Draw(t, "index"), Command: "create_topic", Key: "a", Outcome: history.Refused, Changes: []history.PartitionChange{{Topic: "a", ISR: []int32{1}}}}
			}
			want = append(want, string(history.AppendEvent(nil, e)))
			lines.add(e)
		}
		tape := lines.of[Boot{2, 1 << 40}]
		var got []string
		for _, e := range tape.All() {
			got = append(got, string(history.AppendEvent(nil, e)))
		}
		if d := cmp.Diff(want, got); d != "" {
			t.Fatal(d)
		}
		i := rapid.IntRange(0, len(want)-1).Draw(t, "at")
		if got := string(history.AppendEvent(nil, tape.At(i))); got != want[i] {
			t.Fatalf("event %d is %s, want %s", i, got, want[i])
		}
		var seqs []uint64
		lines.Walk(Boot{2, 1 << 40}, func(e *history.Event, _ uint64, _ bool) { seqs = append(seqs, e.Seq) })
		if len(seqs) != len(want) || !slices.IsSorted(seqs) {
			t.Fatalf("walked in the order %v", seqs)
		}
	})
}

func TestAnEntryKeepsItsNodeAndBoot(t *testing.T) {
	s := newSpill(&Storage{Dirs: []string{t.TempDir()}, Limit: 200, Block: 100})
	defer s.close()
	tape := Tape[history.Event]{spill: s, code: Boot{}.event}
	want := &history.Event{Node: 2, Boot: 3, Seq: 4, Time: 5, Body: &history.Apply{Index: 6}}
	tape.add(want)
	if d := cmp.Diff(want, tape.At(0)); d != "" {
		t.Error(d)
	}
}
