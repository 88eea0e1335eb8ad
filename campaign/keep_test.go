package campaign

import (
	"os"
	"testing"

	"soak/history"
	"soak/results"
)

func TestOnlyASeedFileOfACampaignIsReplaced(t *testing.T) {
	dir := t.TempDir()
	plan, err := Job{Seed: 1}.Plan()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := results.Create(dir, "earlier", &history.Run{ScenarioYAML: "name: earlier\n"}); err != nil {
		t.Fatal(err)
	}
	file := SeedFile(dir, 1)
	for text, want := range map[string]bool{string(plan.YAML()): false, "name: earlier\n": false, "name: mine\n": true} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := isUsersFile(file, plan); got != want {
			t.Errorf("%.20q is the user's: %t", text, got)
		}
	}
}
