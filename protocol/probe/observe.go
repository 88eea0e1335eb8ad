package probe

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"soak/history/failure"
)

// Observe has a finding for each wrong result, the worst first. The caller fills in the build.
func (r *Report) Observe() failure.Observation {
	var o failure.Observation
	for _, x := range r.WorstFirst() {
		o.Findings = append(o.Findings, r.FindingOf(x))
	}
	unexplained := 0 // a check behind a wrong response is a part of that finding
	o.Judged.Checks = map[string][]int16{}
	for _, x := range r.Results {
		switch x.Outcome {
		case Works, Differs, Wrong:
			o.Judged.Checks[x.Name] = append(o.Judged.Checks[x.Name], x.Versions...)
		case NotTested:
			o.Judged.Skipped = append(o.Judged.Skipped, x.Name)
			if x.Behind == "" || len(o.Findings) == 0 {
				unexplained++
			}
		case NotOffered:
			o.Judged.Declined = append(o.Judged.Declined, x.Name)
		}
	}
	if unexplained > 0 || r.Cut != "" {
		o.Gaps = []failure.Gap{{What: cmp.Or(r.Cut, fmt.Sprintf("%d results were not tested; soak probe lists them", unexplained))}}
	}
	return o
}

// FindingOf names a wrong result of the report.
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

// newestVersion is -1 for a check that tests no single request.
func newestVersion(x Result) int16 { return slices.Max(append([]int16{-1}, x.Versions...)) }
