package records

import (
	"testing"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

func TestACorruptRecordIsBlamedOnTheBitRotThatHitIt(t *testing.T) {
	s := judgetest.NewLedgerStory()
	s.Send(1, 5)
	for i, hit := range []struct {
		node int32
		file string
	}{{3, "orders-0/0.log"}, {3, "orders-1/0.log"}, {2, "orders-0/0.log"}} {
		s.Faults = append(s.Faults, &history.Fault{
			ID: i + 1, Kind: chaos.BitRot, Nodes: []int32{hit.node}, Asked: s.Tick(), Effective: s.Tick(), HealAsked: s.Tick(), Healed: s.Tick(),
			Evidence: []history.Evidence{{Phase: "during", What: "a bit of " + hit.file + " was flipped"}},
		})
	}
	s.Logs[3][2].Bad = "corrupt"
	s.DrainAll()
	v := s.Verdict(AckedRecords)
	judgetest.Wants(t, v, judge.Violated, "on n3", KindCorrupt)
	if cause := v.Violations[0].Facts.Cause; cause == nil || *cause != 1 {
		t.Errorf("fault 1 is not the cause of %+v", v.Violations[0])
	}
}
