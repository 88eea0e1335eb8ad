package process

import (
	"os"
)

// tailBytes is how much of a log's end is looked at for why a node ended: an error of a group commit names every file.
const tailBytes = 64 << 10

// stoppedByFault reports whether the log of a process, from a byte on, ends with an error that a fault made up.
func (c *cluster) stoppedByFault(path string, from int64) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return false
	}
	from = max(from, info.Size()-tailBytes)
	b := make([]byte, max(0, info.Size()-from))
	n, _ := f.ReadAt(b, from) // what there is
	return c.profile.StoppedByFault(b[:n])
}
