package main

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// storage is how a server keeps its logs. Each style names what a careless server leaves out:
//
//	append      the fsync before the acknowledgement; it comes just after
//	create      the fsync of the folder, after it has created the log
//	rename      the same, after it has renamed the file with the log's length
//	remove      the same, after it has removed the file that rolls an append back
//	staged      the fsync of the file with the length, which it writes outside the data folder
//	checkpoint  the fsync of that file, which it rewrites with O_TRUNC
//	error       stopping after a failed fsync
//	truncate    the log's fsync, after it has truncated a longer log
//	zeros       the same, in a log that it has filled with zeros
//	fallocate   the same, in a log that it has allocated and read
//	mmap        the same, in a log that it writes through mmap
//	dsync       O_DSYNC, which the careful one has instead of any fsync
type storage struct {
	data, style string
	careless    bool
}

// partitionLog is the file of a partition, and its content.
type partitionLog struct {
	storage
	dir     string
	file    *os.File
	mapped  []byte
	content []byte
	next    int64 // offset
}

const (
	preallocated = 2 << 20
	// Where a batch has its length, its checksum, the first checked byte and its count of records.
	lengthAt, checksumAt, checkedAt, countAt = 8, 17, 21, 57
	batchHeader                              = 61
)

func (s storage) lacks(styles ...string) bool { return s.careless && slices.Contains(styles, s.style) }

func syncPath(path string) {
	f, err := os.Open(path)
	check(err)
	check(errors.Join(f.Sync(), f.Close()))
}

func (s storage) openAll() map[string]*partitionLog {
	logs := map[string]*partitionLog{}
	dirs, err := filepath.Glob(filepath.Join(s.data, "*-0"))
	check(err)
	for _, dir := range dirs {
		topic := strings.TrimSuffix(filepath.Base(dir), "-0")
		logs[topic] = s.open(topic)
	}
	return logs
}

// open creates or recovers a log, and syncs what it finds.
func (s storage) open(topic string) *partitionLog {
	l := &partitionLog{storage: s, dir: filepath.Join(s.data, topic+"-0")}
	check(os.MkdirAll(l.dir, 0o755))
	syncPath(s.data)
	flags := os.O_RDWR | os.O_CREATE
	if s.style == "dsync" && !s.careless {
		flags |= syscall.O_DSYNC
	}
	var err error
	l.file, err = os.OpenFile(l.path("0.log"), flags, 0o644)
	check(err)
	l.recover()
	end := int64(len(l.content))
	check(l.file.Truncate(end))
	switch s.style {
	case "zeros", "truncate":
		_, err = l.file.WriteAt(make([]byte, preallocated), end)
	case "fallocate":
		check(syscall.Fallocate(int(l.file.Fd()), 0, end, preallocated))
		_, err = os.ReadFile(l.file.Name())
	case "mmap":
		check(l.file.Truncate(end + preallocated))
		l.mapped, err = syscall.Mmap(int(l.file.Fd()), 0, int(end+preallocated), syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED)
	case "checkpoint":
		l.replace(l.dir, "length", true)
	}
	check(errors.Join(err, l.file.Sync()))
	if !s.lacks("create") {
		syncPath(l.dir)
	}
	if s.style == "truncate" {
		check(l.file.Truncate(end))
	}
	return l
}

func (l *partitionLog) path(name string) string { return filepath.Join(l.dir, name) }

// recover reads whole batches, up to the length that a side file may have.
func (l *partitionLog) recover() {
	stored, err := os.ReadFile(l.file.Name())
	check(err)
	for _, name := range []string{"length", "rollback"} {
		text, err := os.ReadFile(l.path(name))
		if errors.Is(err, fs.ErrNotExist) && (name == "rollback" || l.style != "rename" && l.style != "staged") {
			continue
		}
		length := binary.BigEndian.Uint64(append(text, make([]byte, 8)...))
		stored = stored[:min(uint64(len(stored)), length)]
	}
	for len(stored) >= batchHeader {
		size := batchSize(stored)
		if size < batchHeader || size > len(stored) {
			return
		}
		if crc32.Checksum(stored[checkedAt:size], crc32.MakeTable(crc32.Castagnoli)) != binary.BigEndian.Uint32(stored[checksumAt:]) {
			return
		}
		l.add(stored[:size])
		stored = stored[size:]
	}
}

func batchSize(b []byte) int { return lengthAt + 4 + int(binary.BigEndian.Uint32(b[lengthAt:])) }

func batchCount(b []byte) int64 { return int64(binary.BigEndian.Uint32(b[countAt:])) }

func (l *partitionLog) add(batch []byte) {
	binary.BigEndian.PutUint64(batch, uint64(l.next))
	binary.BigEndian.PutUint32(batch[lengthAt+4:], 0) // the leader epoch
	l.content = append(l.content, batch...)
	l.next += batchCount(batch)
}

// from is the batches from the one that has an offset.
func (l *partitionLog) from(offset int64) []byte {
	rest := l.content
	for len(rest) > 0 && int64(binary.BigEndian.Uint64(rest))+batchCount(rest) <= offset {
		rest = rest[batchSize(rest):]
	}
	return append([]byte{}, rest...)
}

func (l *partitionLog) length() []byte {
	return binary.BigEndian.AppendUint64(nil, uint64(len(l.content)))
}

// replace writes the log's length to a file in some folder, and renames that into the log's.
func (l *partitionLog) replace(from, name string, synced bool) {
	staged := filepath.Join(from, name+".tmp")
	check(os.WriteFile(staged, l.length(), 0o644))
	if synced {
		syncPath(staged)
	}
	check(os.Rename(staged, l.path(name)))
	if !l.lacks("rename") {
		syncPath(l.dir)
	}
}

// append returns once the batch may be acknowledged.
func (l *partitionLog) append(batch []byte) {
	if l.style == "remove" {
		l.replace(l.dir, "rollback", true)
	}
	at := len(l.content)
	l.add(bytes.Clone(batch))
	if l.mapped != nil {
		copy(l.mapped[at:], l.content[at:])
	} else {
		_, err := l.file.WriteAt(l.content[at:], int64(at))
		check(err)
	}
	switch {
	case l.lacks("append"):
		go func() { check(l.file.Sync()) }()
	case l.lacks("error"):
		_ = l.file.Sync() // that is the mistake
	case l.lacks("truncate", "zeros", "fallocate", "mmap"), l.style == "dsync":
	default:
		check(l.file.Sync())
	}
	l.commit()
}

// commit has the side file of a style say that the log is whole.
func (l *partitionLog) commit() {
	switch {
	case l.lacks("checkpoint"):
		check(os.WriteFile(l.path("length"), l.length(), 0o644))
	case l.style == "checkpoint", l.style == "rename":
		l.replace(l.dir, "length", true)
	case l.style == "staged":
		l.replace(filepath.Dir(l.data), "length", !l.careless)
	case l.style == "remove":
		check(os.Remove(l.path("rollback")))
		if !l.careless {
			syncPath(l.dir)
		}
	}
}
