package broker

import (
	"context"
	"log/slog"
	"math"
	"net"
	"os"
	"runtime"
	"time"

	"soak/broker/core"
	"soak/internal/input/localfile"
	"soak/internal/node/machine"
	"soak/internal/node/usage"
)

const (
	statsEvery = time.Second
	// diskEvery spaces walks of the data directory, which take a system call a file.
	diskEvery = 5
	// loopPatience is how long a line of usage waits for the loop: a node whose loop stands still tells the rest all the same.
	loopPatience = 200 * time.Millisecond

	// waitingLooks is how often the loop is asked between two lines of usage.
	waitingLooks = 5

	stallTick = 10 * time.Millisecond
	stallLate = 200 * time.Millisecond
)

// watchUsage logs a line of what the process takes every second: the run's metrics. -1: this system does not tell. The requests that wait are left out
// while the loop does not answer.
func watchUsage(ctx context.Context, data string, clients net.Addr, stats func(context.Context) (core.Stats, error), log *slog.Logger) {
	t := time.NewTicker(statsEvery / waitingLooks)
	defer t.Stop()
	var disk int64
	var before usage.Usage
	var cpuWait usage.CPUWait
	pressure := machine.NodePressure()
	var at time.Time
	metaWaiting := math.MaxInt // the fewest since the last line
	for lines := 0; ; {
		asked, cancel := context.WithTimeout(ctx, loopPatience)
		s, err := stats(asked)
		cancel()
		if err == nil {
			metaWaiting = min(metaWaiting, s.Proposals+s.Forwards+s.Reads)
		}
		if time.Since(at) > statsEvery-statsEvery/waitingLooks/2 {
			if lines%diskEvery == 0 {
				disk = localfile.BytesUnder(data)
			}
			u, now := usage.Read(), time.Now()
			line := append([]any{"memory", u.Memory, "heap_live", u.HeapLive, "disk", disk}, descriptors(u, clients)...)
			// The higher count has the goroutines of each client's socket that was counted between.
			line = append(line, "goroutines", max(u.Goroutines, int64(runtime.NumGoroutine())))
			if lines > 0 {
				line = append(line, "cores", cores(u.Processor-before.Processor, now.Sub(at)))
			}
			if percent := cpuWait.OwnPercent(); percent != nil {
				line = append(line, "cpu_wait", *percent)
			}
			line = append(line, "cpu_pressure", pressure.Percent(now.Sub(at)))
			if err == nil {
				line = append(line, "waiting", s.Waiting(), "meta_waiting", metaWaiting)
			}
			log.Info("stats", line...)
			before, at, lines, metaWaiting = u, now, lines+1, math.MaxInt
		}
		select {
		case <-ctx.Done():
			return
		case <-t.C:
		}
	}
}

// descriptors are the attributes of a line of usage that count descriptors, by kind if the system
// tells them apart. The kernel is asked, because a socket that leaks is in no table of the broker.
func descriptors(u usage.Usage, clients net.Addr) []any {
	if at, ok := clients.(*net.TCPAddr); ok {
		if h, err := usage.Of(os.Getpid(), at.Port); err == nil {
			return []any{
				"descriptors", h.Descriptors, "files", h.Files, "sockets", h.Sockets,
				"client_sockets", h.ClientSockets, "closed_sockets", h.ClosedSockets, "threads", h.Threads,
			}
		}
	}
	return []any{"descriptors", u.Descriptors}
}

// cores is processor time per time. Thousandths are rounded up, because 0 means that the system does not tell.
func cores(took, in time.Duration) float64 { return math.Ceil(1000*took.Seconds()/in.Seconds()) / 1000 }

// watchStalls logs when a ticker is late by more than stallLate: the machine, or this process, stood still.
func watchStalls(ctx context.Context, clock func() time.Time, log *slog.Logger) {
	t := time.NewTicker(stallTick)
	defer t.Stop()
	last := clock()
	for {
		select {
		case <-ctx.Done():
			return
		case <-t.C:
		}
		now := clock()
		if late := now.Sub(last) - stallTick; late > stallLate {
			log.Warn("stall", "nanos", late.Nanoseconds())
		}
		last = now
	}
}
