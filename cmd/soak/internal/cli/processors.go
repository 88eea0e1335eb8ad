package cli

import (
	"runtime"
	"runtime/metrics"
	"sync"
	"time"

	ownusage "soak/internal/node/usage"
)

// A runner's work comes in thousands of tiny pieces a second. With several processors, Go wakes
// another thread for many of them. So a runner keeps to one processor while that is enough, and
// leaves the others to the cluster.
const (
	processorsEvery = 100 * time.Millisecond

	// One processor is too few if it is busy for more than busyShare of the time, or if more than
	// lateShare of the goroutines wait for it longer than lateWait. More such waits would show in the
	// 99th percentile of the cluster's latency.
	busyShare = 0.7
	lateShare = 0.01
	lateWait  = 5 * time.Millisecond

	// The runner returns to one processor after so many looks in a row with little to do.
	calmShare = 0.5
	calmLooks = 20
)

// demand is what the process did between two looks.
type demand struct {
	busy float64 // processor time per time
	late float64 // share of the goroutines that waited longer than lateWait to run
}

// governor decides whether one processor is enough.
type governor struct {
	wait int // calm looks until it is; 0: it is now
}

func (g *governor) oneIsEnough(d demand) bool {
	switch {
	case d.busy > busyShare || d.late > lateShare, g.wait > 0 && d.busy > calmShare:
		g.wait = calmLooks
	case g.wait > 0:
		g.wait--
	}
	return g.wait == 0
}

// fewProcessors has the process use one processor whenever that is enough, until the function that
// it returns is called. It does nothing if GOMAXPROCS is set.
func fewProcessors(getenv func(string) string) (restore func()) {
	all := runtime.GOMAXPROCS(0)
	if getenv("GOMAXPROCS") != "" || all == 1 {
		return func() {}
	}
	stop := make(chan struct{})
	var governing sync.WaitGroup
	governing.Go(func() {
		defer runtime.GOMAXPROCS(all)
		tick := time.NewTicker(processorsEvery)
		defer tick.Stop()
		var g governor
		for before := readDemand(); ; {
			select {
			case <-stop:
				return
			case <-tick.C:
			}
			now := readDemand()
			if g.oneIsEnough(now.since(before)) {
				runtime.GOMAXPROCS(1)
			} else {
				runtime.GOMAXPROCS(all)
			}
			before = now
		}
	})
	return func() {
		close(stop)
		governing.Wait()
	}
}

// demandTotals count from the start of the process. Go samples the waits.
type demandTotals struct {
	at          time.Time
	processor   time.Duration
	waits, late uint64
}

func readDemand() demandTotals {
	t := demandTotals{at: time.Now(), processor: ownusage.Processor()}
	sample := []metrics.Sample{{Name: "/sched/latencies:seconds"}}
	metrics.Read(sample)
	waits := sample[0].Value.Float64Histogram()
	for i, n := range waits.Counts {
		t.waits += n
		if waits.Buckets[i] >= lateWait.Seconds() {
			t.late += n
		}
	}
	return t
}

func (t demandTotals) since(before demandTotals) demand {
	return demand{
		busy: (t.processor - before.processor).Seconds() / t.at.Sub(before.at).Seconds(),
		late: float64(t.late-before.late) / float64(max(t.waits-before.waits, 1)),
	}
}
