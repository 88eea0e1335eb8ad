package history

import "slices"

// Schedule counts the faults of a run's scenario, so that a verdict can say how many it rests on.
type Schedule struct {
	Faults   int   `json:"faults"`             // in the run's plan
	Optional []int `json:"optional,omitempty"` // ids of those that come only if their transition does

	// What flags, the server or the driver took out before the run: faults, and kinds of the mix.
	LeftOut      int      `json:"left_out,omitempty"`
	LeftOutKinds []string `json:"left_out_kinds,omitempty"`
}

// Injected counts the scenario's faults that began, and all that it has. An optional fault that
// never came is neither. Both are 0 for a run without a Schedule.
func (r *Run) Injected(recorded []*Fault) (injected, of int) {
	s := r.Schedule
	if s == nil {
		return 0, 0
	}
	of = s.Faults + s.LeftOut - len(s.Optional)
	for _, f := range recorded {
		scheduled := f.ID <= s.Faults // those by hand, and that of the liveness phase, come after
		if r.Attached != nil {        // there ids follow time, and only faults of requests are planned
			scheduled = f.Request != ""
		}
		if scheduled && slices.Contains(s.Optional, f.ID) {
			of++
		}
		if scheduled && f.Asked != 0 {
			injected++
		}
	}
	return injected, of
}
