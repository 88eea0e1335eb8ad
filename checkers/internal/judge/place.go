package judge

import (
	"slices"

	"soak/history"
)

// WholeRun is the place of a violation that has no instant.
const WholeRun = "the whole run"

// place says where in a run a violation happened: the kind of the last fault that was active, or
// else the phase. For a finding of the search it is the signature, which names the response.
func place(v *Violation, run *history.Run, faults []*history.Fault) string {
	if f := v.Facts.Sequence; f != nil {
		return f.Signature
	}
	kind, began := "", int64(0)
	for _, f := range faults {
		if slices.Contains(v.Faults, f.ID) && f.Asked > began {
			kind, began = f.Kind, f.Asked
		}
	}
	if kind != "" {
		return kind
	}
	for _, p := range run.Phases {
		if v.Time >= p.Start && v.Time < p.End {
			return p.Name
		}
	}
	return WholeRun
}
