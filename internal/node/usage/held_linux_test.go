package usage

import (
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func TestSocketsAndFilesAreToldApart(t *testing.T) {
	ln := must(net.Listen("tcp", "127.0.0.1:0"))
	defer ln.Close()
	port := ln.Addr().(*net.TCPAddr).Port
	before := must(Of(os.Getpid(), port))

	connect := func() (client *net.TCPConn, server net.Conn) {
		client, server = must(net.Dial("tcp", ln.Addr().String())).(*net.TCPConn), must(ln.Accept())
		t.Cleanup(func() { client.Close(); server.Close() })
		return client, server
	}
	connect()
	for _, linger := range []int{-1, 0} { // an orderly end, and a reset
		client, server := connect()
		client.SetLinger(linger)
		client.Close()
		io.Copy(io.Discard, server) // returns when the end has arrived
	}
	dir := t.TempDir()
	for _, name := range []string{"twice", "twice", "deleted"} {
		defer must(os.Create(filepath.Join(dir, name))).Close()
	}
	os.Remove(filepath.Join(dir, "deleted"))

	got := must(Of(os.Getpid(), port))
	want := Held{
		Memory: got.Memory, Threads: got.Threads, Descriptors: before.Descriptors + 7, Files: before.Files + 1,
		Sockets: before.Sockets + 4, ClientSockets: 1, ClosedSockets: before.ClosedSockets + 2,
		Mappings: got.Mappings, FileLimit: FileLimit(),
	}
	if got != want || got.Memory < 1<<20 || got.Threads < 2 || got.Mappings < 3 || got.FileLimit == 0 {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestTheChildOfAScriptCounts(t *testing.T) {
	script := exec.Command("sh", "-c", "cat; exit")
	in, out := must(script.StdinPipe()), must(script.StdoutPipe())
	if err := script.Start(); err != nil {
		t.Fatal(err)
	}
	io.WriteString(in, "x")
	must(out.Read(make([]byte, 1))) // cat runs
	held := must(Of(script.Process.Pid, 1))
	_, unlisted := os.Stat("/proc/thread-self/children")
	if held.Threads != 2 && unlisted == nil {
		t.Errorf("a shell and its child have %d threads", held.Threads)
	}
	in.Close()
	script.Wait()
	if _, err := Of(script.Process.Pid, 1); err == nil {
		t.Error("a process that has ended was measured")
	}
}

func FuzzConnections(f *testing.F) {
	f.Add(uint8(tcpEstablished), uint8(tcpEstablished), uint16(9092))
	f.Fuzz(func(t *testing.T, state, laterState uint8, port uint16) {
		c := tally{sockets: map[string]string{"77": "fd/3"}}
		c.connections([]tcpSocket{{"77", tcpState(state), port}, {"77", tcpState(laterState), port}}, 9092)
		if n := c.ClientSockets + c.ClosedSockets + int64(len(c.sockets)); n > 1 {
			t.Errorf("one socket counts %d times", n)
		}
	})
}

func TestATableIsSharedOnlyIfItIsNewerThanTheSockets(t *testing.T) {
	before := time.Now()
	old := socketTable(os.Getpid(), "tcp", before)
	l := must(net.Listen("tcp4", "127.0.0.1:0"))
	defer l.Close()
	listening := func(s tcpSocket) bool { return s.state == tcpListening && int(s.port) == l.Addr().(*net.TCPAddr).Port }
	if !slices.Equal(socketTable(os.Getpid(), "tcp", before), old) {
		t.Error("the table was read again")
	}
	if !slices.ContainsFunc(socketTable(os.Getpid(), "tcp", time.Now()), listening) {
		t.Error("the table lacks a socket that is older than the question")
	}
}
