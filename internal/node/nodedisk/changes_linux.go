//go:build amd64 || arm64

package nodedisk

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// place is the number of an argument, from 1.
type place int

const none place = 0

// name is where a system call has a file: a descriptor, a path, or a path in a descriptor's folder.
type name struct{ descriptor, path place }

// change is a system call that changes a file.
type change struct {
	number        uint32
	call          Call
	file, from    name
	source        name // of a link
	flags, offset place
	count         place // of a write's bytes; none: it has a vector
	indirect      bool  // offset is the address of the number, or NULL
	impliedFlags  int   // of a call that opens a file, and takes none
}

// opens reports whether the call takes the flags of open(2), or implies them.
func (x change) opens() bool { return x.call == Create && (x.flags != none || x.impliedFlags != 0) }

func changes() []change {
	open, inFirst := name{descriptor: 1}, name{1, 2}
	all := []change{
		{number: unix.SYS_WRITE, call: Write, file: open, count: 3},
		{number: unix.SYS_WRITEV, call: Write, file: open},
		{number: unix.SYS_PWRITE64, call: Write, file: open, offset: 4, count: 3},
		{number: unix.SYS_PWRITEV, call: Write, file: open, offset: 4},
		{number: unix.SYS_PWRITEV2, call: Write, file: open, offset: 4},
		{number: unix.SYS_FALLOCATE, call: Write, file: open, offset: 3, count: 4},
		{number: unix.SYS_SENDFILE, call: Write, file: open, count: 4},
		{number: unix.SYS_SPLICE, call: Write, file: name{descriptor: 3}, offset: 4, indirect: true, count: 5},
		{number: unix.SYS_COPY_FILE_RANGE, call: Write, file: name{descriptor: 3}, offset: 4, indirect: true, count: 5},
		{number: unix.SYS_SYNCFS, call: Sync, file: open},
		{number: unix.SYS_FSYNC, call: Sync, file: open},
		{number: unix.SYS_FDATASYNC, call: Sync, file: open},
		{number: unix.SYS_FTRUNCATE, call: Truncate, file: open},
		{number: unix.SYS_TRUNCATE, call: Truncate, file: name{path: 1}},
		{number: unix.SYS_OPENAT, call: Create, file: inFirst, flags: 3},
		{number: unix.SYS_OPENAT2, call: Create, file: inFirst, flags: 3},
		{number: unix.SYS_LINKAT, call: Create, file: name{3, 4}, source: inFirst},
		{number: unix.SYS_SYMLINKAT, call: Create, file: name{2, 3}},
		{number: unix.SYS_MKDIRAT, call: Mkdir, file: inFirst},
		{number: unix.SYS_RENAMEAT, call: Rename, file: name{3, 4}, from: inFirst},
		{number: unix.SYS_RENAMEAT2, call: Rename, file: name{3, 4}, from: inFirst},
		{number: unix.SYS_UNLINKAT, call: Unlink, file: inFirst, flags: 3},
	}
	if runtime.GOARCH != "amd64" {
		return all
	}
	// arm64 lacks these, so package unix has no names for them there.
	const sysOpen, sysRename, sysMkdir, sysRmdir, sysCreat, sysLink, sysUnlink, sysSymlink = 2, 82, 83, 84, 85, 86, 87, 88
	first, second := name{path: 1}, name{path: 2}
	return append(all,
		change{number: sysOpen, call: Create, file: first, flags: 2},
		change{number: sysCreat, call: Create, file: first, impliedFlags: unix.O_CREAT | unix.O_TRUNC},
		change{number: sysLink, call: Create, file: second, source: first},
		change{number: sysSymlink, call: Create, file: second},
		change{number: sysMkdir, call: Mkdir, file: first},
		change{number: sysRename, call: Rename, file: second, from: first},
		change{number: sysUnlink, call: Unlink, file: first},
		change{number: sysRmdir, call: Rmdir, file: first},
	)
}

func (n *notification) argument(p place) uint64 { return n.arguments[p-1] }

// fileCall says what a call is about to do in the folder; false if it will change nothing there.
func (w *watcher) fileCall(n *notification) (c fileCall, changes bool) {
	if n.arch != ownArch() {
		return c, false
	}
	if n.number == unix.SYS_MSYNC {
		return w.mappingCall(n)
	}
	if n.number == unix.SYS_SYNC {
		return fileCall{Point: Point{Sync, "."}, thread: n.thread, grows: never, syncsAll: true}, true
	}
	if n.mapsForWriting() && w.inside(n.path(mappedFile)) {
		w.orders.noteMapped(w.relative(n.path(mappedFile)))
	}
	x, known := w.changeOf(n)
	if !known {
		return c, false
	}
	path := n.path(x.file)
	if path == "" {
		w.checkAccess(n)
	}
	c = fileCall{Point: Point{x.call, w.relative(path)}, thread: n.thread}
	if c.File == "" {
		return c, false
	}
	if x.from != (name{}) {
		c.from = w.relative(n.path(x.from))
	}
	if x.file.path != none {
		c.Call, changes = w.byName(n, x, c)
	}
	c.grows = func() bool { return c.Call == Create || c.Call == Mkdir || c.Call == Write && n.extends(x) }
	return c, changes || x.file.path == none
}

func (w *watcher) changeOf(n *notification) (x change, known bool) {
	i := slices.IndexFunc(w.changes, func(c change) bool { return c.number == n.number })
	if i < 0 {
		return x, false
	}
	return w.changes[i], true
}

// checkAccess breaks the watch if it cannot see where a call goes. A dying thread denies that too.
func (w *watcher) checkAccess(n *notification) {
	why := n.denied()
	if why == nil || !w.waits(n) {
		return
	}
	w.orders.breakDown(why)
	if w.recorder != nil {
		w.missed(why)
	}
}

// byName looks at what is there. A call that fails anyway, as a mkdir of a folder that exists, is
// no point, and must keep its own error.
func (w *watcher) byName(n *notification, x change, c fileCall) (call Call, changes bool) {
	info, err := os.Lstat(filepath.Join(w.dir, c.File))
	exists := err == nil
	switch {
	case x.opens() && exists:
		return Truncate, n.flags(x)&(unix.O_TRUNC|unix.O_EXCL) == unix.O_TRUNC && info.Size() > 0
	case x.opens():
		return Create, n.flags(x)&unix.O_CREAT != 0
	case x.call == Create || x.call == Mkdir:
		return x.call, !exists
	case x.call == Rename:
		_, err := os.Lstat(n.path(x.from))
		return Rename, err == nil
	case x.call == Rmdir || x.call == Unlink && x.flags != none && n.argument(x.flags)&unix.AT_REMOVEDIR != 0:
		return Rmdir, exists && info.IsDir() && isEmpty(filepath.Join(w.dir, c.File))
	}
	return x.call, exists && !info.IsDir()
}

func isEmpty(dir string) bool {
	entries, _ := os.ReadDir(dir)
	return len(entries) == 0
}

func (w *watcher) mappingCall(n *notification) (c fileCall, changes bool) {
	paths, _ := mappedAt(n.thread, n.arguments[0], n.arguments[1]) // a thread that is gone has none
	for _, path := range paths {
		if file := w.relative(path); file != "" {
			return fileCall{Point: Point{Sync, file}, thread: n.thread, grows: func() bool { return false }}, true
		}
	}
	return c, false
}

// relative is a path in the folder, "" for one elsewhere or of a deleted file.
func (w *watcher) relative(path string) string {
	if path == w.dir {
		return "."
	}
	if !w.inside(path) || strings.HasSuffix(path, " (deleted)") {
		return ""
	}
	return path[len(w.dir)+1:]
}

// path is the absolute path of a file, without links among its folders; "" if it cannot be told.
func (n *notification) path(of name) string {
	link := n.link(of)
	if of.path == none {
		path, _ := os.Readlink(link)
		return path
	}
	path := strings.TrimRight(n.text(n.argument(of.path)), "/")
	if path == "" {
		return ""
	}
	if !filepath.IsAbs(path) {
		path = link + "/" + path
	}
	if own, inProc := strings.CutPrefix(path, "/proc/self/"); inProc {
		path = fmt.Sprintf("/proc/%d/%s", n.thread, own)
	}
	dir, last := filepath.Split(path)
	dir, err := filepath.EvalSymlinks(dir)
	if err != nil {
		return ""
	}
	return filepath.Join(dir, last)
}

// resolved is where a path leads, "" if nowhere.
func resolved(path string) string {
	if strings.HasPrefix(path, "/proc/") { // the kernel has resolved it
		real, _ := os.Readlink(path)
		return real
	}
	real, _ := filepath.EvalSymlinks(path)
	return real
}
