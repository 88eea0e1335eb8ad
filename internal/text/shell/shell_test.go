package shell

import (
	"os/exec"
	"testing"
)

// What a shell reads is what was meant.
func TestCommand(t *testing.T) {
	for _, w := range []string{"", "a b", "it's", `"$HOME"`, "a\nb", "*", "--x=1", "~", "%d", "é", "`id`", `back\slash`} {
		out, err := exec.Command("sh", "-c", Command("printf", "%s", w)).Output()
		if err != nil || string(out) != w {
			t.Errorf("%q became %q, %v", w, out, err)
		}
	}
	if got := Command("soak", "run", "results/a_b-1.yaml", "--seed", "5"); got != "soak run results/a_b-1.yaml --seed 5" {
		t.Errorf("quoted without need: %s", got)
	}
}
