package accept

import (
	"slices"

	"soak/campaign/hunt"
	"soak/history/failure"
	"soak/results/huntreport"
	"soak/results/listing"
)

// openHunt needs only hunt.json, as the folder may be a renamed or pruned download.
func openHunt(dir string) (*Result, error) {
	stored, err := huntreport.Read(dir)
	if err != nil {
		return nil, err
	}
	r := &Result{Path: dir, Command: []string{"hunt"}}
	for _, d := range defectsOf(stored.Failures) {
		var findings []failure.Finding
		for _, x := range d.findings {
			findings = append(findings, r.completeOlder(stored, x)...)
		}
		r.defects = append(r.defects, defect{findings: findings})
	}
	for _, part := range stored.Parts {
		if stored.Verdict != listing.Holds {
			r.add(failure.Observation{Gaps: part.Gaps}, "")
		}
	}
	return r, nil
}

// completeOlder looks up what an older hunt.json lacks: the versions of a check in the journal, and
// the cause and the damage of a loss in its run. If those are gone, it leaves a note.
func (r *Result) completeOlder(stored *huntreport.Stored, x failure.Finding) (found []failure.Finding) {
	lacking := ""
	switch {
	case x.Check() != "" && len(x.Versions) == 0:
		found, _ = hunt.WrongResults(stored.Dir, stored.Build) // the note is for a damaged journal too
		lacking = "the hunt's journal does not have its versions, so its entry accepts any"
	case x.Rank == failure.Loss && x.Damage.Violations == 0:
		if folder, err := stored.Run(x.Folder); err == nil {
			seen, _ := observeRun(folder)
			found = seen.Findings
		}
		lacking = "its run is gone, so the size and the cause of the loss are unknown; hunt again, and accept that hunt"
	default:
		return []failure.Finding{x}
	}
	found = slices.DeleteFunc(found, func(other failure.Finding) bool { return other.ID != x.ID })
	if len(found) == 0 {
		r.Notes = append(r.Notes, x.ID+": "+lacking)
		return []failure.Finding{x}
	}
	return found
}

// defectsOf lists the rows that fail a hunt, also those that stand under another. A row keeps the
// names that only an earlier build has shown, or they would make the next hunt inconclusive.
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
		all = append(all, defectsOf(row.MayFollow)...)
	}
	return all
}

// failsHunt is also true for what a comparison with a baseline cannot decide.
func failsHunt(f *huntreport.Finding) bool {
	return f.Fails() || f.Section() == huntreport.SectionUncompared
}
