// Package usage measures what a process takes of its machine. Read is for the own process: brokers
// log it once a second, and the runner records it. Of asks the kernel about any. It judges nothing.
package usage

import (
	"os"
	"runtime"
	"runtime/metrics"
	"syscall"
	"time"

	"github.com/shirou/gopsutil/v4/process"
)

// Usage of this process. -1: this system does not tell.
type Usage struct {
	Memory      int64 // resident bytes
	HeapLive    int64 // bytes that the last garbage collection found in use, 0 before the first
	Goroutines  int64
	Descriptors int64 // open files, sockets and the like

	Processor time.Duration // that all its threads have taken since it began
}

// Read measures. It stops nothing, and takes a few system calls.
func Read() Usage {
	u := Usage{Memory: -1, Goroutines: int64(runtime.NumGoroutine()), Descriptors: -1, Processor: Processor()}
	self := process.Process{Pid: int32(os.Getpid())}
	if m, err := self.MemoryInfo(); err == nil {
		u.Memory = int64(m.RSS)
	}
	if n, err := self.NumFDs(); err == nil {
		u.Descriptors = int64(n)
	}
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	if live[0].Value.Kind() == metrics.KindUint64 {
		u.HeapLive = int64(live[0].Value.Uint64())
	}
	return u
}

// Processor is Usage.Processor alone, for one system call.
func Processor() time.Duration {
	var r syscall.Rusage // finer than what the system's tables of processes have
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &r); err != nil {
		return -1
	}
	return time.Duration(r.Utime.Nano() + r.Stime.Nano())
}
