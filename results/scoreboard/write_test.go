package scoreboard

import (
	"encoding/xml"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"soak/history/failure"
	"soak/results"
)

func TestAServersTextStaysTextInEachForm(t *testing.T) {
	const markup = "<script>alert(1)</script>"
	b, _ := compareBuilds(t, behaviour{passing}, behaviour{showing(symptom("Name", markup+"\n# heading", failure.Hang))}, Acceptance{})
	dir := t.TempDir()
	if err := b.Write(dir); err != nil {
		t.Fatal(err)
	}
	read := func(name string) string {
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	if page := read(PageFile); strings.Contains(page, markup) || !strings.Contains(page, "alert(1)") {
		t.Errorf("the page lacks the text, or has it as markup:\n%s", page)
	}
	for line := range strings.Lines(read(results.SummaryFile)) {
		isCode := strings.HasPrefix(line, "    ")
		if strings.HasPrefix(line, "# heading") || (strings.Contains(line, markup) && !isCode) {
			t.Errorf("summary.md has the server's text as markup: %s", line)
		}
	}
	var suites struct {
		Suite results.Suite `xml:"testsuite"`
	}
	if err := xml.Unmarshal([]byte(read(results.JUnitFile)), &suites); err != nil || suites.Suite.Tests != 3 || suites.Suite.Failures != 2 {
		t.Errorf("junit.xml has %d cases and %d failures, want 3 and 2: %v", suites.Suite.Tests, suites.Suite.Failures, err)
	}
	stored, err := Open(dir)
	if err != nil || stored.Short().Text() != b.Short().Text() {
		t.Errorf("the stored board reads differently: %v", err)
	}
}

func TestADamagedBoardIsRefused(t *testing.T) {
	for _, text := range []string{
		``, `{"format": 1`, `{"format": 2}`, `{"format": 1, "tests": [null]}`,
		`{"format": 1, "tests": [{"tries": [{"folder": "../x"}]}]}`,
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, File), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		if _, err := Open(dir); err == nil {
			t.Errorf("%q was opened, want an error", text)
		}
	}
}
