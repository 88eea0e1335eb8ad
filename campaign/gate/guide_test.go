package gate

import (
	"os"
	"strings"
	"testing"
)

func TestTheGateOfTheGuideForServersIsValid(t *testing.T) {
	page, err := os.ReadFile("../../docs/profiles.md")
	if err != nil {
		t.Fatal(err)
	}
	_, text, found := strings.Cut(string(page), "```yaml\n# release.yaml\n")
	if !found {
		t.Fatal("docs/profiles.md shows no release.yaml")
	}
	text, _, _ = strings.Cut(text, "```")
	if _, err := Parse("release.yaml", []byte(text), today); err != nil {
		t.Error(err)
	}
}
