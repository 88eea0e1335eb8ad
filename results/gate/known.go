package gate

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"soak/checkers"
	"soak/results/narrate"
	"soak/results/words"
)

// FailureUse is a failure of an attempt.
type FailureUse struct {
	ID         string        `json:"id"`
	Harm       checkers.Harm `json:"harm"`
	Lost       int64         `json:"lost,omitempty"`
	Losses     int64         `json:"losses,omitempty"` // what max_lost limits
	Violations int64         `json:"violations"`
	Sentence   string        `json:"sentence"`
	Known      string        `json:"known,omitempty"`   // who answers for it; "": it fails the gate
	Refused    string        `json:"refused,omitempty"` // why an entry that names it does not accept it

	by []string // all entries that accept a part of it, as Known.Words
}

// Words name the failure with its total.
func (f *FailureUse) Words() string {
	text := f.ID + ": " + narrate.Damage(f.Lost, f.Violations)
	if f.Refused != "" {
		text += "; " + f.Refused
	}
	return text
}

// beyond says which of the entry's limits a failure exceeds; "" if none.
func (k *Known) beyond(scenario string, f *checkers.Failure) string {
	switch {
	case k.Scenario != "" && k.Scenario != scenario:
		return "it is accepted only in " + k.Scenario
	case k.MaxLost != nil && f.Losses > *k.MaxLost:
		return fmt.Sprintf("max_lost is %d", *k.MaxLost)
	case k.MaxViolations > 0 && f.Violations > k.MaxViolations:
		return fmt.Sprintf("max_violations is %d", k.MaxViolations)
	}
	return ""
}

// accept gives an attempt its failures and findings, each with the entry that accepts it. An entry
// accepts a whole failure by its identity, or single violations by their signature.
func (p *Plan) accept(a *Attempt, scenario string, rep *checkers.Report, now time.Time) {
	accepted := map[checkers.Signature]string{} // "" once a violation of it is not
	for _, f := range rep.Failures() {
		use := FailureUse{ID: f.ID, Harm: f.Harm, Lost: f.Lost, Losses: f.Losses, Violations: f.Violations, Sentence: narrate.Deed(f.Worst.Violation)}
		find := func(names func(*Known) bool) string {
			for i := range p.Known {
				if k := &p.Known[i]; names(k) {
					why := k.beyond(scenario, &f)
					if why == "" {
						return k.Words()
					}
					use.Refused = cmp.Or(use.Refused, why)
				}
			}
			return ""
		}
		whole, all := find(func(k *Known) bool { return k.Failure == f.ID && now.Before(k.Until) }), true
		if whole != "" {
			use.by = []string{whole}
		}
		var claims []claim
		for _, v := range narrate.Broken(narrate.Only(rep, &f)) {
			for i := range v.Violations {
				c := claim{Sighting: checkers.Sighting{Checker: v.Checker, Violation: &v.Violations[i]}, by: whole}
				if c.by == "" {
					c.by = find(func(k *Known) bool { return k.Matches(c.Signature(), now) })
				}
				claims = append(claims, c)
			}
		}
		if missing := p.acceptNewer(claims); missing != "" {
			use.Refused = cmp.Or(use.Refused, "no entry accepts "+missing)
		}
		for _, c := range claims {
			if before, seen := accepted[c.Signature()]; !seen || before != "" {
				accepted[c.Signature()] = c.by
			}
			if all = all && c.by != ""; c.by != "" && !slices.Contains(use.by, c.by) {
				use.by = append(use.by, c.by)
			}
		}
		switch {
		case !all || len(use.by) == 0:
		case f.Unsure || whole == "" && slices.ContainsFunc(rep.Verdicts, func(v checkers.Verdict) bool { return slices.Contains(f.Checkers, v.Checker) && hidesMore(&v, claims) }):
			use.Refused = "there are more violations than the verdict stores, so they may not all be known failures"
		default:
			use.Known, use.Refused = use.by[0], ""
		}
		a.Failures = append(a.Failures, use)
		if use.Known == "" && all {
			a.unsure = append(a.unsure, f.Checkers...)
		}
	}
	for _, f := range narrate.Findings(rep) {
		a.Findings = append(a.Findings, FindingUse{Signature: f.Signature.String(), Checker: f.Checker, Count: f.Count, Sentence: f.Sentence, Known: accepted[f.Signature]})
	}
}

// countKnown counts the runs in which each entry has accepted something.
func (r *Result) countKnown() {
	rows := r.rows()
	for i := range r.Known {
		k := &r.Known[i]
		entry := k.Words()
		k.Runs = 0
		for _, x := range rows {
			if x.Attempt != nil && slices.ContainsFunc(x.Attempt.Failures, func(f FailureUse) bool { return slices.Contains(f.by, entry) }) {
				k.Runs++
			}
		}
	}
}

// Failure is a failure over all runs of the gate. Its damage is that of its worst run.
type Failure struct {
	FailureUse
	Runs      int
	Folder    string // of the worst run
	Scenarios []string
}

// Failures lists those of all attempts: first what fails the gate, and the most harmful of that. A
// failure that was accepted in some runs only is listed twice.
func (r *Result) Failures() []Failure {
	var out []Failure
	for _, x := range r.rows() {
		if x.Attempt == nil {
			continue
		}
		for _, f := range x.Attempt.Failures {
			i := slices.IndexFunc(out, func(o Failure) bool { return o.ID == f.ID && (o.Known == "") == (f.Known == "") })
			if i < 0 {
				i, out = len(out), append(out, Failure{})
			}
			o := &out[i]
			if o.Runs++; o.Runs == 1 || cmp.Or(cmp.Compare(f.Losses, o.Losses), cmp.Compare(f.Harm, o.Harm)) > 0 {
				o.FailureUse, o.Folder = f, x.Attempt.Folder
			}
			if !slices.Contains(o.Scenarios, x.Scenario) {
				o.Scenarios = append(o.Scenarios, x.Scenario)
			}
		}
	}
	slices.SortStableFunc(out, func(a, b Failure) int {
		return cmp.Or(min(len(a.Known), 1)-min(len(b.Known), 1), cmp.Compare(b.Harm, a.Harm), cmp.Compare(b.Lost, a.Lost))
	})
	return out
}

// accepted says what known failures have let pass; "" if nothing.
func (r *Result) accepted() string {
	var parts []string
	for _, f := range r.Failures() {
		if f.Known != "" {
			parts = append(parts, fmt.Sprintf("%s in %s (at worst %s; harm: %s)", f.ID, words.Plural(int64(f.Runs), "run"), narrate.Damage(f.Lost, f.Violations), f.Harm))
		}
	}
	return strings.Join(parts, ", ")
}

// acceptedDays is how long a printed entry lasts.
const acceptedDays = 30

// Entries are the lines of a gate file that would accept what has failed the gate; "" if nothing
// has. Losses vary from run to run, so max_lost is a round number well above the worst.
func (r *Result) Entries() string {
	text := ""
	for _, f := range r.Failures() {
		if f.Known != "" {
			continue
		}
		limit := min(f.Losses, 1)
		for limit < 10*f.Losses {
			limit *= 10
		}
		id := f.ID
		if strings.Trim(id, "abcdefghijklmnopqrstuvwxyz-") != "" {
			id = strconv.Quote(id)
		}
		text += fmt.Sprintf("  - {failure: %s, max_lost: %d, owner: YOU, expires: %s}\n", id, limit, r.Started.AddDate(0, 0, acceptedDays).Format(time.DateOnly))
	}
	if text == "" {
		return ""
	}
	return "known_failures:\n" + text
}
