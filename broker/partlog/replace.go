package partlog

import (
	"errors"
	"path/filepath"
	"slices"

	"soak/broker/internal/stored"
	"soak/broker/partlog/batch"
	"soak/internal/node/vfs"
)

// replacement is a compacted copy of one or more segments in a row, with all their offsets.
//
// It is written under a temporary name, synced, and renamed over the first of them: that is the
// moment at which it counts. The others are removed then, or by the next Open.
type replacement struct {
	segment
	first   int   // index of the first segment that it replaces
	changes int   // of the pass, when it began
	synced  int64 // bytes
}

// replacementSync is how many bytes wait for a sync at most, so that no step takes long.
const replacementSync = 4 << 20

func (l *Log) newReplacement(first, changes int) (*replacement, error) {
	s := l.segs[first]
	path := stored.Temporary(s.path)
	f, err := l.fs.Create(path)
	if err != nil {
		return nil, err
	}
	return &replacement{segment: segment{path: path, file: f, base: s.base, next: s.base}, first: first, changes: changes}, nil
}

// write appends whole batches, and seals them in data.
func (r *replacement) write(data []byte, indexBytes int64) error {
	if len(data) == 0 {
		return nil
	}
	for rest := data; len(rest) > 0; {
		h, err := batch.ParseHeader(rest)
		if err != nil {
			return err
		}
		seal(rest)
		r.add(h, indexBytes)
		rest = rest[h.Size:]
	}
	if _, err := r.file.Write(data); err != nil || r.size-r.synced < replacementSync {
		return err
	}
	r.synced = r.size
	return r.file.Sync()
}

func (r *replacement) discard(fsys vfs.FS) error {
	return errors.Join(r.file.Close(), fsys.Remove(r.path))
}

// replace puts the replacement into the log, instead of the segments up to index last.
func (l *Log) replace(last, changes int) error {
	r := l.cleaner.into
	l.cleaner.into = nil
	old := slices.Clone(l.segs[r.first : last+1])
	if len(old) == 1 && changes == r.changes && r.size == old[0].size {
		return r.discard(l.fs)
	}
	s := r.segment
	s.path = old[0].path
	err := errors.Join(r.file.Sync(), r.file.Close())
	if err == nil {
		err = l.fs.Rename(r.path, s.path) // readers go on with the file that they have open
	}
	if err == nil {
		err = l.fs.SyncDir(l.dir)
	}
	if err == nil {
		s.file, err = l.fs.OpenAppend(s.path)
	}
	if err != nil {
		return err
	}
	l.mu.Lock()
	l.segs, l.opened = slices.Replace(l.segs, r.first, last+1, &s), nil
	l.mu.Unlock()
	var paths []string
	for _, o := range old {
		err = errors.Join(err, o.file.Close())
		paths = append(paths, o.path)
	}
	if err != nil {
		return err
	}
	return l.removeFiles(paths[1:])
}

// removeFiles is durable on return.
func (l *Log) removeFiles(paths []string) error {
	if len(paths) == 0 {
		return nil
	}
	for _, path := range paths {
		if err := l.fs.Remove(path); err != nil {
			return err
		}
	}
	return l.fs.SyncDir(l.dir)
}

// unfinished lists the replacements that a crash has cut short.
func (l *Log) unfinished(names []string) (paths []string) {
	for _, name := range names {
		if stored.Unfinished(l.dir, name, segmentNames) {
			paths = append(paths, filepath.Join(l.dir, name))
		}
	}
	return paths
}
