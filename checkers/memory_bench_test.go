package checkers

import (
	"fmt"
	"runtime"
	"testing"

	"soak/checkers/internal/index"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// longRun feeds the records of a long run to a checker, each newly allocated, as the reader does.
// It has batches of five records of idempotent producers, a fetch for every ten batches, and once a
// second the states of three replicas of each of 24 partitions, at 5,000 records/s. It returns the
// number of records.
func longRun(c Checker, batches int) (records int64) {
	const partitions, size, batchesPerSecond = 24, 5, 1000
	next := make([]int64, partitions)
	seqs := map[judge.Boot]uint64{}
	tell := func(node int32, at int64, b history.Body) {
		life := judge.Boot{Node: node, Number: 1}
		seqs[life]++
		c.Event(&history.Event{Node: node, Boot: 1, Seq: seqs[life], Time: at, Body: b})
	}
	for i := range batches {
		p, at := int32(i%partitions), int64(i+1)*1_000_000
		first := next[p]
		next[p] += size
		op := &history.Operation{
			ID: fmt.Sprintf("produce-%d-%d", p%8, i), Client: fmt.Sprintf("produce-%d", p%8), Invoke: at, Complete: at + 5_000_000, Outcome: history.OK,
			Produce: &history.ProduceOp{Topic: fmt.Sprintf("orders%d", p/12), Partition: p % 12, Producer: uint32(p % 8), Incarnation: 1, FirstSeq: uint64(first), Count: size, Acked: first - 1, Acks: -1, Idempotent: true},
		}
		for k := range int64(size) {
			op.Produce.Offsets = append(op.Produce.Offsets, first+k)
		}
		c.Operation(op)
		records += size
		if i%10 == 0 {
			c.Operation(&history.Operation{
				ID: fmt.Sprintf("consume-%d", i), Client: "consume-1", Node: 1, Invoke: at, Complete: at + 1_000_000, Outcome: history.OK,
				Consume: &history.ConsumeOp{Topic: fmt.Sprintf("orders%d", p/12), Partition: p % 12, LeaderEpoch: 0, From: first, To: first + size, High: first + size,
					Spans: []history.Span{{Offset: first, Producer: uint32(p % 8), Incarnation: 1, Seq: uint64(first), Count: size}}},
			})
		}
		if i%batchesPerSecond == 0 {
			for n := int32(1); n <= 3; n++ {
				for q := range int32(partitions) {
					role := "follower"
					if q%3+1 == n {
						role = "leader"
					}
					tell(n, at, &history.Partition{Topic: fmt.Sprintf("orders%d", q/12), Partition: q % 12, Role: role, Leader: q%3 + 1, ISR: []int32{1, 2, 3}, HighWatermark: next[q], LogEnd: next[q], Cause: "periodic"})
				}
			}
			if m, ok := c.(Metered); ok {
				x := &history.Metric{Time: at, Interval: 1e9, Acked: 5000}
				for n := int32(1); n <= 3; n++ {
					w := int64(3)
					x.Nodes = append(x.Nodes, history.NodeMetric{Node: n, Up: true, Boot: 1, Waiting: &w, Disk: records * 330, HeapLive: 20 << 20, Goroutines: 40, Descriptors: 60})
				}
				m.Metric(x)
			}
		}
	}
	return records
}

// BenchmarkMemory measures what each checker alone keeps in memory of a run that is judged from its
// folder, in bytes a record. Checkers share most of this; `all` is what they keep together.
//
//	go test ./checkers -run xxx -bench Memory -benchtime 1x
func BenchmarkMemory(b *testing.B) {
	run := &history.Run{Format: history.FormatVersion, ID: "r1", Nodes: 3, Contract: history.Contract{Acks: -1, Idempotent: true, ValueBytes: 256}}
	for _, t := range []string{"orders0", "orders1"} {
		run.RecordTopics = append(run.RecordTopics, history.TopicInfo{Name: t, Partitions: 12, Replicas: []int32{1, 2, 3}})
	}
	kept := func(b *testing.B, make func(*judge.Shared) Checker) {
		for range b.N {
			before := judgetest.Heap()
			s := spilling(b, run)
			c := judgetest.EveryChecker{judge.SelfFed(judgetest.EveryChecker{}, judgetest.IntakeOf(s)), make(s)}
			records := longRun(c, 200_000)
			b.ReportMetric(float64(judgetest.Heap()-before)/float64(records), "B/record")
			runtime.KeepAlive(c)
		}
	}
	for _, e := range ofEveryRun() {
		b.Run(e.ID, func(b *testing.B) { kept(b, e.Make) })
	}
	b.Run("all", func(b *testing.B) { kept(b, func(s *judge.Shared) Checker { return judgetest.EveryChecker(newOn(s)) }) })
}

// spilling is the shared data of checkers whose records wait in a spill.
func spilling(b *testing.B, run *history.Run) *judge.Shared {
	// A low limit: what the spill holds in memory does not grow with the run.
	s := judgetest.NewShared(run, &index.Storage{Dirs: []string{b.TempDir()}, Limit: 256 << 10})
	b.Cleanup(judgetest.IntakeOf(s).Builder.Close)
	return s
}

// BenchmarkCheckers judges a run of a hundred thousand events. Reading it from its folder would
// take longer.
func BenchmarkCheckers(b *testing.B) {
	s := judgetest.NewStory()
	s.Run.RecordTopics = []history.TopicInfo{{Name: "orders", Partitions: 1, Replicas: []int32{1, 2, 3}}}
	s.Run.SessionTimeout, s.Run.ElectionInterval, s.Run.Nodes = judgetest.Second, 2*judgetest.Second, 3
	s.Created()
	for i := range int32(20_000) {
		s.Enter(1, 1, judgetest.Changes("change_isr", judgetest.Change(1, 0, i+1, 1, 2, 3)), 1, 2, 3)
		s.View(1, "leader", 1, 0, i+1, int64(i), int64(i))
		s.View(2, "follower", 1, 0, i+1, int64(i), int64(i))
	}
	for _, e := range ofEveryRun() {
		b.Run(fmt.Sprintf("%s/%d", e.ID, len(s.Events)), func(b *testing.B) {
			for b.Loop() {
				judgetest.Feed(e.Make(judgetest.NewShared(&s.Run, nil)), s)
			}
		})
	}
}
