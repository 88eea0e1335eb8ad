package liveness

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
	"soak/internal/testkit/longtest"
)

// busy is a run without faults in which each kind of work is done five times a second. Its server
// promises a failover within 8 s, so the bound is 14 s.
type busy struct {
	*judgetest.Story
	begin int64
}

// failing says how a kind of work fails: with an error code, with no answer (0), or not at all.
type failing func(work string, second float64) (code int16, fails bool)

func during(work string, from, to float64, code int16) failing {
	return func(w string, second float64) (int16, bool) { return code, w == work && from <= second && second < to }
}

var everyWork = []string{"writes", "reads", "commits", "rebalances", "transactions", "topic changes"}

func newBusy(seconds int, fails failing) *busy {
	s := &busy{Story: judgetest.NewStory()}
	s.begin, s.Run.Nodes, s.Run.Readers, s.Run.SessionTimeout = s.Now, 3, 1, 3e9
	s.Run.Server = &history.Server{Failover: 5e9, InSync: 5e9, RequestTimeout: 3e9}
	s.Run.RecordTopics = []history.TopicInfo{{Name: "orders", Partitions: 1}}
	s.Run.Phases = []history.Phase{{Name: "steady", Start: s.begin}, {Name: "drain", Start: s.at(float64(seconds))}}
	s.member(0, history.MemberStarted, 3*time.Second)
	var written, read int64
	for tick := range 5 * seconds {
		now := float64(tick) / 5
		do := func(work string, op history.Operation) bool {
			op.Node, op.Invoke, op.Complete = 2, s.at(now), s.at(now+0.01)
			code, failed := fails(work, now)
			if failed {
				op.Outcome, op.Error = history.Unknown, "i/o timeout"
				if code != 0 {
					op.Error = kerr.TypedErrorForCode(code).Message
				}
				if op.Meta != nil {
					op.Meta.Code = code
				} else if a := op.Attempt(); a != nil {
					a.Code = code
				}
			}
			s.Op(op)
			return !failed
		}
		if do("writes", history.Operation{Produce: &history.ProduceOp{Topic: "orders", Producer: 1, Count: 1, Acks: -1, Offsets: []int64{written}}}) {
			written++
		}
		if _, empty := fails("reads", now); !empty && read < written {
			do("", history.Operation{Consume: &history.ConsumeOp{Topic: "orders", From: read, To: written, Spans: []history.Span{{Offset: read, Count: int32(written - read)}}}})
			read = written
		}
		group := history.Membership{Group: "g"}
		do("commits", history.Operation{Client: "m", Tagged: history.Tag(&history.OffsetCommitOp{Attempt: history.Attempt{Request: history.RequestOffsetCommit}, Membership: group})})
		do("rebalances", history.Operation{Client: "m", Tagged: history.Tag(&history.AssignmentOp{Attempt: history.Attempt{Request: history.RequestSyncGroup}, Membership: group})})
		do("transactions", history.Operation{Tagged: history.Tag(&history.TxnRequestOp{Attempt: history.Attempt{Request: history.RequestEndTxn}, TransactionalID: "t", Commit: true})})
		do("topic changes", history.Operation{Meta: &history.MetaOp{Kind: history.MetaCreate, Name: "a", Owner: "metadata"}})
	}
	return s
}

func (s *busy) at(second float64) int64 { return s.begin + int64(second*1e9) }

func (s *busy) member(second float64, change history.MemberChange, session time.Duration) {
	at := s.at(second)
	s.Op(history.Operation{Client: "m", Invoke: at, Complete: at, Tagged: history.Tag(&history.MemberOp{Group: "g", Change: change, Session: int64(session)})})
	slices.SortStableFunc(s.Ops, func(a, b *history.Operation) int { return cmp.Compare(a.Complete, b.Complete) })
}

// failures changes each failed operation, and drops those for which change returns false.
func (s *busy) failures(change func(op *history.Operation) (keep bool)) {
	s.Ops = slices.DeleteFunc(s.Ops, func(op *history.Operation) bool { return op.Outcome != history.OK && !change(op) })
}

func TestEachKindOfWorkMustGoOn(t *testing.T) {
	for _, work := range everyWork {
		for _, code := range []int16{0, 7, 14} {
			t.Run(fmt.Sprint(work, " ", code), func(t *testing.T) {
				v := newBusy(80, during(work, 30, 55, code)).Verdict(Progress)
				judgetest.Wants(t, v, judge.Violated, "s without a fault, above 14s, from 30.0", judge.KindNoProgress)
				if x := v.Violations[0]; x.Facts.Symptom != work || !slices.Equal(x.Nodes, []int32{2}) || x.Facts.Took.Round(time.Second) != 25*time.Second {
					t.Errorf("%+v", x)
				}
				judgetest.Wants(t, newBusy(80, during(work, 30, 43, code)).Verdict(Progress), judge.Holds, "no work waited too long")
				judgetest.Wants(t, newBusy(80, during(work, 60, 99, code)).Verdict(Progress), judge.Violated, "", judge.KindNoProgress)
			})
		}
	}
}

// Each excuse takes only its own time, so each row is tried with the nearest real stall too.
func TestWhatExcusesAWait(t *testing.T) {
	machine := func(seconds float64) func(*busy) {
		return func(s *busy) { s.Event(0, &history.Stall{Nanos: int64(seconds * 1e9)}).Time = s.at(35 + seconds) }
	}
	quota := func(until float64) func(*busy) {
		return func(s *busy) {
			s.failures(func(op *history.Operation) bool {
				op.Throttle = int64(judge.Btoi(op.Invoke < s.at(until))) * 1e9
				return true
			})
		}
	}
	pause := func(from, to float64) func(*busy) { return func(s *busy) { s.Pause(1, s.at(from), s.at(to)) } }
	attached := func(s *busy) { s.Run.Server, s.Run.Attached = nil, &history.Attached{} }
	nothing := func(*busy) {}
	writes, commits := during("writes", 30, 55, 7), during("commits", 30, 55, 0)
	for _, c := range []struct {
		name    string
		fails   failing
		more    func(*busy)
		outcome judge.Outcome
		excuse  judge.Excuse
	}{
		{"a long stall of the machine", writes, machine(12), judge.Inconclusive, judge.ExcuseStall},
		{"a short one", writes, machine(2), judge.Violated, ""},
		{"many very short ones", writes, func(s *busy) {
			for second := 31.0; second < 55; second += 2 {
				s.Event(0, &history.Stall{Nanos: 2e8}).Time = s.at(second)
			}
		}, judge.Violated, ""},
		{"a quota", writes, quota(45), judge.Holds, judge.ExcuseQuota},
		{"a short one", writes, quota(35), judge.Violated, ""},
		{"a cold start", during("writes", 0, 22, 7), nothing, judge.Holds, judge.ExcuseWarmUp},
		{"a stall from the start", during("writes", 0, 26, 7), nothing, judge.Violated, ""},
		{"a fault", commits, pause(29, 40), judge.Holds, ""},
		{"a fault that was over", commits, pause(20, 30), judge.Violated, ""},
		{"a fault in the middle", during("commits", 20, 55, 0), pause(32, 34), judge.Inconclusive, judge.ExcuseLittleCalm},
		{"a short one, whose margin covers the rest", commits, pause(40, 47), judge.Inconclusive, judge.ExcuseLittleCalm},
		{"one that explains most", commits, pause(40, 53), judge.Holds, ""},
		{"another node's quota", writes, func(s *busy) {
			for second := 30.0; second < 55; second++ {
				s.Op(history.Operation{Node: 1, Invoke: s.at(second), Complete: s.at(second + 1), Throttle: 1e9, Produce: &history.ProduceOp{Topic: "orders", Partition: 1, Producer: 2, Acks: -1}})
			}
			s.Run.RecordTopics[0].Partitions = 2
			s.member(0, history.MemberStarted, 0) // sorts them
		}, judge.Inconclusive, judge.ExcuseUnknownCause},
		{"a fault of other requests", writes, func(s *busy) { s.Intercept(history.RequestEndTxn, 30, 55) }, judge.Violated, ""},
		{"a request that hangs since a fault", commits, func(s *busy) {
			pause(10, 20)(s)
			s.failures(func(op *history.Operation) bool { op.Invoke = s.at(15); return true })
		}, judge.Holds, ""},
		{"one request that hangs", commits, func(s *busy) {
			s.failures(func(op *history.Operation) bool { op.Invoke = s.at(30); return op.Complete > s.at(54.7) })
		}, judge.Violated, ""},
		{"clients hardly try", writes, func(s *busy) {
			s.failures(func(op *history.Operation) bool { return (op.Invoke-s.at(30))%12e9 == 0 })
		}, judge.Holds, ""},
		{"the member is stalled", commits, func(s *busy) { s.member(30, history.MemberStalled, 0); s.member(45, history.MemberResumed, 0) }, judge.Holds, ""},
		{"it was stalled", commits, func(s *busy) { s.member(30, history.MemberStalled, 0); s.member(35, history.MemberResumed, 0) }, judge.Violated, ""},
		{"a rebalance waits for long sessions", during("rebalances", 30, 55, 27), func(s *busy) { s.member(1, history.MemberStarted, 10*time.Second) }, judge.Holds, ""},
		{"commits do not", commits, func(s *busy) { s.member(1, history.MemberStarted, 10*time.Second) }, judge.Violated, ""},
		{"a producer is fenced", during("transactions", 30, 55, 90), nothing, judge.Holds, ""},
		{"a policy refuses topics", during("topic changes", 30, 55, 44), nothing, judge.Holds, ""},
		{"a sticky client", writes, func(s *busy) { s.Stick(func(op *history.Operation) bool { return op.Outcome != history.OK }) }, judge.Holds, ""},
		{"nobody reads", during("reads", 0, 80, 0), func(s *busy) { s.Run.Readers = 0 }, judge.Holds, ""},
		{"an attached cluster", writes, attached, judge.Inconclusive, judge.ExcuseUnknownCause},
		{"and a disturbance", writes, func(s *busy) { attached(s); pause(29, 50)(s) }, judge.NotApplicable, ""},
		{"a profile without times", writes, func(s *busy) { s.Run.Server.Failover = 0 }, judge.Inconclusive, judge.ExcuseUnknownCause},
		{"a test's own members", during("rebalances", 30, 55, 27), func(s *busy) { s.Run.Steered = true }, judge.Holds, judge.ExcuseOtherClients},
		{"they keep no commit waiting", commits, func(s *busy) { s.Run.Steered = true }, judge.Violated, ""},
		{"a test's own writes", writes, func(s *busy) { s.Run.Steered = true }, judge.Violated, ""},
		{"a coordinator that settings may forbid", during("commits", 0, 80, 15), nothing, judge.Inconclusive, judge.ExcuseSetting},
		{"one that has worked", during("commits", 30, 55, 15), nothing, judge.Violated, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newBusy(80, c.fails)
			c.more(s)
			v := s.Verdict(Progress)
			var excuse judge.Excuse
			if len(v.Excused) > 0 {
				excuse = v.Excused[0].Excuse
			}
			if v.Outcome != c.outcome || excuse != c.excuse {
				t.Errorf("%s, excused by %q: %s", v.Outcome, excuse, v.Reason)
			}
		})
	}
}

func TestAnUnseenOutageOfAnAttachedClusterAccusesNobody(t *testing.T) {
	s := newBusy(900, during("writes", 400, 425, 7))
	judgetest.Wants(t, s.Verdict(ErrorsQuiet), judge.Violated, "from ", judge.KindFailingInQuiet)
	s.Run.Server, s.Run.Attached = nil, &history.Attached{}
	if v := s.Verdict(ErrorsQuiet); v.Outcome != judge.Inconclusive {
		t.Errorf("%s: %s", v.Outcome, v.Reason)
	}
}

func TestAStallDoesNotExcuseItselfByShrinkingAnISR(t *testing.T) {
	s := newBusy(80, during("writes", 30, 55, 19))
	s.Run.Server.MetadataLog = true
	for i, isr := range [][]int32{{1, 2, 3}, {2}, {1, 2, 3}} {
		change := history.PartitionChange{Topic: "orders", Leader: 2, Replicas: []int32{1, 2, 3}, ISR: isr, PartitionEpoch: int32(i)}
		s.Event(1, &history.Apply{Index: uint64(i + 1), Outcome: history.Applied, Changes: []history.PartitionChange{change}}).Time = s.at([]float64{0, 35, 55}[i])
	}
	judgetest.Wants(t, s.Verdict(Progress), judge.Violated, "orders-0: no write was acknowledged", judge.KindNoProgress)
}

// Others succeed meanwhile, so only a narrow lane shows these.
func TestAPartMayStandStill(t *testing.T) {
	abort := &history.TxnRequestOp{Attempt: history.Attempt{Request: history.RequestEndTxn}, TransactionalID: "t"}
	for _, c := range []struct {
		work, place string
		success     history.Operation
	}{
		{"writes", "producer 1:", history.Operation{Produce: &history.ProduceOp{Topic: "orders", Producer: 2, Acks: -1}}},
		{"topic changes", "the cluster, through n2:", history.Operation{Node: 3, Meta: &history.MetaOp{Kind: history.MetaCreate}}},
		{"transactions", "transactional id t, commits:", history.Operation{Tagged: history.Tag(abort)}},
	} {
		s, success := newBusy(80, during(c.work, 30, 55, 0)), c.success
		for _, op := range s.Ops {
			if op.Outcome != history.OK {
				success.Invoke, success.Complete = op.Invoke, op.Complete
				s.Op(success)
			}
		}
		s.member(0, history.MemberStarted, 0) // sorts them
		judgetest.Wants(t, s.Verdict(Progress), judge.Violated, c.place, judge.KindNoProgress)
	}
}

func TestCommittedRecordsMustBeRead(t *testing.T) {
	for first, want := range map[int64]judge.Outcome{30: judge.Violated, 50: judge.Holds} { // what lies before it was aborted
		s, in := newBusy(80, during("nothing", 0, 0, 0)), history.TopicPartition{Topic: "txn"}
		for second := range int64(55) {
			s.Op(history.Operation{Invoke: s.at(float64(second)), Complete: s.at(float64(second)), Tagged: history.Tag(&history.StableOffsetsOp{
				Partitions: []history.StableOffset{{TopicPartition: in, Stable: second}},
			})})
		}
		s.Op(history.Operation{Invoke: s.at(55), Complete: s.at(55), Tagged: history.Tag(&history.TxnReadOp{TopicPartition: in, Spans: []history.TxnSpan{{Offset: first, Count: 1}}})})
		if v := s.Verdict(Progress); v.Outcome != want {
			t.Errorf("from offset %d: %s: %s", first, v.Outcome, v.Reason)
		}
	}
}

func TestWaitsTakeLittleMemory(t *testing.T) {
	ws := waits{Shared: judgetest.Alone(&history.Run{})}
	l, op := ws.newLane(lane{work: workWrites}), &history.Operation{}
	for at := int64(1); at < 8*3600e9; at += 1e8 {
		ws.try(l, op, judge.Window{From: at, To: at + 1})
	}
	if all := ws.all(); len(all) != 1 || len(all[0].tries) > 300 {
		t.Errorf("%d waits, the first with %d tries", len(all), len(all[0].tries))
	}
}

func TestHealthyTimeLeavesAViolation(t *testing.T) {
	longtest.Medium(t)
	for seed := range uint64(18) {
		rng := rand.New(rand.NewPCG(seed, 70))
		work, length, every := everyWork[rng.IntN(len(everyWork))], 16+20*rng.Float64(), 2+rng.IntN(8)
		checker := []*judge.Entry{Progress, ErrorsQuiet, LatencyQuiet}[seed%3]
		verdict := func(before, after int) judge.Verdict {
			from := float64(before + 12)
			fails := during(work, from, from+length, 7)
			if checker != Progress { // a share of the writes, for 40 s
				fails = func(w string, second float64) (int16, bool) {
					return 7, w == "writes" && from <= second && second < from+40 && int(second*5+0.5)%every == 0
				}
			}
			s := newBusy(before+55+after, fails)
			if checker == LatencyQuiet {
				s.Run.Server = nil
				s.failures(func(op *history.Operation) bool { op.Complete += 2.5e9; return true })
			}
			return s.Verdict(checker)
		}
		before, after := rng.IntN(900), rng.IntN(900)
		for _, healthy := range [][2]int{{0, 0}, {before, 0}, {0, after}, {before, after}} {
			if v := verdict(healthy[0], healthy[1]); v.Outcome != judge.Violated {
				t.Errorf("seed %d, %s with %v healthy seconds: %s: %s", seed, checker.ID, healthy, v.Outcome, v.Reason)
			}
		}
	}
}

// What holds in a short run must not be violated in a long one, by chance or by adding up.
func TestALongRunAccusesNobody(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 70))
	for name, fails := range map[string]failing{
		"one write in a hundred fails": func(w string, _ float64) (int16, bool) { return 7, w == "writes" && rng.IntN(100) == 0 },
		"a hiccup each minute":         func(_ string, second float64) (int16, bool) { return 7, int(second)%60 == 0 },
		"leaders move every 5 minutes": func(w string, second float64) (int16, bool) { return 6, w == "writes" && int(second)%300 < 3 },
	} {
		s := newBusy(1800, fails)
		for _, checker := range []*judge.Entry{Progress, ErrorsQuiet} {
			if v := s.Verdict(checker); v.Outcome != judge.Holds {
				t.Errorf("%s: %s: %s", name, v.Outcome, v.Reason)
			}
		}
	}
}
