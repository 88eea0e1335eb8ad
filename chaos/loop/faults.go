package loop

import (
	"slices"
	"time"

	"soak/history"
)

// leastRequestFault is how long a fault of requests must have lasted if it is cut short. A few hits
// prove little: most late requests do no harm even where they can.
const leastRequestFault = int64(15 * time.Second)

// EndWithLoad takes a fault that is healed now, and was to last until some time. One of requests
// has lapsed if that leaves too little of it.
func EndWithLoad(f *history.Fault, now, until int64) {
	if f.Request != "" && f.Proven() && now < min(until, f.Effective+leastRequestFault) {
		f.Lapsed, f.Error = now, "the load was over"
	}
}

// AddError adds to what went wrong with a fault. "" adds nothing.
func AddError(f *history.Fault, why string) {
	switch {
	case why == "":
	case f.Error == "":
		f.Error = why
	default:
		f.Error += "; " + why
	}
}

// Snapshot copies a fault that is under way, for a reader in another goroutine.
func Snapshot(f history.Fault) history.Fault {
	f.Nodes, f.Evidence = slices.Clone(f.Nodes), slices.Clone(f.Evidence)
	return f
}
