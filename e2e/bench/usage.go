package main

import (
	"fmt"
	"time"

	"github.com/prometheus/procfs"
)

// clockTick is the unit of /proc/PID/stat on every Linux that Go runs on.
const clockTick = 10 * time.Millisecond

// processorTime adds up what processes have taken, without their children.
func processorTime(pids ...int) (sum time.Duration, err error) {
	for _, pid := range pids {
		var stat procfs.ProcStat
		p, err := procfs.NewProc(pid)
		if err == nil {
			stat, err = p.Stat()
		}
		if err != nil {
			return 0, fmt.Errorf("reading processor time, which needs Linux: %w", err)
		}
		sum += time.Duration(stat.UTime+stat.STime) * clockTick
	}
	return sum, nil
}

// peakMiB is the most memory that a process has had resident so far.
func peakMiB(pid int) (float64, error) {
	p, err := procfs.NewProc(pid)
	if err != nil {
		return 0, fmt.Errorf("reading resident memory, which needs Linux: %w", err)
	}
	status, err := p.NewStatus()
	return float64(status.VmHWM) / (1 << 20), err
}
