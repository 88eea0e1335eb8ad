package machine

import (
	"bytes"
	"os"
	"runtime"
	"strconv"
	"time"

	"github.com/shirou/gopsutil/v4/load"
)

// pressureFiles are Linux's pressure stall information: of the machine, and of the container in
// which Soak may run with a CPU quota.
var pressureFiles = []string{"/proc/pressure/cpu", "/sys/fs/cgroup/cpu.pressure"}

// Pressure measures how short the machine is of processors. The runner's own ticker does not show
// that: the scheduler prefers a thread that mostly sleeps, while busy nodes starve.
type Pressure struct {
	files  []string                 // nil: pressureFiles
	waited map[string]time.Duration // by file, at the last call
}

// Percent is the share of the time since the last call in which some task waited for a processor.
func (p *Pressure) Percent(elapsed time.Duration) int {
	if p.files == nil {
		p.files = pressureFiles
	}
	before, most := p.waited, 0
	p.waited = map[string]time.Duration{}
	for _, file := range p.files {
		total, ok := readWaited(file)
		if !ok {
			continue
		}
		p.waited[file] = total
		if last, known := before[file]; known && elapsed > 0 {
			most = max(most, int(100*(total-last)/elapsed))
		}
	}
	if len(p.waited) == 0 {
		if avg, err := load.Avg(); err == nil {
			return waitingShare(avg.Load1, runtime.NumCPU())
		}
	}
	return min(most, 100)
}

// readWaited reads the total of the first line: "some avg10=0.00 … total=MICROSECONDS".
func readWaited(file string) (time.Duration, bool) {
	text, err := os.ReadFile(file)
	if err != nil {
		return 0, false
	}
	line, _, _ := bytes.Cut(text, []byte("\n"))
	_, total, _ := bytes.Cut(line, []byte("total="))
	micros, err := strconv.ParseInt(string(total), 10, 64)
	return time.Duration(micros) * time.Microsecond, err == nil
}

// waitingShare estimates the pressure where the kernel reports none. With a load of twice the
// processors, a task waits for each of them all the time.
func waitingShare(load float64, processors int) int {
	return int(100 * min(1, max(0, load/float64(processors)-1)))
}
