package main

import (
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"soak/internal/testkit/longtest"
)

var update = flag.Bool("update", false, "write the output of the manual's examples into its pages")

var (
	// example is a block of the manual with commands and what they print.
	example = regexp.MustCompile("(?s)```console\n.*?```\n")
	// exampleFile is a block that names itself in a comment. The page's commands can use the file.
	exampleFile = regexp.MustCompile("(?s)```yaml\n# ([\\w-]+\\.yaml)\n(.*?)```")
)

// unstable is what differs between two runs of one seed, and what the manual shows instead.
var unstable = []struct {
	pattern *regexp.Regexp
	shown   string
}{
	{regexp.MustCompile(`\d{8}T\d{6}Z`), "20260314T150926Z"},
	{regexp.MustCompile(`(Z-[\w-]+-)[0-9a-f]{8}\b`), "${1}5eed0123"},
	{regexp.MustCompile(`(gates/\w+Z-)[0-9a-f]{8}\b`), "${1}5eed0123"},
	{regexp.MustCompile(`(owner: YOU, expires: )[\d-]+`), "${1}2026-04-13"},
	{regexp.MustCompile(`(simulated in|runs,) [\d.hmµ]+ ?m?s\b`), "$1 …"},
}

// The manual shows what the commands print: go test ./cmd/soak -run Examples -update
func TestLongExamplesOfTheManual(t *testing.T) {
	longtest.Mark(t)
	for _, name := range []string{"results.md", "gate.md"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			path, dir := filepath.Join("..", "..", "docs", name), t.TempDir()
			page, err := os.ReadFile(path)
			if err != nil || !example.Match(page) {
				t.Fatalf("no example was found (%v)", err)
			}
			for _, m := range exampleFile.FindAllSubmatch(page, -1) {
				if err := os.WriteFile(filepath.Join(dir, string(m[1])), m[2], 0o644); err != nil {
					t.Fatal(err)
				}
			}
			got := example.ReplaceAllStringFunc(string(page), func(block string) string { return runExample(t, dir, block) })
			if *update {
				if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
					t.Fatal(err)
				}
			} else if diff := cmp.Diff(string(page), got); diff != "" {
				t.Errorf("the page is stale; -update rewrites it (-page +printed):\n%s", diff)
			}
		})
	}
}

// runExample runs the commands of a block. One may end in "| head -n 5" or "| tail -n 5".
func runExample(t *testing.T, dir, block string) string {
	text := "```console\n"
	for _, m := range exampleCommand.FindAllStringSubmatch(block, -1) {
		out := soakIn(t, dir, strings.Fields(m[1])...)
		for _, u := range unstable {
			out = u.pattern.ReplaceAllString(out, u.shown)
		}
		lines := slices.Collect(strings.Lines(out))
		switch n, _ := strconv.Atoi(m[3]); m[2] {
		case "head":
			lines = lines[:min(n, len(lines))]
		case "tail":
			lines = lines[max(0, len(lines)-n):]
		}
		text += m[0] + strings.Join(lines, "")
	}
	return text + "```\n"
}

var exampleCommand = regexp.MustCompile(`(?m)^\$ soak ([^|\n]*)(?:\| (head|tail) -n (\d+))?\n`)
