package app

import (
	"fmt"
	"slices"
	"strings"

	"soak/checkers/internal/judge"
	"soak/history"
)

// CoverageID is the id in verdicts.
const CoverageID = "app-coverage"

// Coverage is a line of the table of checkers.
var Coverage = &judge.Entry{
	Info: judge.Info{
		ID: CoverageID, Family: CoverageID,
		Short: "the faults hit the application",
		What:  "the application must work before the first fault and catch up after the last, and enough faults must take effect",
	},
	Needs: judge.OfApp,
	New:   func(b judge.Base) judge.Checker { return &coverage{newStory(b)} },
}

// coverage accuses nobody. Its situations are the faults that hit, each with its damage.
type coverage struct{ story }

func (c *coverage) Finish() judge.Verdict {
	c.settle()
	missing, lost, repeated := c.unfinished(), c.losses(), c.repetitions()
	ended := len(missing) == 0
	var names, untried []string
	hits, total := map[string][]*history.Fault{}, 0
	for _, planned := range c.app.Faults {
		i := slices.IndexFunc(c.Faults(), func(f *history.Fault) bool { return f.ID == planned.ID && f.Proven() })
		switch {
		case i >= 0 && (planned.Missed == "" || !ended): // a test that gives up names its reason there
			if hits[planned.Name] = append(hits[planned.Name], c.Faults()[i]); len(hits[planned.Name]) == 1 {
				names = append(names, planned.Name)
			}
			total++
		case !planned.Needed || !ended:
		case planned.ID != 0:
			missing = append(missing, fmt.Sprintf("the fault %s did not hit: %s", planned.Name, planned.Missed))
		case !slices.Contains(untried, planned.Name):
			untried = append(untried, planned.Name)
		}
	}
	var hit []string
	for _, name := range names {
		hit = append(hit, outcomeOf(name, hits[name], lost, repeated))
	}
	if len(untried) > 0 {
		missing = append(missing, "faults that were not tried: "+strings.Join(untried, ", "))
	}
	if len(hit) == 0 && len(missing) == 0 {
		missing = append(missing, "no fault hit the application")
	}
	holds := judge.Plural(int64(total), "fault") + " hit the application"
	switch {
	case c.app.Chosen:
		holds += ", and only those of --faults were tried"
	case slices.Contains(c.app.Outputs, history.AppSink) && (c.app.Dependencies == nil || hits["dependency-kill"] == nil):
		holds += ", but none was aimed at its writes to the sink"
		if kills := len(hits["sigkill"]); kills > 1 {
			holds += fmt.Sprintf(": %d kills came blindly, under a backlog", kills)
		}
	}
	v := c.Verdict(int64(len(c.app.Faults)), "faults", holds, missing)
	v.Situations = hit
	return v
}

// outcomeOf is "hold: 3 lost, 12 repeated", or "dependency-kill (4 times)", or the name alone.
func outcomeOf(name string, faults []*history.Fault, lost, repeated []damage) string {
	if len(faults) > 1 {
		name += fmt.Sprintf(" (%d times)", len(faults))
	}
	between := ": "
	for i, all := range [][]damage{lost, repeated} {
		if n := records(slices.DeleteFunc(slices.Clone(all), func(d damage) bool { return !slices.Contains(faults, d.fault) })); n > 0 {
			name, between = fmt.Sprintf("%s%s%d %s", name, between, n, []string{"lost", "repeated"}[i]), ", "
		}
	}
	return name
}
