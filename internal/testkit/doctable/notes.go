package doctable

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Notes is what a generated table holds now, by the first cell of a row and the heading of a
// column. A test copies from it the columns that people write on the page, such as links.
type Notes map[string]map[string]string

// ReadNotes reads the table in a block. Page and block are as for Check.
func ReadNotes(t testing.TB, page, block string) Notes {
	t.Helper()
	root, err := moduleRoot()
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(root, page))
	if err != nil {
		t.Fatal(err)
	}
	_, table, _, err := cut(string(text), block)
	if err != nil {
		t.Fatalf("%s: %v", page, err)
	}
	return notesOf(table)
}

func notesOf(table string) Notes {
	notes := Notes{}
	var head []string
	for line := range strings.Lines(table) {
		cells := cellsOf(line)
		if head == nil {
			head = cells
			continue
		}
		notes[cells[0]] = map[string]string{}
		for i := range min(len(cells), len(head)) {
			notes[cells[0]][head[i]] = cells[i]
		}
	}
	return notes
}

func cellsOf(line string) []string {
	const pipe = "\x00" // stands for one that ends no cell
	line = strings.ReplaceAll(strings.TrimSpace(line), `\|`, pipe)
	cells := strings.Split(strings.TrimSuffix(strings.TrimPrefix(line, "|"), "|"), "|")
	for i, cell := range cells {
		cells[i] = strings.ReplaceAll(strings.TrimSpace(cell), pipe, "|")
	}
	return cells
}
