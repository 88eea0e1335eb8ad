package checkers

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

// The catalogue words each guarantee. The manual repeats it word for word.
func TestTheManualStatesEachGuarantee(t *testing.T) {
	data, err := os.ReadFile("../docs/checkers.md")
	if err != nil {
		t.Fatal(err)
	}
	page := strings.Join(strings.Fields(string(data)), " ")
	for _, c := range catalogue() {
		if c.What == "" || c.Family == "" || c.Short == "" || len(c.Short) > 42 {
			t.Fatalf("%s needs What, Family, and a Short of at most 42 characters", c.ID)
		}
		live := ""
		if c.Live {
			live = " *live*"
		}
		row := fmt.Sprintf("| [`%s`](#%[1]s)%s | %s |", c.ID, live, c.Short)
		section := fmt.Sprintf("## %s %s%s.", c.ID, strings.ToUpper(c.What[:1]), c.What[1:])
		for _, want := range []string{row, section} {
			if !strings.Contains(page, want) {
				t.Errorf("docs/checkers.md lacks: %s", want)
			}
		}
	}
}
