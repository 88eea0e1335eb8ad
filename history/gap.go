package history

import (
	"path"
	"slices"
)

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

// Omission is a part of a workload that its clients had to leave out.
type Omission struct {
	Workload string
	Part     string // as "transactions"; "" for the whole workload
	Why      string // a sentence that names the part, and the reason
}

// AddOmission adds a gap if the user has asked for the workload, and else a note.
func (r *Run) AddOmission(o Omission) {
	if !slices.Contains(r.AskedWorkloads, o.Workload) {
		r.Notes = append(r.Notes, o.Why)
		return
	}
	r.Gaps = AddGaps(r.Gaps, Gap{
		Name:   path.Join("workload:"+o.Workload, o.Part),
		What:   o.Why,
		Advice: "provide what it lacks; or run a scenario of your own, in which the workload " + o.Workload + " has optional: true",
	})
}
