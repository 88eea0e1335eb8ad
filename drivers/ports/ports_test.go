package ports

import (
	"errors"
	"net"
	"strconv"
	"strings"
	"testing"
)

func TestChooseGivesDifferentPortsThatCanBeListenedOn(t *testing.T) {
	chosen, err := Choose(8)
	if err != nil {
		t.Fatal(err)
	}
	seen := map[int]bool{}
	for _, p := range chosen {
		defer p.Release()
		if seen[p.Number] {
			t.Errorf("port %d twice", p.Number)
		}
		seen[p.Number] = true
		// Twice: a node listens, is killed, and listens again, with the reservation in place all the time.
		for range 2 {
			l, err := net.Listen("tcp4", p.Addr())
			if err != nil {
				t.Fatalf("listening on a chosen port: %v", err)
			}
			l.Close()
		}
	}
}

func TestReserveRefusesAPortThatIsListenedOn(t *testing.T) {
	l, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if p, err := reserve(l.Addr().(*net.TCPAddr).Port); err == nil {
		p.Release()
		t.Error("a port with a listener was reserved")
	}
}

func TestPortsFromANamedOneOn(t *testing.T) {
	l, err := net.Listen("tcp", ":0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	taken := l.Addr().(*net.TCPAddr).Port
	if _, err := From(taken, 2); !errors.Is(err, ErrTaken) || !strings.Contains(err.Error(), strconv.Itoa(taken)) {
		t.Errorf("with a listener on the first port: %v, want its number", err)
	}
	if _, err := From(65534, 3); err == nil {
		t.Error("there are ports above 65535")
	}

	// A server that has just closed a connection leaves its port in the kernel's memory. That keeps nobody from starting it again.
	conn, err := net.Dial("tcp4", net.JoinHostPort("127.0.0.1", strconv.Itoa(taken)))
	if err != nil {
		t.Fatal(err)
	}
	accepted, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	accepted.Close()
	conn.Read(make([]byte, 1)) // the end
	conn.Close()
	l.Close()
	again, err := From(taken, 1)
	if err != nil {
		t.Fatalf("after its last user has ended: %v", err)
	}
	again[0].Release()
}
