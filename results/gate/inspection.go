package gate

import (
	"fmt"
	"slices"
	"time"

	"soak/checkers"
	"soak/history"
	"soak/internal/knownfile"
)

// Inspection is what `soak inspect` has found, held against the entries of a known file.
type Inspection struct {
	Outcome checkers.Outcome `json:"outcome"`
	// Accepted are the entries that were used. ToAccept are those that would accept the rest.
	Accepted []string `json:"accepted,omitempty"`
	ToAccept []string `json:"to_accept,omitempty"`
	// Unjudged are the gaps that no entry accepts.
	Unjudged []history.Gap `json:"unjudged,omitempty"`
}

// Inspect judges the findings and gaps of an inspection. It has no scenario, so it uses no entry
// that names one.
func (p *Plan) Inspect(unsafe []history.UnsafeSetting, gaps []history.Gap, now time.Time) (in Inspection) {
	expires := now.AddDate(0, 0, knownfile.Days).Format(time.DateOnly)
	isAccepted := func(field, name, entry string) bool {
		list := &in.Accepted
		line := entry
		if entry == "" {
			list, line = &in.ToAccept, fmt.Sprintf("{%s: %s, owner: YOU, expires: %s}", field, yamlWord(name), expires)
		}
		if !slices.Contains(*list, line) {
			*list = append(*list, line)
		}
		return entry != ""
	}
	var harm []string
	for _, u := range unsafe { // one by one, as a cluster may have thousands
		var a Attempt
		p.accept(&a, "", checkers.OfSettings([]history.UnsafeSetting{u}), now)
		if f := a.Failures[0]; !isAccepted("failure", f.ID, f.Known) {
			harm = append(harm, f.ID)
		}
	}
	var open []checkers.Gap
	for _, gap := range gaps {
		if !isAccepted("gap", gap.Name, p.AcceptedGap(gap.Name, "", now)) {
			in.Unjudged, open = append(in.Unjudged, gap), append(open, checkers.Gap{Gap: gap})
		}
	}
	in.Outcome = checkers.Decide(harm, open)
	return in
}
