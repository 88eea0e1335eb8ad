package child

import (
	"errors"
	"io"
	"strings"
	"testing"

	"soak/internal/text/exitcode"
)

func TestAnErrorIsReadAloneOrAfterAVerdict(t *testing.T) {
	for before, folder := range map[string]string{"": "", `{"type":"verdict","folder":"f"}` + "\n": "f"} {
		var out strings.Builder
		out.WriteString(before)
		ReportError(&out, exitcode.Usage, "no such image", "build it")
		if verdict, failed := readOutput(out.String()); verdict.Folder != folder || failed != (errorLine{errorType, "no such image", "build it", exitcode.Usage}) {
			t.Errorf("%q gives the folder %q and the error %+v", &out, verdict.Folder, failed)
		}
	}
}

func TestARunWithoutAVerdictGivesItsReason(t *testing.T) {
	for script, want := range map[string]*exitcode.Error{
		`echo '{"type":"error","message":"no image","hint":"build it","exit":2}'; exit 2`: exitcode.Wrap(exitcode.Usage, "exit status 2: no image", nil, "build it"),
		`echo starting >&2; echo "crash $SOAK_GATE_RUN" >&2; exit 2`:                      exitcode.Wrap(exitcode.Harness, "exit status 2: crash 1", nil, ""),
	} {
		want.Msg = "the run ended without a verdict: " + want.Msg
		_, err := Runner{Program: "sh", Out: t.TempDir()}.start(t.Context(), []string{"-c", script, "sh"}, nil, Grace, io.Discard)
		if got, is := errors.AsType[*exitcode.Error](err); !is || *got != *want {
			t.Errorf("%s: got %#v, want %#v", script, err, want)
		}
	}
}
