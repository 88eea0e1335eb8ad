package cluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"

	"soak/drivers/ports"
)

// node is one Kafka process, or one that can be started again.
type node struct {
	id                 int
	broker, controller bool
	zooKeeper          bool       // it is no Kafka node
	client             ports.Port // for clients
	peer               ports.Port // between brokers
	quorum             ports.Port // for controllers
	dir                string     // settings and log
	data               string
	jvm                []string // Options.JVM

	mu   sync.Mutex // held by whoever starts or ends the process, and not while it gets ready
	now  *process   // nil before the first start
	over bool       // after Close, it never starts again
}

// process is one boot of a node.
type process struct {
	cmd   *exec.Cmd
	log   string        // the node's log
	from  int64         // where the process's lines begin in it
	ended chan struct{} // closed after the process has ended
}

func (p *process) alive() bool {
	if p == nil {
		return false
	}
	select {
	case <-p.ended:
		return false
	default:
		return true
	}
}

func (n *node) log() string      { return filepath.Join(n.dir, "log") }
func (n *node) settings() string { return filepath.Join(n.dir, "server.properties") }

// quickStart is for a machine of few cores: JVMs that compile less start sooner.
var quickStart = []string{"-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"}

// java prepares a command whose JVM starts quickly.
func java(ctx context.Context, jars, heap string, args ...string) *exec.Cmd {
	jvm := append([]string{"-Xmx" + heap}, quickStart...)
	if _, err := os.Stat(jars + archiveSuffix); err == nil {
		jvm = append(jvm, sharing(jars+archiveSuffix)...)
	}
	return javaWith(ctx, jars, jvm, args...)
}

func javaWith(ctx context.Context, jars string, jvm []string, args ...string) *exec.Cmd {
	always := []string{"-Djava.net.preferIPv4Stack=true", "-cp", filepath.Join(jars, "*")}
	return exec.CommandContext(ctx, "java", slices.Concat(jvm, always, args)...)
}

// format prepares the data folder. Kafka starts on no other.
func (n *node) format(ctx context.Context, jars, cluster string, features []string) error {
	cmd := java(ctx, jars, "128m", "kafka.tools.StorageTool", "format", "-t", cluster, "-c", n.settings())
	for _, f := range features {
		cmd.Args = append(cmd.Args, "--feature", f)
	}
	out, err := cmd.CombinedOutput()
	if errors.Is(err, exec.ErrNotFound) {
		return fmt.Errorf("starting Kafka: %w; install Java 17 or newer (Debian: apt-get install default-jre-headless)", err)
	}
	if err != nil {
		return fmt.Errorf("formatting the data folder of node %d: %w\n%s", n.id, err, lastLines(out))
	}
	return nil
}

// server is the command of the node itself.
func (n *node) server(jars string) *exec.Cmd {
	logging := "-Dlog4j2.configurationFile=" + filepath.Join(n.dir, "log4j2.properties")
	if n.zooKeeper {
		return java(context.Background(), jars, "128m", "org.apache.zookeeper.server.ZooKeeperServerMain", n.settings())
	}
	if n.jvm != nil {
		return javaWith(context.Background(), jars, n.jvm, logging, "kafka.Kafka", n.settings())
	}
	return java(context.Background(), jars, "256m", logging, "kafka.Kafka", n.settings())
}

// launch starts the process and does not wait for it to be ready.
func (n *node) launch(jars string) (*process, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.over {
		return nil, errors.New("the cluster is closed")
	}
	if n.now.alive() {
		return nil, fmt.Errorf("node %d is running", n.id)
	}
	log, err := os.OpenFile(n.log(), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return nil, fmt.Errorf("opening the log of node %d: %w", n.id, err)
	}
	defer log.Close()
	from, err := log.Seek(0, io.SeekEnd)
	if err != nil {
		return nil, fmt.Errorf("opening the log of node %d: %w", n.id, err)
	}
	cmd := n.server(jars)
	cmd.Stdout, cmd.Stderr = log, log
	cmd.SysProcAttr = attributes()
	p := &process{cmd: cmd, log: n.log(), from: from, ended: make(chan struct{})}
	started := make(chan error)
	go func() {
		// The node dies with the thread that started it, so the thread waits for the node.
		runtime.LockOSThread()
		err := cmd.Start()
		started <- err
		if err == nil {
			_ = cmd.Wait() // its state is read from cmd.ProcessState
		}
		close(p.ended)
	}()
	if err := <-started; err != nil {
		return nil, fmt.Errorf("starting node %d: %w", n.id, err)
	}
	n.now = p
	return p, nil
}

// end signals the process and waits for its end. One that outlives ctx gets SIGKILL, and that is an error.
func (n *node) end(ctx context.Context, signal syscall.Signal) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !n.now.alive() {
		return fmt.Errorf("node %d is not running", n.id)
	}
	if err := n.now.cmd.Process.Signal(signal); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return fmt.Errorf("ending node %d: %w", n.id, err)
	}
	select {
	case <-n.now.ended:
		return nil
	case <-ctx.Done():
	}
	_ = n.now.cmd.Process.Kill()
	<-n.now.ended
	return fmt.Errorf("node %d did not end in time after %s, and was killed: %w", n.id, signal, ctx.Err())
}

// finish kills the process, if there is one, for good.
func (n *node) finish() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.over = true
	if n.now.alive() {
		_ = n.now.cmd.Process.Kill() // it may have ended by itself
		<-n.now.ended
	}
}

// words are what the process has logged.
func (p *process) words() []byte {
	b, err := os.ReadFile(p.log)
	if err != nil {
		return []byte(err.Error())
	}
	return b[min(p.from, int64(len(b))):]
}

func lastLines(b []byte) string {
	lines := strings.Split(string(bytes.TrimSpace(b)), "\n")
	return strings.Join(lines[max(0, len(lines)-25):], "\n")
}
