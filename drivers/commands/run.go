package commands

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"

	"soak/internal/input/secret"
)

// Run runs a command by sh -c. If ctx ends first, it ends all processes of the command. An error
// has the end of the command's output.
func Run(ctx context.Context, text string) error {
	p, err := begin(text)
	if err != nil {
		return err
	}
	select {
	case <-p.ended:
		return p.err
	case <-ctx.Done():
	}
	select {
	case <-p.ended: // what it has left running stays
		return p.err
	default:
		_ = syscall.Kill(-p.cmd.Process.Pid, syscall.SIGKILL) // it may just have ended
		<-p.ended
		return fmt.Errorf("it did not end in time: %w%s", ctx.Err(), p.said)
	}
}

// process is a command that runs.
type process struct {
	cmd   *exec.Cmd
	ended chan struct{} // closed at the end; then err says how
	err   error
	said  string // the end of its output
}

// begin starts a command in a session of its own. So Ctrl-C does not reach it, and it cannot ask
// for a password at the terminal: it fails instead of waiting for an answer.
func begin(text string) (*process, error) {
	p := &process{cmd: exec.Command("sh", "-c", text), ended: make(chan struct{})}
	p.cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	// A file, and no pipe: a broker that the command leaves running would end with its reader.
	// Without a file, as on a full disk, the output is lost, and healing goes on.
	output, err := os.CreateTemp("", "soak-command-")
	if err == nil {
		_ = os.Remove(output.Name())
		p.cmd.Stdout, p.cmd.Stderr = output, output
	}
	if err := p.cmd.Start(); err != nil {
		_ = output.Close()
		return nil, fmt.Errorf("starting a shell: %w", err)
	}
	go func() {
		err := p.cmd.Wait()
		p.said = tail(output, secret.Find([]string{"-c", text}, os.Environ()))
		_ = output.Close()
		if err != nil {
			p.err = fmt.Errorf("%w%s", err, p.said)
		}
		close(p.ended)
	}()
	return p, nil
}

// An error shows the end of a command's output. More is searched for secrets, as the cut may go
// through one.
const (
	shown    = 400
	searched = 8 << 10
)

// tail is the end of a command's output, in one line after a colon.
func tail(output *os.File, secrets *secret.Set) string {
	info, err := output.Stat() // of no file, this is an error
	if err != nil {
		return ""
	}
	text := make([]byte, min(info.Size(), searched))
	n, _ := output.ReadAt(text, info.Size()-int64(len(text)))
	end := secrets.Excerpt(string(text[:n]), max(0, n-shown), n)
	words := strings.Join(strings.Fields(strings.ToValidUTF8(end, "")), " ")
	if words == "" {
		return ""
	}
	return ": " + words
}
