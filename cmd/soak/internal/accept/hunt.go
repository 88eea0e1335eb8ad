package accept

import (
	"slices"

	"soak/campaign/hunt"
	"soak/history/failure"
	"soak/results/huntreport"
	"soak/results/listing"
)

// openHunt reads the failures of the hunt in dir, and its gaps unless it has passed. It needs only
// hunt.json, as the folder may be a renamed or pruned download.
func openHunt(dir string) (*Result, error) {
	stored, err := huntreport.Read(dir)
	if err != nil {
		return nil, err
	}
	r := &Result{Path: dir, Command: []string{"hunt"}}
	for _, d := range defectsOf(stored.Failures) {
		var findings []failure.Finding
		for _, x := range d.findings {
			findings = append(findings, r.restoreDetails(stored, x)...)
		}
		r.defects = append(r.defects, defect{findings: findings})
	}
	if stored.Verdict == listing.Holds {
		return r, nil
	}
	for _, part := range stored.Parts {
		r.add(failure.Observation{Gaps: part.Gaps}, "")
	}
	return r, nil
}

// restoreDetails returns x with the details that older releases did not store in hunt.json: the
// request versions of a check of the probe, or the size and cause of a loss. A loss may become
// several findings, one for each cause. If the details are gone, it returns x and adds to r.Notes.
func (r *Result) restoreDetails(stored *huntreport.Stored, x failure.Finding) []failure.Finding {
	lacksVersions := x.Check() != "" && len(x.Versions) == 0
	lacksSizeOfLoss := x.Rank == failure.Loss && x.Damage.Violations == 0
	var detailed []failure.Finding // it stays empty if its source cannot be read
	var noteIfGone string
	switch {
	case lacksVersions:
		detailed, _ = hunt.WrongResults(stored.Dir, stored.Build) // the probe's failed checks
		noteIfGone = "the hunt's journal does not have its versions, so its entry accepts any"
	case lacksSizeOfLoss:
		if folder, err := stored.Run(x.Folder); err == nil {
			seen, _ := observeRun(folder)
			detailed = seen.Findings
		}
		noteIfGone = "its run is gone, so the size and the cause of the loss are unknown; hunt again, and accept that hunt"
	default:
		return []failure.Finding{x}
	}
	detailed = slices.DeleteFunc(detailed, func(other failure.Finding) bool { return other.ID != x.ID })
	if len(detailed) == 0 {
		r.Notes = append(r.Notes, x.ID+": "+noteIfGone)
		return []failure.Finding{x}
	}
	return detailed
}

// defectsOf lists the rows that fail a hunt. A row keeps the names that only an earlier build has
// shown, or they would make the next hunt inconclusive.
func defectsOf(rows []huntreport.Failure) (all []defect) {
	for _, row := range rows {
		var d defect
		for _, f := range append([]huntreport.Finding{row.Finding}, row.Also...) {
			if failsHunt(&f) || f.Section() == huntreport.SectionUnsure {
				d.findings = append(d.findings, f.Finding)
			}
		}
		if failsHunt(&row.Finding) {
			all = append(all, d)
		}
	}
	return all
}

// failsHunt is also true for what a comparison with a baseline cannot decide.
func failsHunt(f *huntreport.Finding) bool {
	return f.Fails() || f.Section() == huntreport.SectionUncompared
}
