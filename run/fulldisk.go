package run

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"

	"soak/history"
	"soak/internal/kafka/clientharm"
)

const (
	// leastRoom is how many bytes must stay free. A disk with fewer counts as full, because writes
	// may have failed on it between two checks.
	leastRoom = 1 << 20
	// roomCheckEvery is short, because another run may free space soon after the disk was full.
	roomCheckEvery = 100 * time.Millisecond
)

// isFull reports whether the disk of a folder lacks bytes or inodes. Some file systems count
// neither, and are never full. Tests replace it.
var isFull = func(dir string) bool {
	var disk syscall.Statfs_t
	if syscall.Statfs(dir, &disk) != nil {
		return false
	}
	return lacksRoom(&disk, os.Geteuid() == 0)
}

// lacksRoom reports whether a disk is out of bytes or inodes for this user. A total of 0 means that
// the file system does not count them.
func lacksRoom(disk *syscall.Statfs_t, isRoot bool) bool {
	free := disk.Bavail
	if isRoot { // it may also use the reserved blocks
		free = disk.Bfree
	}
	lacksBytes := disk.Blocks > 0 && free*uint64(disk.Bsize) < leastRoom
	lacksInodes := disk.Files > 0 && disk.Ffree == 0
	return lacksBytes || lacksInodes
}

// checkRoom fails if a disk is full on which nodes write: that of their logs in dir, or that of
// their data. A node that cannot write there may crash, and cannot even log why.
func (o Options) checkRoom(dir string) error {
	if isFull(dir) {
		return fmt.Errorf("the disk with %s is full: %w", dir, syscall.ENOSPC)
	}
	if o.Driver == "process" && isFull(os.TempDir()) {
		return fmt.Errorf("the disk with the nodes' data, %s, is full", os.TempDir())
	}
	return nil
}

// watchRoom checks for a full disk in the background, until stop is called. If a disk is full, it
// marks dir at once, in case this process is killed, and cancels the returned context. stop checks
// a last time, and returns the error of a full disk, or nil.
func (o Options) watchRoom(ctx context.Context, dir string) (_ context.Context, stop func() error) {
	ctx, cancel := context.WithCancelCause(ctx)
	stopped := make(chan struct{})
	var full error
	var watching sync.WaitGroup
	watching.Go(func() {
		full = o.waitUntilFull(dir, stopped)
		if full != nil {
			_ = history.MarkDiskFull(dir) // WriteRun tries again, and reports an error
		}
		cancel(full)
	})
	return ctx, func() error {
		close(stopped)
		watching.Wait()
		return full
	}
}

// waitUntilFull repeats checkRoom until it fails. When stopped is closed, it checks a last time.
func (o Options) waitUntilFull(dir string, stopped <-chan struct{}) error {
	for {
		select {
		case <-stopped:
			return o.checkRoom(dir)
		case <-time.After(roomCheckEvery):
			if err := o.checkRoom(dir); err != nil {
				return err
			}
		}
	}
}

// noteFullDisk marks the run's description as having met a full disk. It removes the failures that
// the description records without a time, as the full disk may have caused them. Wrong data stays:
// no full disk excuses that.
func (r *Run) noteFullDisk() {
	d := r.Desc
	d.DiskFull, d.DiskFullAt = true, time.Now().UnixNano()
	if mark, err := os.Stat(filepath.Join(r.Folder.Path(), history.DiskFullFile)); err == nil {
		d.DiskFullAt = mark.ModTime().UnixNano()
	}
	if d.Stopped != nil && (d.Stopped.Resumed == 0 || d.Stopped.Resumed > d.DiskFullAt) {
		d.Stopped = nil
	}
	d.Unrecovered = nil
	if s := d.Search; s != nil {
		s.Findings = slices.DeleteFunc(s.Findings, func(f history.SearchFinding) bool { return f.Impact != string(clientharm.Data) })
		s.UnconfirmedHangs, s.UnconfirmedData = nil, nil
	}
}
