package history

import "slices"

// Gap is something that the user asked for, and that a run did not test. A run with a gap cannot
// hold.
type Gap struct {
	// Name is the same in each run, so that a known file can accept the gap: "fault:power-loss".
	Name   string `json:"name"`
	What   string `json:"what"`
	Advice string `json:"advice,omitempty"` // how to close it
}

// AddGaps appends the gaps whose names the list lacks. It leaves the list's own array alone.
func AddGaps(list []Gap, more ...Gap) []Gap {
	list = slices.Clip(list)
	for _, gap := range more {
		if !slices.ContainsFunc(list, func(listed Gap) bool { return listed.Name == gap.Name }) {
			list = append(list, gap)
		}
	}
	return list
}
