package kubectl

import (
	"bufio"
	"bytes"
	"context"
	"io"
	"os/exec"
	"sync"
)

// Stream is a kubectl that keeps running: an exec with input, a port forward or a watch.
type Stream struct {
	In    io.WriteCloser
	Lines <-chan string // of its output; closed when it has ended. They must be read

	stop context.CancelFunc
	said tail
	err  error
}

// Start starts a kubectl that ends when its input does, and so with this process.
func (c Client) Start(args ...string) (*Stream, error) {
	ctx, stop := context.WithCancel(context.Background())
	return start(c.Command(ctx, args...), stop)
}

// tie ends its process group once its input ends, also when the caller got SIGKILL.
const tie = `exec 3<&0; (read -r _ <&3; kill 0) >/dev/null 2>&1 & exec "$@" </dev/null`

// StartTied starts a kubectl that reads no input, and still ends with this process.
func (c Client) StartTied(args ...string) (*Stream, error) {
	ctx, stop := context.WithCancel(context.Background())
	kubectl := c.Command(ctx, args...)
	cmd := exec.CommandContext(ctx, "sh", append([]string{"-c", tie, "sh"}, kubectl.Args...)...)
	cmd.SysProcAttr, cmd.WaitDelay, cmd.Env = kubectl.SysProcAttr, kubectl.WaitDelay, kubectl.Env
	return start(cmd, stop)
}

func start(cmd *exec.Cmd, stop context.CancelFunc) (*Stream, error) {
	lines := make(chan string)
	s := &Stream{Lines: lines, stop: stop}
	out, in := io.Pipe()
	cmd.Stdout, cmd.Stderr = in, &s.said
	var err error
	if s.In, err = cmd.StdinPipe(); err == nil {
		err = cmd.Start()
	}
	if err != nil {
		stop()
		return nil, err
	}
	go func() {
		s.err = cmd.Wait()
		stop()
		in.Close()
	}()
	go func() {
		defer close(lines)
		for scanner := bufio.NewScanner(out); scanner.Scan(); {
			lines <- scanner.Text()
		}
		_, _ = io.Copy(io.Discard, out) // after a line that is too long
	}()
	return s, nil
}

// Kill ends it at once.
func (s *Stream) Kill() { s.stop() }

// Said is the end of its standard error so far.
func (s *Stream) Said() string { return s.said.String() }

// Err says why it ended, nil after exit code 0. Call it once Lines is closed.
func (s *Stream) Err() error {
	if s.err == nil {
		return nil
	}
	return Failure(s.Said(), s.err)
}

// tail keeps the last bytes written: a port forward may complain for hours.
type tail struct {
	mu   sync.Mutex
	text []byte
}

func (t *tail) Write(p []byte) (int, error) {
	const keep = 4 << 10
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.text = append(t.text, p...); len(t.text) > keep {
		_, whole, _ := bytes.Cut(t.text[len(t.text)-keep:], []byte("\n"))
		t.text = bytes.Clone(whole)
	}
	return len(p), nil
}

func (t *tail) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return string(t.text)
}
