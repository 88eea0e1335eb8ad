package nodedisk

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"soak/internal/node/vfs"
)

// fileID names a file or folder, whatever its path. An inode's number would not do: a new file may
// get that of a removed one, whose removal can still be undone.
type fileID string

// unsynced is all that a power loss may undo in a data folder.
type unsynced struct {
	Files    map[fileID]*unsyncedFile `json:"files"`
	Names    []nameChange             `json:"names,omitempty"`
	Waiting  []fileID                 `json:"waiting,omitempty"` // their syncs are held
	Untested []string                 `json:"untested,omitempty"`
	Bytes    int64                    `json:"bytes"` // that all this takes

	folder string // has the kept files
}

type unsyncedFile struct {
	Changes []dataChange `json:"changes"`
	Bytes   int64        `json:"bytes"`
}

// dataChange is a change of a file's content.
type dataChange struct {
	vfs.FileChange
	// Mapped: it stands for writes through mmap to the zeros at the file's end.
	Mapped bool `json:"mapped,omitempty"`
	// Dropped: a sync has failed since. Linux then marks the pages clean, so no later sync writes
	// them. Ignored: the server went on, and synced newer writes.
	Dropped bool `json:"dropped,omitempty"`
	Ignored bool `json:"ignored,omitempty"`
}

// nameChange is a call that changes what stands at a name.
type nameChange struct {
	Call     Call      `json:"call"`
	At       fileName  `json:"at"`
	From     fileName  `json:"from,omitzero"`      // of a rename inside the data folder
	Left     fileID    `json:"left,omitempty"`     // the folder outside that a rename comes from
	Target   fileID    `json:"target,omitempty"`   // gets the name, by a rename or a link
	Victim   *lostName `json:"victim,omitempty"`   // loses it
	Exchange bool      `json:"exchange,omitempty"` // the two names swap their files
	Durable  bool      `json:"durable,omitempty"`  // Soak cannot undo it
	// OfSynced: the name leads to a file that was synced since. fsync(2) does not promise to keep the
	// name then, but ext4 and btrfs do.
	OfSynced bool `json:"of_synced,omitempty"`
}

type fileName struct {
	Folder fileID `json:"folder"`
	Path   string `json:"path"` // in the data folder, at the time of the call
}

func (n fileName) key() string { return string(n.Folder) + "/" + path.Base(n.Path) }

// lostName is what it takes to put a file, folder or symbolic link back.
type lostName struct {
	ID    fileID      `json:"id"`
	Mode  fs.FileMode `json:"mode"`
	UID   int         `json:"uid"`
	GID   int         `json:"gid"`
	Last  bool        `json:"last,omitempty"` // it has no other name
	Kept  string      `json:"kept,omitempty"` // a file beside the journal
	Bytes int64       `json:"bytes,omitempty"`
}

// journalEntry has one of its fields, or File and Data.
type journalEntry struct {
	File     fileID      `json:"file,omitempty"`
	Data     *dataChange `json:"data,omitempty"`
	Name     *nameChange `json:"name,omitempty"`
	Waits    fileID      `json:"waits,omitempty"`
	Failed   fileID      `json:"failed,omitempty"`
	Synced   fileID      `json:"synced,omitempty"`
	Path     string      `json:"path,omitempty"` // of Synced in the data folder, if it is a regular file
	AllSync  bool        `json:"all_sync,omitempty"`
	Booted   bool        `json:"booted,omitempty"`
	Untested string      `json:"untested,omitempty"`
}

const (
	// maxUndoBytes bounds what is kept of one node, in memory and in kept files together.
	maxUndoBytes = 128 << 20
	// changeBytes is about what a change takes without its old data.
	changeBytes = 256
)

var pastBound = fmt.Sprintf("some unsynced changes, as Soak keeps only %d MiB to undo them", maxUndoBytes>>20)

func (c dataChange) bytes() int64 { return changeBytes + int64(len(c.Old)) }

func (c nameChange) bytes() int64 {
	if c.Victim == nil {
		return changeBytes
	}
	return changeBytes + c.Victim.Bytes
}

func (u *unsynced) apply(e journalEntry) {
	switch {
	case e.Data != nil:
		u.addData(e.File, *e.Data)
	case e.Name != nil:
		u.Names = append(u.Names, *e.Name)
		u.Bytes += e.Name.bytes()
	case e.Waits != "":
		u.Waiting = append(u.Waiting, e.Waits)
	case e.Failed != "":
		u.fail(e.Failed)
	case e.Synced != "":
		u.syncData(e.Synced)
		u.markLeadingTo(e.Path)
		u.syncNames(func(c nameChange) bool {
			return c.At.Folder == e.Synced || c.From.Folder == e.Synced || c.Left == e.Synced
		})
	case e.AllSync:
		for id := range u.Files {
			u.syncData(id)
		}
		u.syncNames(func(nameChange) bool { return true })
	case e.Booted:
		u.boot()
	case e.Untested != "":
		u.Untested = withText(u.Untested, e.Untested)
	}
	for u.Bytes > maxUndoBytes {
		u.Untested = withText(u.Untested, pastBound)
		u.forgetLargest()
	}
}

// markLeadingTo marks the creations of a synced file and of its folders, and renames to its name.
func (u *unsynced) markLeadingTo(file string) {
	for i := range u.Names {
		c := &u.Names[i]
		leads := file == c.At.Path || strings.HasPrefix(file, c.At.Path+"/")
		c.OfSynced = c.OfSynced || leads && c.Victim == nil && c.Call != Unlink && c.Call != Rmdir
	}
}

func withText(texts []string, text string) []string {
	if slices.Contains(texts, text) {
		return texts
	}
	return append(texts, text)
}

func (u *unsynced) changesOf(id fileID) []dataChange {
	if f := u.Files[id]; f != nil {
		return f.Changes
	}
	return nil
}

func (u *unsynced) addData(id fileID, c dataChange) {
	if u.Files[id] == nil {
		u.Files[id] = &unsyncedFile{}
	}
	f := u.Files[id]
	f.Changes = append(f.Changes, c)
	f.Bytes += c.bytes()
	u.Bytes += c.bytes()
}

func (u *unsynced) forget(id fileID) {
	if f := u.Files[id]; f != nil {
		u.Bytes -= f.Bytes
		delete(u.Files, id)
	}
}

// forgetLargest counts the names as synced, or the file that takes more. The kernel may write
// either back at any time, so that loses nothing which a disk would keep.
func (u *unsynced) forgetLargest() {
	var largest fileID
	var most int64
	ofNames := u.Bytes
	for id, f := range u.Files {
		ofNames -= f.Bytes
		if f.Bytes > most {
			largest, most = id, f.Bytes
		}
	}
	if most > ofNames {
		u.forget(largest)
		return
	}
	u.syncNames(func(nameChange) bool { return true })
}

func (u *unsynced) endWait(id fileID) {
	u.Waiting = slices.DeleteFunc(u.Waiting, func(waits fileID) bool { return waits == id })
}

func (u *unsynced) fail(id fileID) {
	u.endWait(id)
	changes := u.changesOf(id)
	for i := range changes {
		changes[i].Dropped = !changes[i].Durable && !changes[i].Mapped
	}
}

// boot lets a new process sync what a failed sync has dropped, unless the old one ignored the
// failure. To stop is the right answer to it, and the simulator asks no more either.
func (u *unsynced) boot() {
	u.Waiting = nil
	for _, f := range u.Files {
		for i := range f.Changes {
			f.Changes[i].Dropped = f.Changes[i].Ignored
		}
	}
}

// syncData keeps only the dropped changes of a file, and the synced ones that share their sectors.
func (u *unsynced) syncData(id fileID) {
	u.endWait(id)
	changes := u.changesOf(id)
	u.forget(id)
	wentOn := slices.ContainsFunc(changes, func(c dataChange) bool { return !c.Dropped && !c.Durable && !c.Mapped })
	var dropped []dataChange
	for _, c := range changes {
		switch {
		case c.Dropped:
			c.Ignored = c.Ignored || wentOn
			dropped = append(dropped, c)
			u.addData(id, c)
		case slices.ContainsFunc(dropped, c.sharesSector):
			c.Durable, c.Old = true, nil
			u.addData(id, c)
		}
	}
}

func (c dataChange) sharesSector(other dataChange) bool {
	firstSector := max(c.Off, other.Off) / vfs.SectorBytes * vfs.SectorBytes
	return c.Off < c.End && firstSector < min(c.End, other.End)
}

// syncNames drops the changes that are synced, and those that a disk cannot have them without.
func (u *unsynced) syncNames(synced func(nameChange) bool) {
	if !slices.ContainsFunc(u.Names, synced) {
		return
	}
	found := u.foundNames(nil, func(i int) bool { return synced(u.Names[i]) })
	var left []nameChange
	for i, c := range u.Names {
		if !found[i] {
			left = append(left, c)
			continue
		}
		u.Bytes -= c.bytes()
		if c.Victim != nil && c.Victim.Last {
			u.forget(c.Victim.ID)
		}
		if c.Victim != nil && c.Victim.Kept != "" {
			_ = os.Remove(u.keptPath(c.Victim)) // in a replay it is gone already
		}
	}
	u.Names = left
}

func (u *unsynced) keptPath(v *lostName) string {
	return filepath.Join(u.folder, filepath.Base(v.Kept))
}

// foundNames asks the model which changes of names survive.
func (u *unsynced) foundNames(choose vfs.Choose, durable func(i int) bool) []bool {
	changes := make([]vfs.NameChange, len(u.Names))
	for i, c := range u.Names {
		changes[i] = vfs.NameChange{Names: []string{c.At.key()}, Durable: c.Durable || durable(i)}
		if c.From.Folder != "" {
			changes[i].Names = append(changes[i].Names, c.From.key())
		}
		if c.Victim != nil || c.From.Folder != "" {
			changes[i].Needs = func(earlier int) bool { return c.needs(u.Names[earlier]) }
		}
	}
	return choose.FoundNames(changes)
}

// needs reports whether a file would lose all its names if this change survived, and an earlier one
// did not. No file system lets a synced file vanish because it was moved.
func (c nameChange) needs(earlier nameChange) bool {
	changesFolder := c.From.Folder != "" && c.From.Folder != c.At.Folder
	if changesFolder && strings.HasPrefix(c.At.Path, earlier.At.Path+"/") {
		return true // that made the folder which it moves into
	}
	if c.Victim == nil {
		return false
	}
	gone := c.Victim.ID
	return earlier.Target == gone || earlier.At.Folder == gone || earlier.From.Folder == gone
}
