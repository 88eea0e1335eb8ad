package kubernetes

import (
	"io"
	"net"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"soak/internal/testkit/longtest"
)

// A fake kubectl does what the file "now" says, once for each tunnel.
const fakeForward = `case $1 in get) exec cat "$here/pod";; esac; echo $$ >"$here/pid"; . "$here/now"`

type forwardTest struct {
	*testing.T
	*Forwards
	dir  string
	gaps atomic.Int32
}

func newForwardTest(t *testing.T) *forwardTest {
	f := &forwardTest{T: t, dir: fakeKubectl(t, fakeForward)}
	f.Forwards = NewForwards(&Set{Pods: []*Pod{podOf(t, `{"metadata":{"name":"shop-0"}}`)}})
	f.OnGap(func(time.Duration) { f.gaps.Add(1) })
	t.Cleanup(f.Close)
	f.write("pod", `{"status":{"phase":"Running","conditions":[{"type":"Ready","status":"True"}]}}`)
	return f
}

func (f *forwardTest) write(name, text string) {
	if err := os.WriteFile(filepath.Join(f.dir, name), []byte(text), 0o644); err != nil {
		f.Fatal(err)
	}
}

// leadsTo has the next tunnels lead to a server, until the file "break" appears. It holds their
// last words.
func (f *forwardTest) leadsTo(serve func(net.Conn)) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		f.Fatal(err)
	}
	f.Cleanup(func() { l.Close() })
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			go func() { defer conn.Close(); serve(conn) }()
		}
	}()
	f.write("now", `echo "Forwarding from `+l.Addr().String()+` -> 9092"
		until [ -s "$here/break" ]; do sleep 0.02; done; cat "$here/break" >&2; rm "$here/break"; exit 1`)
}

func echo(conn net.Conn)   { _, _ = io.Copy(conn, conn) }
func silent(conn net.Conn) { _, _ = io.Copy(io.Discard, conn) }

func (f *forwardTest) answers() bool {
	conn, err := f.Dial(f.Context(), "shop-0:9092")
	if err != nil {
		return false
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(200 * time.Millisecond))
	if _, err = conn.Write([]byte{1}); err == nil {
		_, err = conn.Read(make([]byte, 1))
	}
	return err == nil
}

func (f *forwardTest) breaks(words string) {
	f.write("break", words)
	eventually(f.T, "the tunnel ends", func() bool {
		to := f.forward(port{"shop-0", 9092})
		to.mu.Lock()
		defer to.mu.Unlock()
		return to.tunnel == nil
	})
}

func TestWhoseFaultABrokenForwardIs(t *testing.T) {
	longtest.Medium(t)
	const refused = "E1226 error forwarding port 9092 to pod 1: failed to connect to localhost:9092 inside namespace: connection refused\nerror: lost connection to pod\n"
	for name, test := range map[string]struct {
		between func(*forwardTest)
		gap     bool
	}{
		"it ends, and the next one works": {func(f *forwardTest) { f.breaks("error: lost connection to pod") }, true},
		"nothing listens in the pod":      {func(f *forwardTest) { f.breaks(refused) }, false},
		"the pod is being replaced": {func(f *forwardTest) {
			f.write("pod", `{"status":{"phase":"Pending"}}`)
			f.write("now", "echo pod is not running >&2; exit 1")
			f.breaks("error: lost connection to pod")
			f.answers()
			eventually(f.T, "the pod is blamed", func() bool {
				to := f.forward(port{"shop-0", 9092})
				to.mu.Lock()
				defer to.mu.Unlock()
				return to.gap.IsZero()
			})
		}, false},
		"the API server refuses connections": {func(f *forwardTest) {
			f.write("pod", "")
			f.write("now", "echo dial tcp: connection refused >&2; exit 1")
			f.breaks("error: lost connection to pod")
			eventually(f.T, "the gap is reported while it lasts", func() bool { return !f.answers() && f.gaps.Load() > 0 })
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			f := newForwardTest(t)
			f.leadsTo(echo)
			eventually(t, "it answers", f.answers)
			test.between(f)
			f.leadsTo(echo)
			eventually(t, "it answers again", f.answers)
			if gap := f.gaps.Load() > 0; gap != test.gap {
				t.Errorf("a gap was reported: %v", gap)
			}
		})
	}
}

// Only a second tunnel tells them apart.
func TestLongAForwardThatHangsIsReplacedAndABrokerThatHangsIsNotExcused(t *testing.T) {
	longtest.Mark(t)
	f := newForwardTest(t)
	var asked atomic.Int32
	f.leadsTo(func(conn net.Conn) { asked.Add(1); silent(conn) })
	f.answers()
	eventually(t, "both tunnels were tried", func() bool { return asked.Load() >= 3 && f.forward(port{"shop-0", 9092}).unanswered.Load() == 0 })
	if f.gaps.Load() > 0 {
		t.Error("the forward is blamed for a broker that hangs")
	}
	f.leadsTo(echo)
	eventually(t, "it answers", f.answers)
	if f.gaps.Load() == 0 {
		t.Error("the broker is blamed for a forward that hung")
	}
}

func TestAnAddressThatNamesNoPodIsNotDialled(t *testing.T) {
	f := newForwardTest(t)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if _, err := f.Dial(t.Context(), l.Addr().String()); err == nil {
		t.Error("an advertised address was dialled from this machine")
	}
	f.Direct = true
	conn, err := f.Dial(t.Context(), l.Addr().String())
	if err != nil {
		t.Fatalf("where the user has named addresses: %v", err)
	}
	conn.Close()
}

func TestASilenceOfAllPodsIsAGapAndThatOfOneIsNot(t *testing.T) {
	for _, othersAnswer := range []bool{false, true} {
		all, gaps := NewForwards(&Set{Pods: []*Pod{{}, {}}}), 0
		all.OnGap(func(time.Duration) { gaps++ })
		slow := all.forward(port{"shop-0", 9092})
		slow.unanswered.Store(time.Now().Add(-time.Hour).UnixNano())
		if othersAnswer {
			all.heard.Store(time.Now().Add(time.Hour).UnixNano())
		}
		if slow.heard(nil); (gaps == 0) != othersAnswer {
			t.Errorf("others answer: %v, %d gaps", othersAnswer, gaps)
		}
	}
}
