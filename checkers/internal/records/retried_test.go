package records

import (
	"strings"
	"testing"

	"soak/checkers/internal/judgetest"
	"soak/history"
)

func TestALossSaysThatTheAcknowledgementAnsweredARetry(t *testing.T) {
	for _, retried := range []bool{false, true} {
		s := judgetest.NewLedgerStory()
		op := s.Attempt(1, 1, history.OK)
		op.Produce.Offsets, op.Produce.Retried = []int64{0}, retried
		s.DrainAll()
		found := s.Verdict(AckedRecords).Violations
		if len(found) != 1 || found[0].Facts.Retried != retried || strings.Contains(found[0].Sentence, "answered a retry") != retried {
			t.Errorf("retried %v: found %+v", retried, found)
		}
	}
}
