//go:build amd64 || arm64

package nodedisk

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sys/unix"
)

// Watch notes what is synced in a folder by the calling thread, and by all processes that it
// starts from now on. What the folder holds already counts as synced. The caller must have locked
// its thread and never unlock it. The watch ends when that thread and those processes have ended.
func Watch(dir string) error { return (&watcher{}).start(dir) }

// WatchCalls is Watch for all calls that change the folder, and takes orders for them. Each write
// of the server then takes some 35 µs longer, also one to a socket. After an error, the Orders
// answer with that.
func WatchCalls(dir string) (*Orders, error) { return (&watcher{}).startForOrders(dir) }

// WatchWithUndo is WatchCalls, and records in the folder undo what it takes to undo each unsynced
// change. It marks no lengths, so only a Job with an Outcome can take the power.
func WatchWithUndo(dir, undo string) (*Orders, error) {
	return (&watcher{undo: undo}).startForOrders(dir)
}

// watchContainer is one of these for a container's first process. A kill ends that before the
// server. So the server inherits the listener, or its last calls would fail with ENOSYS.
func watchContainer(dir string, allCalls bool, undo string) (*Orders, error) {
	w := &watcher{inherited: true, undo: undo}
	if allCalls {
		return w.startForOrders(dir)
	}
	return nil, w.start(dir)
}

func (w *watcher) startForOrders(dir string) (*Orders, error) {
	w.changes, w.orders = changes(), newOrders()
	if w.undo != "" {
		w.recorder = &recorder{watcher: w, syncedOutside: map[fileID]bool{}}
		w.orders.boot = w.recorder.boot
	}
	err := w.start(dir)
	if err != nil {
		w.orders.breakDown(err)
	}
	return w.orders, err
}

func onMainThread() bool { return unix.Gettid() == os.Getpid() }

type watcher struct {
	dir       string
	device    uint64 // of its file system
	calls     []call
	listener  int
	inherited bool // the listener, by the processes that are started

	changes []change // nil: only syncs are watched
	orders  *Orders  // the same

	undo     string    // the folder of the journal
	recorder *recorder // nil without that: then files are marked with their synced lengths
}

func (w *watcher) start(dir string) (err error) {
	if w.dir, err = filepath.EvalSymlinks(dir); err != nil { // as /proc names it
		return err
	}
	defer func() {
		if err != nil {
			w.missed(err)
		}
	}()
	if err := w.begin(); err != nil {
		return err
	}
	w.calls = calls()
	if w.listener, err = install(w.changes, w.recorder != nil); err != nil {
		return err
	}
	go w.serve()
	if w.inherited {
		if _, err := unix.FcntlInt(uintptr(w.listener), unix.F_SETFD, 0); err != nil {
			return fmt.Errorf("fcntl: %w", err)
		}
	}
	return w.try()
}

// begin decides what counts as synced of all that the folder holds.
func (w *watcher) begin() error {
	var stat unix.Stat_t
	if err := unix.Stat(w.dir, &stat); err != nil {
		return err
	}
	w.device = stat.Dev
	if w.recorder == nil {
		return errors.Join(markWatched(w.dir, allSeen), MarkAllSynced(w.dir))
	}
	if watched(w.dir) != nil { // an earlier watch has missed calls, so its journal is wrong
		if err := clearJournal(w.undo); err != nil {
			return err
		}
	}
	return errors.Join(markWatched(w.dir, allSeen), w.recorder.boot())
}

// try syncs a file, which the watch must see. Without a fitting /proc it would see nothing, and
// every byte would count as unsynced.
func (w *watcher) try() error {
	if w.recorder != nil { // a trial in the data folder would count as the server's change
		return w.tryUndo()
	}
	f, err := os.CreateTemp(w.dir, ".soak-sync-")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	defer f.Close()
	if _, err := f.WriteString("x"); err != nil {
		return err
	}
	if err := f.Sync(); err != nil {
		return fmt.Errorf("trying the watch, which needs Linux 5.8: %w", err)
	}
	if length, err := syncedLength(f); err != nil || length != 1 {
		return errors.Join(errors.New("the watch did not see a test file's sync"), err)
	}
	return nil
}

// tryUndo syncs the journal's folder, which fails if the kernel cannot let a call go on.
func (w *watcher) tryUndo() error {
	f, err := os.Open(w.undo)
	if err != nil {
		return err
	}
	defer f.Close()
	if err := f.Sync(); err != nil {
		return fmt.Errorf("trying the watch, which needs Linux 5.8: %w", err)
	}
	if resolved(fmt.Sprintf("/proc/%d/fd/%d", unix.Gettid(), f.Fd())) != resolved(w.undo) {
		return errors.New("/proc does not show this process")
	}
	return nil
}

// missed notes that a sync may have gone unseen. Then nothing is taken from the folder.
func (w *watcher) missed(why error) {
	_ = markWatched(w.dir, why.Error()) // a folder without the mark is refused as well
}

// serve notes each call before it lets it go on. So a sync counts from its beginning, even if the
// server is killed during it.
func (w *watcher) serve() {
	_ = unix.SetNonblock(w.listener, true) // else the wait takes a thread
	listener := os.NewFile(uintptr(w.listener), "seccomp listener")
	defer w.recorder.close()
	defer listener.Close() // from then on the calls fail, and none waits for ever
	var held sync.WaitGroup
	defer held.Wait()
	for w.awaitCall(listener) {
		var n notification
		err := ioctl(w.listener, unix.SECCOMP_IOCTL_NOTIF_RECV, &n)
		if err == nil {
			if later := w.obey(&n); later != nil {
				held.Go(later)
			} else {
				err = w.pass(&n)
			}
		}
		if err != nil && !errors.Is(err, unix.ENOENT) { // ENOENT: a signal has ended the call
			w.missed(fmt.Errorf("the watch of syncs has ended: %w", err))
			return
		}
	}
}

// awaitCall reports false once nobody has the filter. It waits in Go's poller, as a thread that
// blocks thousands of times a second keeps the runtime's monitor busy.
func (w *watcher) awaitCall(listener *os.File) bool {
	ready := []unix.PollFd{{Fd: int32(w.listener), Events: unix.POLLIN}}
	poll := func(milliseconds int) (known bool) {
		for { // a signal gives EINTR, or POLLERR while the kernel waits for the filter's lock
			ready[0].Revents = 0
			if _, err := unix.Poll(ready, milliseconds); !errors.Is(err, unix.EINTR) && ready[0].Revents != unix.POLLERR {
				return ready[0].Revents != 0
			}
		}
	}
	raw, err := listener.SyscallConn()
	if err != nil || raw.Read(func(uintptr) bool { return poll(0) }) != nil {
		poll(-1)
	}
	return ready[0].Revents&unix.POLLIN != 0
}

// pass notes a call, and lets it go on. A caller that was killed meanwhile has synced nothing.
func (w *watcher) pass(n *notification) error {
	if n.arch == ownArch() && n.number == unix.SYS_IO_URING_SETUP && isNodeJS(n.thread) {
		return ioctl(w.listener, unix.SECCOMP_IOCTL_NOTIF_SEND, &response{id: n.id, errno: -int32(unix.ENOSYS)})
	}
	if why := w.note(n); why != nil && w.waits(n) {
		w.missed(why)
	}
	return ioctl(w.listener, unix.SECCOMP_IOCTL_NOTIF_SEND, &response{id: n.id, flags: unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE})
}

// isNodeJS reports whether a thread runs Node.js. Its libuv sets up an io_uring even if it only
// waits for sockets. Without one, it makes plain calls, which the watch sees.
func isNodeJS(thread uint32) bool {
	program := filepath.Base(resolved(fmt.Sprintf("/proc/%d/exe", thread)))
	return program == "node" || program == "nodejs"
}

// CanListen says why the kernel refuses a watch, nil if it does not. It needs no folder. A thread
// can have only one seccomp listener, and WSL2 with mirrored networking has taken that.
func CanListen() error {
	return onOwnThread(func() error {
		listener, err := install(nil, false)
		if err != nil {
			return err
		}
		return unix.Close(listener)
	})
}

// waits reports whether a call still waits for its answer.
func (w *watcher) waits(n *notification) bool {
	return !errors.Is(ioctl(w.listener, unix.SECCOMP_IOCTL_NOTIF_ID_VALID, &n.id), unix.ENOENT)
}

func (w *watcher) note(n *notification) error {
	i := slices.IndexFunc(w.calls, func(c call) bool { return c.number == n.number })
	if n.arch != ownArch() {
		return errors.New("the server is a program of another architecture")
	}
	if i >= 0 && w.calls[i].effect == unseenWrites {
		if w.orders != nil {
			w.orders.noteUnseen(w.calls[i].name)
		}
	} else if w.recorder != nil {
		return w.recorder.record(n)
	}
	if i < 0 || w.calls[i].flags != 0 && uint32(n.arguments[w.calls[i].argument])&w.calls[i].flags == 0 {
		return nil // it is reported as a change
	}
	switch c := w.calls[i]; c.effect {
	case ofDescriptor:
		return w.markFile(n.link(name{descriptor: 1}))
	case ofMapping:
		return eachMapped(n.thread, n.arguments[0], n.arguments[1], w.markPath)
	default:
		return fmt.Errorf("the server uses %s, and Soak cannot tell which bytes that syncs", c.name)
	}
}

func (w *watcher) inside(path string) bool { return strings.HasPrefix(path, w.dir+"/") }

// markFile marks the file of a descriptor that is synced.
func (w *watcher) markFile(link string) error {
	err := w.markPath(link)
	if errors.Is(err, fs.ErrNotExist) { // it is closed, so the call fails
		return nil
	}
	return err
}

// markPath marks any file of the data folder's file system, as the server may still move it in.
func (w *watcher) markPath(path string) error {
	var stat unix.Stat_t
	if err := unix.Stat(path, &stat); err != nil {
		return err
	}
	if w.inside(resolved(path)) {
		return markSynced(path)
	}
	if stat.Dev == w.device {
		_ = markSynced(path) // it may be another user's
	}
	return nil
}

// mappedAt are the named files in a range of a thread's memory. Mostly that is one whole mapping,
// which has a link. Listing all mappings of a JVM takes milliseconds.
func mappedAt(thread uint32, address, length uint64) ([]string, error) {
	page := uint64(os.Getpagesize())
	end := (address + length + page - 1) / page * page
	path, err := os.Readlink(fmt.Sprintf("/proc/%d/map_files/%x-%x", thread, address, end))
	if err == nil && !strings.HasSuffix(path, " (deleted)") {
		return []string{path}, nil
	}
	maps, err := os.ReadFile(fmt.Sprintf("/proc/%d/maps", thread))
	return mappedFiles(string(maps), address, address+length), err
}

// eachMapped visits the files of an msync, which count as synced in whole. It finds them by name,
// so it looks again if one has just been renamed.
func eachMapped(thread uint32, address, length uint64, visit func(path string) error) (err error) {
	for range 3 {
		var paths []string
		if paths, err = mappedAt(thread, address, length); err != nil {
			return err
		}
		for _, path := range paths {
			err = errors.Join(err, visit(path))
		}
		if !errors.Is(err, fs.ErrNotExist) {
			break
		}
	}
	return err
}
