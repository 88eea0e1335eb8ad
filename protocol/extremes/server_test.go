package extremes

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/concurrent"
	"soak/internal/kafka/decompress"
	"soak/internal/kafka/extreme"
	"soak/protocol/search"
	"soak/protocol/searched"
)

// defects turn the reference broker into a server with settings. Each may be nil.
type defects struct {
	refuses func(settings map[string]string) error
	// responds may change a response. An error closes the connection.
	responds   func(n *fakeNodes, req kmsg.Request, resp kmsg.Response) error
	hangsAtEnd func(n *fakeNodes) bool
	starved    bool
	tiered     bool // the trial is told of a remote store
	seed       uint64
}

// fakeNodes run the reference broker in the time of a synctest bubble.
type fakeNodes struct {
	defects
	mu       sync.Mutex
	broker   *searched.Virtual
	first    map[string]string // the settings of the first start
	settings map[string]string
	restored bool
	boots    int
	started  time.Time // the last boot
	garbled  int       // requests that it has got
	crashed  error
	logged   []history.Event
	stop     func()
}

func TestMain(m *testing.M) {
	codecs = slices.DeleteFunc(codecs, func(codec int8) bool { return codec == decompress.Zstd })
	m.Run()
}

const tick, warmUp = 20 * time.Millisecond, 30 * time.Second

func (d defects) start(_ context.Context, settings map[string]string) (Nodes, error) {
	if d.refuses != nil {
		if err := d.refuses(settings); err != nil {
			return nil, err
		}
	}
	broker, err := searched.Embedded(searched.Shape{Brokers: 3, Seed: 1, Now: time.Now()})
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	n := &fakeNodes{defects: d, broker: broker, first: settings, settings: settings}
	n.started = time.Now()
	var clock sync.WaitGroup
	clock.Go(func() {
		for concurrent.Sleep(ctx, tick) == nil {
			n.locked(func() { broker.Sleep(ctx, tick) })
		}
	})
	n.stop = func() {
		cancel()
		clock.Wait()
	}
	time.Sleep(time.Second)
	return n, nil
}

func (n *fakeNodes) locked(do func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	do()
}

func (n *fakeNodes) Brokers() []int32                 { return n.broker.Brokers() }
func (n *fakeNodes) RestoreSettings()                 { n.restored = true }
func (n *fakeNodes) FatalLine() string                { return "" }
func (n *fakeNodes) LoggedBugEvents() []history.Event { return n.logged }
func (n *fakeNodes) Excess() error                    { return nil }

func (n *fakeNodes) WatchStarvation() func() bool { return func() bool { return n.starved } }

func (n *fakeNodes) Close(bool) (string, error) {
	n.stop()
	return "logs", nil
}

func (n *fakeNodes) Crashed() (err error) {
	n.locked(func() { err = errors.Join(n.crashed, n.broker.Crashed()) })
	return err
}

func (n *fakeNodes) Stop(ctx context.Context, kill bool, brokers ...int32) (err error) {
	n.locked(func() { err = n.broker.Stop(ctx, kill, brokers...) })
	return err
}

func (n *fakeNodes) Shutdown(ctx context.Context, broker int32, _ time.Duration) (bool, error) {
	hangs := n.hangsAtEnd != nil && n.hangsAtEnd(n)
	return !hangs, n.Stop(ctx, hangs, broker)
}

func (n *fakeNodes) Start(ctx context.Context) (err error) {
	n.locked(func() {
		n.boots++
		n.started = time.Now()
		if n.restored {
			n.settings = nil
		}
		err = n.broker.Start(ctx)
	})
	return err
}

func (n *fakeNodes) Dial(ctx context.Context, broker int32) (search.Conn, error) {
	c := &fakeConn{nodes: n}
	var err error
	n.locked(func() { c.inner, err = n.broker.Dial(ctx, broker) })
	return c, err
}

type fakeConn struct {
	nodes *fakeNodes
	inner search.Conn
	sent  kmsg.Request
}

func (c *fakeConn) Close() { c.nodes.locked(c.inner.Close) }

func (c *fakeConn) Send(req kmsg.Request) (err error) {
	c.sent = req
	c.nodes.locked(func() {
		if req.GetVersion() > req.MaxVersion() {
			c.nodes.garbled++
		}
		err = c.inner.Send(req)
	})
	return err
}

func (c *fakeConn) Await(ctx context.Context, patience time.Duration) (resp kmsg.Response, err error) {
	for waited := time.Duration(0); waited < patience && concurrent.Sleep(ctx, tick) == nil; waited += tick {
		c.nodes.locked(func() {
			resp, err = c.inner.Await(ctx, 0)
			if err == nil && c.nodes.responds != nil {
				err = c.nodes.responds(c.nodes, c.sent, resp)
			}
		})
		if !errors.Is(err, search.ErrWaiting) {
			return resp, err
		}
	}
	return nil, search.ErrWaiting
}

// tryOn runs a trial of these steps on a server with defects.
func tryOn(t *testing.T, d defects, steps ...string) *Report {
	t.Helper()
	var report *Report
	synctest.Test(t, func(t *testing.T) {
		o := optionsFor(t, steps...)
		o.Start, o.Tiered, o.Seed = d.start, d.tiered, d.seed
		o.Without = []string{"tiered storage"} // the reference broker has none
		var err error
		if report, err = Run(t.Context(), o); err != nil {
			t.Fatal(err)
		}
	})
	return report
}

func optionsFor(t *testing.T, steps ...string) Options {
	t.Helper()
	values, err := extreme.ParseAll(steps)
	if err != nil {
		t.Fatal(err)
	}
	return Options{
		Values:   values,
		Restarts: true,
		For:      time.Hour,
		Patience: 20 * time.Second,
		WarmUp:   warmUp,
		Survey:   SurveyOptions{Spared: func(string, string) string { return "" }},
		Logf:     t.Logf,
		Progress: func(search.Progress) {},
		Found:    func(search.Finding) {},
	}
}
