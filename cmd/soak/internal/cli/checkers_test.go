package cli

import (
	"strings"
	"testing"

	"soak/checkers"
	"soak/internal/manual"
)

func TestEachCheckerHasAReference(t *testing.T) {
	for _, c := range checkers.List() {
		blocks := manual.Section(manual.Checkers, c.ID)
		if len(blocks) == 0 || !strings.EqualFold(blocks[0].Text, c.What+".") {
			t.Errorf("the reference of %s does not begin with its guarantee: %.200v", c.ID, blocks)
		}
	}
}
