package hunt

import (
	"slices"
	"strings"

	"soak/history/kafkabugs"
	"soak/internal/hinted"
	"soak/internal/nearest"
	"soak/internal/shell"
	"soak/results/huntreport"
)

func forgetHint(f *huntreport.Finding) string {
	return shell.Command("--forget", f.Title()) + " drops it"
}

// keysToForget turns the names of Options.Forget into the keys of all findings in their rows. The
// flag may stay in a script: a second time, it is no error, and spares what this build has shown.
func (p *Plan) keysToForget() (keys []string, err error) {
	var listed huntreport.Result
	listed.Conclude(p.findings())
	for _, name := range p.Forget {
		name = kafkabugs.WithCurrentIDs(name)
		named := findingsOfRows(listed.Failures, name)
		if named == nil && !p.everForgotten[name] {
			return nil, unknownFailure(name, listed.Findings())
		}
		for _, found := range named {
			f := p.failures.byKey[found.Key()]
			isBack := p.everForgotten[name] && f != nil && f.wasShownBy(p.ownServer)
			if !isBack {
				keys = append(keys, found.Key())
			}
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(keys))), nil
}

// findingOfKey has the names that a key is made of.
func findingOfKey(key string) *huntreport.Finding {
	space := max(0, strings.LastIndexByte(key, ' '))
	id, _, _ := strings.Cut(key[:space], " ") // a cause may follow it
	return &huntreport.Finding{ID: id, KnownBug: strings.TrimSpace(key[space:])}
}

// findingsOfRows lists those of each row in which one has a name. What may follow from a row is not
// forgotten with it.
func findingsOfRows(rows []huntreport.Failure, name string) (named []huntreport.Finding) {
	for _, row := range rows {
		own := append([]huntreport.Finding{row.Finding}, row.Also...)
		if slices.ContainsFunc(own, func(f huntreport.Finding) bool { return f.Title() == name }) {
			named = append(named, own...)
		}
		named = append(named, findingsOfRows(row.MayFollow, name)...)
	}
	return named
}

func unknownFailure(name string, known []huntreport.Finding) error {
	var ids []string
	for _, f := range known {
		ids = append(ids, f.Title())
	}
	hint := "copy the name from the page of the last hunt"
	if near := nearest.Word(name, ids); near != "" {
		hint = "did you mean " + shell.Command(near) + "?"
	}
	return &hinted.Problem{Msg: shell.Command("--forget", name) + ": the last hunt in this folder lists no such failure", Hint: hint}
}
