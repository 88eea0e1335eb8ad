package report

import (
	"fmt"
	"strings"
	"testing"

	"soak/chaos"
	"soak/history"
)

func TestALateMessageIsAmongTheStepsAndInTheTableOfPairs(t *testing.T) {
	dir, run, rep := record(t, "orders")
	m := &history.LateMessage{Request: "WriteTxnMarkers", Fate: history.FateAnswerDelayed, From: 1, To: 3, Sent: base + 4*second, Released: base + 7*second}
	c := collect(Input{Dir: dir, Run: run, Report: rep})
	c.faults = append(c.faults, history.Fault{
		ID: 2, Kind: "message-delay", Asked: m.Sent, Effective: m.Sent, HealAsked: m.Released, Healed: m.Released,
		Until:    &history.Aim{Transition: history.CoordinatorLoading, Node: 1},
		Evidence: []history.Evidence{{Phase: "after", Message: m}},
	})
	steps, _ := c.stories[0].steps(explainedSteps)
	var told []string
	for _, st := range steps {
		if strings.HasPrefix(st.Text, "fault 2") {
			told = append(told, fmt.Sprint((st.at-base)/second, " ", st.Text))
		}
	}
	const want = "4 fault 2 holds back: WriteTxnMarkers response from n3 to n1|7 fault 2 delivers, 3.0 s late: WriteTxnMarkers response from n3 to n1"
	if got := strings.Join(told, "|"); got != want {
		t.Errorf("the steps are %q", got)
	}
	if got := fmt.Sprint(c.LatePairs()); got != "{[coordinator_loading] [[WriteTxnMarkers response 1]]}" {
		t.Errorf("the table is %s", got)
	}
}

func TestTheStepsReachFromALostWriteToTheBlamedFault(t *testing.T) {
	dir, run, rep := record(t, "orders")
	const later = base + 600*second
	m := &history.LateMessage{Request: "AlterPartition", Fate: history.FateDelayed, From: 1, To: 3, Sent: later, Released: later + 20*second}
	c := collect(Input{Dir: dir, Run: run, Report: rep})
	c.faults = append(c.faults,
		history.Fault{ID: 2, Kind: "message-delay", Asked: m.Sent, Effective: m.Sent, Healed: m.Released, Evidence: []history.Evidence{{Phase: "after", Message: m}}},
		history.Fault{ID: 3, Kind: chaos.DiskLoss, Nodes: []int32{2}, Asked: later + second, Effective: later + second},
		history.Fault{ID: 4, Kind: chaos.Kill, Nodes: []int32{1}, Asked: m.Released + second, Effective: m.Released + second},
	)
	s, killed := c.stories[0], 4
	s.V.Facts.Cause = &killed
	steps, _ := s.steps(1)
	var told string
	for _, st := range steps {
		told += st.Text + "\n"
	}
	for _, want := range []string{"fault 2 holds back", "fault 3 begins", "fault 2 delivers"} {
		if !strings.Contains(told, want) {
			t.Errorf("no %q among the steps:\n%s", want, told)
		}
	}
}
