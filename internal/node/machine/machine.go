// Package machine measures how much room a machine has: its CPU pressure, its busy cores and its
// free memory, within the limits of the container that Soak may run in. The runner records the
// pressure, and a campaign decides by all three how many clusters run at once.
//
//	meter := machine.NewMeter()
//	time.Sleep(time.Second)
//	load, err := meter.Read()
//
// Watch also measures how much other programs slow Soak down. While it does, Stretch extends a
// timeout by the time that they take away.
package machine

import (
	"errors"
	"fmt"
	"runtime"
	"time"

	"github.com/shirou/gopsutil/v4/cpu"
	"github.com/shirou/gopsutil/v4/mem"
)

// Load is what a machine did between two readings.
type Load struct {
	Cores    float64 // that Soak may use
	HasQuota bool    // Cores and Busy are those of Soak's container
	Busy     float64 // cores
	Pressure int     // see Pressure.Percent
	Guessed  bool    // the pressure comes from the load average, which lags by a minute
	Free     int64   // bytes of memory, at the end
}

// Meter reads the load. One goroutine at a time may use it.
type Meter struct {
	group    cgroup
	pressure Pressure
	last     time.Time
	used     time.Duration // processor time until then
}

// NewMeter begins to measure.
func NewMeter() *Meter {
	m := &Meter{group: "/sys/fs/cgroup"}
	_, _ = m.Read() // the next one reports the same error
	return m
}

// Read returns the load since the last call.
func (m *Meter) Read() (Load, error) {
	now := time.Now()
	cores, used, errCPU := m.processors()
	free, errMemory := m.free()
	if err := errors.Join(errCPU, errMemory); err != nil {
		return Load{}, fmt.Errorf("reading the machine's load: %w", err)
	}
	elapsed := max(now.Sub(m.last), 1)
	l := Load{Cores: cores, Busy: float64(used-m.used) / float64(elapsed), Pressure: m.pressure.Percent(elapsed), Free: free}
	l.Guessed = m.pressure.guessed
	l.HasQuota = cores < float64(runtime.NumCPU())
	m.last, m.used = now, used
	return l, nil
}

// processors are those of the container if its quota is the narrower limit.
func (m *Meter) processors() (cores float64, used time.Duration, err error) {
	cores = float64(runtime.NumCPU())
	if quota, limited := m.group.quota(); limited && quota < cores {
		cores = quota
		if used, known := m.group.used(); known {
			return cores, used, nil
		}
	}
	all, err := cpu.Times(false)
	if err != nil {
		return 0, 0, err
	}
	if len(all) == 0 {
		return 0, 0, errors.New("the system reports no processor times")
	}
	t := all[0]
	return cores, time.Duration((t.User + t.Nice + t.System + t.Irq + t.Softirq + t.Steal) * float64(time.Second)), nil
}

func (m *Meter) free() (int64, error) {
	memory, err := mem.VirtualMemory()
	if err != nil {
		return 0, err
	}
	if left, limited := m.group.memoryLeft(); limited {
		return min(left, int64(memory.Available)), nil
	}
	return int64(memory.Available), nil
}
