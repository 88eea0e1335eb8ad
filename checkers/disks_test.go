package checkers

import (
	"strings"
	"testing"

	"soak/chaos"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

func TestTheVerdictNamesAMissingSyncOrWhatWasNotTested(t *testing.T) {
	const undone = "on n1 the rename of meta.tmp to meta was undone, as its folder was never synced"
	for lost, want := range map[bool]string{true: "In that power loss, " + undone, false: "could not reach writes through io_uring"} {
		s := judgetest.NewLedgerStory()
		s.Created()
		s.Send(1, 2)
		s.Faults = append(s.Faults, &history.Fault{
			ID:        1,
			Kind:      chaos.PowerLoss,
			Nodes:     []int32{1},
			Asked:     s.Tick(),
			Effective: s.Tick(),
			Evidence:  []history.Evidence{{What: "not tested: writes through io_uring", Untested: true}, {What: undone, Undone: true}},
		})
		for n, log := range s.Logs {
			if lost {
				s.Logs[n] = log[:len(log)-1]
			}
		}
		s.DrainAll()
		if r := reportOf(s.Story); !strings.Contains(r.Sentence, want) || strings.Contains(r.Sentence, undone) != lost {
			t.Errorf("with a lost record: %v; %s", lost, r.Sentence)
		}
	}
}
