package usage

import (
	"testing"
	"time"

	"github.com/prometheus/procfs"
)

func TestAFamilyHasItsDescendantsAndItsContainers(t *testing.T) {
	all := []procfs.ProcStat{
		{PID: 10, PPID: 1, Comm: "soak", Starttime: 50, UTime: 1, CUTime: 2},
		{PID: 11, PPID: 10, Comm: "soak", Starttime: 51, STime: 4},
		{PID: 12, PPID: 11, Comm: "java", Starttime: 52, UTime: 8},
		{PID: 20, PPID: 1, Comm: "containerd-shim", Starttime: 60},
		{PID: 21, PPID: 20, Comm: "java", Starttime: 61, UTime: 16},
		{PID: 30, PPID: 1, Comm: "containerd-shim", Starttime: 40}, // it was there before
		{PID: 31, PPID: 30, Comm: "postgres", Starttime: 70, UTime: 32},
		{PID: 40, PPID: 1, Comm: "compile", Starttime: 70, UTime: 64},
	}
	if used, isKnown := familyCPU(all, 10); used != 310*time.Millisecond || !isKnown {
		t.Errorf("the family has used %s, want 310ms; known: %t", used, isKnown)
	}
	if _, isKnown := familyCPU(nil, 10); isKnown {
		t.Error("the time is known without a list of processes")
	}
}
