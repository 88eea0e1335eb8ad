package nodedisk

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path"
	"slices"
	"strings"
)

// Tail is what a file has lost at its end.
type Tail struct {
	Log      string `json:"log"` // the name of its folder: "orders-0"; of CutAll, with the file's name
	Taken    int64  `json:"taken"`
	Unsynced int64  `json:"unsynced"`
}

// CutTails does to the logs in a watched folder what a power loss may do. A log is a folder with
// files that match one of the patterns, and only its last file by name is cut. The seed takes half
// to all of that file's unsynced bytes. Logs at or below a path to keep are left alone.
func CutTails(dir string, patterns, keep []string, seed uint64) ([]Tail, error) {
	return cut(dir, seed, false, func(fsys fs.FS) ([]string, error) { return newestFiles(fsys, patterns, keep) })
}

// CutAll does so to every file that is not at or below a path to keep. One in three keeps its
// length and has zeros instead, as on file systems that write a length before the data.
func CutAll(dir string, keep []string, seed uint64) ([]Tail, error) {
	return cut(dir, seed, true, func(fsys fs.FS) (files []string, err error) {
		err = fs.WalkDir(fsys, ".", func(name string, d fs.DirEntry, err error) error {
			if err == nil && d.Type().IsRegular() && !kept(name, keep) {
				files = append(files, name)
			}
			return err
		})
		return files, err
	})
}

func cut(dir string, seed uint64, everyFile bool, choose func(fs.FS) ([]string, error)) (tails []Tail, err error) {
	if err := watched(dir); err != nil {
		return nil, fmt.Errorf("it is not known what the server has synced: %w", err)
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	files, err := choose(root.FS())
	if err != nil {
		return nil, err
	}
	random := rand.New(rand.NewPCG(seed, 0))
	for _, name := range files {
		tail, err := cutTail(root, name, random, everyFile && random.IntN(3) == 0)
		if everyFile {
			tail.Log = path.Join(tail.Log, path.Base(name))
		}
		if err != nil && (!everyFile || !errors.Is(err, fs.ErrPermission)) { // one that is read-only stays
			return tails, fmt.Errorf("cutting %q: %w", name, err)
		}
		if tail.Taken > 0 {
			tails = append(tails, tail)
		}
	}
	return tails, nil
}

// newestFiles lists the last file of each log. Cutting an older one would leave a hole, not a
// shorter log.
func newestFiles(fsys fs.FS, patterns, keep []string) ([]string, error) {
	names, err := matchingFiles(fsys, patterns, keep)
	newest := map[string]string{}
	for _, name := range names {
		newest[path.Dir(name)] = max(newest[path.Dir(name)], name)
	}
	return slices.Sorted(maps.Values(newest)), err
}

// matchingFiles lists the regular files of the patterns, without those at or below a path to keep.
func matchingFiles(fsys fs.FS, patterns, keep []string) (files []string, err error) {
	for _, pattern := range patterns {
		names, err := fs.Glob(fsys, pattern)
		if err != nil {
			return nil, fmt.Errorf("pattern %q: %w", pattern, err)
		}
		for _, name := range names {
			if info, err := fs.Lstat(fsys, name); !kept(name, keep) && err == nil && info.Mode().IsRegular() {
				files = append(files, name)
			}
		}
	}
	return files, nil
}

func kept(name string, keep []string) bool {
	return slices.ContainsFunc(keep, func(k string) bool { return strings.HasPrefix(name+"/", k+"/") })
}

func cutTail(root *os.Root, name string, random *rand.Rand, zeroed bool) (Tail, error) {
	tail := Tail{Log: path.Base(path.Dir(name))}
	f, err := root.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		return tail, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return tail, err
	}
	synced, err := syncedLength(f)
	if err != nil {
		return tail, err
	}
	end := writtenLength(f, info.Size())
	keepsSize := zeroed || end < info.Size() // or it is preallocated
	if keepsSize {
		end, err = beforeZeros(f, synced, end)
	}
	if err != nil || synced >= end {
		return tail, err
	}
	tail.Unsynced = end - synced
	left := synced
	if random.IntN(4) > 0 { // mostly the cut tears a batch
		left += random.Int64N(tail.Unsynced/2 + 1)
	}
	if err := f.Truncate(left); err != nil {
		return tail, err
	}
	if keepsSize { // it has zeros for what was lost
		if err := f.Truncate(info.Size()); err != nil {
			return tail, err
		}
	}
	tail.Taken = end - left
	return tail, markSynced(f.Name()) // what has outlived a power loss is on the disk
}

// beforeZeros is the end of a part of a file without its last zeros: to cut these takes nothing.
func beforeZeros(f *os.File, from, end int64) (int64, error) {
	buffer := make([]byte, 64<<10)
	for end > from {
		part := buffer[:min(int64(len(buffer)), end-from)]
		end -= int64(len(part))
		if _, err := f.ReadAt(part, end); err != nil {
			return 0, err
		}
		if data := bytes.TrimRight(part, "\x00"); len(data) > 0 {
			return end + int64(len(data)), nil
		}
	}
	return end, nil
}
