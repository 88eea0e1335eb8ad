package process

import (
	"net"
	"net/netip"
	"os"
	"os/exec"
	"testing"

	"golang.org/x/sys/unix"
)

// connect opens a connection to a listener, with a socket of an address family.
func connect(t *testing.T, l net.Listener, family int) (fd int, near *net.TCPConn) {
	t.Helper()
	port := l.Addr().(*net.TCPAddr).Port
	var to unix.Sockaddr = &unix.SockaddrInet4{Port: port, Addr: [4]byte{127, 0, 0, 1}}
	if family == unix.AF_INET6 {
		to = &unix.SockaddrInet6{Port: port, Addr: netip.MustParseAddr("::ffff:127.0.0.1").As16()}
	}
	fd, err := unix.Socket(family, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err == nil {
		err = unix.Connect(fd, to)
	}
	if err != nil {
		t.Fatal(err)
	}
	conn, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return fd, conn.(*net.TCPConn)
}

func TestWhoCalls(t *testing.T) {
	l, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	other := exec.Command("sleep", "60")
	if err := other.Start(); err != nil {
		t.Fatal(err)
	}
	defer other.Wait()
	defer other.Process.Kill()
	c := &callers{}
	for name, family := range map[string]int{"IPv4": unix.AF_INET, "IPv4 in IPv6, as Java does": unix.AF_INET6} {
		t.Run(name, func(t *testing.T) {
			fd, near := connect(t, l, family)
			from, to := near.RemoteAddr().(*net.TCPAddr).AddrPort(), near.LocalAddr().(*net.TCPAddr).AddrPort()
			asked, err := askInode(from, to)
			if listed, listErr := inodeOf(from, to); asked == 0 || asked != listed || err != nil || listErr != nil {
				t.Errorf("asked for, its inode is %d (%v); in the list it is %d (%v)", asked, err, listed, listErr)
			}
			expect := func(what string, pids []int, wantPID int, wantOpen bool) {
				t.Helper()
				if pid, open, err := c.of(from, to, pids); pid != wantPID || open != wantOpen || err != nil {
					t.Errorf("%s: process %d, open %v, error %v; want %d, %v", what, pid, open, err, wantPID, wantOpen)
				}
			}
			expect("one of them", []int{other.Process.Pid, os.Getpid()}, os.Getpid(), true)
			expect("none of them", []int{other.Process.Pid}, 0, true)
			unix.Close(fd)
			expect("gone", []int{other.Process.Pid, os.Getpid()}, 0, false)
		})
	}
}

func TestASearchIsShortHoweverManyFilesANodeHas(t *testing.T) {
	l, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	var files []*os.File
	for range 800 {
		f, err := os.Open(os.DevNull)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		files = append(files, f)
	}
	c := &callers{}
	search := func(gone bool) (pid, looks int) {
		fd, near := connect(t, l, unix.AF_INET)
		if gone {
			unix.Close(fd)
		} else {
			defer unix.Close(fd)
		}
		before := c.looks
		pid, _, _ = c.of(near.RemoteAddr().(*net.TCPAddr).AddrPort(), near.LocalAddr().(*net.TCPAddr).AddrPort(), []int{os.Getpid()})
		return pid, c.looks - before
	}
	search(false)
	if pid, looks := search(false); pid != os.Getpid() || looks > len(files)/2 {
		t.Errorf("process %d after %d looks", pid, looks)
	}
	if pid, looks := search(true); pid != 0 || looks > 0 {
		t.Errorf("a caller that is gone: process %d after %d looks", pid, looks)
	}
	for _, f := range files[400:410] {
		f.Close()
	}
	for range 10 {
		if pid, _ := search(false); pid != os.Getpid() {
			t.Errorf("a socket with the number of a closed file: process %d", pid)
		}
	}
}
