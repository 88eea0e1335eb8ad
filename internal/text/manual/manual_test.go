package manual

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestASectionIsPlainTextAndTables(t *testing.T) {
	const page = "### a\n\n<!-- generated: a -->\nIt *holds*,\nsee [b](#b).\n\n| kind | what |\n|---|---|\n| `x` | y \\| z |\n| w | |\n<!-- end -->\n\n" +
		"- **Cannot see** `c.*`\n  or d.\n- e\n\n#### More\n\n### b\n\n<!-- generated: b -->\nOther.\n"
	want := []Block{
		{Text: "It holds, see b."}, {Rows: [][]string{{"kind", "what"}, {"x", "y | z"}, {"w", ""}}},
		{Text: "- Cannot see `c.*` or d."}, {Text: "- e"}, {Text: "More"},
	}
	if d := cmp.Diff(want, Section(page, "a")); d != "" {
		t.Error(d)
	}
	if got := Section(page, "c"); got != nil {
		t.Errorf("a section that is missing is %v", got)
	}
}
