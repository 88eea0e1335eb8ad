package groups

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/anishathalye/porcupine"
	"github.com/google/go-cmp/cmp"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
	"soak/internal/testkit/longtest"
)

// Each history is judged in one piece, and with a search after every operation.
func judgeOffsetCases(t *testing.T, cases []groupCase) {
	for _, every := range []int{1, 256} {
		t.Run(fmt.Sprint("every ", every), func(t *testing.T) { judgeGroupCases(t, settlingEvery(every), cases) })
	}
}

func settlingEvery(n int) func(*judge.Shared) judge.Checker {
	return func(s *judge.Shared) judge.Checker {
		c := CommittedOffsets.Make(s).(*committedOffsets)
		c.settleEvery = n
		return c
	}
}

// sequential is a history at n1, one step a second. "c10" commits 10, "u10" does so with an unknown
// outcome, "x10" is refused, "f10" fetches 10, "p10" does so without require_stable, "F10" finally.
func sequential(steps ...string) func(groupStory) {
	return func(s groupStory) {
		for i, step := range steps {
			var offset int64
			fmt.Sscan(step[1:], &offset)
			switch at := float64(i + 1); step[0] {
			case 'f', 'p':
				fetchIn(s.fetches(at, 1, offset)).Stable = step[0] == 'f'
			case 'F':
				s.fetchesLast(1, offset)
			default:
				s.commits(at, 1, offset, map[byte]history.Outcome{'c': history.OK, 'u': history.Unknown, 'x': history.Failed}[step[0]])
			}
		}
	}
}

func TestNoOffsetsNameKafkasRaceOnlyWhereItFits(t *testing.T) {
	for _, c := range []struct {
		name, version string
		story         func(groupStory)
		flaw          string
	}{
		{"gone for a moment", "3.9.2", sequential("c10", "f-1", "c20", "F20"), "unloaded-group"},
		{"a later release", "4.0.0", sequential("c10", "f-1", "c20", "F20"), ""},
		{"an older offset", "3.9.2", sequential("c10", "c20", "f10", "c30", "F30"), ""},
		{"gone for good", "3.9.2", sequential("c10", "f-1", "F-1"), ""},
		{"gone in the end", "3.9.2", sequential("c10", "F-1"), ""},
		{"gone at another node", "3.9.2", func(s groupStory) {
			s.commits(1, 1, 10, history.OK)
			fetchIn(s.fetches(2, 2, -1)).Stable = true
			s.fetchesLast(2, 10)
		}, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newGroupStory()
			s.Run.Server = &history.Server{MetadataLog: true, Version: c.version}
			c.story(s)
			v := s.judgedBy(CommittedOffsets.Make)
			judgetest.Wants(t, v, judge.Violated, "was lost", judge.KindOffsetLost)
			if got := v.Violations[0].Facts.KnownFlaw; got != c.flaw {
				t.Errorf("known flaw %q, want %q", got, c.flaw)
			}
		})
	}
}

func TestCommittedOffsetsAreARegister(t *testing.T) {
	judgeOffsetCases(t, []groupCase{
		{"a lower commit moves the offset back", sequential("f-1", "c20", "f20", "c10", "f10", "F10"), judge.Holds, "1 group", ""},
		{"an unknown commit never applies", sequential("c10", "u20", "f10", "F10"), judge.Holds, "", ""},
		{"an unknown commit applies much later", sequential("u10", "c20", "f20", "c30", "f30", "f10", "F10"), judge.Holds, "", ""},
		{"an attempt applies after its retry", sequential("u10", "c10", "f10", "c20", "f20", "F10"), judge.Holds, "", ""},
		{"a plain fetch is stale", sequential("c10", "c20", "f20", "p10", "p-1", "F20"), judge.Holds, "", ""},
		{"a plain fetch says so", sequential("c10", "c20", "p10", "F20"), judge.Holds, "1 × offset-commit-lost in group g (unstable-fetch)", ""},
		{"a plain fetch is stale long after the commit", func(s groupStory) {
			sequential("c10", "c20", "p10", "F20")(s)
			s.Ops[2].Invoke, s.Ops[2].Complete = runSecond(70), runSecond(70.01)
		}, judge.Violated, "acknowledged offset 20", judge.KindOffsetLost},
		{"a stable fetch is stale", sequential("c10", "c20", "f10", "c30", "F30"), judge.Violated, "n1 acknowledged offset 20 for orders-0 at 2.010 s, but a fetch from n1 at 3.010 s got offset 10", judge.KindOffsetLost},
		{"all commits are lost", sequential("c10", "F-1"), judge.Violated, "the final fetch from n1 at 390.010 s got no offset", judge.KindOffsetLost},
		{"a loss is reported once", sequential("c10", "c20", "f10", "f10", "F10"), judge.Violated, "was lost", judge.KindOffsetLost},
		{"an unknown commit applies twice", sequential("u10", "f10", "c20", "F10"), judge.Violated, "acknowledged offset 20", judge.KindOffsetLost},
		{"a retried commit comes back twice", sequential("u10", "c10", "c20", "f10", "c30", "F10"), judge.Violated, "acknowledged offset 30", judge.KindOffsetLost},
		{"an unknown commit shows and vanishes", sequential("c10", "u20", "f20", "F10"), judge.Violated, "went back", judge.KindOffsetWentBack},
		{"a refused commit applies", sequential("c10", "x20", "F20"), judge.Violated, "had been refused", judge.KindOffsetUncommitted},
		{"an offset from nowhere", sequential("c10", "f15", "F10"), judge.Violated, "which nobody had committed", judge.KindOffsetUncommitted},
		{"the same in a plain fetch", sequential("c10", "p15", "F10"), judge.Violated, "which nobody had committed", judge.KindOffsetUncommitted},
		{"an offset from the future", sequential("c10", "f20", "c20", "F20"), judge.Violated, "before anybody had committed it", judge.KindOffsetUncommitted},
		{"the metadata is of another commit", func(s groupStory) {
			commitIn(s.commits(1, 1, 10, history.OK)).Offsets[0].Metadata = "first"
			commitIn(s.commits(2, 1, 10, history.OK)).Offsets[0].Metadata = "second"
			fetchIn(s.fetchesLast(1, 10)).Offsets[0].Metadata = "first"
		}, judge.Violated, `offset 10 (metadata "second")`, judge.KindOffsetLost},
		{"a commit is recorded a minute after its effect", func(s groupStory) {
			s.commits(1, 1, 20, history.OK).Complete = runSecond(61)
			sequential("c10", "f10", "f20", "f20", "F20")(s)
		}, judge.Holds, "", ""},
		{"two concurrent commits win in turn", func(s groupStory) {
			s.commits(0.5, 1, 20, history.OK).Complete = runSecond(1.5)
			sequential("c10", "f10", "f10", "f10", "F20")(s)
		}, judge.Violated, "went back", judge.KindOffsetWentBack},
		{"one partition of a commit is refused", func(s groupStory) {
			c := commitIn(s.commits(1, 1, 10, history.Unknown))
			other := history.PartitionOffset{TopicPartition: orders(1), Offset: 10}
			c.Offsets = []history.GroupOffset{{PartitionOffset: ordersAt(10), Outcome: history.OK}, {PartitionOffset: other, Outcome: history.Failed}}
			f := fetchIn(s.fetchesLast(1, 10))
			f.Offsets = append(f.Offsets, history.GroupOffset{PartitionOffset: other, Outcome: history.OK})
		}, judge.Violated, "for orders-1, whose commit had been refused", judge.KindOffsetUncommitted},

		{"no final fetch", sequential("c10", "f10"), judge.Inconclusive, "group g lacks a final fetch", ""},
		{"a final fetch that failed", func(s groupStory) {
			sequential("c10")(s)
			fetchIn(s.fetchesLast(1, -1)).Offsets[0].Outcome = history.Unknown
		}, judge.Inconclusive, "lacks a final fetch", ""},
		{"no acknowledged commit", sequential("u10", "F-1"), judge.Inconclusive, "no commit was acknowledged", ""},
		{"a killed runner left a commit out", func(s groupStory) { sequential("c10", "f20", "F20")(s); s.cut() }, judge.Inconclusive, endsEarly, ""},
		{"a loss long before the runner was killed", func(s groupStory) {
			sequential("c10", "c20", "f10")(s)
			s.commits(1000, 1, 30, history.OK)
			s.cut()
		}, judge.Violated, "was lost", judge.KindOffsetLost},
	})
}

// transacts sends offset 20 at 2 s, asks to commit at 4 s, and ends at 5 s. Offset 10 is committed.
func (s groupStory) transacts(result history.TxnResult) *history.Operation {
	s.commits(1, 1, 10, history.OK)
	sent, id := s.commits(2, 1, 20, history.OK), history.TxnID{Producer: 1, Number: 1}
	commitIn(sent).Request, commitIn(sent).Txn = history.RequestTxnOffsetCommit, id
	txn := &history.TransactionOp{Txn: id, Group: "g", Result: result}
	if result != history.TxnAborted {
		txn.CommitAsked = runSecond(4)
	}
	s.record(1.5, "a", -1, history.OK, txn).Complete = runSecond(5)
	return sent
}

func TestOffsetsInTransactions(t *testing.T) {
	fetched := func(result history.TxnResult, at float64, offset, final int64) func(groupStory) {
		return func(s groupStory) { s.transacts(result); s.fetches(at, 1, offset); s.fetchesLast(1, final) }
	}
	judgeOffsetCases(t, []groupCase{
		{"seen before the answer", fetched(history.TxnCommitted, 4.5, 20, 20), judge.Holds, "", ""},
		{"not seen before the answer", fetched(history.TxnCommitted, 4.5, 10, 20), judge.Holds, "", ""},
		{"not seen after the answer", fetched(history.TxnCommitted, 6, 10, 20), judge.Violated, "in the committed transaction T1.1", judge.KindOffsetLost},
		{"seen before the request", fetched(history.TxnCommitted, 3, 20, 20), judge.Violated, "was asked to commit", judge.KindOffsetUncommitted},
		{"aborted", fetched(history.TxnAborted, 6, 10, 10), judge.Holds, "", ""},
		{"aborted, and seen", fetched(history.TxnAborted, 6, 10, 20), judge.Violated, "the aborted transaction T1.1", judge.KindOffsetUncommitted},
		{"unknown, and seen late", fetched(history.TxnUnknown, 6, 10, 20), judge.Holds, "", ""},
		{"unknown, and never seen", fetched(history.TxnUnknown, 6, 10, 10), judge.Holds, "", ""},
		{"a commit behind it in the log wins", func(s groupStory) {
			s.transacts(history.TxnCommitted)
			s.commits(3, 1, 15, history.OK)
			s.fetchesLast(1, 15)
		}, judge.Holds, "", ""},
		{"its only attempt came after its end", func(s groupStory) {
			s.transacts(history.TxnCommitted).Complete = runSecond(7)
			s.fetchesLast(1, 10)
		}, judge.Holds, "", ""},
		{"its transaction is not recorded", func(s groupStory) {
			s.transacts(history.TxnCommitted)
			s.Ops = s.Ops[:2]
			s.fetchesLast(1, 20)
		}, judge.Inconclusive, "whose transaction was not recorded", ""},
	})
}

func TestOnlyADeposedCoordinatorMayBeStale(t *testing.T) {
	// n1 acknowledges 5 and 10, n2 acknowledges 20, and n1 answers.
	stale := func(at float64, offset int64, more func(groupStory)) func(groupStory) {
		return func(s groupStory) {
			s.Run.Nodes = 3
			s.commits(1, 1, 5, history.OK)
			s.commits(2, 1, 10, history.OK)
			s.commits(50, 2, 20, history.OK)
			s.fetches(at, 1, offset)
			more(s)
		}
	}
	goesOnAt := func(node int32) func(groupStory) {
		return func(s groupStory) { s.commits(200, node, 30, history.OK); s.fetchesLast(node, 30) }
	}
	after := func(kind string, from, to float64, nodes ...int32) func(groupStory) {
		return func(s groupStory) { s.suffers(kind, from, to, nodes...); goesOnAt(1)(s) }
	}
	judgeOffsetCases(t, []groupCase{
		{"cut off", stale(55, 10, after(chaos.Partition, 40, 60, 1)), judge.Holds, "1 × offset-commit-lost in n1 (deposed-coordinator)", ""},
		{"left alone by all others", stale(55, 10, after(chaos.Partition, 40, 60, 2, 3)), judge.Holds, "(deposed-coordinator)", ""},
		{"left alone, perhaps with the controllers", stale(55, 10, func(s groupStory) {
			s.Run.Server = &history.Server{}
			after(chaos.Partition, 40, 60, 2, 3)(s)
		}), judge.Violated, "was lost", judge.KindOffsetLost},
		{"with the majority, and the rival was cut off", stale(55, 10, after(chaos.Partition, 40, 60, 2)), judge.Violated, "was lost", judge.KindOffsetLost},
		{"left alone only after the rival's commit", stale(55, 10, after(chaos.Partition, 52, 60, 2, 3)), judge.Violated, "was lost", judge.KindOffsetLost},
		{"the successor of two that were killed", stale(65, 10, after(chaos.Kill, 52, 60, 2, 3)), judge.Violated, "was lost", judge.KindOffsetLost},
		{"just resumed", stale(61, 10, after(chaos.Pause, 40, 60, 1)), judge.Holds, "(deposed-coordinator)", ""},
		{"the rival keeps the role", stale(51, 10, goesOnAt(2)), judge.Holds, "(deposed-coordinator)", ""},
		{"the rival has had the role for long", stale(90, 10, func(s groupStory) {
			s.commits(89, 2, 25, history.OK)
			goesOnAt(2)(s)
		}), judge.Violated, "n2 acknowledged offset 25", judge.KindOffsetLost},
		{"it acknowledged lately, and lost the role", stale(55, 10, func(s groupStory) {
			s.commits(38, 1, 10, history.OK)
			goesOnAt(1)(s)
		}), judge.Holds, "(deposed-coordinator)", ""},
		{"it acknowledged lately, and was killed since", stale(55, 10, func(s groupStory) {
			s.commits(38, 1, 10, history.OK)
			after(chaos.Kill, 40, 44, 1)(s)
		}), judge.Violated, "n2 acknowledged offset 20", judge.KindOffsetLost},
		{"somebody else has restarted it, or cut it off", stale(55, 10, func(s groupStory) {
			s.commits(38, 1, 10, history.OK)
			after(history.BrokerAway, 40, 50, 1)(s)
			s.Faults[0].Observed = true
		}), judge.Inconclusive, "may have restarted", ""},
		{"a rolling restart may have reached it", stale(55, 10, func(s groupStory) {
			s.Run.Server = &history.Server{}
			s.commits(38, 1, 10, history.OK)
			after(chaos.Rolling, 20, 70, 1, 2, 3)(s)
		}), judge.Inconclusive, "may have restarted", ""},
		{"it acknowledged lately, and its events show a new boot", stale(55, 10, func(s groupStory) {
			s.commits(38, 1, 10, history.OK)
			booted := s.Event(1, &history.Partition{Topic: "orders"})
			booted.Boot, booted.Time = 2, runSecond(45)
			goesOnAt(1)(s)
		}), judge.Violated, "n2 acknowledged offset 20", judge.KindOffsetLost},
		{"it was killed, and another node acknowledges next", stale(55, 10, func(s groupStory) {
			s.suffers(chaos.Kill, 40, 44, 1)
			goesOnAt(3)(s)
		}), judge.Violated, "was lost", judge.KindOffsetLost},
		{"it was cut off in an earlier boot", stale(55, 10, func(s groupStory) {
			s.suffers(chaos.Partition, 20, 30, 1)
			after(chaos.Kill, 40, 44, 1)(s)
		}), judge.Violated, "was lost", judge.KindOffsetLost},
		{"it was killed, took the role again, and lost it", stale(55, 10, func(s groupStory) {
			s.commits(38, 1, 10, history.OK)
			after(chaos.Kill, 20, 30, 1)(s)
		}), judge.Holds, "(deposed-coordinator)", ""},
		{"an unknown node, while one is cut off", stale(55, 10, func(s groupStory) {
			s.Ops[3].Node = -1
			after(chaos.Partition, 40, 60, 1)(s)
		}), judge.Holds, "in n1 (deposed-coordinator)", ""},
		{"an unknown node, long after", stale(150, 10, func(s groupStory) {
			s.Ops[3].Node = -1
			after(chaos.Partition, 40, 60, 1)(s)
		}), judge.Violated, "was lost", judge.KindOffsetLost},
		{"healed long ago", stale(150, 10, after(chaos.Partition, 40, 60, 1)), judge.Violated, "n2 acknowledged offset 20", judge.KindOffsetLost},
		{"cut off only after the rival's commit", stale(55, 10, after(chaos.Partition, 52, 60, 1)), judge.Violated, "was lost", judge.KindOffsetLost},
		{"restarted, so without old state", stale(65, 10, after(chaos.Kill, 40, 60, 1)), judge.Violated, "was lost", judge.KindOffsetLost},
		{"the successor of a rival that was killed", stale(58, 10, func(s groupStory) {
			s.suffers(chaos.Kill, 52, 70, 2)
			goesOnAt(3)(s)
		}), judge.Violated, "was lost", judge.KindOffsetLost},
		{"in touch again, and the rival was cut off", stale(55, 10, func(s groupStory) {
			s.suffers(chaos.Partition, 10, 20, 1)
			s.suffers(chaos.Partition, 40, 54, 2)
			commitIn(s.commits(49, 1, 7, history.OK)).Group = "other"
			goesOnAt(3)(s)
		}), judge.Violated, "was lost", judge.KindOffsetLost},
		{"just cut off, and the rival's answer had waited since its own fault", stale(63, 10, func(s groupStory) {
			s.Ops[2].Complete = runSecond(62.5)
			s.suffers(chaos.Partition, 49, 58, 2)
			s.suffers(chaos.Partition, 62, 70, 1)
			goesOnAt(3)(s)
		}), judge.Violated, "n2 acknowledged offset 20", judge.KindOffsetLost},
		{"older than its own commit", stale(55, 5, after(chaos.Partition, 40, 60, 1)), judge.Violated, "n1 acknowledged offset 10", judge.KindOffsetLost},
		{"a value that nobody committed", stale(55, 7, after(chaos.Partition, 40, 60, 1)), judge.Violated, "nobody had committed", judge.KindOffsetUncommitted},
		{"the final fetch", stale(55, 10, func(s groupStory) {
			s.suffers(chaos.Partition, 40, 389, 1)
			s.fetchesLast(1, 10)
		}), judge.Violated, "the final fetch", judge.KindOffsetLost},
		{"it has proved the role again", stale(58, 20, func(s groupStory) {
			s.commits(56, 1, 25, history.OK)
			after(chaos.Partition, 40, 60, 1)(s)
		}), judge.Violated, "n1 acknowledged offset 25", judge.KindOffsetLost},
		{"its answer makes a right one look wrong", func(s groupStory) {
			s.suffers(chaos.Partition, 40, 60, 1)
			s.commits(2, 1, 10, history.Unknown)
			s.commits(50, 2, 20, history.OK)
			s.fetches(51, 2, 20)
			s.fetches(52, 1, 10)
			s.fetchesLast(2, 20)
		}, judge.Holds, "", ""},
	})
}

func TestALostCommitNamesItsNodeItsFaultAndItsPartitions(t *testing.T) {
	s := newGroupStory()
	s.suffers(chaos.Partition, 10, 20, 1)
	lost, final := s.commits(12, 1, 20, history.OK), s.fetchesLast(2, -1)
	lost.Complete = runSecond(20.1)
	for _, offsets := range []*[]history.GroupOffset{&commitIn(lost).Offsets, &fetchIn(final).Offsets} {
		for n := range int32(49) {
			o := (*offsets)[0]
			o.Partition = n + 1
			*offsets = append(*offsets, o)
		}
	}
	v := s.judgedBy(CommittedOffsets.Make)
	judgetest.Wants(t, v, judge.Violated, "an acknowledged commit of group g was lost: n1 acknowledged offset 20 for orders-0 at 20.100 s, "+
		"but the final fetch from n2 at 390.010 s got no offset; the same for 49 more partitions", judge.KindOffsetLost)
	want := judge.Facts{AtFault: []int32{1}, Cause: new(1), Group: "g", Topic: "orders", Partition: new(int32(0)), Offsets: &judge.Range{First: 20, Last: 20}}
	if d := cmp.Diff(want, v.Violations[0].Facts) + cmp.Diff([]string{lost.ID, final.ID}, v.Violations[0].Operations); d != "" {
		t.Error(d)
	}
}

func TestManyConcurrentCommitsAreSearchedWithinTheBudget(t *testing.T) {
	for final, want := range map[int64]judge.Outcome{130: judge.Holds, 1: judge.Violated} {
		s := newGroupStory()
		s.commits(0, 1, 1, history.OK)
		for i := range 200 {
			s.commits(1+float64(i)/10, 1, int64(100+i), history.OK).Complete = runSecond(61 + float64(i)/10)
			s.fetches(1+float64(i)/10, 1, 1)
		}
		s.fetchesLast(1, final)
		if v := s.judgedBy(CommittedOffsets.Make); v.Outcome != want {
			t.Errorf("final offset %d: %s: %s", final, v.Outcome, v.Reason)
		}
	}
}

func TestASearchThatRunsOutOfItsBudgetIsInconclusive(t *testing.T) {
	s := newGroupStory()
	s.commits(0, 1, 1, history.OK)
	for range 40 { // each subset of them is another state
		s.commits(1, 1, 10, history.OK).Complete = runSecond(2)
	}
	s.commits(1, 1, 20, history.OK)
	s.fetches(3, 1, 10)
	s.fetchesLast(1, 20)
	judgetest.Wants(t, s.judgedBy(CommittedOffsets.Make), judge.Inconclusive, "ran out of its budget")
}

// randomRegister is a history of a correct register, in which now and then a fetch is falsified.
// With few values, commits share them.
func randomRegister(r *rand.Rand, values int64) groupStory {
	s, held, unknown := newGroupStory(), int64(0), 0
	s.commits(1, 1, 0, history.OK)
	committed := []int64{-1, 0}
	for at := 20; at < 80; at++ {
		before, after := r.Float64()*3, r.Float64()*3
		var op *history.Operation
		if offset := int64(at) % values; r.IntN(2) == 0 {
			outcome := []history.Outcome{history.OK, history.OK, history.OK, history.OK, history.Failed, history.Unknown}[r.IntN(6)]
			if unknown += judge.Btoi(outcome == history.Unknown); outcome == history.Unknown && unknown > 4 {
				outcome = history.OK // the search of the whole history doubles with each
			}
			if outcome == history.Unknown {
				before, after = before*5, -before*4 // it takes effect after its client gave up
			}
			if outcome == history.OK || outcome == history.Unknown && r.IntN(3) > 0 {
				held = offset
			}
			op, committed = s.commits(0, 1, offset, outcome), append(committed, offset)
		} else if r.IntN(25) == 0 {
			op = s.fetches(0, 1, committed[max(0, len(committed)-1-r.IntN(5))])
		} else {
			op = s.fetches(0, 1, held)
		}
		op.Invoke, op.Complete = runSecond(float64(at)-before), runSecond(float64(at)+after)
	}
	s.fetchesLast(1, held)
	return s
}

// linearizableAsAWhole is the definition: one search of all operations.
func linearizableAsAWhole(s groupStory) bool {
	type step struct {
		writes bool
		offset int64
	}
	var ops []porcupine.Operation
	for _, op := range s.Ops {
		_, writes := op.Payload().(*history.OffsetCommitOp)
		ret := op.Complete
		if op.Outcome == history.Unknown {
			ret = math.MaxInt64
		}
		if op.Outcome != history.Failed {
			ops = append(ops, porcupine.Operation{Input: step{writes, offsetsOf(op)[0].Offset}, Call: op.Invoke, Return: ret})
		}
	}
	return porcupine.CheckOperations(porcupine.Model{
		Init: func() any { return int64(-1) },
		Step: func(state, input, _ any) (bool, any) {
			s := input.(step)
			return s.writes || s.offset == state, s.offset
		},
	}, ops)
}

// Searching in pieces never accuses a history that has an order. It finds every one without an
// order, if commits can be told apart.
func TestTheRegisterAgreesWithASearchOfTheWholeHistory(t *testing.T) {
	longtest.Medium(t)
	seen := map[judge.Outcome]int{}
	for seed := range uint64(600) {
		r := rand.New(rand.NewPCG(seed, 27))
		unique := seed%3 > 0
		s := randomRegister(r, map[bool]int64{true: 1000, false: 7}[unique])
		want := map[bool]judge.Outcome{true: judge.Holds, false: judge.Violated}[linearizableAsAWhole(s)]
		seen[want]++
		if v := s.judgedBy(settlingEvery(1 << r.IntN(8))); v.Outcome != want && (unique || v.Outcome != judge.Holds) {
			t.Errorf("seed %d: %s, want %s: %s", seed, v.Outcome, want, v.Reason)
		}
	}
	if seen[judge.Holds] < 100 || seen[judge.Violated] < 100 {
		t.Errorf("the histories are one-sided: %v", seen)
	}
}

func TestOnlyAProfileCanExcuseDroppedMetadata(t *testing.T) {
	fetching := func(offset int64, metadata string, storesMetadata bool) judge.Verdict {
		s := newGroupStory()
		s.Run.Server = &history.Server{NoCommitMetadata: !storesMetadata}
		commitIn(s.commits(1, 1, 10, history.OK)).Offsets[0].Metadata = "first"
		commitIn(s.commits(2, 1, 20, history.OK)).Offsets[0].Metadata = "second"
		fetchIn(s.fetchesLast(1, offset)).Offsets[0].Metadata = metadata
		return s.judgedBy(CommittedOffsets.Make)
	}
	judgetest.Wants(t, fetching(20, "", false), judge.Holds, "differs from Kafka: OffsetFetch")
	judgetest.Wants(t, fetching(20, "sec", false), judge.Holds, "differs from Kafka: OffsetFetch")
	judgetest.Wants(t, fetching(10, "", false), judge.Violated, "was lost", judge.KindOffsetLost)
	judgetest.Wants(t, fetching(15, "", false), judge.Violated, "nobody had committed", judge.KindOffsetUncommitted)
	judgetest.Wants(t, fetching(20, "", true), judge.Violated, `with the metadata ""`, judge.KindOffsetUncommitted)
}

func TestMetadataThatWasKeptMustStay(t *testing.T) {
	s := newGroupStory()
	s.Run.Server = &history.Server{NoCommitMetadata: true}
	commitIn(s.commits(1, 1, 10, history.OK)).Offsets[0].Metadata = "first"
	fetchIn(s.fetchesLast(1, 10)).Offsets[0].Metadata = "first"
	s.fetchesLast(2, 10)
	judgetest.Wants(t, s.judgedBy(CommittedOffsets.Make), judge.Violated, `with the metadata ""`, judge.KindOffsetUncommitted)
}
