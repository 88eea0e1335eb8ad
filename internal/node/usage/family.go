package usage

import (
	"os"
	"strings"
	"time"

	"github.com/prometheus/procfs"
)

// FamilyCPU is the processor time of this process and of all that it has started, including those
// that have ended. Containers are no children of it, so all count that have begun after it. It is
// unknown on systems other than Linux.
func FamilyCPU() (used time.Duration, isKnown bool) {
	processes, _ := procfs.AllProcs() // without the list, this process is not found
	var stats []procfs.ProcStat
	for _, process := range processes {
		if stat, err := process.Stat(); err == nil { // one that has just ended counts for its parent
			stats = append(stats, stat)
		}
	}
	return familyCPU(stats, os.Getpid())
}

func familyCPU(all []procfs.ProcStat, pid int) (used time.Duration, isKnown bool) {
	const tick = 10 * time.Millisecond // the unit of /proc, on all architectures that Go supports
	childrenOf := map[int][]*procfs.ProcStat{}
	var members []*procfs.ProcStat
	for i := range all {
		stat := &all[i]
		childrenOf[stat.PPID] = append(childrenOf[stat.PPID], stat)
		if stat.PID == pid {
			members = append(members, stat)
		}
	}
	if members == nil {
		return 0, false
	}
	for i := range all {
		if isContainerMonitor(all[i].Comm) && all[i].Starttime >= members[0].Starttime {
			members = append(members, &all[i])
		}
	}
	for i := 0; i < len(members); i++ {
		stat := members[i]
		ticks := int(stat.UTime+stat.STime) + stat.CUTime + stat.CSTime
		used += time.Duration(ticks) * tick
		members = append(members, childrenOf[stat.PID]...)
		delete(childrenOf, stat.PID)
	}
	return used, true
}

// isContainerMonitor reports whether a program is the parent of a container of Docker or Podman.
func isContainerMonitor(name string) bool {
	return strings.HasPrefix(name, "containerd-shim") || name == "conmon"
}
