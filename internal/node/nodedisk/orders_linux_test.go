//go:build amd64 || arm64

package nodedisk

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// server is a thread whose calls are watched, and the Control of that watch.
type server struct {
	Control
	dir    string
	undo   string // "": it keeps no journal
	orders *Orders
	work   chan func()
	seen   sync.Map
}

func newServer(t *testing.T) *server { return newServerWith(t, "") }

func newServerWith(t testing.TB, undo string) *server {
	t.Helper()
	if err := Watchable(); err != nil {
		if os.Getenv("CI") == "true" {
			t.Fatal(err)
		}
		t.Skip(err)
	}
	s := &server{dir: t.TempDir(), undo: undo, work: make(chan func())}
	s.Seen = func(p Point) { s.seen.Store(p, true) }
	go func() {
		runtime.LockOSThread()
		for f := range s.work {
			f()
		}
	}()
	t.Cleanup(func() { s.Close(); close(s.work) })
	must(t, <-s.begin(func() (err error) {
		s.orders, err = WatchWithUndo(s.dir, undo)
		return err
	}))
	near, far := net.Pipe()
	go s.orders.Obey(far)
	must(t, s.Attach(t.Context(), near))
	return s
}

func (s *server) begin(f func() error) <-chan error {
	done := make(chan error, 1)
	s.work <- func() { done <- f() }
	return done
}

func (s *server) path(name string) string { return filepath.Join(s.dir, name) }

func (s *server) has(name string) bool {
	_, err := os.Lstat(s.path(name))
	return err == nil
}

func (s *server) arm(t *testing.T, o Order) <-chan Point {
	t.Helper()
	hit, err := s.Arm(t.Context(), o)
	must(t, err)
	return hit
}

// lifeOfAFile makes each call once, some of them by a path in an open folder.
func (s *server) lifeOfAFile() error {
	root, err := os.OpenRoot(s.dir)
	if err != nil {
		return err
	}
	defer root.Close()
	if err := root.Mkdir("orders-7", 0o755); err != nil {
		return err
	}
	f, err := root.Create("orders-7/12.tmp")
	if err != nil {
		return err
	}
	defer f.Close()
	for _, step := range []func() error{
		func() error { _, err := f.WriteString("three"); return err },
		func() error { return f.Truncate(1) },
		f.Sync,
		func() error { return os.Rename(s.path("orders-7/12.tmp"), s.path("orders-7/12.log")) },
		func() error { return unix.Unlink(s.path("orders-7/12.log")) },
		func() error { return unix.Rmdir(s.path("orders-7")) },
	} {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

func TestEachCallCanFailByTheClassOfItsFile(t *testing.T) {
	const folder, temporary, log = "<topic>-<n>", "<topic>-<n>/<n>.tmp", "<topic>-<n>/<n>.log"
	classes := map[Call]string{Mkdir: folder, Create: temporary, Write: temporary, Truncate: temporary, Sync: temporary, Rename: log, Unlink: log, Rmdir: folder}
	for _, call := range Calls() {
		s := newServer(t)
		hit := s.arm(t, Order{ID: 1, Effect: Fail, Calls: []Call{call}, File: classes[call], Proceed: true})
		if err := <-s.begin(s.lifeOfAFile); !errors.Is(err, unix.EIO) {
			t.Fatalf("%s: %v, want EIO", call, err)
		}
		if p := <-hit; p.Call != call || classOf(p.File, nil) != classes[call] {
			t.Errorf("%s: hit %v", call, p)
		}
		for { // it is told by a goroutine of its own
			if _, told := s.seen.Load(Point{call, classes[call]}); told {
				break
			}
			time.Sleep(time.Millisecond)
		}
	}
}

func TestAHoldLeavesTheFilesAsTheyAreOnItsSideOfTheCall(t *testing.T) {
	for effect, renamed := range map[Effect]bool{HoldBefore: false, HoldAfter: true} {
		s := newServer(t)
		hit := s.arm(t, Order{ID: 1, Effect: effect, Calls: []Call{Rename}, File: "*.tmp"})
		done := s.begin(s.lifeOfAFile)
		<-hit
		for met := int64(0); renamed && met < 2; { // the unlink waits
			met, _ = s.Met(t.Context(), 1)
		}
		if s.has("orders-7/12.log") != renamed || s.has("orders-7/12.tmp") == renamed || len(done) > 0 {
			t.Errorf("%s: the server has not stopped there", effect)
		}
		s.Close() // as when Soak dies
		must(t, <-done)
	}
}

func TestOnlyTheNthCallOnTheNodesOwnFilesFails(t *testing.T) {
	s, elsewhere := newServer(t), t.TempDir()
	s.arm(t, Order{ID: 1, Effect: Fail, Calls: []Call{Write}, Nth: 2, Proceed: true})
	var failed []int
	for i, dir := range []string{elsewhere, s.dir, elsewhere, s.dir, s.dir} {
		if <-s.begin(func() error { return os.WriteFile(filepath.Join(dir, fmt.Sprint(i)), []byte("x"), 0o600) }) != nil {
			failed = append(failed, i)
		}
	}
	if met, err := s.End(t.Context(), 1); !slices.Equal(failed, []int{3}) || met != 1 || err != nil {
		t.Errorf("writes %v failed; %d were counted, %v", failed, met, err)
	}
}

func TestAFullDiskRefusesOnlyWhatNeedsSpace(t *testing.T) {
	s := newServer(t)
	write(t, s.dir, "log/a", 100)
	write(t, s.dir, "log/b", 100)
	f, err := os.OpenFile(s.path("log/a"), os.O_WRONLY, 0)
	must(t, err)
	defer f.Close()
	s.arm(t, Order{ID: 1, Effect: Fill, Proceed: true})
	writeAt := func(at int64) func() error {
		return func() error { _, err := f.WriteAt([]byte("x"), at); return err }
	}
	for name, c := range map[string]struct {
		do   func() error
		want error
	}{
		"append":       {writeAt(100), unix.ENOSPC},
		"create":       {func() error { return os.WriteFile(s.path("c"), nil, 0o600) }, unix.ENOSPC},
		"mkdir":        {func() error { return os.Mkdir(s.path("d"), 0o700) }, unix.ENOSPC},
		"mkdir, there": {func() error { return os.Mkdir(s.path("log"), 0o700) }, unix.EEXIST},
		"overwrite":    {writeAt(10), nil},
		"shrink":       {func() error { return f.Truncate(90) }, nil},
		"sync":         {f.Sync, nil},
		"delete":       {func() error { return os.Remove(s.path("log/b")) }, nil},
	} {
		if err := <-s.begin(c.do); !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", name, err, c.want)
		}
	}
}

func TestASlowCallGoesOnWhenItsOrderEnds(t *testing.T) {
	s := newServer(t)
	hit := s.arm(t, Order{ID: 1, Effect: Delay, Calls: []Call{Write}, By: time.Hour})
	done := s.begin(s.lifeOfAFile)
	<-hit
	if info, err := os.Stat(s.path("orders-7/12.tmp")); err != nil || info.Size() > 0 {
		t.Errorf("the write has not waited: %v", err)
	}
	_, err := s.End(t.Context(), 1)
	must(t, errors.Join(err, <-done))
}

func TestAPowerLossTakesFromEveryFileWhatNoGoodSyncCovered(t *testing.T) {
	s := newServer(t)
	s.arm(t, Order{ID: 1, Effect: Fail, Calls: []Call{Sync}, File: "refused*", Proceed: true})
	data, shapes := bytes.Repeat([]byte{1}, 1000), map[bool]int{}
	for i := range 12 {
		for _, name := range []string{"synced", "refused"} {
			<-s.begin(func() error {
				f, err := os.Create(s.path(fmt.Sprint(name, i)))
				must(t, err)
				_, err = f.Write(data)
				return errors.Join(err, f.Sync(), f.Close())
			})
		}
	}
	tails, err := CutAll(s.dir, []string{"refused0"}, 1)
	if err != nil || len(tails) != 11 {
		t.Fatalf("%+v, %v", tails, err)
	}
	for _, tail := range tails {
		left, err := os.ReadFile(s.path(tail.Log))
		if !Matches("refused*", tail.Log) || err != nil || int64(bytes.Count(left, []byte{1})) != 1000-tail.Taken {
			t.Errorf("%+v: %v", tail, err)
		}
		shapes[len(left) == 1000]++
	}
	if len(shapes) != 2 {
		t.Errorf("files by whether they kept their length: %v", shapes)
	}
}

func TestClassesOfFiles(t *testing.T) {
	for file, want := range map[string]string{
		"log/shop.orders-v1.2-11/00000000000000000042.log.deleted":         "log/<topic>-<n>/<n>.log.deleted",
		"log/meta-3-0.0f3a9c1be2d94c0f8a1b2c3d4e5f6a7b-delete/12.snapshot": "log/<topic>-<n>.<id>-delete/<n>.snapshot",
		"log/__cluster_metadata-0/00000000000000000123-0000000001.part":    "log/__cluster_metadata-0/<n>-<n>.part",
		"raft/raft-0000000000000001.wal":                                   "raft/raft-<n>.wal",
		"log/replication-offset-checkpoint.tmp":                            "log/replication-offset-checkpoint.tmp",
		"wal/123e4567-e89b-12d3-a456-426614174000.sst":                     "wal/<id>.sst",
	} {
		if got := classOf(file, []string{"log/__cluster_metadata-0"}); got != want {
			t.Errorf("%s is of the class %s, want %s", file, got, want)
		}
	}
}
