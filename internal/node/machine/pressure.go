package machine

import (
	"bytes"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"time"

	"github.com/shirou/gopsutil/v4/load"
)

// OwnContainer is a variable. If it is set, all nodes run in Soak's own container, as in a pod.
const OwnContainer = "SOAK_OWN_CONTAINER"

const (
	machinePressure = "/proc/pressure/cpu"
	throttling      = "cpu.stat"
)

// pressureFiles say how long tasks have waited: on the machine, and in the container in which Soak
// may run with a CPU quota. Where the kernel keeps no pressure, it still tells of throttling.
func pressureFiles(machine string, group cgroup, own bool) []string {
	container := filepath.Join(string(group), "cpu.pressure")
	switch _, known := readWaited(container); {
	case known && own: // or busy neighbours could excuse a slow server
		return []string{container}
	case known:
		return []string{machine, container}
	}
	return []string{machine, filepath.Join(string(group), throttling), filepath.Join(string(group), "cpu", throttling)}
}

// Pressure measures how short the machine is of processors. The runner's own ticker does not show
// that: the scheduler prefers a thread that mostly sleeps, while busy nodes starve.
type Pressure struct {
	files   []string           // nil: those of pressureFiles
	waited  map[string]waiting // by file, at the last call
	guessed bool               // the kernel reports none
}

// NodePressure is the Pressure that a node or its meter measures. It leaves out the node's own
// container, whose CPU quota is a fault's work.
func NodePressure() *Pressure {
	if os.Getenv(OwnContainer) != "" {
		return &Pressure{}
	}
	return &Pressure{files: []string{machinePressure}}
}

// Percent is the share of the time since the last call in which some task waited for a processor.
func (p *Pressure) Percent(elapsed time.Duration) int {
	if p.files == nil {
		p.files = pressureFiles(machinePressure, "/sys/fs/cgroup", os.Getenv(OwnContainer) != "")
	}
	before, most := p.waited, 0
	p.waited, p.guessed = map[string]waiting{}, true
	for _, file := range p.files {
		total, ok := readWaited(file)
		if !ok {
			continue
		}
		p.waited[file], p.guessed = total, p.guessed && filepath.Base(file) == throttling
		if last, known := before[file]; known && elapsed > 0 {
			most = max(most, int(100*min(total.sum-last.sum, total.most-last.most)/elapsed))
		}
	}
	if p.guessed {
		if avg, err := load.Avg(); err == nil {
			most = max(most, waitingShare(avg.Load1, runtime.NumCPU()))
		}
	}
	return min(most, 100)
}

// waiting is how long tasks have waited so far. Linux sums throttling over all processors, but it
// lasts at most as long as the periods that had any.
type waiting struct{ sum, most time.Duration }

// readWaited reads the total of the first line: "some avg10=0.00 … total=MICROSECONDS". Of a
// cpu.stat it reads the time of throttling, if the container has a quota.
func readWaited(file string) (waiting, bool) {
	text, err := os.ReadFile(file)
	if err != nil {
		return waiting{}, false
	}
	if filepath.Base(file) == throttling {
		words := strings.Fields(string(text))
		periods, _ := named(words, "nr_periods")
		nanos, known := named(words, "throttled_time")
		if micros, has := named(words, "throttled_usec"); has {
			nanos, known = 1000*micros, true
		}
		const usualPeriod = 100 * time.Millisecond
		throttled, _ := named(words, "nr_throttled")
		return waiting{time.Duration(nanos), time.Duration(throttled) * usualPeriod}, known && periods > 0
	}
	line, _, _ := bytes.Cut(text, []byte("\n"))
	_, total, _ := bytes.Cut(line, []byte("total="))
	micros, err := strconv.ParseInt(string(total), 10, 64)
	waited := time.Duration(micros) * time.Microsecond
	return waiting{waited, waited}, err == nil
}

// waitingShare estimates the pressure where the kernel reports none. With a load of twice the
// processors, a task waits for each of them all the time.
func waitingShare(load float64, processors int) int {
	return int(100 * min(1, max(0, load/float64(processors)-1)))
}
