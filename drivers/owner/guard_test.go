package owner

import (
	"bytes"
	"errors"
	"strings"
	"testing"
)

func TestAGuardUndoesWhenTheRunnerIsGone(t *testing.T) {
	for name, c := range map[string]struct {
		said   string
		undoes bool
	}{
		"gone":         {"", true},
		"gone halfway": {"don", true},
		"dismissed":    {"done\n", false},
	} {
		var out bytes.Buffer
		undone := false
		err := KeepGuard(strings.NewReader(c.said), &out, func() error { undone = true; return errors.New("no engine") })
		if undone != c.undoes || (err != nil) != c.undoes || out.String() != "ready\n" {
			t.Errorf("%s: undone %t, %v, said %q", name, undone, err, out.String())
		}
	}
}

func TestAProgramThatIsNoGuardGuardsNothing(t *testing.T) {
	// The test binary knows no such flag: it ends without the word, and runs no test.
	g, err := StartGuard(t.Context(), "thaw", "a")
	if err == nil {
		g.Dismiss()
		t.Fatal("it was taken for a guard")
	}
	if !strings.Contains(err.Error(), `says ""`) {
		t.Errorf("got %v", err)
	}
}
