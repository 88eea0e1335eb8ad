// Package doctable keeps the manual's reference tables equal to the tables in the code. Only tests
// import it. A page marks the place of a table with two lines:
//
//	<!-- generated: measures -->
//	<!-- end -->
//
// A test beside the code's table says what belongs between them:
//
//	func TestManualListsTheMeasures(t *testing.T) {
//		table := doctable.New("measure", "meaning")
//		for _, d := range List() {
//			table.Row(doctable.Code(d.Name), d.What)
//		}
//		doctable.Check(t, "docs/gate.md", "measures", table.String())
//	}
//
// The test fails if the page has another text. With the flag -update it writes the page instead.
// `make docs` does that for all pages. A column that the code cannot fill stays on the page: see
// Notes.
package doctable

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

var update = flag.Bool("update", false, "write the generated tables into the manual")

// testPrefix is how `make docs` finds the tests.
const testPrefix = "TestManual"

// Check fails unless the block of this name holds text. The page's path begins at the root of the
// module. The test's name must begin with TestManual, and it must not run in parallel with another
// that writes the page.
func Check(t testing.TB, page, block, text string) {
	t.Helper()
	if !strings.HasPrefix(t.Name(), testPrefix) {
		t.Fatalf("make docs would skip %s: begin its name with %s", t.Name(), testPrefix)
	}
	root, err := moduleRoot()
	if err == nil {
		err = renew(filepath.Join(root, page), block, text, *update)
	}
	if err != nil {
		t.Errorf("%s: %v", page, err)
	}
}

// renew puts text into a block of the file. Unless it may write, a difference is an error.
func renew(path, block, text string, write bool) error {
	page, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	before, old, after, err := cut(string(page), block)
	switch {
	case err != nil:
		return err
	case old == text:
		return nil
	case write:
		return os.WriteFile(path, []byte(before+text+after), 0o644)
	}
	diff := cmp.Diff(strings.Split(old, "\n"), strings.Split(text, "\n"))
	return fmt.Errorf("the table %q is stale: run make docs (-page +code):\n%s", block, diff)
}

// cut splits a page around the text of a block. The markers go with the parts around it.
func cut(page, block string) (before, text, after string, err error) {
	const opening, end = "<!-- generated: ", "<!-- end -->\n"
	begin := opening + block + " -->\n"
	before, rest, _ := strings.Cut(page, begin)
	text, after, closed := strings.Cut(rest, end)
	if !closed || strings.Contains(text, opening) || strings.Contains(after, begin) {
		return "", "", "", fmt.Errorf("want the line %q once, and %q as the next marker", begin, end)
	}
	return before + begin, text, end + after, nil
}

func moduleRoot() (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", err
	}
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir, nil
		}
	}
	return "", errors.New("the test runs outside a module")
}
