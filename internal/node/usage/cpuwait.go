package usage

import (
	"fmt"
	"os"
	"time"
)

// CPUWait measures how long a process has waited for a processor: its threads could run, and the
// kernel ran others. An idle process does not wait, however busy the machine is. The zero value
// is ready.
type CPUWait struct {
	last   time.Time
	waited map[string]time.Duration // by each thread, since it began
}

// Percent is the wait of all threads of a process and its children since the last call, as a
// percentage of that time. With several threads it can exceed 100. It is nil at the first call, and
// on systems other than Linux.
func (w *CPUWait) Percent(pid int) *int64 { return w.percentOf(family(pid)...) }

// OwnPercent is Percent for this process, without the nodes that it has started.
func (w *CPUWait) OwnPercent() *int64 { return w.percentOf(os.Getpid()) }

func (w *CPUWait) percentOf(pids ...int) *int64 {
	before, since := w.waited, w.last
	w.waited, w.last = threadWaits(pids), time.Now()
	if len(before) == 0 || len(w.waited) == 0 {
		return nil
	}
	var sum time.Duration
	for thread, waited := range w.waited {
		sum += max(0, waited-before[thread])
	}
	return new(int64(100 * sum / max(1, w.last.Sub(since))))
}

// threadWaits is empty if the kernel does not keep these numbers.
func threadWaits(pids []int) map[string]time.Duration {
	waits := map[string]time.Duration{}
	for _, pid := range pids {
		for thread, text := range ofEachThread(pid, "schedstat") {
			var ran, waited time.Duration
			if n, _ := fmt.Sscan(text, &ran, &waited); n == 2 && ran > 0 {
				waits[thread] = waited
			}
		}
	}
	return waits
}
