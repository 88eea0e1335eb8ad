package huntreport

import (
	"slices"
	"strings"

	"soak/history"
)

// byStrength orders what runs say of one library and mode. One failure outweighs any success.
var byStrength = []history.ClientOutcome{history.ClientAbsent, history.ClientUndecided, history.ClientWorks, history.ClientFails}

// JoinClients adds results to others, and keeps the strongest of each library and mode.
func JoinClients(all, more []history.ClientResult) []history.ClientResult {
	all = slices.Clone(all)
	for _, next := range more {
		at := slices.IndexFunc(all, func(old history.ClientResult) bool { return old.ClientGroup == next.ClientGroup })
		switch {
		case at < 0:
			all = append(all, next)
		case slices.Index(byStrength, next.Outcome) > slices.Index(byStrength, all[at].Outcome):
			all[at] = next
		}
	}
	return all
}

// ClientLines say in one line for each library what has worked, as in "java 4.4.0: works in
// classic, share; fails in transactions".
func (r *Result) ClientLines() (lines []string) {
	var libraries []history.ClientGroup
	for _, c := range r.Clients {
		if library := (history.ClientGroup{Library: c.Library, Version: c.Version}); !slices.Contains(libraries, library) {
			libraries = append(libraries, library)
		}
	}
	for _, library := range libraries {
		lines = append(lines, library.Name()+": "+r.wordsOfLibrary(library))
	}
	return lines
}

func (r *Result) wordsOfLibrary(library history.ClientGroup) string {
	var clauses []string
	for _, outcome := range slices.Backward(byStrength) {
		var modes []string
		for _, c := range r.Clients {
			switch {
			case c.Library != library.Library || c.Version != library.Version || c.Outcome != outcome:
			case c.Mode == "":
				clauses = append(clauses, c.Why)
			default:
				modes = append(modes, string(c.Mode))
			}
		}
		if modes != nil {
			clauses = append(clauses, string(outcome)+" in "+strings.Join(modes, ", "))
		}
	}
	return strings.Join(clauses, "; ")
}
