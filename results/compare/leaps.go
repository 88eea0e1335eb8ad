package compare

import (
	"fmt"

	"soak/results/measure"
)

// A rank test needs many samples, and one long outage is a single sample. So a measure that leaps
// is undecided whatever the test says: it is leapFactor times worse, and worse by its floor.
const leapFactor = 3

// leapFloors keep small values from leaping, as healthy runs differ by more than the factor there.
var leapFloors = map[string]float64{
	measure.LongestOutage:   5,
	measure.RecoveryMedian:  5,
	measure.RecoveryMax:     5,
	measure.LongestStall:    5,
	measure.LatencyMax:      5,
	measure.QuietLatencyMax: 5,
	measure.ErrorShare:      0.2,
	measure.MetadataErrors:  0.2,
	measure.Rebalances:      50,
	measure.NodeMemoryMax:   256 << 20,
	measure.NodeHeapMax:     256 << 20,
	measure.NodeGoroutines:  1000,
	measure.NodeDescriptors: 1000,
}

// recordsFloor is the floor of a count of records, as a share of those that a run acknowledged.
const recordsFloor = 0.25

// leap words a leap between the worst runs of both sides, "" if there is none. A median would hide
// one bad run among good ones.
func leap(d measure.Definition, old, now []*Run) string {
	before, after := worstRun(d, old), worstRun(d, now)
	if before == nil || after == nil || d.Better == measure.Neither {
		return ""
	}
	from, to := before.Measures.Value(d.Name).Value, after.Measures.Value(d.Name).Value
	var leaps bool
	switch floor, hasFloor := leapFloors[d.Name]; {
	case d.Better == measure.Higher:
		leaps = from > 0 && to*leapFactor <= from
	case d.Name == measure.UnsafeSettings: // no chance is involved
		leaps = to > from
	case d.Name == measure.ProcessedTwice || d.Name == measure.HighestLag:
		leaps = to >= from*leapFactor && to-from > recordsFloor*after.Measures.Value(measure.AckedRecords).Value
	case hasFloor:
		leaps = to >= from*leapFactor && to-from >= floor
	}
	if !leaps {
		return ""
	}
	return fmt.Sprintf("%s → %s", d.Unit.Format(from), d.Unit.Format(to))
}

// worstRun is the run with the worst value of a measure, nil if no run has one.
func worstRun(d measure.Definition, runs []*Run) *Run {
	var worst *Run
	var most float64
	for _, r := range runs {
		v := r.Measures.Value(d.Name)
		if d.Better == measure.Higher {
			v.Value = -v.Value
		}
		if v.Known && (worst == nil || v.Value > most) {
			worst, most = r, v.Value
		}
	}
	return worst
}
