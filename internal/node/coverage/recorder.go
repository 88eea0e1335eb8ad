package coverage

import (
	"bufio"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"soak/internal/concurrent"
)

const (
	// dumpEvery bounds what a killed JVM loses, and hurriedDumpEvery what one loses that shuts down.
	dumpEvery, hurriedDumpEvery = 2 * time.Second, 250 * time.Millisecond
	longestHurry                = 10 * time.Second
)

const (
	execSuffix    = ".exec"
	profrawSuffix = ".profraw"
)

// Recorder brings the counters of one cluster into a store. A nil Recorder records nothing.
type Recorder struct {
	store *Store
	name  string // begins the names of its files, with the id of its process

	// Each JVM connects to the listener, and is asked for its probes.
	listener net.Listener
	stop     context.CancelFunc
	readers  sync.WaitGroup
	mu       sync.Mutex
	probes   execData
	saveErr  error                     // of the last try
	hurried  atomic.Pointer[time.Time] // since when a JVM shuts down; nil if none does
}

// Record returns nil if dir is "".
func Record(dir string) (*Recorder, error) {
	if dir == "" {
		return nil, nil
	}
	store, err := open(dir)
	if err != nil {
		return nil, fmt.Errorf("opening the folder of %s: %w", Variable, err)
	}
	// A run's id would not do as the name: a search starts several clusters under it.
	r := &Recorder{store: store, name: fmt.Sprint(os.Getpid(), "-", rand.Text()), probes: execData{}}
	if store.build.Tool != JaCoCo {
		return r, nil
	}
	var ctx context.Context
	ctx, r.stop = context.WithCancel(context.Background())
	if r.listener, err = new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0"); err != nil {
		r.stop()
		return nil, fmt.Errorf("listening for JaCoCo: %w", err)
	}
	r.readers.Go(func() { r.accept(ctx) })
	return r, nil
}

// Attach has a node count what it executes, if it runs the store's build.
func (r *Recorder) Attach(node *exec.Cmd) {
	if r == nil {
		return
	}
	build := r.store.build
	switch {
	case build.Tool == JaCoCo:
		r.attachJava(node)
	case node.Path != build.Source && node.Path != build.Gateway: // another release, or a companion
	case build.Tool == Go:
		node.Env = append(node.Env, "GOCOVERDIR="+r.store.rawDir())
	case build.Tool == LLVM: // with %m, each process adds to the file
		node.Env = append(node.Env, "LLVM_PROFILE_FILE="+filepath.Join(r.store.rawDir(), r.name+"-%m"+profrawSuffix))
	}
}

func (r *Recorder) attachJava(node *exec.Cmd) {
	at := classPathIndex(node.Args)
	classPath := filepath.SplitList(node.Args[at])
	ofServer := slices.Index(classPath, r.store.build.Source)
	if at == 0 || ofServer < 0 {
		return
	}
	// A patch that the user has put before the server's jars must still hide their classes.
	classPath = slices.Insert(classPath, ofServer, r.store.build.Instrumented...)
	node.Args[at] = strings.Join(classPath, string(filepath.ListSeparator))
	host, port, _ := net.SplitHostPort(r.listener.Addr().String()) // a listener's has both
	node.Args = slices.Insert(node.Args, 1,
		"-Djacoco-agent.output=tcpclient", "-Djacoco-agent.address="+host, "-Djacoco-agent.port="+port,
		"-Djacoco-agent.sessionid=soak") // without an id, it looks up the host's name
}

func (r *Recorder) accept(ctx context.Context) {
	for {
		conn, err := r.listener.Accept()
		if err != nil {
			return
		}
		r.readers.Go(func() { r.poll(ctx, conn) })
	}
}

// Hurry says that a node is about to shut down. Until one has ended, all are asked more often.
func (r *Recorder) Hurry() {
	if r != nil {
		r.hurried.Store(new(time.Now()))
	}
}

func (r *Recorder) awaitTurn(ctx context.Context) error {
	for range dumpEvery / hurriedDumpEvery {
		if err := concurrent.Sleep(ctx, hurriedDumpEvery); err != nil {
			return err
		}
		if since := r.hurried.Load(); since != nil && time.Since(*since) < longestHurry {
			break
		}
	}
	return nil
}

// poll asks one JVM until that ends.
func (r *Recorder) poll(ctx context.Context, conn net.Conn) {
	hangUp := func() { _ = conn.Close() } // nothing that was written matters any more
	defer hangUp()
	defer context.AfterFunc(ctx, hangUp)()
	responses := bufio.NewReader(conn)
	_, err := conn.Write(execHeader)
	defer r.hurried.Store(nil)
	for err == nil && r.awaitTurn(ctx) == nil {
		_, _ = conn.Write(dumpCommand) // the read shows that the JVM has ended
		var dump execData
		dump, err = readExec(responses)
		r.save(dump)
	}
}

func (r *Recorder) save(dump execData) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.probes.add(dump)
	r.saveErr = os.WriteFile(r.execFile()+unfinished, r.probes.encode(), 0o644) // a sync would stall the nodes
}

func (r *Recorder) execFile() string { return filepath.Join(r.store.rawDir(), r.name+execSuffix) }

// Close is called when the nodes have ended. From then on their counters are in the summaries.
func (r *Recorder) Close() error {
	if r == nil || r.listener == nil {
		return nil
	}
	r.stop()
	err := r.listener.Close()
	r.readers.Wait()
	if moved := os.Rename(r.execFile()+unfinished, r.execFile()); !errors.Is(moved, os.ErrNotExist) {
		err = errors.Join(err, moved)
	}
	if err = errors.Join(err, r.saveErr); err != nil {
		return fmt.Errorf("keeping the nodes' coverage: %w", err)
	}
	return nil
}
