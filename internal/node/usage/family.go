package usage

import (
	"os"
	"time"

	"github.com/prometheus/procfs"
)

// FamilyCPU is the processor time of this process and of all that it has started, including those
// that have ended. It is unknown on systems other than Linux. Containers are not part of it.
func FamilyCPU() (used time.Duration, isKnown bool) {
	const tick = 10 * time.Millisecond // the unit of /proc, on all architectures that Go supports
	for _, pid := range family(os.Getpid()) {
		process, err := procfs.NewProc(pid)
		if err != nil {
			continue // it has just ended, and counts for its parent
		}
		stat, err := process.Stat()
		if err != nil {
			continue
		}
		ticks := int(stat.UTime+stat.STime) + stat.CUTime + stat.CSTime
		used += time.Duration(ticks) * tick
		isKnown = true
	}
	return used, isKnown
}
