package clients_test

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// patience bounds each wait for a cluster. Kafka needs 12 to 20 s to replace a dead coordinator.
const patience = 2 * time.Minute

// process is a program that the test talks to in lines.
type process struct {
	cmd *exec.Cmd
	in  io.Writer
	out chan string // closed when the program ends
}

// launch starts a program that ends with the test. If that fails, the end of its log is shown.
func launch(t *testing.T, program []string, args ...string) *process {
	t.Helper()
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	cmd := exec.CommandContext(t.Context(), program[0], append(program[1:len(program):len(program)], args...)...)
	cmd.Stderr = log
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	p := &process{cmd, in, make(chan string, 100)}
	go func() {
		defer close(p.out)
		lines := bufio.NewScanner(out)
		for lines.Buffer(nil, 16<<20); lines.Scan(); {
			p.out <- lines.Text()
		}
	}()
	t.Cleanup(func() {
		_ = cmd.Wait() // the test's context has killed it
		if text, _ := os.ReadFile(log.Name()); t.Failed() && len(text) > 0 {
			t.Logf("the log of %s ends:\n%s", program[len(program)-1], text[max(0, len(text)-6000):])
		}
	})
	return p
}

// line returns the next line that the program prints.
func (p *process) line(t *testing.T, what string) string {
	t.Helper()
	select {
	case line, ok := <-p.out:
		if !ok {
			t.Fatalf("%s: the program ended", what)
		}
		return line
	case <-time.After(patience):
		_ = p.cmd.Process.Kill() // a late line would be taken for the next answer
		t.Fatalf("%s: no answer", what)
		return ""
	}
}

// session is one story, played by one client library on one cluster.
//
// The library runs in a puppet: a program that reads a command a line, and answers each with a
// line. So every story is written once. An answer is "ok", a result, or "error" and the library's
// name for it. Lists are separated by spaces, and their order has no meaning.
//
//	join MEMBER GROUP TOPIC range|cooperative SESSION_MS [INSTANCE]
//	                        consumes in the background, and commits what it has seen
//	seen MEMBER             the values
//	revoked MEMBER          the partitions that it gave up or lost, once for each time
//	failure MEMBER          "none", or the error that stopped it
//	leave MEMBER
//	committed GROUP         PARTITION=OFFSET…
//	describe-group GROUP    state=… assignor=… INSTANCE=PARTITIONS…, or MEMBER=… if it has none
//	list-groups             the names
//	delete-group GROUP
//
//	init PRODUCER ID TIMEOUT_MS [GROUP TOPIC]    with a group, it is also a static member
//	begin|commit|abort PRODUCER                  abort takes a member back to its group's offsets
//	send PRODUCER TOPIC PARTITION VALUE
//	copy PRODUCER TOPIC N   consumes N records, writes them, and adds their offsets
//	close PRODUCER
//	read TOPIC read_committed|read_uncommitted   PARTITION@OFFSET=VALUE…
//	describe-transaction ID state=… epoch=… timeout=… partitions=…
//	list-transactions STATE the ids
type session struct {
	t *testing.T
	client
	*observer
	puppet *process
	admin  *process // lists and describes transactions: the puppet itself, if it can
	steps  []string
}

func (s *session) askOf(p *process, command ...string) string {
	s.t.Helper()
	line := strings.Join(command, " ")
	if _, err := fmt.Fprintln(p.in, line); err != nil {
		s.t.Fatalf("%s: %v", line, err)
	}
	return p.line(s.t, line)
}

func (s *session) ask(command ...string) string {
	s.t.Helper()
	return s.askOf(s.puppet, command...)
}

// do gives a command that must succeed.
func (s *session) do(command ...string) {
	s.t.Helper()
	if answer := s.ask(command...); answer != "ok" {
		s.t.Fatalf("%s: %s", strings.Join(command, " "), answer)
	}
}

// note keeps a result for the comparison of the two clusters.
func (s *session) note(step, result string) { s.steps = append(s.steps, step+": "+result) }

// expect notes a result that is known in advance.
func (s *session) expect(step, got, want string) {
	s.t.Helper()
	if s.note(step, got); got != want {
		s.t.Errorf("%s: got %q, want %q", step, got, want)
	}
}

// await is expect for what takes its time. The story cannot go on without it.
func (s *session) await(step string, get func() string, want string) {
	s.t.Helper()
	eventually(s.t, step, func() error {
		if got := get(); got != want {
			return fmt.Errorf("got %q, want %q", got, want)
		}
		return nil
	})
	s.note(step, want)
}

// refused notes the error of a command that must fail.
func (s *session) refused(step string, command ...string) {
	s.t.Helper()
	answer := s.ask(command...)
	if s.note(step, answer); !failed(answer) {
		s.t.Errorf("%s: got %q, want an error", step, answer)
	}
}

func failed(answer string) bool { return strings.HasPrefix(answer, "error ") }

func eventually(t *testing.T, what string, try func() error) {
	t.Helper()
	for end := time.Now().Add(patience); ; time.Sleep(200 * time.Millisecond) {
		err := try()
		if err == nil {
			return
		}
		if time.Now().After(end) {
			t.Fatalf("%s: %v", what, err)
		}
	}
}
