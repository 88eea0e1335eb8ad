package accept

import (
	"cmp"

	"soak/history/failure"
	"soak/results/huntreport"
)

// openHunt needs only hunt.json, as the folder may be a renamed or pruned download.
func openHunt(dir string) (*Result, error) {
	hunt, err := huntreport.Read(dir)
	if err != nil {
		return nil, err
	}
	return &Result{Path: dir, Command: []string{"hunt"}, defects: defectsOf(hunt.Failures)}, nil
}

// defectsOf lists the rows that fail a hunt, also those that stand under another. A row keeps the
// names that only an earlier build has shown, or they would make the next hunt inconclusive.
func defectsOf(rows []huntreport.Failure) (all []defect) {
	for _, row := range rows {
		first := row.Finding
		first.Rank = cmp.Or(first.Rank, row.Rank) // JSON has only the rank of the row
		var d defect
		for _, f := range append([]huntreport.Finding{first}, row.Also...) {
			if failsHunt(&f) || f.Section() == huntreport.SectionUnsure {
				d.findings = append(d.findings, findingOf(&f))
			}
		}
		if failsHunt(&first) {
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

func findingOf(f *huntreport.Finding) failure.Finding {
	return failure.Finding{
		Name: failure.Name{ID: f.ID, KnownBug: f.KnownBug, Cause: failure.Cause(f.Cause)}, Aliases: f.Marks,
		Checker: f.Checker, Rank: f.Rank, Sentence: f.Sentence, Facts: f.Facts, Versions: f.Versions,
	}
}
