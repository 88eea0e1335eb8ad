package coverage

import (
	"fmt"
	"slices"
	"strings"

	"soak/history"
)

// struck says which transitions confirmed faults have met; "" if none did.
func struck(faults []*history.Fault) string {
	var order []history.Transition
	times := map[history.Transition]int{}
	for _, f := range faults {
		for _, t := range f.Struck() {
			if times[t]++; times[t] == 1 {
				order = append(order, t)
			}
		}
	}
	if len(order) == 0 {
		return ""
	}
	slices.Sort(order)
	var names []string
	for _, t := range order {
		name := string(t)
		if times[t] > 1 {
			name += fmt.Sprintf(" (%d times)", times[t])
		}
		names = append(names, name)
	}
	return "faults met the transitions " + strings.Join(names, ", ")
}
