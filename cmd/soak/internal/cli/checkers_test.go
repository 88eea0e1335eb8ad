package cli

import (
	"strings"
	"testing"

	"soak/checkers"
	"soak/cmd/soak/internal/show"
	"soak/internal/text/manual"
)

func TestEachCheckerHasAReference(t *testing.T) {
	for _, c := range checkers.List() {
		blocks := manual.Section(manual.Checkers, c.ID)
		if len(blocks) == 0 || !strings.EqualFold(blocks[0].Text, c.What+".") {
			t.Errorf("the reference of %s does not begin with its guarantee: %.200v", c.ID, blocks)
		}
	}
}

func TestNoArticleHidesAnother(t *testing.T) {
	seen := map[string]bool{}
	for _, name := range articleNames() {
		if seen[name] {
			t.Errorf("soak checkers %s has two meanings", name)
		}
		seen[name] = true
	}
}

func TestArticlesOfExcusesAndErrorsFitATerminal(t *testing.T) {
	narrow := show.Style{Columns: 80, ASCII: true}
	for _, a := range append(excuseArticles(), errorArticles()...) {
		for _, b := range a.blocks {
			for _, line := range show.Table(narrow, b.Rows) {
				if len(line) > narrow.Columns {
					t.Errorf("%s: too wide: %s", a.name, line)
				}
			}
		}
	}
}
