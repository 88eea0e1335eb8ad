package gate

import (
	"fmt"
	"slices"
	"time"

	"soak/checkers"
	"soak/history"
	"soak/internal/yamlfile"
)

// GapUse is a part that an attempt has left out.
type GapUse struct {
	history.Gap
	Known string `json:"known,omitempty"` // who answers for it; "": the gate cannot pass
}

// readGap reports whether the entry is for a gap.
func (k *Known) readGap(o *yamlfile.Object) bool {
	o.Text("gap", &k.Gap, "")
	if k.Gap == "" {
		return false
	}
	for _, field := range []string{"failure", "signature", "probe", "known_bug", "facts", "max_lost", "max_violations"} {
		if o.Has(field) {
			o.Fail(field, "make two entries", "%s does not go with gap", field)
		}
	}
	return true
}

// AcceptedGap says who answers for a gap; "" if nobody does. Only an entry with the gap's own name
// accepts it.
func (p *Plan) AcceptedGap(name, scenario string, now time.Time) string {
	for i := range p.Known {
		k := &p.Known[i]
		isInScenario := k.Scenario == "" || k.Scenario == scenario
		if name != "" && k.Gap == name && isInScenario && now.Before(k.Until) {
			return k.Words()
		}
	}
	return ""
}

// openGaps are those of a report that no entry accepts.
func (a *Attempt) openGaps(rep *checkers.Report) []checkers.Gap {
	return slices.DeleteFunc(rep.AllGaps(), func(g checkers.Gap) bool {
		return slices.ContainsFunc(a.Gaps, func(use GapUse) bool { return use.Name == g.Name && use.Known != "" })
	})
}

// entries are those that have accepted something of the attempt, each once.
func (a *Attempt) entries() (all []string) {
	add := func(entry string) {
		if entry != "" && !slices.Contains(all, entry) {
			all = append(all, entry)
		}
	}
	for _, f := range a.Failures {
		add(f.Known)
	}
	for _, g := range a.Gaps {
		add(g.Known)
	}
	return all
}

// gapEntries are the lines of a gate file that would accept the open gaps of all runs.
func (r *Result) gapEntries(expires string) (lines []string) {
	for _, x := range r.rows() {
		if x.Attempt == nil {
			continue
		}
		for _, g := range x.Attempt.Gaps {
			line := fmt.Sprintf("  - {gap: %s, owner: YOU, expires: %s, scenario: %s}\n", yamlWord(g.Name), expires, yamlWord(x.Scenario))
			if g.Known == "" && !slices.Contains(lines, line) {
				lines = append(lines, line)
			}
		}
	}
	return lines
}
