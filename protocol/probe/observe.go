package probe

import (
	"fmt"
	"slices"
	"strings"

	"soak/history/failure"
)

// Observe converts the report to an observation: a finding for each wrong result, the worst first,
// the checks that were judged, and a gap if some were not. The caller fills in the build.
func (r *Report) Observe() failure.Observation {
	var o failure.Observation
	for _, x := range r.WorstFirst() {
		o.Findings = append(o.Findings, r.FindingOf(x))
	}
	unexplained := 0 // counts the untested results that no finding accounts for
	o.Judged.Checks = map[string][]int16{}
	for _, x := range r.Results {
		switch x.Outcome {
		case Works, Differs, Wrong:
			o.Judged.Checks[x.Name] = append(o.Judged.Checks[x.Name], x.Versions...)
		case NotTested:
			o.Judged.Skipped = append(o.Judged.Skipped, x.Name)
			isBlockedByFinding := x.Behind != "" && len(o.Findings) > 0
			if !isBlockedByFinding {
				unexplained++
			}
		case NotOffered:
			o.Judged.Declined = append(o.Judged.Declined, x.Name)
		}
	}
	if r.isPartial {
		o.Judged.Skipped = append(o.Judged.Skipped, "other-checks")
	}
	if whyCutShort := r.Cut; whyCutShort != "" {
		o.Gaps = []failure.Gap{{What: whyCutShort}}
		return o
	}
	if o.Judged.Skipped == nil { // any check may provoke these
		o.Judged.Watched = []string{"passing-error", "nodes-stay-up"}
	}
	if unexplained > 0 {
		o.Gaps = []failure.Gap{{What: fmt.Sprintf("%d results were not tested; soak probe lists them", unexplained)}}
	}
	return o
}

// FindingOf converts a wrong result of the report to a finding. The finding also says whether the
// check fails in the newest request version that was tested.
func (r *Report) FindingOf(x Result) failure.Finding {
	worksInNewerVersion := slices.ContainsFunc(r.Results, func(other Result) bool {
		return other.Name == x.Name && other.Outcome == Works && newestVersion(other) > newestVersion(x)
	})
	return failure.Finding{
		Name:        failure.OfCheck(x.Name),
		Rank:        x.Harm.Triage(),
		Sentence:    strings.TrimSuffix(fmt.Sprintf("%s: %s; %s", x.Check, x.Why, x.Consequence), "; "),
		Facts:       x.Facts,
		Versions:    x.Versions,
		AnyVersion:  x.AnyVersion,
		NewestFails: !worksInNewerVersion,
	}
}

// newestVersion returns the highest request version that a result covers, or -1 if it has none.
func newestVersion(x Result) int16 { return slices.Max(append([]int16{-1}, x.Versions...)) }
