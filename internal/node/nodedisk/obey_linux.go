//go:build amd64 || arm64

package nodedisk

import (
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"
)

// obey returns what answers a call that meets an order, nil if it meets none. Errors of the
// listener are left to the loop, which meets them too.
func (w *watcher) obey(n *notification) (answer func()) {
	if w.orders == nil {
		return nil
	}
	w.orders.called(n.thread)
	c, changes := w.fileCall(n)
	if !changes {
		return nil
	}
	s, first := w.orders.meet(c)
	if s == nil {
		return nil
	}
	hit := report{Hit: &c.Point, Order: s.ID}
	if first && s.Effect == HoldAfter {
		return func() {
			w.passAndAwait(n, c, s)
			w.orders.tell(hit)
		}
	}
	recordsSync := c.Call == Sync && !c.syncsAll && w.recorder != nil
	if recordsSync {
		w.recorder.noteSync(n, func(id fileID) journalEntry { return journalEntry{Waits: id} })
	}
	return func() {
		if first {
			w.orders.tell(hit)
		}
		if errno := s.await(); errno != 0 { // it is not noted: a sync that fails has synced nothing
			if recordsSync {
				w.recorder.noteSync(n, func(id fileID) journalEntry { return journalEntry{Failed: id} })
			}
			_ = ioctl(w.listener, unix.SECCOMP_IOCTL_NOTIF_SEND, &response{id: n.id, errno: -int32(errno)})
		} else if ioctl(w.listener, unix.SECCOMP_IOCTL_NOTIF_ID_VALID, &n.id) == nil { // or it was killed
			_ = w.pass(n)
		}
	}
}

// await holds a call for as long as the order says, and returns its error, 0 if it may go on.
func (s *standing) await() unix.Errno {
	var delayed <-chan time.Time
	if s.Effect == Delay {
		delayed = time.After(s.By)
	}
	select {
	case <-s.ended:
		return 0
	case <-delayed:
		return 0
	case <-s.proceed:
	}
	if s.Effect == Fill {
		return unix.ENOSPC
	}
	return unix.EIO
}

// effectWithin is how long a call may take whose effect does not show, as that of an overwrite.
const effectWithin = 500 * time.Millisecond

// passAndAwait lets a call go on, and returns after it. Seccomp reports no returns, so it waits
// until the file is another, or until the thread calls again.
func (w *watcher) passAndAwait(n *notification, c fileCall, s *standing) {
	type state struct {
		inode uint64
		size  int64
	}
	look := func() state {
		var stat unix.Stat_t
		_ = unix.Lstat(filepath.Join(w.dir, c.File), &stat) // a missing file has zeros
		return state{stat.Ino, stat.Size}
	}
	before, late := look(), time.After(effectWithin)
	_ = w.pass(n)
	for c.Call != Sync && look() == before { // a sync counts from its beginning
		select {
		case <-s.returned:
			return
		case <-late:
			return
		case <-time.After(time.Millisecond):
		}
	}
}
