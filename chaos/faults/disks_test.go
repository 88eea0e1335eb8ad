package faults

import (
	"context"
	"errors"
	"net"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"soak/chaos"
	"soak/history"
	"soak/internal/node/faultshim"
	"soak/internal/node/vfs"
	"soak/internal/testkit/longtest"
)

// diskNode is a broker as far as its disk goes: it writes and syncs, and stops at the first error
// unless it is stubborn.
type diskNode struct {
	Node
	t        *testing.T
	id       int32
	stubborn bool
	// dialTime is how long a connection takes to the lives that begin from now on.
	dialTime time.Duration

	mu   sync.Mutex
	life *diskLife
	boot uint64
}

type diskLife struct {
	Life
	boot    uint64
	shim    *vfs.Shim
	server  *httptest.Server
	ended   chan struct{}
	once    sync.Once
	why     string
	byFault bool
	killed  bool

	dialTime time.Duration
}

func (n *diskNode) ID() int32 { return n.id }

func (n *diskNode) Start(context.Context) error {
	n.start(n.t)
	return nil
}

func (n *diskNode) Life() (Life, bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.life, !over(n.life)
}

func (l *diskLife) Dial(ctx context.Context) (net.Conn, error) {
	time.Sleep(l.dialTime)
	var d net.Dialer
	return d.DialContext(ctx, "tcp", l.server.Listener.Addr().String())
}
func (l *diskLife) Ended() <-chan struct{} { return l.ended }
func (l *diskLife) Status() string         { return l.why }
func (l *diskLife) StoppedByFault() bool   { return l.byFault }
func (l *diskLife) Killed() bool           { return l.killed }
func (l *diskLife) Boot() uint64           { return l.boot }
func (l *diskLife) Expect()                {}

func (l *diskLife) end(why string, byFault, killed bool) {
	l.once.Do(func() {
		l.why, l.byFault, l.killed = why, byFault, killed
		close(l.ended)
	})
}

// start begins a life that writes until it ends.
func (n *diskNode) start(t *testing.T) {
	t.Helper()
	n.t = t
	dir := t.TempDir()
	shim, err := vfs.NewShim(vfs.OS(), dir)
	if err != nil {
		t.Fatal(err)
	}
	file, err := shim.FS().Create(filepath.Join(dir, "log"))
	if err != nil {
		t.Fatal(err)
	}
	n.mu.Lock()
	n.boot++
	l := &diskLife{boot: n.boot, shim: shim, ended: make(chan struct{}), dialTime: n.dialTime}
	n.life = l
	n.mu.Unlock()
	leases, stop := context.WithCancel(context.Background())
	s := faultshim.NewServer(shim, func(faultshim.Loss, error) { l.end("signal: killed", false, true) })
	go s.Run(leases)
	l.server = httptest.NewServer(s.Handler())
	t.Cleanup(func() {
		l.end("the test is over", false, false)
		stop()
		l.server.Close()
	})
	go func() {
		other := time.NewTicker(time.Millisecond) // it has other things to do
		defer other.Stop()
		for ; !over(l); <-other.C {
			_, err := file.Write([]byte("a record"))
			if err == nil {
				err = file.Sync()
			}
			if err != nil && !n.stubborn {
				l.end("exit code 1", true, false)
			}
		}
	}()
}

// noted is a driver that notes what it is to observe.
type noted struct {
	Driver
	lines []history.LogLine
}

func (d *noted) Observe(b history.Body) { d.lines = append(d.lines, *b.(*history.LogLine)) }

func diskFault(t *testing.T, spec chaos.Spec, nodes ...*diskNode) (*disks, *noted) {
	t.Helper()
	var ns []Node
	for _, n := range nodes {
		n.start(t)
		ns = append(ns, n)
	}
	d := &noted{}
	f, err := New(Config{Driver: d, Seed: 3, Disks: true}).newDisks(spec, ns)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = f.Release(context.Background()) })
	return f.(*disks), d
}

func phases(evidence []history.Evidence) (ps []string) {
	for _, e := range evidence {
		ps = append(ps, e.Phase)
	}
	return slices.Compact(ps)
}

func TestEachKindHasEvidenceFromBeginningToEnd(t *testing.T) {
	longtest.Medium(t)
	for _, kind := range []string{chaos.DiskFull, chaos.WriteError, chaos.SyncError, chaos.ReadError, chaos.SlowDisk, chaos.PowerLoss} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			ctx := t.Context()
			a, b := &diskNode{id: 1}, &diskNode{id: 2}
			spec := chaos.Spec{ID: 4, Kind: kind}
			if kind == chaos.SlowDisk {
				spec.Factor = 200
			}
			f, driver := diskFault(t, spec, a, b)
			evidence, err := f.Inject(ctx)
			if got := phases(evidence); err != nil || !slices.Equal(got, []string{"before", "during"}) {
				t.Fatalf("inject: %v, %v", got, err)
			}
			if evidence, err = f.Probe(ctx); err != nil || !slices.Equal(phases(evidence), []string{"during"}) {
				t.Errorf("probe: %v, %v", evidence, err)
			}
			if err := f.Release(ctx); err != nil {
				t.Fatal(err)
			}
			if err := f.Release(ctx); err != nil {
				t.Errorf("ended twice: %v", err)
			}
			want := 0
			if stops(kind) || kind == chaos.PowerLoss {
				want = 2
			}
			if down := f.down(); len(down) != want {
				t.Fatalf("%d nodes are down, want %d", len(down), want)
			}
			evidence, err = f.Heal(ctx)
			if err != nil || len(driver.lines) > 0 || !slices.Equal(phases(evidence), []string{"after"}) {
				t.Errorf("healed: %v, %v, %v", evidence, driver.lines, err)
			}
		})
	}
}

// The rule is taken away behind the run's back.
func TestAFaultThatWasTakenAwayHasLapsed(t *testing.T) {
	n := &diskNode{id: 1}
	f, _ := diskFault(t, chaos.Spec{ID: 4, Kind: chaos.SlowDisk, Parameters: chaos.Parameters{Factor: 3}}, n)
	if _, err := f.Inject(t.Context()); err != nil {
		t.Fatal(err)
	}
	other := faultshim.NewClient(n.life.Dial)
	defer other.Close()
	if _, err := other.End(t.Context(), 4); err != nil {
		t.Fatal(err)
	}
	if e, err := f.Probe(t.Context()); !errors.Is(err, chaos.ErrLapsed) || len(e) > 0 {
		t.Errorf("probe: %v, %v; want lapsed", e, err)
	}
}

func TestANodeThatRunsAgainHasLapsed(t *testing.T) {
	n := &diskNode{id: 1}
	f, _ := diskFault(t, chaos.Spec{ID: 4, Kind: chaos.DiskFull}, n)
	if _, err := f.Inject(t.Context()); err != nil {
		t.Fatal(err)
	}
	n.start(t)
	if e, err := f.Probe(t.Context()); !errors.Is(err, chaos.ErrLapsed) {
		t.Errorf("probe: %v, %v; want lapsed", e, err)
	}
}

// A node that another fault had killed has the slow disk again when it comes back.
func TestASlowDiskOutlivesTheNode(t *testing.T) {
	n := &diskNode{id: 1}
	f, _ := diskFault(t, chaos.Spec{ID: 4, Kind: chaos.SlowDisk, Parameters: chaos.Parameters{Factor: 3}}, n)
	if _, err := f.Inject(t.Context()); err != nil {
		t.Fatal(err)
	}
	n.life.end("signal: killed", false, true)
	if e, err := f.Probe(t.Context()); err != nil || len(e) > 0 {
		t.Errorf("probe of a node that another fault has down: %v, %v", e, err)
	}
	n.start(t)
	f.renew(f.parts[0]) // as the keeper does every second
	if e, err := f.Probe(t.Context()); err != nil || len(e) != 1 {
		t.Errorf("probe after it came back: %v, %v", e, err)
	}
	if err := f.Release(t.Context()); err != nil || len(f.down()) > 0 {
		t.Errorf("end: %v, down %v", err, f.down())
	}
}

// A broker that goes on after a failed sync is broken, whatever it says.
func TestANodeThatGoesOnAfterAFailedSyncIsNamed(t *testing.T) {
	longtest.Medium(t)
	f, driver := diskFault(t, chaos.Spec{ID: 4, Kind: chaos.SyncError}, &diskNode{id: 1, stubborn: true})
	evidence, err := f.Inject(t.Context())
	if err != nil || !strings.Contains(evidence[len(evidence)-1].What, "of its calls refused") {
		t.Fatalf("inject: %v, %v", evidence, err)
	}
	if _, err := f.Heal(t.Context()); err != nil || len(driver.lines) != 1 || driver.lines[0].What != "fatal" || !strings.Contains(driver.lines[0].Line, "n1 went on although") {
		t.Errorf("%+v, %v", driver.lines, err)
	}
}

func TestADownNodeIsNoTarget(t *testing.T) {
	n := &diskNode{id: 1}
	n.start(t)
	n.life.end("exit code 0", false, false)
	if _, err := New(Config{Driver: &noted{}, Disks: true}).newDisks(chaos.Spec{ID: 1, Kind: chaos.SlowDisk}, []Node{n}); err == nil {
		t.Error("a fault on a node that is down")
	}
}

func TestANodeThatCannotBeReachedGivesNoEvidence(t *testing.T) {
	n := &diskNode{id: 1}
	f, _ := diskFault(t, chaos.Spec{ID: 4, Kind: chaos.ReadError}, n)
	n.life.server.Close()
	if e, err := f.Inject(t.Context()); err == nil || len(e) > 0 {
		t.Errorf("inject: %v, %v", e, err)
	}
}

func TestARestartedNodeGetsTimeForItsFirstConnection(t *testing.T) {
	longtest.Medium(t)
	t.Parallel()
	n := &diskNode{id: 1}
	f, _ := diskFault(t, chaos.Spec{ID: 4, Kind: chaos.SyncError}, n)
	if _, err := f.Inject(t.Context()); err != nil {
		t.Fatal(err)
	}
	n.dialTime = askTime + 100*time.Millisecond
	if _, err := f.Heal(t.Context()); err != nil {
		t.Error(err)
	}
}
