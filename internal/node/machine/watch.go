package machine

import (
	"context"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"soak/internal/concurrent"
)

const (
	measureEvery = 2 * time.Second
	// smoothedOver is how many measurements make one value. Their median ignores a short peak.
	smoothedOver = 5
	// stretchedFor is how many values a wait stays long after the machine has calmed down. A wait
	// that is under way has lost that time all the same.
	stretchedFor = 30
	// HopelessAfter is how long the machine may be overloaded before Soak gives up. A long command
	// bears it for a tenth of the time that it has run.
	HopelessAfter = 40 * time.Second
)

// Contention is what other programs have lately done to Soak's work.
type Contention struct {
	Slowdown Slowdown
	// IsHopeless says that the machine has been overloaded for so long that waiting has no point.
	IsHopeless bool

	stretch float64 // the factor for waits
}

// current is nil unless this process watches the machine. It is global because the machine is, and
// because timeouts in all layers depend on it.
var current atomic.Pointer[Contention]

// Watch measures the contention until ctx ends, for Stretch and IsBusy. It returns the first value
// at once, and passes each later one to report. Call it before Soak starts any node, and only once.
func Watch(ctx context.Context, report func(Contention)) Contention {
	var series slowdownSeries
	first := timeWork()
	if first.IsBusy() { // one measurement may have met a peak
		again := []Slowdown{first, timeWork(), timeWork()}
		first = median(again)
	}
	atFirst := series.add(first, 0)
	current.Store(&atFirst)
	go func() {
		defer current.Store(nil)
		meter, began := newSlowdownMeter(), time.Now()
		for concurrent.Sleep(ctx, measureEvery) == nil {
			now := series.add(meter.read(), time.Since(began))
			current.Store(&now)
			report(now)
		}
	}()
	return atFirst
}

// StretchFactor is how many times as long waits are, for the time that other programs take away. It
// is 1 unless this process watches a busy machine.
func StretchFactor() float64 {
	if now := current.Load(); now != nil {
		return now.stretch
	}
	return 1
}

// Stretch extends a timeout by StretchFactor.
func Stretch(timeout time.Duration) time.Duration {
	return time.Duration(float64(timeout) * StretchFactor())
}

// IsBusy reports whether this process watches the machine, and other programs delay its work now.
func IsBusy() bool {
	now := current.Load()
	return now != nil && now.Slowdown.IsBusy()
}

// slowdownSeries turns measurements into a Contention. It has no clock.
type slowdownSeries struct {
	measured  []Slowdown    // the last ones
	smoothed  []Slowdown    // the last ones
	lastSpare time.Duration // when the machine was last not overloaded
}

// add takes a measurement, and its time since the first one.
func (s *slowdownSeries) add(measured Slowdown, at time.Duration) Contention {
	s.measured = appendLast(s.measured, measured, smoothedOver)
	now := median(s.measured)
	s.smoothed = appendLast(s.smoothed, now, stretchedFor)
	if !now.IsOverloaded() {
		s.lastSpare = at
	}
	c := Contention{Slowdown: now, IsHopeless: at-s.lastSpare >= max(HopelessAfter, at/10), stretch: 1}
	if highest := slices.Max(s.smoothed); highest.IsBusy() {
		// Halves give timeouts that read well in messages.
		c.stretch = math.Round(2*float64(min(highest, overloadedFrom))) / 2
	}
	return c
}

func appendLast(all []Slowdown, next Slowdown, most int) []Slowdown {
	return append(all[max(0, len(all)+1-most):], next)
}

// median takes the lower one of two in the middle.
func median(all []Slowdown) Slowdown { return slices.Sorted(slices.Values(all))[(len(all)-1)/2] }
