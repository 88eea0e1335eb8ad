package reproduce

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"soak/checkers"
	"soak/history"
	"soak/results"
	"soak/results/again"
)

func TestTheSecondServerOfAStrangersRunNeedsConsent(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	stored := &history.Run{ID: results.NewID(), Format: history.PlainFormat, Driver: "process", ScenarioYAML: "search: {against: /elsewhere/old.yaml}"}
	folder, err := results.Create(t.TempDir(), "search", stored)
	if err != nil {
		t.Fatal(err)
	}
	finding := &history.SearchFinding{Harm: "crash", Steps: []string{"restart all nodes"}}
	failure := &checkers.Failure{Root: checkers.Sighting{Violation: &checkers.Violation{Facts: checkers.Facts{Sequence: finding}}}}
	if _, err := open(&Case{folder: folder, failure: failure}); err == nil {
		t.Error("a profile outside the folder was accepted")
	}
	copied := filepath.Join(folder.Path(), again.Against)
	if err := os.WriteFile(copied, []byte("command: [their-program]\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	c, err := open(&Case{folder: folder, failure: failure, report: &checkers.Report{}})
	if err != nil {
		t.Fatal(err)
	}
	if shown := strings.Join(c.Foreign(), "\n"); !strings.Contains(shown, "their-program") {
		t.Errorf("the question shows %q", shown)
	}
	if chosen, err := c.choose(Options{}); err != nil || chosen.plan.Search.Against != copied || !chosen.plan.OnlySearches() {
		t.Errorf("it would run %+v, %v", chosen.plan, err)
	}
}
