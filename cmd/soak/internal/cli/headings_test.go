package cli

import (
	"slices"
	"testing"

	"github.com/spf13/cobra"

	"soak/chaos/scenario"
	"soak/cmd/soak/internal/show"
)

// longestPlainList is how many commands or flags may stand under a single heading.
const longestPlainList = 10

func TestEachCommandAndFlagHasOneHeading(t *testing.T) {
	seen := map[string]bool{}
	var visit func(c *cobra.Command)
	visit = func(c *cobra.Command) {
		path, items := c.CommandPath(), helpItems(c)
		seen[path] = true
		if helpSections[path] == nil && len(items) > longestPlainList {
			t.Errorf("%s lists %d items: give it headings in helpSections", path, len(items))
		}
		checkSections(t, path, sectionsOf(c, items), items)
		for _, sub := range c.Commands() {
			if !sub.Hidden {
				visit(sub)
			}
		}
	}
	visit((&env{}).commands())
	for path := range helpSections {
		if !seen[path] {
			t.Errorf("helpSections has %q, which is no command", path)
		}
	}
}

func TestEachScenarioHasOneHeading(t *testing.T) {
	var items []item
	for _, name := range scenario.All() {
		items = append(items, item{name: name})
	}
	checkSections(t, "soak scenarios", scenarioSections, items)
}

func checkSections(t *testing.T, list string, sections []section, items []item) {
	t.Helper()
	headings := map[string]int{}
	for _, s := range sections {
		for _, name := range s.names {
			headings[name]++
		}
	}
	for _, x := range items {
		if n := headings[x.name]; n != 1 {
			t.Errorf("%s: %s has %d headings in headings.go, want 1", list, x.name, n)
		}
		delete(headings, x.name)
	}
	for name := range headings {
		t.Errorf("%s: headings.go names %s, which does not exist", list, name)
	}
}

func TestAListShowsEveryItemInTheOrderOfItsSections(t *testing.T) {
	sections := []section{under("first", "c a"), under("empty", "gone"), under("second", "b")}
	items := []item{{"a", "a", "one"}, {"b", "b LONG", "two"}, {"c", "c", "three"}, {"d", "d", "four"}}
	want := []string{"first:", "c       three", "a       one", "", "second:", "b LONG  two", "", "not sorted:", "d       four"}
	if got := listUnder(show.Style{}, sections, items); !slices.Equal(got, want) {
		t.Errorf("got %q\nwant %q", got, want)
	}
}
