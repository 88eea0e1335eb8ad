package cli

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"soak/internal/hinted"
	"soak/results"
)

// ofCommand is set in the environment of a run that another command makes, a gate or a selftest:
// its standard input is a pipe that closes when that command is gone.
const ofCommand = "SOAK_GATE_RUN"

// killAfter is how long a run that took too long may take to end in order.
const killAfter = 30 * time.Second

// childError is the last line of output of a child run that ends with an error.
type childError struct {
	Type    string `json:"type"`
	Message string `json:"message"`
	Hint    string `json:"hint,omitempty"`
	Exit    int    `json:"exit,omitempty"`
}

const childErrorType = "error"

// childRun does `soak run` in a process of its own, by the words of its command line: what happens
// to the run does not happen to the command that needs it. progress is told what it says meanwhile.
// When ctx ends, the run is ended: by the signal that this process got, or because its time is
// over; it is killed if that takes longer than within. An error says why there is no verdict.
func (e *env) childRun(ctx context.Context, words []string, within time.Duration, progress io.Writer) (verdict verdictLine, folder *results.Folder, err error) {
	var out, said bytes.Buffer
	cmd := exec.CommandContext(ctx, self(), append(words, "--out", e.out, "--json")...)
	cmd.Env = append(os.Environ(), ofCommand+"=1")
	cmd.Stdout, cmd.Stderr = &out, io.MultiWriter(progress, &said)
	ownGroup(cmd) // a terminal's signals reach this process alone, which passes them on
	cmd.Cancel = func() error { return cmd.Process.Signal(cmp.Or(e.stop.signal(), syscall.SIGTERM)) }
	cmd.WaitDelay = within
	if _, err = cmd.StdinPipe(); err == nil {
		err = cmd.Run()
	}
	verdict, failed := childOutput(out.String())
	if verdict.Folder != "" && verdict.Report != nil {
		folder, err = results.Open(e.out, verdict.Folder)
		return verdict, folder, err
	}
	words = []string{"the run ended without a verdict"}
	if err != nil {
		words = append(words, err.Error())
	}
	if reason := cmp.Or(failed.Message, lastLine(said.String())); reason != "" { // a crash gives no reason
		words = append(words, reason)
	}
	return verdictLine{}, nil, &failure{cmp.Or(failed.Exit, exitHarness), hinted.Problem{Msg: strings.Join(words, ": "), Hint: failed.Hint}}
}

// childOutput reads the end of a child run's output: a verdict, an error, or both in this order.
func childOutput(output string) (verdict verdictLine, failed childError) {
	if last := lastLine(output); json.Unmarshal([]byte(last), &failed) == nil && failed.Type == childErrorType {
		output = strings.TrimSuffix(output, last+"\n")
	} else {
		failed = childError{}
	}
	if json.Unmarshal([]byte(lastLine(output)), &verdict) != nil {
		return verdictLine{}, failed
	}
	return verdict, failed
}

func lastLine(text string) string {
	text = strings.TrimSpace(text)
	return text[strings.LastIndexByte(text, '\n')+1:]
}

// endInOrder ends this run as a signal would when the command that made it is gone.
func endInOrder(stdin io.Reader) {
	go func() {
		_, _ = io.Copy(io.Discard, stdin)
		_ = syscall.Kill(os.Getpid(), syscall.SIGTERM)
	}()
}
