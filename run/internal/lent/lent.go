// Package lent lends one living cluster to one run after the other. Each run sees a cluster that
// seems to start with it: it gets the nodes' state as its first events, the logs of its own time,
// and fault ids of its own. Package run calls it for the rounds of a night.
//
//	c, err := lent.New(cfg, logs, newCluster)
//	round := c.Lend(sink, lent.Terms{Logs: folder}) // its Close leaves the nodes running
//	err = c.Close(ctx)
//
// It must hide no crash, and no gap in a node's events.
package lent

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"

	"soak/chaos"
	"soak/history"
	"soak/servers"
)

// idsOfRun keeps the faults of runs apart: a driver takes each id once.
const idsOfRun = 1_000_000

// Cluster is a driver's cluster between and during its runs.
type Cluster struct {
	Driver chaos.Cluster

	relay *relay
	runs  int
	life  context.Context // of what Keep has started
	end   context.CancelFunc
	kept  sync.WaitGroup
	keep  sync.Once

	mu              sync.Mutex
	started, closed bool
	dir             string // of the logs that are being written
	logs            []*nodeLog
	trouble         error // of making them
}

// nodeLog is where a node's lines go at present.
type nodeLog struct {
	name      string
	collector *servers.Collector
	file      *os.File
}

// New makes the driver's cluster, and does not start it. Its nodes log into the folder logs, until
// a run takes the files.
func New(cfg servers.Config, logs string, driver func(servers.Config) (chaos.Cluster, error)) (_ *Cluster, err error) {
	c := &Cluster{relay: newRelay(), dir: logs}
	cfg.Sink, cfg.ShortLogs, cfg.Collecting = c.relay, true, c.collect
	if c.Driver, err = driver(cfg); err != nil {
		return nil, err
	}
	c.life, c.end = context.WithCancel(context.Background())
	return c, nil
}

func (c *Cluster) collect(name string, collector *servers.Collector) {
	c.mu.Lock()
	defer c.mu.Unlock()
	l := &nodeLog{name: name + ".log", collector: collector}
	c.logs, c.trouble = append(c.logs, l), errors.Join(c.trouble, l.begin(c.dir))
}

// begin lets the node's lines go to a new file.
func (l *nodeLog) begin(dir string) error {
	next, err := os.Create(filepath.Join(dir, l.name))
	if err != nil {
		return fmt.Errorf("beginning a log: %w", err)
	}
	l.collector.Rotate(next)
	before := l.file
	if l.file = next; before == nil {
		return nil
	}
	return before.Close()
}

// moveLogs gives a run what the nodes have logged since the last one.
func (c *Cluster) moveLogs(to string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	errs := []error{c.trouble}
	for _, l := range c.logs {
		errs = append(errs, os.Rename(filepath.Join(c.dir, l.name), filepath.Join(to, l.name)), l.begin(c.dir))
	}
	c.trouble = nil
	return errors.Join(errs...)
}

// Keep calls watch at the first call only, and lets it go on until the cluster closes. What it
// tells its sink reaches the run of that time.
func (c *Cluster) Keep(watch func(context.Context, servers.Sink)) {
	c.keep.Do(func() { c.kept.Go(func() { watch(c.life, c.relay) }) })
}

// Lost says why no further run can use the cluster; "" if one can.
func (c *Cluster) Lost() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.started {
		return "the cluster did not start"
	}
	if node := c.relay.down(); node != 0 && !c.closed {
		return fmt.Sprintf("n%d is not running any more", node)
	}
	return ""
}

// Close removes the cluster. It may be called more than once.
func (c *Cluster) Close(ctx context.Context) error {
	c.mu.Lock()
	c.closed = true
	c.mu.Unlock()
	c.end()
	defer c.kept.Wait() // afterwards, as a watch may hang on a node until that has ended
	return c.Driver.Close(ctx)
}

// Tidy removes the files that have got no line since the last run. It is for after Close.
func (c *Cluster) Tidy() (err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, l := range c.logs {
		if l.file == nil {
			continue
		}
		l.collector.Rotate(nil)
		if info, failed := l.file.Stat(); failed == nil && info.Size() == 0 {
			err = errors.Join(err, os.Remove(l.file.Name()))
		}
		err, l.file = errors.Join(err, l.file.Close()), nil
	}
	return err
}

// Terms say how a run gives the cluster back.
type Terms struct {
	Logs string // the folder that gets the nodes' logs
	// Ending is called when the run is over, and still gets the events. It reports whether no run
	// follows: then this one also sees the nodes end.
	Ending func(context.Context) (last bool)
}

// Lend is the cluster as the next run sees it. The run before must have closed its own.
func (c *Cluster) Lend(sink servers.Sink, t Terms) chaos.Cluster {
	l := &lease{Cluster: c.Driver, of: c, sink: sink, terms: t, firstID: c.runs * idsOfRun}
	c.runs++
	return l
}

type lease struct {
	chaos.Cluster
	of      *Cluster
	sink    servers.Sink
	terms   Terms
	firstID int

	closing  sync.Once
	closeErr error
}

func (l *lease) Start(ctx context.Context) error {
	if l.of.relay.attach(l.sink); l.firstID > 0 {
		return nil
	}
	err := l.Cluster.Start(ctx)
	l.of.mu.Lock()
	defer l.of.mu.Unlock()
	l.of.started = err == nil
	return err
}

func (l *lease) Inject(ctx context.Context, s chaos.Spec) ([]history.Evidence, error) {
	s.ID += l.firstID
	return l.Cluster.Inject(ctx, s)
}

func (l *lease) Probe(ctx context.Context, id int) ([]history.Evidence, error) {
	return l.Cluster.Probe(ctx, l.firstID+id)
}

func (l *lease) Heal(ctx context.Context, id int) ([]history.Evidence, error) {
	return l.Cluster.Heal(ctx, l.firstID+id)
}

func (l *lease) Close(ctx context.Context) error {
	l.closing.Do(func() {
		if l.terms.Ending(ctx) {
			l.closeErr = l.of.Close(ctx)
		}
		l.of.relay.detach()
		l.closeErr = errors.Join(l.closeErr, l.of.moveLogs(l.terms.Logs))
	})
	return l.closeErr
}

// DataDir implements chaos.OnDisk.
func (l *lease) DataDir() string {
	if on, is := l.Cluster.(chaos.OnDisk); is {
		return on.DataDir()
	}
	return l.terms.Logs
}

// ControllerAddr implements chaos.Controlled.
func (l *lease) ControllerAddr(node int32) string {
	if of, is := l.Cluster.(chaos.Controlled); is {
		return of.ControllerAddr(node)
	}
	return ""
}
