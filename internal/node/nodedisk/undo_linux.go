//go:build amd64 || arm64

package nodedisk

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"soak/internal/input/localfile"
	"soak/internal/node/vfs"
)

// powerLoss undoes unsynced changes in the folder of a server that is down.
type powerLoss struct {
	Job
	*journal
	random *rand.Rand

	paths   map[fileID]string   // in the data folder, as the server left it
	folders map[fileID]*os.File // open, so that they can be renamed meanwhile
	stake   atStake
	loss    Loss
	undone  []undoneChange
}

// undo carries out a Job that has an Outcome.
func (j Job) undo() (Loss, error) {
	if err := watched(j.Dir); err != nil {
		return Loss{}, fmt.Errorf("it is not known what the server has synced: %w", err)
	}
	p, err := j.newPowerLoss()
	if err != nil {
		return Loss{}, err
	}
	defer p.close()
	found := p.foundNames(j.Outcome.ofNames(p.random), func(i int) bool {
		return j.Outcome.keepsName(i, len(p.Names)) || j.sparesName(p.Names[i]) || j.KeepSynced && p.Names[i].OfSynced
	})
	err = p.loseData(func(span sectorSpan) vfs.Choose { return j.Outcome.ofData(span, p.random) })
	if err == nil {
		err = p.loseNames(found)
	}
	p.loss.Undone, p.loss.Untested, p.loss.Others = undoneWords(p.undone), p.Untested, p.stake.others()
	return p.loss, errors.Join(err, p.renewJournal())
}

// renewJournal forgets all changes but the names that KeepSynced has spared.
func (p *powerLoss) renewJournal() error {
	file := filepath.Join(p.Undo, journalFile)
	var old unix.Stat_t
	_ = unix.Stat(file, &old) // without a journal, no name is spared
	next := &journal{unsynced: unsynced{Files: map[fileID]*unsyncedFile{}, folder: p.Undo}}
	for _, c := range p.Names {
		if p.KeepSynced && c.OfSynced && !c.Durable {
			next.apply(journalEntry{Name: &c})
		}
	}
	if err := clearJournal(p.Undo); err != nil || len(next.Names) == 0 {
		return err
	}
	defer next.close()
	err := next.rewrite()
	_ = os.Lchown(file, int(old.Uid), int(old.Gid)) // without that right, it is the same user
	return err
}

func (j Job) newPowerLoss() (*powerLoss, error) {
	recorded, err := readJournal(j.Undo)
	if err != nil {
		return nil, err
	}
	p := &powerLoss{
		Job:     j,
		journal: recorded,
		random:  rand.New(rand.NewPCG(j.Seed, 0)),
		paths:   map[fileID]string{},
		folders: map[fileID]*os.File{},
	}
	return p, fs.WalkDir(os.DirFS(j.Dir), ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && (d.IsDir() || d.Type().IsRegular()) {
			p.paths[idAt(filepath.Join(j.Dir, name))] = name
		}
		return err
	})
}

func (p *powerLoss) close() {
	for _, f := range p.folders {
		f.Close()
	}
}

func (j Job) sparesFile(name string) bool {
	return kept(name, j.Keep) || !j.EveryFile && !isLog(j.Logs, name)
}

// sparesName lets a power loss that is limited to logs undo their names and their folders'.
func (j Job) sparesName(c nameChange) bool {
	depth := strings.Count(c.At.Path, "/") + 1
	leadsToLog := slices.ContainsFunc(j.Logs, func(pattern string) bool {
		names := strings.Split(pattern, "/")
		return isLog([]string{path.Join(names[:min(depth, len(names))]...)}, c.At.Path)
	})
	leadsToKept := slices.ContainsFunc(j.Keep, func(k string) bool { return strings.HasPrefix(k, c.At.Path+"/") })
	if leadsToKept || kept(c.At.Path, j.Keep) {
		return true
	}
	return !j.EveryFile && !leadsToLog
}

// loseData changes the files that have a name, and the kept ones that may get theirs back.
func (p *powerLoss) loseData(choose func(sectorSpan) vfs.Choose) error {
	removed := map[fileID]nameChange{}
	for _, c := range p.Names {
		if c.Victim != nil && c.Victim.Kept != "" {
			removed[c.Victim.ID] = c
		}
	}
	for _, id := range slices.Sorted(maps.Keys(p.Files)) {
		name, named := p.paths[id]
		file := filepath.Join(p.Dir, name)
		if c, isKept := removed[id]; !named && isKept {
			name, file = c.At.Path, p.keptPath(c.Victim)
		}
		if name == "" || p.sparesFile(name) {
			continue
		}
		if err := p.loseFile(id, name, file, choose); err != nil {
			return fmt.Errorf("undoing writes to %q: %w", name, err)
		}
	}
	return nil
}

func (p *powerLoss) loseFile(id fileID, name, file string, choose func(sectorSpan) vfs.Choose) error {
	var f *os.File
	err := whileWritable(file, func() (err error) {
		f, err = os.OpenFile(file, os.O_RDWR|unix.O_NOFOLLOW, 0)
		return err
	})
	if err != nil {
		return err
	}
	defer f.Close()
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	var changes []vfs.FileChange
	var written int64
	span := sectorSpan{first: size}
	for _, c := range p.changesOf(id) {
		if c.Mapped {
			c.End = max(c.Off, dataEnd(f, size))
		}
		changes = append(changes, c.FileChange)
		span.cut = span.cut || c.Cut
		span.dropped = span.dropped || c.Dropped
		end := min(c.End, size)
		if !c.Durable && !c.Cut && c.Off < end {
			written += end - c.Off
			span.first = min(span.first, c.Off-c.Off%vfs.SectorBytes)
			span.last = max(span.last, (end-1)/vfs.SectorBytes*vfs.SectorBytes)
		}
	}
	span.last = max(span.last, span.first)
	p.loss.OfLogs = p.loss.OfLogs || written > 0 && isLog(p.Logs, name)
	p.stake.data = p.stake.data || written > 0 || size != changes[0].Size
	p.stake.growth = p.stake.growth || size > changes[0].Size || span.cut && written > 0
	p.stake.severalSectors = p.stake.severalSectors || span.last > span.first || span.cut && written > 0

	lost, err := choose(span).LoseData(name, f, size, changes)
	left, _ := f.Seek(0, io.SeekEnd) // it has worked before
	if lost > 0 {
		p.loss.Tails = append(p.loss.Tails, Tail{Log: name, Taken: lost, Unsynced: max(lost, written)})
	}
	if lost > 0 || left != size {
		p.undone = append(p.undone, p.undoneData(id, name, lost, isLog(p.Logs, name)))
	}
	return err
}

// loseNames takes back the changes that are not found, the last one first.
func (p *powerLoss) loseNames(found []bool) error {
	for _, c := range p.Names {
		if !c.Durable && !p.sparesName(c) {
			p.stake.names++
		}
		if err := errors.Join(p.openFolder(c.At.Folder), p.openFolder(c.From.Folder)); err != nil {
			return err
		}
	}
	renamed := map[string]bool{} // its creation is no news
	for i, c := range slices.Backward(p.Names) {
		if found[i] {
			continue
		}
		undone, err := p.undoName(c)
		if err != nil {
			return fmt.Errorf("undoing the %s of %q: %w", c.Call, c.At.Path, err)
		}
		if undone && !(c.Call == Create && renamed[c.At.Path]) {
			p.undone = append(p.undone, p.undoneName(c, isLog(p.Logs, c.At.Path)))
		}
		renamed[c.From.Path] = true
	}
	return nil
}

func (p *powerLoss) openFolder(id fileID) (err error) {
	if name, exists := p.paths[id]; exists && id != "" && p.folders[id] == nil {
		p.folders[id], err = os.Open(filepath.Join(p.Dir, name))
	}
	return err
}

// pathOf is where a name is now, "" if its folder is gone.
func (p *powerLoss) pathOf(n fileName) string {
	folder, base := p.folders[n.Folder], path.Base(n.Path)
	if folder == nil || !filepath.IsLocal(base) {
		return ""
	}
	return fmt.Sprintf("/proc/self/fd/%d/%s", folder.Fd(), base)
}

// undoName reports false if the call had no effect: it failed, or the server was killed before it.
func (p *powerLoss) undoName(c nameChange) (undone bool, err error) {
	at, from := p.pathOf(c.At), p.pathOf(c.From)
	if at == "" || c.From.Folder != "" && from == "" {
		return false, nil
	}
	_, absent := os.Lstat(at)
	switch {
	case c.Call == Unlink || c.Call == Rmdir:
		if absent == nil {
			return false, nil
		}
	case absent != nil, c.Target != "" && idAt(at) != c.Target:
		return false, nil
	case c.Exchange:
		err = unix.Renameat2(unix.AT_FDCWD, at, unix.AT_FDCWD, from, unix.RENAME_EXCHANGE)
	case from != "":
		err = unix.Renameat2(unix.AT_FDCWD, at, unix.AT_FDCWD, from, unix.RENAME_NOREPLACE)
		if errors.Is(err, unix.EEXIST) { // the file never left, and is here by another link
			return false, nil
		}
	default:
		err = os.RemoveAll(at)
	}
	if err == nil && c.Victim != nil {
		err = p.putBack(c.Victim, at)
	}
	return true, err
}

// putBack gives a name back. In a container, that is done by another user than the server's.
func (p *powerLoss) putBack(v *lostName, at string) (err error) {
	switch {
	case v.Mode&fs.ModeSymlink != 0:
		return os.Symlink(strings.TrimPrefix(string(v.ID), symlinkID), at)
	case v.Mode.IsDir():
		err = os.Mkdir(at, 0o700)
		if err == nil {
			p.folders[v.ID], err = os.Open(at)
		}
	default:
		err = localfile.LinkOrCopy(p.keptPath(v), at, 0o600)
	}
	if err == nil {
		err = setMark(at, idMark, markOf(at, v.ID)) // an earlier change may look for it
	}
	if err != nil {
		return err
	}
	_ = os.Lchown(at, v.UID, v.GID) // without that right, it is the same user
	return os.Chmod(at, v.Mode)
}
