package narrate

import (
	"slices"
	"strings"

	"soak/checkers"
	"soak/history"
)

// Steps are the order of events of an application's violation, each with its time.
func (n Narrator) Steps(v *checkers.Violation) (all []Line) {
	if v.Facts.App != nil {
		for _, s := range v.Facts.App.Steps {
			all = append(all, Line{n.clock(s.Time), s.Text})
		}
	}
	return all
}

// appAccount is Account for an application's violation.
func (n Narrator) appAccount(v *checkers.Violation) []Line {
	lines, label := []Line{{"first", v.Sentence}}, "events"
	for _, s := range n.Steps(v) {
		lines, label = append(lines, Line{label, join("  ", s.Label, s.Text)}), ""
	}
	if lines = append(lines, Line{"cause", v.Facts.App.Reason}); v.Facts.App.Remedy != "" {
		lines = append(lines, Line{"remedy", v.Facts.App.Remedy})
	}
	return lines
}

// appViolation is the same on one line.
func (n Narrator) appViolation(v *checkers.Violation) string {
	text := v.Sentence
	if fault := n.Cause(v); fault != "" {
		text += ", by " + fault
	}
	return join(". Remedy: ", text+". Cause: "+v.Facts.App.Reason, v.Facts.App.Remedy)
}

// AppFaults says what became of the faults that were planned for an application.
func AppFaults(a *history.App, r *checkers.Report) []Line {
	missed := func(is func(history.AppFault) bool) string {
		var reasons []string
		names := map[string][]string{}
		for _, f := range a.Faults {
			if f.Missed != "" && is(f) {
				name := f.Name
				if f.ID != 0 { // others of its name may have hit
					name = join(" of ", name, f.Target)
				}
				if names[f.Missed] == nil {
					reasons = append(reasons, f.Missed)
				}
				if !slices.Contains(names[f.Missed], name) {
					names[f.Missed] = append(names[f.Missed], name)
				}
			}
		}
		for i, why := range reasons {
			reasons[i] = strings.Join(names[why], ", ") + " (" + why + ")"
		}
		return strings.Join(reasons, "; ")
	}
	return slices.DeleteFunc([]Line{
		{"faults", strings.Join(Tested(r), "; ")},
		{"never hit", missed(func(f history.AppFault) bool { return f.ID != 0 })},
		{"not tried", missed(func(f history.AppFault) bool { return f.ID == 0 })},
	}, func(l Line) bool { return l.Text == "" })
}

// appAdvice is Advice for an application's test that has come to its end, or has given up.
func appAdvice(a *history.App, r *checkers.Report) string {
	switch {
	case a.Advice != "":
		return a.Advice
	case slices.ContainsFunc(AllExcused(r), func(x Excused) bool { return x.Excuse == checkers.ExcuseFilter }):
		return "if the application filters, give --sample a record that passes whatever its token is; else it drops records by itself"
	case slices.ContainsFunc(a.Faults, func(f history.AppFault) bool {
		return f.Needed && f.ID == 0 && strings.HasPrefix(f.Name, "dependency-")
	}):
		return "name the server that gets its writes with --dependency, and have the application use only the proxy's address"
	}
	return "see " + history.AppLog + " in the run's folder; --faults chooses other faults"
}
