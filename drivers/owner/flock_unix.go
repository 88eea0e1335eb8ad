//go:build unix

package owner

import (
	"errors"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// flock tries to take the exclusive lock of an open file, without waiting. It ends when the file is closed. The file must be open for
// writing: NFS refuses any other, so it is refused everywhere.
func flock(f *os.File) (bool, error) {
	mode, err := unix.FcntlInt(f.Fd(), unix.F_GETFL, 0)
	if err != nil {
		return false, err
	}
	if mode&unix.O_ACCMODE == unix.O_RDONLY {
		return false, syscall.EBADF
	}
	for {
		err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		switch {
		case err == nil:
			return true, nil
		case errors.Is(err, syscall.EWOULDBLOCK):
			return false, nil
		case errors.Is(err, syscall.EINTR):
			continue
		default:
			return false, err
		}
	}
}
