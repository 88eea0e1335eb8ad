package codecoverage

import (
	"os"
	"strings"
	"testing"

	"soak/internal/node/coverage"
)

func TestThePageListsWhatWasMissedAsText(t *testing.T) {
	path, err := Write(t.TempDir(), &coverage.Summary{
		Tool: coverage.Go, Unit: "statement", Lines: coverage.Count{Executed: 1999, All: 2000},
		Files: []coverage.CodePart{
			{Name: "<b>quota.go", Lines: coverage.Count{All: 1}},
			{Name: "whole.go", Lines: coverage.Count{Executed: 1999, All: 1999}},
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for text, wanted := range map[string]bool{
		"99 % of 2,000 statements": true, "never reached": true, "&lt;b&gt;quota.go": true,
		"whole.go": false, "branches": false,
	} {
		if strings.Contains(string(page), text) != wanted {
			t.Errorf("the page has %q: %t", text, !wanted)
		}
	}
}
