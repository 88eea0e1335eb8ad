// Package leak is laid over the broker by e2e/stalls. SOAK_LEAK names the defects that are on.
package leak

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"os"
	"runtime"
	"strings"
	"sync"
	"time"
)

var (
	defects = os.Getenv("SOAK_LEAK")

	mu   sync.Mutex
	kept []any // so that no finalizer closes anything
)

func keep(x any) {
	mu.Lock()
	defer mu.Unlock()
	kept = append(kept, x)
}

// Accepted keeps 512 KiB for a connection, or leaves its socket open once the client has closed it.
func Accepted(c net.Conn) net.Conn {
	if strings.Contains(defects, "memory") {
		keep(bytes.Repeat([]byte{1}, 512<<10))
	}
	if strings.Contains(defects, "fatal") {
		exhausting.Do(func() { go exhaust() })
	}
	if strings.Contains(defects, "socket") {
		return &socket{Conn: c}
	}
	return c
}

var exhausting sync.Once

// exhaust keeps 50 files a second, and ends the process when it can open no more.
func exhaust() {
	for range 10_000 {
		time.Sleep(20 * time.Millisecond)
		f, err := os.Open(os.DevNull)
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		keep(f)
	}
}

type socket struct {
	net.Conn
	once sync.Once // is spent by a close, or by the client's
}

func (s *socket) Read(p []byte) (int, error) {
	n, err := s.Conn.Read(p)
	if err == io.EOF {
		s.once.Do(func() { keep(s.Conn) })
	}
	return n, err
}

func (s *socket) Close() (err error) {
	s.once.Do(func() { err = s.Conn.Close() })
	return err
}

// Removing keeps a file of a log that is about to be deleted.
func Removing(dir string) {
	if strings.Contains(defects, "file") {
		if f, err := os.CreateTemp(dir, "kept"); err == nil {
			keep(f)
		}
	}
}

// Abandoned keeps a thread, with 64 KiB, for a waiting fetch whose client has left.
func Abandoned() {
	if strings.Contains(defects, "thread") {
		keep(bytes.Repeat([]byte{1}, 64<<10))
		go func() {
			runtime.LockOSThread()
			select {}
		}()
	}
}

// mark is where a log ended at some time.
type mark struct {
	at  time.Time
	end int64
}

var (
	oldAfter, _ = time.ParseDuration(os.Getenv("SOAK_OLD_AFTER"))
	marks       = map[any][]mark{}
)

// Aged is the offset below which a log's records are older than SOAK_OLD_AFTER, as far as this
// process has seen them. It is 0 without that variable.
func Aged(log any, end int64) (below int64) {
	if oldAfter == 0 {
		return 0
	}
	mu.Lock()
	defer mu.Unlock()
	all := marks[log]
	if len(all) == 0 || all[len(all)-1].end != end {
		all = append(all, mark{time.Now(), end})
	}
	for ; len(all) > 0 && time.Since(all[0].at) > oldAfter; all = all[1:] {
		below = min(all[0].end, end)
	}
	marks[log] = all
	return below
}
