package cli

import (
	"testing"

	"soak/protocol/probe"
)

func TestAKnownResultExcusesOnlyWhatItsVersionsBlock(t *testing.T) {
	known := probe.Result{Outcome: probe.Wrong, API: "Produce", Versions: []int16{3, 4}, Known: "by us"}
	for _, c := range []struct {
		behind []int16
		want   int
	}{{[]int16{4}, 0}, {nil, 0}, {[]int16{9}, 1}, {[]int16{4, 9}, 1}} {
		blocked := probe.Result{Outcome: probe.NotTested, Behind: "Produce", BehindVersions: c.behind}
		if got := untested(&probe.Report{Results: []probe.Result{known, blocked}}); got != c.want {
			t.Errorf("behind the versions %v: %d untested, want %d", c.behind, got, c.want)
		}
	}
}

func TestAChosenCheckMustBeOffered(t *testing.T) {
	r := &probe.Report{Results: []probe.Result{{Name: "old-format", Outcome: probe.NotOffered}}}
	if !lacksChosen(r, "old-format") || lacksChosen(r, "") {
		t.Error("only --check makes a result that is not offered a gap")
	}
	r.Results = append(r.Results, probe.Result{Name: "old-format", Outcome: probe.NotTested})
	if !lacksChosen(r, "old-format") {
		t.Error("a check that was not tested is a gap, whatever was in its way")
	}
	r.Results = append(r.Results, probe.Result{Name: "old-format", Outcome: probe.Works})
	if lacksChosen(r, "old-format") {
		t.Error("one version that works tests the check")
	}
}
