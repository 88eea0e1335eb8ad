package hunt

import (
	"slices"

	"soak/internal/hinted"
	"soak/internal/nearest"
	"soak/internal/shell"
	"soak/results/huntreport"
)

func forgetHint(id string) string { return shell.Command("--forget", id) + " drops it" }

// idsToForget turns the names of Options.Forget into the IDs of all findings in their rows. A name
// that is forgotten already is no error, so the flag may stay in a script.
func (p *Plan) idsToForget() (ids []string, err error) {
	var all []huntreport.Finding
	for _, f := range p.failures.all {
		all = append(all, f.Finding)
	}
	for _, run := range p.undecided {
		all = append(all, run.anomalies...)
	}
	var remembered huntreport.Result
	remembered.Conclude(all)
	for _, name := range p.Forget {
		named := idsOfRows(remembered.Failures, name)
		if named == nil && !p.everForgotten[name] {
			return nil, unknownFailure(name, all)
		}
		ids = append(ids, named...)
	}
	return slices.Compact(slices.Sorted(slices.Values(ids))), nil
}

// idsOfRows lists the findings of each row in which one has a name. What may follow from a row is
// not forgotten with it.
func idsOfRows(rows []huntreport.Failure, name string) (ids []string) {
	for _, row := range rows {
		own := []string{row.ID}
		for _, other := range row.Also {
			own = append(own, other.ID)
		}
		if slices.Contains(own, name) {
			ids = append(ids, own...)
		}
		ids = append(ids, idsOfRows(row.MayFollow, name)...)
	}
	return ids
}

func unknownFailure(name string, known []huntreport.Finding) error {
	var ids []string
	for _, f := range known {
		ids = append(ids, f.ID)
	}
	hint := "copy the name from the page of the last hunt"
	if near := nearest.Word(name, ids); near != "" {
		hint = "did you mean " + shell.Command(near) + "?"
	}
	return &hinted.Problem{Msg: shell.Command("--forget", name) + ": no hunt in this folder has such a failure", Hint: hint}
}
