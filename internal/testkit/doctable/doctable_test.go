package doctable

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestOnlyTheNamedBlockIsComparedAndWritten(t *testing.T) {
	const a, b, end = "<!-- generated: a -->\n", "<!-- generated: b -->\n", "<!-- end -->\n"
	const fresh, stale = "top\n" + b + "old\n" + end + a + "new\n" + end + "foot\n", "top\n" + b + "old\n" + end + a + "old\n" + end + "foot\n"
	for _, c := range []struct {
		name, page string
		write      bool
		want, err  string // want "": the page stays
	}{
		{"fresh", fresh, false, "", ""},
		{"stale", stale, false, "", "run make docs"},
		{"renewed", stale, true, fresh, ""},
		{"first filled", a + end, true, a + "new\n" + end, ""},
		{"no block", b + end, true, "", "want the line"},
		{"no end", a + "prose\n", true, "", "want the line"},
		{"only the next block's end", a + "prose\n" + b + end, true, "", "want the line"},
		{"twice", a + end + a + end, true, "", "want the line"},
	} {
		t.Run(c.name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "page.md")
			if err := os.WriteFile(path, []byte(c.page), 0o644); err != nil {
				t.Fatal(err)
			}
			err := renew(path, "a", "new\n", c.write)
			if (err == nil) != (c.err == "") || err != nil && !strings.Contains(err.Error(), c.err) {
				t.Errorf("got the error %v, want %q", err, c.err)
			}
			if c.want == "" {
				c.want = c.page
			}
			if got, err := os.ReadFile(path); err != nil || string(got) != c.want {
				t.Errorf("the page is %q (%v), want %q", got, err, c.want)
			}
		})
	}
}

func TestNoCellBreaksItsRow(t *testing.T) {
	table := New("flag", "default", "meaning")
	table.Row(Code("--way in|out", "", "-w"), "", "two\nlines")
	const want = "| flag | default | meaning |\n|---|---|---|\n| `--way in\\|out`, `-w` | | two lines |\n"
	if got := table.String(); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func TestNotesAreReadAsTheyWereWritten(t *testing.T) {
	table := New("flag", "default", "notes")
	table.Row("`a|b`", "", "c|d")
	row := notesOf(table.String())["`a|b`"]
	if len(row) != 3 || row["default"] != "" || row["notes"] != "c|d" {
		t.Errorf("got %q", row)
	}
}
