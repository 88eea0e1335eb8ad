package released

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"soak/history/failure"
	"soak/results/ledger"
)

// testdata/failures.txt has the verdicts, IDs, ranks and aliases that 0.9.0 put into the history,
// in its order. One rule has changed: a loss now has a sighting for each cause.
func TestStoredRunsKeepTheirFailuresInTheHistory(t *testing.T) {
	archives, _ := filepath.Glob("testdata/*/runs/*.tar.zst") // the comparison shows a lack
	recorded := string(contents(t, "testdata/failures.txt"))
	var got []string
	for _, archive := range archives {
		release, name := filepath.Dir(filepath.Dir(archive)), strings.TrimSuffix(filepath.Base(archive), ".tar.zst")
		run := filepath.Base(release) + "/" + name
		if !strings.Contains(recorded, run+" ") { // of a later release
			continue
		}
		line := historyIn(t, filepath.Dir(open(t, release, name).Path())).Runs[0]
		words := []string{run, line.Verdict}
		for _, s := range line.Failures {
			words = append(words, fmt.Sprintf("%s=%s[%s]", s.ID, rankText(s.Rank), s.Also))
		}
		got = append(got, strings.Join(slices.Compact(words), " ")+"\n")
	}
	parent := t.TempDir()
	if err := os.WriteFile(filepath.Join(parent, ledger.File), contents(t, fifth, ledger.File), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, f := range historyIn(t, parent).Failures() {
		got = append(got, fmt.Sprintf("0.5.0/runs.jsonl %s %s=%s %s\n", f.Status, f.ID, rankText(f.Rank), f.Rate()))
	}
	if d := cmp.Diff(slices.Collect(strings.Lines(recorded)), got); d != "" {
		t.Errorf("(-recorded +got):\n%s", d)
	}
}

func historyIn(t *testing.T, parent string) *ledger.Book {
	t.Helper()
	book, err := ledger.Renew(parent, ledger.Options{})
	if err != nil || len(book.Runs) == 0 {
		t.Fatalf("%+v, %v", book, err)
	}
	return book
}

func rankText(rank failure.Rank) []byte {
	text, _ := rank.MarshalText() // it never fails
	return text
}
