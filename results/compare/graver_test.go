package compare

import (
	"testing"

	"soak/checkers"
)

func TestAnOngoingFailureThatNowLosesRecordsIsWorse(t *testing.T) {
	broken := func(checker, kind string) checkers.Verdict {
		return checkers.Verdict{Checker: checker, Outcome: checkers.Violated, Violations: []checkers.Violation{{Kind: kind}}}
	}
	root := broken("replication", "isr-lacks-committed")
	harmless := []*checkers.Report{{Verdicts: []checkers.Verdict{root}}}
	losing := []*checkers.Report{{Verdicts: []checkers.Verdict{root, broken(checkers.AckedRecords, "lost-tail")}}}
	worse, better := Verdicts{Findings: Findings(harmless, losing)}, Verdicts{Findings: Findings(losing, harmless)}
	if len(worse.Findings) != 1 || worse.outcome() != Worse || better.outcome() != Fine {
		t.Errorf("%+v, and backwards %+v", worse.Findings, better.Findings)
	}
}
