package suites_test

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"soak/drivers/ports"
)

const (
	readyWithin = time.Minute
	shownLines  = 60 // of the output of what has failed
)

// freeAddrs are n addresses on loopback, reserved until the test ends.
func freeAddrs(t *testing.T, n int) []string {
	t.Helper()
	chosen, err := ports.Choose(n)
	if err != nil {
		t.Fatal(err)
	}
	var addrs []string
	for _, p := range chosen {
		t.Cleanup(p.Release)
		addrs = append(addrs, p.Addr())
	}
	return addrs
}

// unused returns an error if a port is taken on either address of localhost. A suite makes and
// deletes topics, so it must not reach somebody else's broker.
func unused(port string) error {
	for _, host := range []string{"127.0.0.1", "::1"} {
		l, err := net.Listen("tcp", net.JoinHostPort(host, port))
		if errors.Is(err, syscall.EADDRINUSE) {
			return fmt.Errorf("port %s is taken, and the suite dials no other; end what listens there: %w", port, err)
		}
		if err == nil {
			l.Close()
		}
	}
	return nil
}

func TestATakenPortIsRefused(t *testing.T) {
	addr := freeAddrs(t, 1)[0]
	_, port, _ := net.SplitHostPort(addr)
	if err := unused(port); err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if unused(port) == nil {
		t.Error("a port that is listened on passed for unused")
	}
}

// node is a process of the reference broker.
type node struct {
	admin, log string
	ended      chan struct{}
}

// startCluster starts a node for each address, and returns when all are ready. They end with the
// test, however that ends.
func startCluster(t *testing.T, addrs []string, flags ...string) {
	t.Helper()
	dir := t.TempDir()
	binary := filepath.Join(dir, "broker")
	if out, err := exec.Command("go", "build", "-C", "../..", "-o", binary, "./cmd/broker").CombinedOutput(); err != nil {
		t.Fatalf("building the broker: %v\n%s", err, out)
	}
	var peers []string
	for i, addr := range freeAddrs(t, len(addrs)) {
		peers = append(peers, fmt.Sprintf("%d=%s", i+1, addr))
	}
	var nodes []*node
	for i, admin := range freeAddrs(t, len(addrs)) {
		id := strconv.Itoa(i + 1)
		n := &node{admin: admin, log: filepath.Join(dir, id+".log"), ended: make(chan struct{})}
		n.start(t, exec.Command(binary, append([]string{
			"--id", id, "--data", filepath.Join(dir, id), "--listen", addrs[i], "--admin-listen", admin, "--peers", strings.Join(peers, ","),
		}, flags...)...))
		nodes = append(nodes, n)
	}
	for _, n := range nodes {
		n.awaitReady(t)
	}
}

func (n *node) start(t *testing.T, cmd *exec.Cmd) {
	t.Helper()
	log, err := os.Create(n.log)
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	theirs, ours, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer theirs.Close()
	cmd.Args, cmd.ExtraFiles = append(cmd.Args, "--owner-fd", "3"), []*os.File{theirs}
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go func() {
		cmd.Wait()
		close(n.ended)
	}()
	t.Cleanup(func() {
		select {
		case <-n.ended:
			out, _ := os.ReadFile(n.log)
			t.Errorf("a node has ended, with %v:\n%s", cmd.ProcessState, lastLines(string(out)))
		default:
		}
		ours.Close()
		<-n.ended
	})
}

func (n *node) awaitReady(t *testing.T) {
	t.Helper()
	client := http.Client{Timeout: 5 * time.Second}
	for timeout := time.After(readyWithin); ; {
		if resp, err := client.Get("http://" + n.admin + "/readyz"); err == nil {
			resp.Body.Close()
			if resp.StatusCode == http.StatusOK {
				return
			}
		}
		select {
		case <-n.ended:
			t.FailNow() // its cleanup tells why
		case <-timeout:
			t.Fatalf("a node is not ready after %v", readyWithin)
		case <-time.After(50 * time.Millisecond):
		}
	}
}

func lastLines(text string) string {
	lines := strings.SplitAfter(text, "\n")
	return strings.Join(lines[max(0, len(lines)-shownLines):], "")
}
