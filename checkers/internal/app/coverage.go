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
		What:  "the application worked without faults, each fault that applies to it hit, and it caught up afterwards",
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
	var hit, untried []string
	for _, planned := range c.app.Faults {
		i := slices.IndexFunc(c.Faults(), func(f *history.Fault) bool { return f.ID == planned.ID && f.Proven() })
		switch {
		case i >= 0:
			hit = append(hit, c.outcomeOf(planned.Name, c.Faults()[i], lost, repeated))
			if planned.Needed && planned.Missed != "" && ended {
				missing = append(missing, fmt.Sprintf("the fault %s did not hit: %s", planned.Name, planned.Missed))
			}
		case !planned.Needed || !ended:
		case planned.ID == 0:
			untried = append(untried, planned.Name)
		default:
			missing = append(missing, fmt.Sprintf("the fault %s did not hit: %s", planned.Name, planned.Missed))
		}
	}
	if len(untried) > 0 {
		missing = append(missing, "faults that were not tried: "+strings.Join(untried, ", "))
	}
	if len(hit) == 0 && len(missing) == 0 {
		missing = append(missing, "no fault hit the application")
	}
	v := c.Verdict(int64(len(c.app.Faults)), "faults", judge.Plural(int64(len(hit)), "fault")+" hit the application", missing)
	v.Situations = hit
	return v
}

// outcomeOf is "hold: 3 lost, 12 repeated", or the name alone.
func (c *coverage) outcomeOf(name string, f *history.Fault, lost, repeated []damage) string {
	between := ": "
	for i, all := range [][]damage{lost, repeated} {
		if n := records(slices.DeleteFunc(slices.Clone(all), func(d damage) bool { return d.fault != f })); n > 0 {
			name, between = fmt.Sprintf("%s%s%d %s", name, between, n, []string{"lost", "repeated"}[i]), ", "
		}
	}
	return name
}
