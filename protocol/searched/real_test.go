package searched

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/cli"
	"soak/drivers/process"
	"soak/internal/testkit/foreign"
	"soak/internal/testkit/longtest"
	"soak/protocol/search"
	"soak/results"
	"soak/servers"
	"soak/servers/profiles"
)

// TestMain is also the program of the nodes and of their gateway.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == "broker" {
		os.Exit(cli.Main(os.Args[2:], os.Stdout, os.Stderr))
	}
	if len(os.Args) > 1 && os.Args[1] == "gateway" {
		l, err := net.Listen("tcp", os.Args[2])
		if err == nil {
			fmt.Println("the gateway is open")
			foreign.Gateway(l, os.Args[3], strings.Fields(os.Args[4]))
		}
		fmt.Println(err)
		os.Exit(1)
	}
	os.Exit(m.Run())
}

// blackBoxes have the broker ids 11, 12 and so on. more is added to their profile.
func blackBoxes(t *testing.T, nodes int, more string) *Real {
	t.Helper()
	longtest.Medium(t)
	t.Parallel()
	program, err := os.Executable()
	must(t, err)
	text, _ := profiles.Source("black-box")
	text = strings.NewReplacer("{{.ID}}", "1{{.ID}}", "{{$n.ID}}", "1{{$n.ID}}", "name: black-box", "name: other-ids").Replace(text)
	file := filepath.Join(t.TempDir(), "profile.yaml")
	must(t, os.WriteFile(file, []byte(text+more), 0o644))
	loaded, err := profiles.Read(file)
	must(t, err)
	p, err := loaded.ForProcesses(map[string]string{"soak": program}, "--set")
	must(t, err)
	r, err := Start(t.Context(), process.New, servers.Config{
		RunID: results.NewID(), Nodes: nodes, Server: &p, SessionTimeout: 2 * time.Second,
		Dir: t.TempDir(), Work: filepath.Join(t.TempDir(), "work"),
	})
	must(t, err)
	t.Cleanup(func() { must(t, r.Close(context.Background())) })
	return r
}

func TestProcessesKeepTheContract(t *testing.T) {
	r := blackBoxes(t, 3, "")
	if !slices.Equal(r.Brokers(), []int32{11, 12, 13}) || r.Replicas() != 3 || !r.Restarts() || !r.Outages() {
		t.Errorf("brokers %v, %d replicas, restarts %v, outages %v", r.Brokers(), r.Replicas(), r.Restarts(), r.Outages())
	}
	keepsTheContract(t, r)
}

func TestAGatewayIsOneBrokerThatStandsForAllNodes(t *testing.T) {
	r := blackBoxes(t, 2, `gateway: {command: ["{{.Set.soak}}", gateway, "{{.Listen.client}}", "{{.Gateway}}", "{{range .Nodes}}{{.Clients}} {{end}}"], started: is open}`)
	if len(r.Brokers()) != 1 || r.Replicas() != 1 || r.Outages() {
		t.Fatalf("brokers %v, %d replicas, outages %v", r.Brokers(), r.Replicas(), r.Outages())
	}
	create(t, r, "t")
	must(t, r.Stop(t.Context(), true, r.Brokers()...))
	if len(r.down) != 2 {
		t.Errorf("only the nodes %v are down", r.down)
	}
	must(t, r.Start(t.Context()))
	leader(t, r, "t", 0)
}

func TestAProcessThatRefusesItsDataHasCrashedUntilItIsRenewed(t *testing.T) {
	r := blackBoxes(t, 1, "")
	if r.Replicas() != 1 || r.Outages() {
		t.Errorf("one node has %d replicas, and outages %v", r.Replicas(), r.Outages())
	}
	must(t, r.Stop(t.Context(), true))
	must(t, os.WriteFile(filepath.Join(r.nodes.Config.Work, "n1", "node.json"), []byte("torn"), 0o644))
	must(t, r.Start(t.Context()))
	if got := fmt.Sprint(r.Crashed()); !strings.HasPrefix(got, "the log of n1 ends") {
		t.Errorf("the crash is %q", got)
	}
	must(t, r.Renew(t.Context()))
	must(t, r.Crashed())
	_, err := os.Stat(filepath.Join(r.nodes.Config.Dir, "logs", "crash-1", "n1.log"))
	must(t, err)
}

func TestADumpOfThreadsIsNoCrash(t *testing.T) {
	r := blackBoxes(t, 1, "")
	said := strings.Join(r.DumpThreads(t.Context()), "\n")
	if !strings.Contains(said, "threads of n1") || !strings.Contains(said, "stop-1") {
		t.Errorf("the dump says %q", said)
	}
	must(t, r.Start(t.Context()))
	must(t, r.Crashed())
}

func TestTheFirstNewLineIsUnlikeAllBeforeIt(t *testing.T) {
	const before = "10:01 WARN client 7 has no zone\n"
	const after = "10:02 WARN client 8 has no zone\n10:02 INFO deleting soak-1-c\n10:03 ERROR unknown topic 5\n10:04 ERROR closed\n"
	log, now := filepath.Join(t.TempDir(), "n1.log"), time.Now()
	must(t, os.WriteFile(log, []byte(before+after), 0o644))
	s := &samples{logOf: func(int32) string { return log }, byNode: map[int32][]sample{1: {
		{at: now.Add(-time.Minute), logSize: int64(len(before))}, {at: now, logSize: int64(len(before + after))},
	}}}
	if got := s.firstNewLine(now); got != "n1: 10:03 ERROR unknown topic 5" {
		t.Errorf("got %q", got)
	}
}

func TestAnIdleNodeHasNotWaited(t *testing.T) {
	began := time.Now()
	s := &samples{byNode: map[int32][]sample{1: {
		{at: began.Add(-time.Second), cpuWait: new(int64(300))}, {at: began.Add(time.Second), cpuWait: new(int64(2))},
	}}}
	if wait, isMeasured := s.highestMean(began, func(x sample) *int64 { return x.cpuWait }); wait != 2 || !isMeasured {
		t.Errorf("it has waited for %d %%", wait)
	}
}

// piped has sent a Heartbeat of version 0 to the server that it returns.
func piped(t *testing.T) (c *realConn, server net.Conn) {
	client, server := net.Pipe()
	c = &realConn{socket: client}
	t.Cleanup(c.Close)
	go func() { _, _ = io.Copy(io.Discard, server) }()
	must(t, c.Send(&kmsg.HeartbeatRequest{}))
	return c, server
}

func TestAResponseInPiecesOutlastsThePatience(t *testing.T) {
	c, server := piped(t)
	frame := []byte{0, 0, 0, 6, 0, 0, 0, 1, 0, 27}
	for _, b := range frame[:len(frame)-1] {
		written, cancel := context.WithCancel(t.Context())
		go func() {
			defer cancel()
			_, _ = server.Write([]byte{b})
		}()
		for written.Err() == nil {
			wantError(t, c, 0, search.ErrWaiting)
		}
	}
	go func() { _, _ = server.Write(frame[len(frame)-1:]) }()
	resp, err := c.Await(t.Context(), patience)
	must(t, err)
	if code := resp.(*kmsg.HeartbeatResponse).ErrorCode; code != 27 {
		t.Errorf("the code is %d", code)
	}
}

func TestWrongBytesAreNoResponse(t *testing.T) {
	for name, c := range map[string]struct {
		bytes []byte
		want  error
	}{
		"another request's": {[]byte{0, 0, 0, 6, 0, 0, 0, 2, 0, 0}, search.ErrUnreadable},
		"a byte too many":   {[]byte{0, 0, 0, 7, 0, 0, 0, 1, 0, 0, 0}, search.ErrUnreadable},
		"a byte too few":    {[]byte{0, 0, 0, 5, 0, 0, 0, 1, 0}, search.ErrUnreadable},
		"huge":              {binary.BigEndian.AppendUint32(nil, 1<<30), search.ErrUnreadable},
		"cut off":           {[]byte{0, 0, 0, 6, 0, 0}, search.ErrClosed},
	} {
		t.Run(name, func(t *testing.T) {
			conn, server := piped(t)
			go func() {
				_, _ = server.Write(c.bytes)
				server.Close()
			}()
			wantError(t, conn, patience, c.want)
		})
	}
}
