// Package child is the one executor of runs. It makes each in a process of its own: what happens to
// the run does not happen to the command that needs it, and the run removes its cluster even if
// that command is killed. Campaigns, gates, selftests and reproductions choose runs, and call
// Runner.Do. The command line has the child's end.
//
//	runs := child.Runner{Program: soak, Out: dir}
//	result := runs.Do(ctx, runspec.Spec{Scenario: "quick"}, 90*time.Second, io.Discard)
//
// Files: do.go (limits and endings), child.go (the process), protocol.go (what the two exchange).
package child

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"soak/history"
	"soak/internal/text/exitcode"
)

// Grace is how long a run that took too long may take to end in order.
const Grace = 30 * time.Second

// Runner makes runs.
type Runner struct {
	Program string // the file of soak
	Out     string // the folder for the run folders
	// Signal returns the signal that this process got, or 0. It may be nil.
	Signal func() syscall.Signal
	// Transient says that Out ends with this process, as in a pod. No later command can judge an
	// interrupted run then, so Do takes the time.
	Transient bool
	// Watch gets the run's progress, and each violation as it is found. It may be nil.
	Watch func(Progress)
}

// output is what a child has printed.
type output struct {
	id      string // of its run
	verdict Verdict
}

// start runs the program to its end, and writes to progress what it logs. When ctx ends, the
// program gets this process's signal or SIGTERM, and is killed after grace. If it prints no
// verdict, the error is an *exitcode.Error with the run's own code and hint.
func (r Runner) start(ctx context.Context, words []string, input []byte, grace time.Duration, progress io.Writer) (output, error) {
	var out, said bytes.Buffer
	cmd := exec.CommandContext(ctx, r.Program, slices.Concat(words, []string{"--out", r.Out, "--json"})...)
	cmd.Env = append(os.Environ(), Env+"=1")
	cmd.Stdout, cmd.Stderr = &out, io.MultiWriter(progress, &said)
	if r.Watch != nil {
		cmd.Stdout = io.MultiWriter(&out, &progressReader{watch: r.Watch})
	}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // a terminal's signals reach this process alone
	cmd.Cancel = func() error { return cmd.Process.Signal(r.signal()) }
	cmd.WaitDelay = grace
	stdin, err := cmd.StdinPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err == nil {
		_, _ = stdin.Write(input) // a child that is gone already says why
		err = cmd.Wait()
	}
	verdict, failed := readOutput(out.String())
	if verdict.Folder != "" && verdict.Report != nil {
		return output{verdict: verdict}, nil
	}
	words = []string{"the run ended without a verdict"}
	if err != nil {
		words = append(words, err.Error())
	}
	if reason := cmp.Or(failed.Message, lastLine(said.String())); reason != "" { // a crash gives no reason
		words = append(words, reason)
	}
	return output{id: startedAs(out.Bytes())}, exitcode.Wrap(cmp.Or(failed.Exit, exitcode.Harness), strings.Join(words, ": "), nil, failed.Hint)
}

func (r Runner) signal() syscall.Signal {
	if r.Signal == nil {
		return syscall.SIGTERM
	}
	return cmp.Or(r.Signal(), syscall.SIGTERM)
}

// MadeFrom reports whether a Runner made a run from this scenario file. That tells a campaign's own
// runs from others in the same folder.
func MadeFrom(run *history.Run, file string) bool {
	c := run.Command
	return len(c) > 5 && filepath.Base(c[2]) == filepath.Base(file) && c[len(c)-3] == "--out" && c[len(c)-1] == "--json"
}
