package vfs

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// Sim is a file system in virtual time: the disk of one simulated node, from its first boot to its last.
//
// The simulator runs an operation of the disk executor at the operation's start, in one go, between Begin and End. Each
// call moves a cursor of virtual time forward by its latency and takes effect where the cursor then stands; End tells
// where that is for the last one: the time of the operation's completion. Several operations may overlap in virtual time
// (a node has two write queues and a pool of readers), as long as no two of them touch the same files in writing. A
// read sees what the calls before it in the simulator's order did, though they are stamped later: the executor does not ask
// for bytes whose writing has not completed.
//
// Crash and PowerLoss undo what was stamped later than their time, which is why a Sim keeps a journal of every file and
// directory. It holds what was not synced, and what was stamped behind the last Begin: crashes do not go back behind it.
//
// Times are nanoseconds on the simulator's clock. A Sim uses no clock, goroutine or randomness, and is for one
// goroutine at a time. Relative and absolute paths start at the same root.
type Sim struct {
	root    *simNode
	drive   Drive
	faults  []*Injected
	locks   map[string]uint32 // boot that took it
	now     int64             // the cursor
	settled int64             // no crash comes at an earlier time
	boot    uint32            // handles of an earlier one are dead
}

// Drive is asked before each call how many nanoseconds it takes, and with which error it fails, if
// it does. Then the call changes nothing. bytes is the length of a read or write, and what a sync
// has to write out; 0 for others.
type Drive func(op Op, path string, bytes int) (takes int64, err error)

// NewSim gives an empty file system at virtual time 0. With a nil drive calls take no time.
func NewSim(drive Drive) *Sim {
	return &Sim{root: newSimDir(), drive: drive, locks: map[string]uint32{}}
}

// Begin starts an operation at a virtual time, which is not earlier than that of any Begin, Crash or PowerLoss before it.
func (s *Sim) Begin(start int64) {
	if start < s.settled {
		panic(fmt.Sprintf("vfs: an operation begins at %d, but the file system is at %d", start, s.settled))
	}
	s.now, s.settled = start, start
}

// End tells the virtual time at which the operation's last call was done.
func (s *Sim) End() int64 { return s.now }

// SyncAll syncs files side by side, for the executor's group commit: each takes its own latency from the same start, and the
// last one ends it. All of them are tried; the error names those that failed.
func (s *Sim) SyncAll(files []File) error {
	start, end := s.now, s.now
	var errs []error
	for _, f := range files {
		s.now = start
		if err := f.Sync(); err != nil {
			errs = append(errs, fmt.Errorf("sync %s: %w", f.Name(), err))
		}
		end = max(end, s.now)
	}
	s.now = end
	return errors.Join(errs...)
}

// simNode is a file or a directory.
type simNode struct {
	last int64 // stamp of the last change: those of one node never go back

	data    []byte
	changes []simChange // of a file, since the last sync that is settled
	mergeAt int         // see settle
	// failedSync is the stamp+1 of a sync that failed and dropped pages: from there on no sync makes anything durable.
	failedSync int64

	dir   bool
	kids  map[string]*simNode
	names []simName // changes of a directory, since the last sync that is settled

	shim shimNode // of a Shim alone
}

type simKind uint8

const (
	simWrite simKind = iota
	simCut
	simSync
)

// simChange is a change of a file, as much of it as undoing takes.
type simChange struct {
	start, stamp int64
	kind         simKind
	off          int    // where a write began, or what a cut left
	n            int    // bytes written
	cut          []byte // what a cut took away
}

// simName is a change of one name in a directory, or (sync) the mark of a sync.
type simName struct {
	stamp         int64
	sync          bool
	name          string
	before, after *simNode // nil: no such name
	to            string   // the name that took over, where a rename within the directory removed this one
}

func newSimDir() *simNode { return &simNode{dir: true, kids: map[string]*simNode{}} }

// call lets the time of a call pass and asks whether it fails. It answers how many of a write's
// bytes are written, also of one that fails.
func (s *Sim) call(op Op, path string, bytes int) (fits int, err error) {
	if s.drive != nil {
		takes, err := s.drive(op, path, bytes)
		s.now += takes + s.delay(takes)
		if err != nil {
			return 0, pathError(op, path, err)
		}
	}
	if fits, err = s.refuse(op, bytes); err != nil {
		err = pathError(op, path, err)
	}
	return fits, err
}

// stamp answers the time at which a change of the nodes takes effect, and takes note of it.
func (s *Sim) stamp(nodes ...*simNode) int64 {
	at := s.now
	for _, n := range nodes {
		at = max(at, n.last)
	}
	for _, n := range nodes {
		n.last = at
	}
	return at
}

// set makes name stand for after (nil: nothing) in dir.
func (d *simNode) set(at int64, name string, after *simNode, to string) {
	d.names = append(d.names, simName{stamp: at, name: name, before: d.kids[name], after: after, to: to})
	d.put(name, after)
}

func (d *simNode) put(name string, n *simNode) {
	if n == nil {
		delete(d.kids, name)
	} else {
		d.kids[name] = n
	}
}

var (
	// ErrCrashed is what files answer that were opened before a crash.
	ErrCrashed = errors.New("the file system has crashed")

	errNotDir = errors.New("not a directory")
	errIsDir  = errors.New("is a directory")
)

// fromRoot is a path as names with slashes between them, "" for the root.
func fromRoot(path string) string {
	if p := strings.Trim(filepath.ToSlash(filepath.Clean(path)), "/"); p != "." {
		return p
	}
	return ""
}

// split takes a path apart.
func split(path string) []string {
	if p := fromRoot(path); p != "" {
		return strings.Split(p, "/")
	}
	return nil
}

func (s *Sim) find(path string) (*simNode, error) { return s.descend(fromRoot(path)) }

// descend follows what fromRoot returned.
func (s *Sim) descend(names string) (*simNode, error) {
	n := s.root
	for names != "" {
		var name string
		name, names, _ = strings.Cut(names, "/")
		if !n.dir {
			return nil, errNotDir
		}
		k, ok := n.kids[name]
		if !ok {
			return nil, fs.ErrNotExist
		}
		n = k
	}
	return n, nil
}

// parent finds the directory that holds (or would hold) the last element of path.
func (s *Sim) parent(path string) (dir *simNode, name string, err error) {
	names := fromRoot(path)
	if names == "" {
		return nil, "", fs.ErrInvalid
	}
	last := strings.LastIndexByte(names, '/') + 1
	dir, err = s.descend(names[:last])
	if err == nil && !dir.dir {
		err = errNotDir
	}
	return dir, names[last:], err
}

func (s *Sim) Create(path string) (File, error) {
	dir, name, err := s.parent(path)
	if err != nil {
		return nil, pathError(OpCreate, path, err)
	}
	if _, err := s.call(OpCreate, path, 0); err != nil {
		return nil, err
	}
	n, ok := dir.kids[name]
	switch {
	case !ok:
		n = &simNode{}
		dir.set(s.stamp(dir, n), name, n, "")
	case n.dir:
		return nil, pathError(OpCreate, path, errIsDir)
	default:
		s.cut(n, 0)
	}
	return &simFile{s: s, n: n, path: path, boot: s.boot, writable: true}, nil
}

func (s *Sim) open(path string, writable bool) (File, error) {
	n, err := s.find(path)
	if err == nil && n.dir {
		err = errIsDir
	}
	if err != nil {
		return nil, pathError(OpOpen, path, err)
	}
	if _, err := s.call(OpOpen, path, 0); err != nil {
		return nil, err
	}
	return &simFile{s: s, n: n, path: path, boot: s.boot, writable: writable}, nil
}

func (s *Sim) Open(path string) (File, error)       { return s.open(path, false) }
func (s *Sim) OpenAppend(path string) (File, error) { return s.open(path, true) }

func (s *Sim) Rename(from, to string) error {
	fdir, fname, err := s.parent(from)
	if err != nil {
		return pathError(OpRename, from, err)
	}
	n, ok := fdir.kids[fname]
	if !ok {
		return pathError(OpRename, from, fs.ErrNotExist)
	}
	tdir, tname, err := s.parent(to)
	if err != nil {
		return pathError(OpRename, to, err)
	}
	old, ok := tdir.kids[tname]
	if ok && (old.dir || n.dir) {
		return pathError(OpRename, to, fs.ErrExist)
	}
	if _, err := s.call(OpRename, to, 0); err != nil {
		return err
	}
	if old == n {
		return nil
	}
	at := s.stamp(fdir, tdir)
	tdir.set(at, tname, n, "")
	successor := ""
	if fdir == tdir {
		successor = tname
	}
	fdir.set(at, fname, nil, successor)
	return nil
}

func (s *Sim) Remove(path string) error {
	dir, name, err := s.parent(path)
	if err != nil {
		return pathError(OpRemove, path, err)
	}
	n, ok := dir.kids[name]
	if !ok {
		return pathError(OpRemove, path, fs.ErrNotExist)
	}
	if n.dir && len(n.kids) > 0 {
		return pathError(OpRemove, path, errors.New("directory not empty"))
	}
	if _, err := s.call(OpRemove, path, 0); err != nil {
		return err
	}
	dir.set(s.stamp(dir), name, nil, "")
	return nil
}

func (s *Sim) MkdirAll(dir string) error {
	n := s.root
	for _, name := range split(dir) {
		k, ok := n.kids[name]
		if !ok {
			if _, err := s.call(OpMkdir, dir, 0); err != nil {
				return err
			}
			k = newSimDir()
			n.set(s.stamp(n, k), name, k, "")
		}
		if !k.dir {
			return pathError(OpMkdir, dir, errNotDir)
		}
		n = k
	}
	return nil
}

// inDir does a call on a directory.
func (s *Sim) inDir(op Op, path string) (*simNode, error) {
	n, err := s.find(path)
	if err == nil && !n.dir {
		err = errNotDir
	}
	if err != nil {
		return nil, pathError(op, path, err)
	}
	_, err = s.call(op, path, 0)
	return n, err
}

func (s *Sim) List(dir string) ([]string, error) {
	n, err := s.inDir(OpList, dir)
	if err != nil {
		return nil, err
	}
	return slices.Sorted(maps.Keys(n.kids)), nil
}

func (s *Sim) Stat(path string) (Info, error) {
	n, err := s.find(path)
	if err != nil {
		return Info{}, pathError(OpStat, path, err)
	}
	return Info{Size: int64(len(n.data)), Dir: n.dir}, nil
}

// SyncDir makes the names in a directory durable. A sync fault fails it too; then its names stay as they were, not durable.
func (s *Sim) SyncDir(dir string) error {
	n, err := s.inDir(OpSyncDir, dir)
	if err != nil || len(n.names) == 0 {
		return err
	}
	n.settleNames(s.settled)
	n.names = append(n.names, simName{stamp: s.stamp(n), sync: true})
	return nil
}

func (s *Sim) Lock(path string) (io.Closer, error) {
	f, err := s.OpenAppend(path)
	if errors.Is(err, fs.ErrNotExist) {
		f, err = s.Create(path)
	}
	if err != nil {
		return nil, err
	}
	_ = f.Close()
	key := strings.Join(split(path), "/")
	if _, held := s.locks[key]; held {
		return nil, pathError(OpLock, path, ErrLocked)
	}
	s.locks[key] = s.boot
	return &simLock{s: s, key: key, boot: s.boot}, nil
}

type simLock struct {
	s    *Sim
	key  string
	boot uint32
	gone bool
}

func (l *simLock) Close() error {
	if !l.gone && l.boot == l.s.boot {
		delete(l.s.locks, l.key)
	}
	l.gone = true
	return nil
}

// settleNames drops what no crash from time t on can undo and no loss of power lose.
func (n *simNode) settleNames(t int64) {
	for i := len(n.names) - 1; i >= 0; i-- {
		if e := n.names[i]; e.sync && e.stamp <= t {
			n.names = slices.Delete(n.names, 0, i+1)
			return
		}
	}
}

// SimFileInfo is what Files tells of a file.
type SimFileInfo struct {
	Path string // with slashes, from the root
	Size int64
	// Synced is how many bytes from the start are at rest on the disk: nothing written or cut since touches them. Of a file whose
	// name is not durable that says little.
	Synced int64
}

// Files lists all files, sorted by path: what there is to flip bits in.
func (s *Sim) Files() []SimFileInfo {
	var all []SimFileInfo
	s.root.walk("", func(p string, n *simNode) {
		if n.dir {
			return
		}
		n.settle(s.settled)
		synced := len(n.data)
		for _, c := range n.changes {
			if c.kind != simSync {
				synced = min(synced, c.off)
			}
		}
		all = append(all, SimFileInfo{Path: p, Size: int64(len(n.data)), Synced: int64(synced)})
	})
	return all
}

// walk visits a node and those below it, in order.
func (n *simNode) walk(at string, visit func(string, *simNode)) {
	visit(at, n)
	for _, name := range slices.Sorted(maps.Keys(n.kids)) {
		n.kids[name].walk(path.Join(at, name), visit)
	}
}
