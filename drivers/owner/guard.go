package owner

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"time"
)

// startTime bounds a guard's start: it may have an engine to find, which may be slow. A fault as a
// whole has 15 s.
const startTime = 12 * time.Second

// GuardFlag stands before the command, so that a program which is not Soak's, a test of somebody's
// above all, refuses to start.
const GuardFlag = "--guard"

// IsGuard reports whether a command line, program first, is that of a guard of a program that is to
// be one, and not cmd/soak.
func IsGuard(args []string, command string) bool {
	return len(args) > 2 && args[1] == GuardFlag && args[2] == command
}

// Words between a guard and its runner.
const (
	ready = "ready"
	done  = "done"
)

// Guard is the runner's end of a guard, which has things undone when the runner is killed. A guard
// is this program with another command, in a process of its own. It waits at a pipe, and does its
// work if that closes before the runner has dismissed it.
type Guard struct {
	cmd   *exec.Cmd
	stdin io.WriteCloser
	once  sync.Once
}

// StartGuard starts a guard with a command of this program, and returns once it is ready. Nothing
// may be broken before.
func StartGuard(ctx context.Context, command string, args ...string) (*Guard, error) {
	program, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("finding this program, to have a guard: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, startTime)
	defer cancel()
	g := &Guard{cmd: exec.Command(program, append([]string{GuardFlag, command}, args...)...)}
	g.cmd.SysProcAttr = ofItsOwn()
	said, err := g.cmd.StdoutPipe()
	if err == nil {
		g.stdin, err = g.cmd.StdinPipe()
	}
	if err == nil {
		err = g.cmd.Start()
	}
	if err != nil {
		return nil, fmt.Errorf("starting a guard: %w", err)
	}
	answer := make(chan string, 1)
	go func() {
		line, _ := bufio.NewReader(said).ReadString('\n') // an error leaves it empty
		answer <- strings.TrimSpace(line)
	}()
	select {
	case word := <-answer:
		if word == ready {
			return g, nil
		}
		err = fmt.Errorf("the guard (%s %s) says %q, want %q", program, command, word, ready)
	case <-ctx.Done():
		err = fmt.Errorf("the guard (%s %s) is not ready: %w", program, command, ctx.Err())
	}
	g.cmd.Process.Kill() // it guards nothing
	g.cmd.Wait()
	return nil, err
}

// Dismiss lets the guard go: nothing is broken any more.
func (g *Guard) Dismiss() {
	g.once.Do(func() {
		io.WriteString(g.stdin, done+"\n") // errors mean that it is gone, which is all that is wanted
		g.stdin.Close()
		go g.cmd.Wait() // nobody waits for it: a run that is interrupted has little time
	})
}

// KeepGuard is what the guard itself does: it says that it is ready, and calls undo when the runner
// is gone without the word that it is not needed.
func KeepGuard(stdin io.Reader, stdout io.Writer, undo func() error) error {
	if _, err := fmt.Fprintln(stdout, ready); err != nil {
		return fmt.Errorf("saying that it is ready: %w", err)
	}
	said, _ := io.ReadAll(io.LimitReader(stdin, 64)) // an error is an end as well
	if strings.TrimSpace(string(said)) == done {
		return nil
	}
	return undo()
}
