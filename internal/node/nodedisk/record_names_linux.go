//go:build amd64 || arm64

package nodedisk

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"

	"soak/internal/input/localfile"
	"soak/internal/node/vfs"
)

// recordName records a call that takes a path, and may change what stands there.
func (r *recorder) recordName(n *notification, x change) error {
	path := n.path(x.file)
	if x.call == Rename {
		return r.recordRename(n, n.path(x.from), path)
	}
	if x.opens() && n.flags(x)&(unix.O_TRUNC|unix.O_EXCL) == unix.O_TRUNC {
		if err := r.recordResize(path, 0); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	if !r.inside(path) {
		return nil
	}
	call, changes := r.byName(n, x, fileCall{Point: Point{File: r.relative(path)}})
	if !changes || call == Truncate {
		return nil
	}
	c := nameChange{Call: call}
	var err error
	switch {
	case call == Unlink || call == Rmdir:
		err = r.keepVictim(&c, path)
	case x.source != name{}:
		c.Target, err = r.adopt(n.path(x.source), n.followsSource())
	}
	if err != nil {
		return err
	}
	return r.addName(c, path, "")
}

func (r *recorder) recordRename(n *notification, from, to string) error {
	if !r.inside(to) && !r.inside(from) || to == "" {
		return nil
	}
	source, err := os.Lstat(from)
	if err != nil {
		return err
	}
	victim, absent := os.Lstat(to)
	if absent == nil && os.SameFile(source, victim) { // the call does nothing
		return nil
	}
	if !r.inside(to) { // nothing outside the data folder is changed, so it stays there
		return r.addName(nameChange{Call: Unlink, Durable: true}, from, "")
	}
	c := nameChange{Call: Rename}
	c.Exchange = n.number == unix.SYS_RENAMEAT2 && n.arguments[4]&unix.RENAME_EXCHANGE != 0
	c.Target, err = r.adopt(from, false)
	if err != nil {
		return err
	}
	c.Durable = c.Target == "" || c.Exchange && !r.inside(from)
	if !r.inside(from) && !c.Durable {
		if err := r.noteSource(&c, filepath.Dir(from)); err != nil {
			return err
		}
	}
	if absent == nil && !c.Exchange {
		if err := r.keepVictim(&c, to); err != nil {
			return err
		}
	}
	return r.addName(c, to, from)
}

// outsideID names a folder outside the data folder, which gets no mark.
func outsideID(inode uint64) fileID { return fileID(fmt.Sprint("outside ", inode)) }

// noteSource notes the folder outside that a file moves in from. Undoing that deletes the file, so
// the rename stays if the server may rely on the old name.
func (r *recorder) noteSource(c *nameChange, folder string) error {
	var stat unix.Stat_t
	if err := unix.Stat(folder, &stat); err != nil {
		return err
	}
	c.Left = outsideID(stat.Ino)
	if !r.syncedOutside[c.Left] {
		return nil
	}
	c.Durable = true
	return r.journal.add(journalEntry{Untested: "renames from a synced folder outside the data folder"})
}

// syncOutside notes a sync if it is of a folder from which files can move in.
func (r *recorder) syncOutside(path string, stat *unix.Stat_t) error {
	isFolder := stat.Mode&unix.S_IFMT == unix.S_IFDIR
	if !isFolder || stat.Dev != r.device || r.inside(resolved(path)+"/") {
		return nil
	}
	if len(r.syncedOutside) == maxStaged {
		clear(r.syncedOutside)
	}
	r.syncedOutside[outsideID(stat.Ino)] = true
	return r.journal.add(journalEntry{Synced: outsideID(stat.Ino)})
}

func (r *recorder) addName(c nameChange, at, from string) (err error) {
	c.At, err = r.nameOf(at)
	if err == nil && r.inside(from) {
		c.From, err = r.nameOf(from)
	}
	if err != nil {
		return err
	}
	return r.journal.add(journalEntry{Name: &c})
}

func (r *recorder) nameOf(path string) (fileName, error) {
	folder, err := r.adopt(filepath.Dir(path), false)
	return fileName{Folder: folder, Path: r.relative(path)}, err
}

// adopt identifies what stands at a path; "" for a socket, a device, or a file of another file
// system. What was written to it outside the data folder, and never synced, is recorded now.
func (r *recorder) adopt(path string, follow bool) (fileID, error) {
	var stat unix.Stat_t
	look := unix.Lstat
	if follow {
		look = unix.Stat
	}
	if err := look(path, &stat); err != nil || stat.Dev != r.device && !r.inside(path+"/") {
		return "", err
	}
	switch stat.Mode & unix.S_IFMT {
	case unix.S_IFLNK:
		return idAt(path), nil
	case unix.S_IFDIR:
		return identify(path, stat.Ino)
	case unix.S_IFREG:
	default:
		return "", nil
	}
	id, err := identify(path, stat.Ino)
	synced, staged := r.staged[stat.Ino]
	delete(r.staged, stat.Ino)
	if err != nil || !staged || synced >= stat.Size {
		return id, err
	}
	if r.inside(path) { // it has only got the inode of a staged file
		return id, nil
	}
	return id, r.addChange(openFile{id: id}, vfs.FileChange{Off: synced, End: stat.Size, Size: synced})
}

// keepVictim saves what is about to lose its name. If it cannot, the change counts as durable.
func (r *recorder) keepVictim(c *nameChange, path string) error {
	id, err := r.adopt(path, false)
	if err != nil {
		return err
	}
	info, err := os.Lstat(path)
	if err != nil {
		return err
	}
	stat, _ := info.Sys().(*syscall.Stat_t) // always, on Linux
	c.Durable = c.Durable || id == ""
	c.Victim = &lostName{
		ID:   id,
		Mode: info.Mode(),
		UID:  int(stat.Uid),
		GID:  int(stat.Gid),
		Last: stat.Nlink == 1,
	}
	if !info.Mode().IsRegular() {
		return nil
	}
	if info.Size() > maxUndoBytes/2 {
		c.Durable = true
		return r.journal.add(journalEntry{Untested: pastBound})
	}
	c.Victim.Kept, c.Victim.Bytes = rand.Text(), info.Size()
	return localfile.LinkOrCopy(path, r.journal.keptPath(c.Victim), 0o600)
}
