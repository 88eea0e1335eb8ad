package records

import (
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

func TestReplicaAgreement(t *testing.T) {
	read := func(s *judgetest.LedgerStory, node int32, from, to, high int64, end bool, bytes func(int64) uint64) {
		judgetest.Hashes(s.Drain(node, from, to, high, end), bytes)
	}
	for _, c := range []struct {
		name    string
		third   func(s *judgetest.LedgerStory) // reads n3, whose log has 100 offsets
		outcome judge.Outcome
		reason  string
		kinds   []string
	}{
		{"the same", func(s *judgetest.LedgerStory) { read(s, 3, 0, 100, 100, true, judgetest.SameBytes) }, judge.Holds, "200 records compared", nil},
		{"the same, in pieces", func(s *judgetest.LedgerStory) {
			read(s, 3, 0, 35, 100, false, judgetest.SameBytes)
			read(s, 3, 35, 90, 100, false, judgetest.SameBytes)
			read(s, 3, 90, 100, 100, true, judgetest.SameBytes)
		}, judge.Holds, "200 records compared", nil},
		{"the same, from within a batch", func(s *judgetest.LedgerStory) {
			read(s, 3, 0, 35, 100, false, judgetest.SameBytes)
			read(s, 3, 33, 100, 100, true, judgetest.SameBytes)
		}, judge.Holds, "records compared", nil},
		{"a tail above its high watermark, cut since", func(s *judgetest.LedgerStory) {
			read(s, 3, 0, 100, 80, true, judgetest.OtherBytes(90))
			read(s, 3, 80, 100, 100, true, judgetest.SameBytes)
		}, judge.Holds, "200 records compared", nil},
		{"one batch differs", func(s *judgetest.LedgerStory) { read(s, 3, 0, 100, 100, true, judgetest.OtherBytes(45)) },
			judge.Violated, "n1 and n3 hold different bytes of orders-0 at the offsets 40 to 59, below both their high watermarks", []string{judge.KindReplicasDiffer}},
		{"two batches differ, read in pieces", func(s *judgetest.LedgerStory) {
			read(s, 3, 0, 50, 100, false, judgetest.OtherBytes(5))
			read(s, 3, 50, 100, 100, true, judgetest.OtherBytes(95))
		}, judge.Violated, "at the offsets 0 to 19", []string{judge.KindReplicasDiffer, judge.KindReplicasDiffer}},
		{"the last batch differs", func(s *judgetest.LedgerStory) { read(s, 3, 0, 100, 100, true, judgetest.OtherBytes(95)) }, judge.Violated, "at the offsets 80 to 99", []string{judge.KindReplicasDiffer}},
		{"the same, where retention has let go of the beginning", func(s *judgetest.LedgerStory) {
			s.Ages(100)
			s.Retires(1, 60, 100)
			s.Starts(3, "follower", 60, 100, 100, history.CauseFollowed)
			read(s, 3, 60, 100, 100, true, judgetest.SameBytes)
			s.Ops[len(s.Ops)-1].Drain.From = 0
		}, judge.Holds, "140 records compared", nil},
		{"one batch differs behind what retention has let go of", func(s *judgetest.LedgerStory) {
			s.Ages(100)
			s.Retires(1, 60, 100)
			s.Starts(3, "follower", 60, 100, 100, history.CauseFollowed)
			read(s, 3, 60, 100, 100, true, judgetest.OtherBytes(85))
			s.Ops[len(s.Ops)-1].Drain.From = 0
		}, judge.Violated, "at the offsets 80 to 99", []string{judge.KindReplicasDiffer}},
		{"a hole", func(s *judgetest.LedgerStory) {
			read(s, 3, 0, 100, 100, true, judgetest.SameBytes)
			d := s.Ops[len(s.Ops)-1].Drain
			d.Stretches = append(d.Stretches[:1:1], d.Stretches[2:]...)
		}, judge.Holds, "180 records compared", nil},
		{"not to its end", func(s *judgetest.LedgerStory) { read(s, 3, 0, 60, 100, false, judgetest.SameBytes) }, judge.Inconclusive, "the final read of orders-0 on n3 stopped at 60 of 100", nil},
		{"not at all", func(*judgetest.LedgerStory) {}, judge.Inconclusive, "orders-0 on n3 was never read", nil},
		{"without hashes, and too short to miss them", func(s *judgetest.LedgerStory) { s.Drain(3, 0, 100, 100, true) }, judge.Holds, "100 records compared", nil},
		{"unclean elections", func(s *judgetest.LedgerStory) {
			read(s, 3, 0, 100, 100, true, judgetest.OtherBytes(45))
			s.Run.Contract.Unclean = true
		}, judge.NotApplicable, "unclean elections are allowed", nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.NewLedgerStory()
			s.Send(1, 100)
			read(s, 1, 0, 100, 100, true, judgetest.SameBytes)
			read(s, 2, 0, 100, 100, true, judgetest.SameBytes)
			c.third(s)
			judgetest.Wants(t, s.Verdict(ReplicaAgreement), c.outcome, c.reason, c.kinds...)
		})
	}
}

func TestReplicaAgreementWithoutHashes(t *testing.T) {
	s := judgetest.NewLedgerStory()
	s.Send(1, 9)
	s.DrainAll()
	judgetest.Wants(t, s.Verdict(ReplicaAgreement), judge.NotApplicable, "recorded no hashes")
	s = judgetest.NewLedgerStory()
	s.DrainAll()
	judgetest.Wants(t, s.Verdict(ReplicaAgreement), judge.Inconclusive, "no two replicas could be compared")
	s.Run.RecordTopics[0].Replicas = []int32{1}
	s.Ops = s.Ops[:2] // only n1's
	judgetest.Wants(t, s.Verdict(ReplicaAgreement), judge.NotApplicable, "no test topic has a second replica")
}

// A partition whose last in-sync replica lost unsynced records is exempt, as for acked-records.
func TestReplicaAgreementLeavesOutWhatIsExempt(t *testing.T) {
	s := judgetest.NewLedgerStory()
	s.Run.Contract.Flush = "none"
	s.Send(1, 10)
	for n, bytes := range map[int32]func(int64) uint64{1: judgetest.SameBytes, 2: judgetest.SameBytes, 3: judgetest.OtherBytes(5)} {
		judgetest.Hashes(s.Drain(n, 0, 10, 10, true), bytes)
	}
	judgetest.Wants(t, s.Verdict(ReplicaAgreement), judge.Violated, "different bytes", judge.KindReplicasDiffer)
	s.Enter(1, 1, history.Apply{Command: "set_partition_isr", Key: "orders-0", Changes: []history.PartitionChange{{Topic: "orders", Leader: 3, ISR: []int32{3}}}}, 1, 2, 3)
	s.Enter(1, 1, history.Apply{Command: "register_broker", Key: "broker-3"}, 1, 2, 3)
	s.Faults = []*history.Fault{{ID: 1, Kind: "power-loss", Nodes: []int32{3}, Asked: 1, Effective: 2}}
	judgetest.Wants(t, s.Verdict(ReplicaAgreement), judge.Inconclusive, "records of orders-0 are exempt")
}

// If nothing of a pair was compared although there was enough, the run is inconclusive, even if
// other pairs agree.
func TestAPairOfReplicasThatWasNeverCompared(t *testing.T) {
	s := judgetest.NewLedgerStory()
	s.Send(1, 3000)
	judgetest.Hashes(s.Drain(1, 0, 3000, 3000, true), judgetest.SameBytes)
	judgetest.Hashes(s.Drain(2, 0, 3000, 3000, true), judgetest.SameBytes)
	s.Drain(3, 0, 3000, 3000, true)
	judgetest.Wants(t, s.Verdict(ReplicaAgreement), judge.Inconclusive, "orders-0 was never compared between n1 and n3, though both were read up to 3000")
}

func TestKafkasFollowersMustBeReadable(t *testing.T) {
	for logRead, want := range map[bool]judge.Outcome{true: judge.Inconclusive, false: judge.NotApplicable} {
		s, _ := readAlong()
		s.Run.Server, s.Run.RecordTopics[0].LeadersOnly = &history.Server{MetadataLog: logRead}, true
		judgetest.Wants(t, s.Verdict(ReplicaAgreement), want, "read")
	}
}
