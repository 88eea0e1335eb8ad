package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// kafka-unsafe.tar.zst is the default run on Apache Kafka 4.3.1 with min.insync.replicas=1 and
// unclean elections. Its logs keep only the lines about the partition of the first loss.
func TestARunInWhichKafkaLostRecords(t *testing.T) {
	t.Parallel()
	stored, err := filepath.Abs("testdata/kafka-unsafe.tar.zst")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	soakIn(t, dir, "import", stored)

	verdict := soakIn(t, dir, "check", "086d9b35")
	explained := soakIn(t, dir, "explain", "086d9b35")
	for _, want := range []string{
		"n1 was the only in-sync replica of payments-4",
		"n4 INFO [QuorumController id=4] UNCLEAN partition change for payments-4",
		"Truncating to offset 1955",
	} {
		if !strings.Contains(explained, want) {
			t.Errorf("no %q in\n%s", want, explained)
		}
	}

	textBlock := regexp.MustCompile("(?s)```text\n(.*?)```")
	page, err := os.ReadFile("../../docs/results.md")
	excerpts := textBlock.FindAllStringSubmatch(string(page), -1)
	if len(excerpts) != 2 {
		t.Fatalf("results.md shows %d excerpts, want the verdict and its explanation (%v)", len(excerpts), err)
	}
	wantExcerpt(t, excerpts[0][1], verdict)
	wantExcerpt(t, excerpts[1][1], explained)

	readme, err := os.ReadFile("../../README.md")
	shown := textBlock.FindSubmatch(readme)
	if shown == nil {
		t.Fatalf("the README shows no verdict (%v)", err)
	}
	const commands = "$ soak import cmd/soak/testdata/kafka-unsafe.tar.zst\n$ soak check 086d9b35\n"
	wantExcerpt(t, string(shown[1]), commands+verdict)
}

// wantExcerpt looks for an excerpt's lines in the output, in their order. […] stands for any text.
func wantExcerpt(t *testing.T, excerpt, output string) {
	t.Helper()
	rest := output
	for part := range strings.Lines(strings.ReplaceAll(excerpt, "[…]", "\n")) {
		var found bool
		if _, rest, found = strings.Cut(rest, strings.TrimSpace(part)); !found {
			t.Fatalf("results.md or the README is stale: no %q in its place in\n%s", part, output)
		}
	}
}
