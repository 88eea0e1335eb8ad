package accept

import (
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
