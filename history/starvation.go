package history

// CPUWaits are the means of a span of time, in percent of that time.
type CPUWaits struct {
	Pressure int64 // see Metric.CPUPressure
	Node     int64 // of the node that waited longest; see NodeMetric.CPUWait
	Runner   int64 // of Soak itself
}

const (
	// On two cores, a JVM that starts gets to this pressure for seconds, but not for a bound's length.
	starvedPressure = 80
	// A node that waits less had a processor for most of the time.
	starvedNode = 50
	// Soak's clients are busy at any time, and their longer pauses are recorded as stalls. So they
	// count only if a thread was always waiting.
	starvedRunner = 100
)

// IsStarved is the one rule for whether the machine has starved a span of time. The machine must be
// short of processors, and a node or Soak must have waited for one. So a busy machine does not
// explain a server that is idle and silent.
func (w CPUWaits) IsStarved() bool {
	hasWaited := w.Node >= starvedNode || w.Runner >= starvedRunner
	return w.Pressure >= starvedPressure && hasWaited
}

// UnmeasuredWaits is for processes whose own waits are unknown. The pressure stands in for them.
func UnmeasuredWaits(pressure int64) CPUWaits { return CPUWaits{Pressure: pressure, Node: pressure} }
