package machine

import (
	"runtime"
	"time"

	"golang.org/x/sys/unix"

	"soak/internal/node/usage"
)

// Slowdown is how many times as long work takes because other programs use the processors. It is 1
// on an idle machine, about 2 beside one busy program for each core, and 9 beside eight for each.
//
// The machine's pressure cannot tell that. It is 100 % beside any number of busy programs, even if
// they have a low priority, and Soak's own nodes raise it too.
type Slowdown float64

const (
	// busyFrom is above the noise of the measurement.
	busyFrom Slowdown = 1.4
	// overloadedFrom is where nodes miss their heartbeats without any fault.
	overloadedFrom Slowdown = 5
)

// IsBusy reports whether other programs delay Soak's work at all.
func (s Slowdown) IsBusy() bool { return s >= busyFrom }

// IsOverloaded reports whether they delay it so much that no run can have a verdict.
func (s Slowdown) IsOverloaded() bool { return s >= overloadedFrom }

// slowdownMeter measures the Slowdown. One goroutine at a time may use it.
type slowdownMeter struct {
	machine *Meter
	last    time.Time
	ownCPU  time.Duration // of Soak and its nodes, until then
}

func newSlowdownMeter() *slowdownMeter {
	ownCPU, _ := usage.FamilyCPU() // read finds out whether it is known
	return &slowdownMeter{machine: NewMeter(), last: time.Now(), ownCPU: ownCPU}
}

// read times a little work, and puts its delay down to other programs as far as they have used the
// processors since the last call. It does no such work while a processor is free.
func (m *slowdownMeter) read() Slowdown {
	load, err := m.machine.Read()
	ownCPU, isKnown := usage.FamilyCPU()
	ownCores := max(0, float64(ownCPU-m.ownCPU)/float64(time.Since(m.last)))
	m.last, m.ownCPU = time.Now(), ownCPU
	if err != nil || !isKnown {
		return 1
	}
	// Under a CPU quota, the container's own use can be low although the machine is full.
	hasFreeCore := load.Cores-load.Busy > 0.5 && load.Pressure < 50
	ofOthers := 1 - ownCores/max(load.Busy, 0.01)
	if load.HasQuota {
		ofOthers = 1 - ownCores/load.Cores
	}
	if hasFreeCore || ofOthers < 0.1 {
		return 1
	}
	return 1 + (timeWork()-1)*Slowdown(ofOthers)
}

// timeWork keeps a thread busy for a moment, and returns how many times as long that took as the
// thread has run. The work lasts for several time slices, as a scheduler prefers a thread that has
// just woken up.
func timeWork() Slowdown {
	const work, longest = 30 * time.Millisecond, time.Second
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	began, cpuBefore := time.Now(), threadCPU()
	for {
		ran, took := threadCPU()-cpuBefore, time.Since(began)
		if ran >= work || took >= longest {
			return max(1, Slowdown(took)/Slowdown(max(ran, time.Millisecond)))
		}
	}
}

func threadCPU() time.Duration {
	var now unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &now) // Linux and macOS have this clock
	return time.Duration(now.Nano())
}
