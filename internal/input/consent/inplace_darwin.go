package consent

import (
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// birthOfOwn is false for another user's file. macOS moves a birth time back to an older time of
// modification, which an archive can set. So the folder must also have changed when it says it did.
func birthOfOwn(path string) (time.Time, bool) {
	var stat unix.Stat_t
	err := unix.Stat(path, &stat)
	return time.Unix(stat.Btim.Unix()), err == nil && int(stat.Uid) == os.Getuid() && stat.Mtim == stat.Ctim
}
