package consent

import (
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// birthOfOwn is false for another user's file, and on a file system that keeps no birth times.
func birthOfOwn(path string) (time.Time, bool) {
	var stat unix.Statx_t
	err := unix.Statx(unix.AT_FDCWD, path, 0, unix.STATX_BTIME|unix.STATX_UID, &stat)
	known := err == nil && stat.Mask&unix.STATX_BTIME != 0
	return time.Unix(stat.Btime.Sec, int64(stat.Btime.Nsec)), known && int(stat.Uid) == os.Getuid()
}
