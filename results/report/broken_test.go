package report

import (
	"strings"
	"testing"

	"soak/results/narrate"
)

// Without the name of an injected bug, the timeline tells which node broke which guarantee, and when.
func TestTheTimelineNamesTheNodeThatBrokeAGuarantee(t *testing.T) {
	dir, run, rep := record(t, "orders")
	v := &rep.Verdicts[0]
	pair := v.Violations[0]
	pair.Nodes = []int32{1, 3} // two that disagree: the other violation says who is wrong
	v.Violations = append(v.Violations, pair)
	page := draw(t, Input{Dir: dir, Run: run, Report: rep})
	if want := narrate.Checker(v.Checker).Short + `<tspan class="more">: broken on n2</tspan>`; !strings.Contains(page, want) {
		t.Errorf("the timeline does not say %q", want)
	}
	marks := strings.Count(page, `class="nodemark"`)
	if marks != 1 {
		t.Errorf("%d marks in the nodes' lanes, want one in that of n2", marks)
	}
	v.Violations = v.Violations[1:]
	if page := draw(t, Input{Dir: dir, Run: run, Report: rep}); !strings.Contains(page, ": broken on n1, n3<") || strings.Count(page, `class="nodemark"`) != 2 {
		t.Error("where all violations are disagreements, the nodes of one are not named")
	}
}

func TestStatesThatOverlapHaveRowsOfTheirOwn(t *testing.T) {
	got := rows([]stretch{{from: 5, to: 9}, {from: 0, to: 6}, {from: 6, to: 8}, {from: 7, to: 9}}, 2, stretch.span)
	if len(got) != 2 || len(got[0]) != 2 || got[0][1].from != 6 || got[1][0].from != 5 || len(got[1]) != 2 {
		t.Errorf("got %v: want 0-6 and 6-8 in the first row, and the others in the last that is allowed", got)
	}
}
