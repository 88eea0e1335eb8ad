package commands

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"soak/chaos"
	"soak/internal/testkit/longtest"
	"soak/internal/text/shell"
)

// socketOf names the socket at which this program is a broker, if it is started with it.
const socketOf = "SOAK_TEST_SOCKET"

func TestMain(m *testing.M) {
	if socket := os.Getenv(socketOf); socket != "" {
		time.AfterFunc(time.Minute, func() { os.Exit(1) }) // whatever becomes of the test
		serve(socket)
		return
	}
	os.Exit(m.Run())
}

// serve sends a line to whoever connects.
func serve(socket string) {
	_ = os.Remove(socket) // of a server that was killed
	l, err := net.Listen("unix", socket)
	if err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	for {
		if c, err := l.Accept(); err == nil {
			fmt.Println("somebody asks")
			fmt.Fprintln(c, "here")
			c.Close()
		}
	}
}

// The processes of a server in its own right: one that the start command leaves running, and one
// that is the start command.
func TestProcesses(t *testing.T) {
	longtest.Medium(t)
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	for name, start := range map[string]string{
		"in the background": "%[1]s=%[2]s %[3]s & echo $! >%[4]s",
		"in the foreground": "echo $$ >%[4]s; %[1]s=%[2]s exec %[3]s",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir, err := os.MkdirTemp("", "s") // the names of sockets are short
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = os.RemoveAll(dir) })
			socket, pid := filepath.Join(dir, "s"), filepath.Join(dir, "pid")
			signal := func(s string) string { return fmt.Sprintf("kill -%s $(cat %s)", s, pid) }
			b := Broker{ID: 1, Kill: signal("KILL"), Stop: signal("TERM"), Pause: signal("STOP"), Resume: signal("CONT"), Start: fmt.Sprintf(start, socketOf, socket, shell.Command(self), pid)}
			c := New(Config{Brokers: []Broker{b}, Answers: func(ctx context.Context, _ int32) error {
				conn, err := net.Dial("unix", socket)
				if err != nil {
					return err
				}
				defer conn.Close()
				_ = conn.SetDeadline(time.Now().Add(200 * time.Millisecond))
				_, err = bufio.NewReader(conn).ReadString('\n')
				return err
			}})
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			if err := c.revive(ctx, 1, b.WayBack()); err != nil {
				t.Fatal(err)
			}
			defer func() { _ = Run(context.Background(), b.Kill) }()
			for id, kind := range b.Kinds() {
				if evidence, err := c.Inject(ctx, chaos.Spec{ID: id, Kind: kind, Nodes: []int32{1}}); err != nil || len(evidence) != 2 {
					t.Error(evidence, err)
				}
				if evidence, err := c.Heal(ctx, id); err != nil || len(evidence) != 1 {
					t.Error(evidence, err)
				}
			}
		})
	}
}

// At the end of its time, a command ends with all that it has started.
func TestRunEndsTheWholeGroup(t *testing.T) {
	dir := t.TempDir()
	fifo := filepath.Join(dir, "fifo")
	ctx, cancel := context.WithCancel(t.Context())
	ran := make(chan error, 1)
	go func() {
		ran <- Run(ctx, fmt.Sprintf("mkfifo %[1]s; echo trying; (echo up >%[1]s.up; exec sleep 60 >%[1]s) & wait", fifo))
	}()
	for {
		if _, err := os.Stat(fifo + ".up"); err == nil {
			break
		}
		time.Sleep(time.Millisecond)
	}
	reader, err := os.Open(fifo) // once the child has it open, too
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	cancel()
	if err := <-ran; !errors.Is(err, context.Canceled) || !strings.Contains(err.Error(), "trying") {
		t.Error(err)
	}
	ended := make(chan error, 1)
	go func() {
		_, err := reader.Read(make([]byte, 1)) // it returns when the child has ended
		ended <- err
	}()
	select {
	case err := <-ended:
		if err == nil {
			t.Error("the child writes")
		}
	case <-time.After(20 * time.Second): // by itself, it ends after a minute
		t.Error("the child goes on")
	}
}

func TestErrorsOfCommands(t *testing.T) {
	for command, want := range map[string]string{
		"true":                       "<nil>",
		"false":                      "exit status 1",
		"echo a; echo b >&2 ;exit 3": "exit status 3: a b",
		"read answer </dev/tty":      "exit status", // nobody is there to answer
	} {
		if got := fmt.Sprint(Run(t.Context(), command)); !strings.HasPrefix(got, want) {
			t.Errorf("%s: %s, want %s", command, got, want)
		}
	}
	if err := Run(t.Context(), "yes | head -c 100000; exit 1"); err == nil || len(err.Error()) > 2*shown {
		t.Error(err)
	}
}

func TestAFailedCommandIsQuotedWithoutItsSecrets(t *testing.T) {
	t.Setenv("SSH_PASSWORD", "hunter22")
	err := Run(t.Context(), `TOKEN=hunter33; echo "refused $SSH_PASSWORD and $TOKEN"; exit 1`)
	if err == nil || !strings.HasSuffix(err.Error(), ": refused *** and ***") {
		t.Error(err)
	}
}
