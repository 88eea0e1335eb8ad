package cli

import (
	"io"
	"strings"
	"testing"

	"soak/campaign/child"
)

func TestAChildRunReportsItsErrorAsData(t *testing.T) {
	var out strings.Builder
	e := &env{stdout: &out, stderr: io.Discard, getenv: func(name string) string { return map[string]string{child.Env: "1"}[name] }}
	e.fail(usage("no such image", "build it"))
	if want := `{"type":"error","message":"no such image","hint":"build it","exit":2}` + "\n"; out.String() != want {
		t.Errorf("got %q, want %q", &out, want)
	}
}
