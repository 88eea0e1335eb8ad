package arch

import (
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// A test that waits for a flag which nothing sets would rot unseen.
func TestEachSlowSuiteRunsWeekly(t *testing.T) {
	const root = "../../"
	read := func(name string) string {
		text, err := os.ReadFile(root + name)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	makefile, commands := read("Makefile"), read("tools/steps.sh")
	for _, suite := range regexp.MustCompile(`(?m)^ {10}- ([a-z0-9-]+)`).FindAllStringSubmatch(read(".github/workflows/weekly.yml"), -1) {
		recipe := regexp.MustCompile(`(?m)^` + suite[1] + `:.*\n(\t.*\n)+`).FindString(makefile)
		if commands += recipe; recipe == "" {
			t.Errorf("the weekly workflow runs make %s, and there is no such target", suite[1])
		}
	}
	flags, err := exec.CommandContext(t.Context(), "git", "-C", root, "grep", "--untracked", "-oE", `flag\.Bool\("[a-z-]+"`, "--", "*_test.go").Output()
	if err != nil {
		t.Skipf("this needs a checkout: %v", err)
	}
	for line := range strings.Lines(string(flags)) {
		file, name := strings.Split(line, ":")[0], strings.Split(line, `"`)[1]
		noSuite := slices.Contains([]string{"update", "record", "again"}, name) // these renew files, or judge stored ones
		if !noSuite && !slices.Contains(strings.Fields(commands), "-"+name) {
			t.Errorf("%s: neither CI nor a target of the weekly workflow sets -%s", file, name)
		}
	}
}
