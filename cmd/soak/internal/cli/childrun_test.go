package cli

import (
	"io"
	"strings"
	"testing"
)

func TestAChildRunReportsItsErrorAsData(t *testing.T) {
	for before, folder := range map[string]string{"": "", `{"type":"verdict","folder":"f"}` + "\n": "f"} {
		var out strings.Builder
		out.WriteString(before)
		child := &env{stdout: &out, stderr: io.Discard, getenv: func(name string) string { return map[string]string{ofCommand: "1"}[name] }}
		child.fail(usage("no such image", "build it"))
		if verdict, failed := childOutput(out.String()); verdict.Folder != folder || failed != (childError{childErrorType, "no such image", "build it", exitUsage}) {
			t.Errorf("%q gives the folder %q and the error %+v", &out, verdict.Folder, failed)
		}
	}
}
