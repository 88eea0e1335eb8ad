package hunt

import (
	"slices"

	"soak/history/failure"
	"soak/history/kafkabugs"
	"soak/internal/text/hinted"
	"soak/internal/text/nearest"
	"soak/internal/text/shell"
	"soak/results/huntreport"
	"soak/results/track"
)

func forgetHint(name failure.Name) string {
	return shell.Command("--forget", name.Title()) + " drops it"
}

// namesToForget turns each title that --forget gives into the names of all findings in its row. The
// flag may stay in a script. So a title that was forgotten before is no error if it is unknown, and
// does not drop a failure that this build has shown since.
func (p *Plan) namesToForget() (names []failure.Name, err error) {
	var listed huntreport.Result
	listed.Conclude(p.findings()) // this joins them into the rows that the user has seen
	for _, title := range p.Forget {
		title = kafkabugs.WithCurrentIDs(title)
		wasForgotten := p.forgottenTitles[title]
		named := findingsOfRows(listed.Failures, title)
		if named == nil && !wasForgotten {
			return nil, unknownFailure(title, listed.Findings())
		}
		for _, found := range named {
			isBack := wasForgotten && p.hasShown(p.ownServer.Build, found.Name)
			if !isBack && !slices.Contains(names, found.Name) {
				names = append(names, found.Name)
			}
		}
	}
	return names, nil
}

// hasShown reports whether a build has shown a failure of this name.
func (p *Plan) hasShown(build string, name failure.Name) bool {
	return slices.ContainsFunc(p.failures(), func(f *trackedFailure) bool { return f.Sought.Name == name && f.IsShownBy(build) })
}

// forget drops failures and stalls. Their runs stay, as they are evidence.
func (m *memory) forget(names []failure.Name) {
	isNamed := func(f failure.Finding) bool {
		withoutRequest := failure.Name{ID: f.ID, KnownBug: f.KnownBug, Cause: f.Cause} // as older journals have it
		return slices.Contains(names, f.Name) || slices.Contains(names, withoutRequest)
	}
	for _, name := range names {
		m.forgottenTitles[name.Title()] = true
	}
	m.forgotten = names
	m.book.Forget(func(s *track.Sighting) bool { return isNamed(s.Finding) })
	for _, run := range m.stalls {
		run.found = slices.DeleteFunc(slices.Clone(run.found), isNamed)
	}
	for _, run := range m.groups {
		run.Rows = slices.DeleteFunc(slices.Clone(run.Rows), func(row huntreport.Finding) bool { return isNamed(row.Finding) })
	}
	m.stalls = slices.DeleteFunc(m.stalls, func(run *stalledRun) bool { return len(run.found) == 0 })
}

// findingsOfRows lists those of each row in which one has a title.
func findingsOfRows(rows []huntreport.Failure, title string) (named []huntreport.Finding) {
	for _, row := range rows {
		own := append([]huntreport.Finding{row.Finding}, row.Also...)
		if slices.ContainsFunc(own, func(f huntreport.Finding) bool { return f.Title() == title }) {
			named = append(named, own...)
		}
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
