// Package child runs a user's commands so that none outlives Soak, and keeps their output within
// bounds.
//
//	g, err := child.NewGroup("")
//	defer g.Close()
//	p, err := g.Start([]string{"python", "billing.py"}, env, log.Follow)
//
// Package app calls it. It knows nothing of Kafka.
package child

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"sync"
	"syscall"
)

// guardScript waits until its input ends, which happens however Soak ends. Then it runs its
// argument, for 20 s at most, and kills its own process group. It first kills the group that the
// last line of its input names, if any.
const guardScript = `trap '' HUP INT TERM
other=
while read -r line; do other=$line; done
if [ -n "$other" ]; then kill -s KILL -- "-$other" 2>/dev/null; fi
if [ -n "$1" ]; then sh -c "$1" & last=$!; (sleep 20; kill -s KILL 0) & wait $last; fi
kill -s KILL 0`

// Group is a process group. Its leader is a guard that is there before any other member, so no
// moment is unguarded, and the group's id cannot pass to a stranger.
type Group struct {
	guard    *exec.Cmd
	lifeline io.WriteCloser

	mu     sync.Mutex
	closed bool
	// program is the process that Start has started, while it runs. Wrappers such as timeout and
	// setsid make a group of their own, which then has this id.
	program int
}

// NewGroup starts the guard. lastWill is a shell command for it to run if Soak dies, or "".
func NewGroup(lastWill string, env ...string) (*Group, error) {
	g := &Group{guard: exec.Command("/bin/sh", "-c", guardScript, "soak-app-guard", lastWill)}
	g.guard.SysProcAttr, g.guard.Env = &syscall.SysProcAttr{Setpgid: true}, append(os.Environ(), env...)
	var err error
	if g.lifeline, err = g.guard.StdinPipe(); err == nil {
		err = g.guard.Start()
	}
	if err != nil {
		return nil, fmt.Errorf("starting the guard of a process group: %w", err)
	}
	return g, nil
}

// Signal reaches every member. It does nothing after Close.
func (g *Group) Signal(s syscall.Signal) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed {
		return
	}
	g.signal(s)
	if s == syscall.SIGSTOP {
		_ = g.guard.Process.Signal(syscall.SIGCONT) // it must go on guarding
	}
}

// signal needs mu. An error of kill means that there is no such group.
func (g *Group) signal(s syscall.Signal) {
	_ = syscall.Kill(-g.guard.Process.Pid, s)
	if g.program != 0 {
		_ = syscall.Kill(-g.program, s) // second, as it may be leaving the first group just now
	}
}

// follow has the guard and the signals reach the program's own group, until the program ends.
func (g *Group) follow(pid int) (ended func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.program = pid
	_, _ = fmt.Fprintln(g.lifeline, pid) // an error means that the guard is gone
	return func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		_ = syscall.Kill(-pid, syscall.SIGKILL) // later, the id may be a stranger's
		g.program = 0
		_, _ = fmt.Fprintln(g.lifeline)
	}
}

// Close kills every member. It may be called again.
func (g *Group) Close() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed {
		return
	}
	g.closed = true
	g.signal(syscall.SIGKILL)
	_ = g.guard.Wait() // it was killed, and that closes the lifeline
}

// Process is a command that was started in a group.
type Process struct {
	Exited <-chan struct{}
	// Silent is closed when its children have ended as well, and all their output is read.
	Silent <-chan struct{}

	state *os.ProcessState
}

// Status is "exit status 1" or "signal: killed". It is for after Exited.
func (p *Process) Status() string { return p.state.String() }

// Start runs a program without input, one at a time. read gets its standard output and error, and
// must read them to their end.
func (g *Group) Start(argv, env []string, read func(io.Reader)) (*Process, error) {
	return g.start(exec.Command(argv[0], argv[1:]...), env, read)
}

func (g *Group) start(cmd *exec.Cmd, env []string, read func(io.Reader)) (*Process, error) {
	out, in, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer in.Close()
	if cmd.Stdout = in; cmd.Stderr == nil {
		cmd.Stderr = in
	}
	cmd.Env = append(os.Environ(), env...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pgid: g.guard.Process.Pid}
	if err := cmd.Start(); err != nil {
		out.Close()
		return nil, err
	}
	exited, silent := make(chan struct{}), make(chan struct{})
	p := &Process{Exited: exited, Silent: silent}
	ended := g.follow(cmd.Process.Pid)
	go func() {
		defer close(exited)
		defer ended()
		_ = cmd.Wait() // its state says more
		p.state = cmd.ProcessState
	}()
	go func() {
		defer close(silent)
		defer out.Close()
		read(out)
	}()
	return p, nil
}

// Shell runs short shell commands, one at a time, in a group of its own.
type Shell struct{ group *Group }

// Run returns when the command has ended, or kills it when ctx ends. read gets its standard output,
// and may be nil. An error has the last that it said.
func (s *Shell) Run(ctx context.Context, command string, env []string, read func(io.Reader)) (err error) {
	if s.group == nil {
		if s.group, err = NewGroup(""); err != nil {
			return err
		}
	}
	said, cmd := &lastWords{}, exec.Command("/bin/sh", "-c", command)
	if read == nil {
		read = func(r io.Reader) { _, _ = io.Copy(said, r) }
	} else {
		cmd.Stderr = said
	}
	p, err := s.group.start(cmd, env, read)
	if err != nil {
		return err
	}
	for _, ended := range []<-chan struct{}{p.Exited, p.Silent} {
		select {
		case <-ended:
		case <-ctx.Done():
			s.Close()
			return fmt.Errorf("it did not end in time%s", said)
		}
	}
	if !p.state.Success() {
		return fmt.Errorf("%s%s", p.Status(), said)
	}
	return nil
}

// Close kills what the commands have left.
func (s *Shell) Close() {
	if s.group != nil {
		s.group.Close()
		s.group = nil
	}
}
