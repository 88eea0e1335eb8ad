package cluster

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"soak/drivers/ports"
)

const (
	readyTime = 3 * time.Minute  // three JVMs on two idle cores take 10 s, and on busy ones over a minute
	stopTime  = 60 * time.Second // a broker hands over its partitions first
)

// Cluster is a running Kafka cluster. Its methods may be called from several goroutines.
type Cluster struct {
	options Options
	id      string // all nodes are formatted with it
	jars    string
	dir     string // everything that Close removes
	nodes   []*node

	zooKeeper *node // nil with KRaft
}

// Start starts all nodes and waits until every broker knows all others.
func Start(ctx context.Context, options Options) (*Cluster, error) {
	if err := options.fill(); err != nil {
		return nil, err
	}
	jars, err := Jars(ctx, options.Version, options.Logf)
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp("", "soak-kafka-")
	if err != nil {
		return nil, fmt.Errorf("making a folder for Kafka's data: %w", err)
	}
	c := &Cluster{options: options, id: newID(), jars: jars, dir: dir}
	if err := c.start(ctx); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

// newID makes a cluster id: base64url of 16 bytes, without dashes, which would read as an option.
func newID() string {
	b := make([]byte, 16)
	_, _ = rand.Read(b) // never fails
	return strings.ReplaceAll(base64.RawURLEncoding.EncodeToString(b), "-", "a")
}

func (c *Cluster) start(ctx context.Context) error {
	if c.options.ZooKeeper {
		if err := c.startZooKeeper(); err != nil {
			return err
		}
	}
	if err := c.prepare(ctx); err != nil {
		return err
	}
	c.options.Logf("starting %d nodes of Kafka %s", len(c.nodes), c.options.Version)
	// All at once: a broker is ready only after a majority of controllers is there.
	if err := c.each(func(n *node) error {
		if c.zooKeeper == nil {
			if err := n.format(ctx, c.jars, c.id, c.options.Features); err != nil {
				return err
			}
		}
		_, err := n.launch(c.jars)
		return err
	}); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, readyTime)
	defer cancel()
	brokers := c.options.Brokers
	if err := c.each(func(n *node) error { return n.waitReady(ctx, n.now, n.peer.Addr(), brokers) }); err != nil {
		return err
	}
	if err := c.setUp(ctx); err != nil {
		return err
	}
	if c.zooKeeper != nil {
		if err := c.learnID(ctx); err != nil {
			return err
		}
	}
	return c.each(func(n *node) error { return c.waitReady(ctx, n, n.now, brokers) })
}

// prepare chooses ports and writes the files of nodes and clients.
func (c *Cluster) prepare(ctx context.Context) error {
	o := c.options
	if err := os.Mkdir(c.files(), 0o755); err != nil {
		return fmt.Errorf("making a folder for clients' files: %w", err)
	}
	if o.Security.TLS {
		names := append(slices.Sorted(maps.Keys(o.Security.Users)), "broker")
		if err := makeCertificates(ctx, c.files(), names); err != nil {
			return err
		}
	}
	if err := c.writeClientConfigs(); err != nil {
		return err
	}
	for i := range o.Brokers + o.Controllers {
		id := o.firstID() + i
		dir := filepath.Join(c.dir, "n"+strconv.Itoa(id))
		chosen, err := ports.Choose(3)
		if err != nil {
			return err
		}
		c.nodes = append(c.nodes, &node{
			id: id, broker: i < o.Brokers, controller: !o.ZooKeeper && (o.Controllers == 0 || i >= o.Brokers),
			client: chosen[0], peer: chosen[1], quorum: chosen[2], dir: dir, data: filepath.Join(dir, "data"),
			jvm: o.JVM,
		})
	}
	for _, n := range c.nodes {
		if err := os.MkdirAll(n.dir, 0o755); err != nil {
			return fmt.Errorf("making the folder of node %d: %w", n.id, err)
		}
		for name, text := range map[string]string{
			n.settings(): properties(c.settings(n)), filepath.Join(n.dir, "log4j2.properties"): logging,
		} {
			if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
				return fmt.Errorf("writing the settings of node %d: %w", n.id, err)
			}
		}
	}
	return nil
}

func (c *Cluster) each(do func(*node) error) error {
	errs := make([]error, len(c.nodes))
	var all sync.WaitGroup
	for i, n := range c.nodes {
		all.Go(func() { errs[i] = do(n) })
	}
	all.Wait()
	return errors.Join(errs...)
}

// ID returns the id that the cluster has for its clients.
func (c *Cluster) ID() string { return c.id }

// Addrs returns the brokers' addresses for clients, in the order of their ids.
func (c *Cluster) Addrs() []string {
	var addrs []string
	for _, n := range c.nodes {
		if n.broker {
			addrs = append(addrs, n.client.Addr())
		}
	}
	return addrs
}

// Pids returns the process ids of the nodes that run.
func (c *Cluster) Pids() []int {
	var pids []int
	for _, n := range c.nodes {
		n.mu.Lock()
		if n.now.alive() {
			pids = append(pids, n.now.cmd.Process.Pid)
		}
		n.mu.Unlock()
	}
	return pids
}

// LogFile returns the file with everything that a node has printed, over all its boots.
func (c *Cluster) LogFile(id int) (string, error) {
	n, err := c.node(id)
	if err != nil {
		return "", err
	}
	return n.log(), nil
}

func (c *Cluster) node(id int) (*node, error) {
	first := c.options.firstID()
	if id < first || id >= first+len(c.nodes) {
		return nil, fmt.Errorf("no node %d: the nodes are %d to %d", id, first, first+len(c.nodes)-1)
	}
	return c.nodes[id-first], nil
}

// Kill ends a node with SIGKILL.
func (c *Cluster) Kill(id int) error { return c.end(context.Background(), id, syscall.SIGKILL) }

// Stop ends a node with SIGTERM. A broker hands over its partitions first, which needs a majority of controllers. If it
// takes longer than a minute or ctx, the node is killed, and Stop returns an error.
func (c *Cluster) Stop(ctx context.Context, id int) error {
	ctx, cancel := context.WithTimeout(ctx, stopTime)
	defer cancel()
	return c.end(ctx, id, syscall.SIGTERM)
}

func (c *Cluster) end(ctx context.Context, id int, signal syscall.Signal) error {
	n, err := c.node(id)
	if err != nil {
		return err
	}
	return n.end(ctx, signal)
}

// StartNode starts a node that was killed or stopped, with the same ports and data, and waits until it is ready.
func (c *Cluster) StartNode(ctx context.Context, id int) error {
	n, err := c.node(id)
	if err != nil {
		return err
	}
	p, err := n.launch(c.jars)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, readyTime)
	defer cancel()
	return c.waitReady(ctx, n, p, 1)
}

// Restart stops a node and starts it again.
func (c *Cluster) Restart(ctx context.Context, id int) error {
	if err := c.Stop(ctx, id); err != nil {
		return err
	}
	return c.StartNode(ctx, id)
}

// Close kills all nodes and removes their data and logs. The cluster cannot be used after it.
func (c *Cluster) Close() error {
	for _, n := range c.nodes {
		n.finish()
		c.endCommanded(n)
		for _, p := range []ports.Port{n.client, n.peer, n.quorum} {
			p.Release()
		}
	}
	if c.zooKeeper != nil {
		c.zooKeeper.finish()
		c.zooKeeper.client.Release()
	}
	if err := os.RemoveAll(c.dir); err != nil {
		return fmt.Errorf("removing Kafka's data: %w", err)
	}
	return nil
}
