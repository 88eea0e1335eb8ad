package narrate

import (
	"fmt"
	"slices"

	"soak/checkers"
	"soak/results/words"
)

// Excused is what one checker found, and an excuse covered.
type Excused struct {
	Checker string
	checkers.Excused
}

// AllExcused lists what was excused, in the report's order.
func AllExcused(r *checkers.Report) []Excused {
	var all []Excused
	for i := range r.Verdicts {
		for _, x := range r.Verdicts[i].Excused {
			all = append(all, Excused{r.Verdicts[i].Checker, x})
		}
	}
	return all
}

// Excuses are those that a report has used, each once, by name.
func Excuses(r *checkers.Report) []checkers.Excuse {
	var names []checkers.Excuse
	for _, x := range AllExcused(r) {
		names = append(names, x.Excuse)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Scope is where and when an excuse applies: "orders-0, from 8.000 s to 12.500 s".
func (n Narrator) Scope(x checkers.Excused) string {
	from, to := n.clock(x.From), n.clock(x.To)
	if from == "" || to == "" {
		return x.Place
	}
	return fmt.Sprintf("%s, from %s to %s", x.Place, from, to)
}

// Excusal says on one line what was excused, why, and what the first anomaly was.
func (n Narrator) Excusal(x checkers.Excused) string {
	return fmt.Sprintf("%s, %s: %s (%s) in %s: %s. First: %s", x.Kind, words.Plural(x.Count, "time"), x.Excuse, x.Ruling, n.Scope(x), x.Why, ShortIDs(x.Example))
}
