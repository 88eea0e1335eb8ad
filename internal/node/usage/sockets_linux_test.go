package usage

import (
	"cmp"
	"net"
	"os"
	"slices"
	"testing"
)

func TestTheKernelListsWhatProcShows(t *testing.T) {
	const connections = 400 // more than one read takes
	listener, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	for range connections {
		client, err := net.Dial("tcp4", listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		server, err := listener.Accept()
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _, _ = client.Close(), server.Close() })
	}
	// Either list may skip or repeat a row while other programs' sockets come and go.
	var asked, shown []tcpSocket
	for range 5 {
		more, err := askSockets("tcp")
		if err != nil {
			t.Fatal(err)
		}
		read, err := readSockets(os.Getpid(), "tcp")
		if err != nil {
			t.Fatal(err)
		}
		asked, shown = append(asked, more...), append(shown, read...)
	}
	ours := func(all []tcpSocket) []tcpSocket {
		all = slices.DeleteFunc(all, func(s tcpSocket) bool { return int(s.port) != listener.Addr().(*net.TCPAddr).Port || s.inode == "0" })
		slices.SortFunc(all, func(a, b tcpSocket) int { return cmp.Compare(a.inode, b.inode) })
		return slices.Compact(all)
	}
	if asked, shown = ours(asked), ours(shown); len(asked) <= connections || !slices.Equal(asked, shown) {
		t.Errorf("the kernel lists %v, and /proc shows %v", asked, shown)
	}
}
