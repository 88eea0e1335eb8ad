package child

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// family starts a shell with a child of its own, and returns when both run.
func family(t *testing.T, lastWill string, wrapper ...string) (*Group, *Process) {
	t.Helper()
	g, err := NewGroup(lastWill)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(g.Close)
	up := make(chan struct{})
	p, err := g.Start(append(wrapper, "sh", "-c", "sleep 600 & echo up; wait"), nil, func(r io.Reader) {
		_, _ = bufio.NewReader(r).ReadString('\n')
		close(up)
		_, _ = io.Copy(io.Discard, r)
	})
	if err != nil {
		t.Fatal(err)
	}
	<-up
	return g, p
}

func awaitSilence(t *testing.T, p *Process) {
	t.Helper()
	select {
	case <-p.Silent:
	case <-time.After(2 * time.Minute):
		t.Fatal("a member of the group is still there")
	}
}

func TestCloseKillsTheChildrenToo(t *testing.T) {
	g, p := family(t, "")
	g.Close()
	awaitSilence(t, p)
}

// The kernel closes the lifeline when Soak is killed.
func TestTheGuardEndsAFrozenGroupWithoutSoak(t *testing.T) {
	will := filepath.Join(t.TempDir(), "will")
	g, p := family(t, "touch '"+will+"'")
	g.Signal(syscall.SIGSTOP)
	g.lifeline.Close()
	awaitSilence(t, p)
	if _, err := os.Stat(will); err != nil {
		t.Errorf("the last will was not carried out: %v", err)
	}
}

func TestAWrapperWithAGroupOfItsOwnEndsToo(t *testing.T) {
	if _, err := exec.LookPath("timeout"); err != nil {
		t.Skip(err)
	}
	for _, end := range []func(*Group){(*Group).Close, func(g *Group) { g.lifeline.Close() }} {
		g, p := family(t, "", "timeout", "600")
		end(g)
		awaitSilence(t, p)
	}
}

func TestAShellCommandFailsWithItsLastWordsOrIsKilled(t *testing.T) {
	var s Shell
	defer s.Close()
	if err := s.Run(t.Context(), `echo "no table $T" >&2; exit 3`, []string{"T=bills"}, nil); err == nil || err.Error() != "exit status 3: no table bills" {
		t.Errorf("a failure: %v", err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := s.Run(ctx, "sleep 600", nil, nil); err == nil || !strings.Contains(err.Error(), "in time") {
		t.Errorf("a command without end: %v", err)
	}
	if err := s.Run(t.Context(), "true", nil, nil); err != nil {
		t.Errorf("the next command: %v", err)
	}
}

func TestALongLogKeepsItsBeginningAndItsEnd(t *testing.T) {
	path := filepath.Join(t.TempDir(), "logs", "app.log")
	l, err := CreateLog(path, nil)
	if err != nil {
		t.Fatal(err)
	}
	l.Follow(strings.NewReader("\x1b[31mfirst\x1b[0m\a\n" + strings.Repeat("x", 10*maxLine) + "\n"))
	l.written = maxHead
	for i := range 2 * maxTail {
		l.add(fmt.Sprint("line ", i))
	}
	l.Mark("killed")
	if got, want := l.Last(1), fmt.Sprint("line ", 2*maxTail-1); !slices.Equal(got, []string{want}) {
		t.Errorf("the last line is %q, want %q", got, want)
	}
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	data, _ := os.ReadFile(path)
	lines := strings.Split(strings.TrimSpace(string(data)), "\n")
	if len(lines) != 3+maxTail || !strings.HasSuffix(lines[0], "Z first") || len(lines[1]) > maxLine+30 || !strings.HasSuffix(lines[2], " 2001 lines are left out") {
		t.Errorf("%d lines, beginning with %.100q", len(lines), lines[:3])
	}
}
