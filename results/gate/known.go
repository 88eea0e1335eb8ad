package gate

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"soak/checkers"
	"soak/history/failure"
	"soak/internal/knownfile"
	"soak/results/measure"
	"soak/results/narrate"
	"soak/results/words"
)

// FailureUse is a failure of an attempt.
type FailureUse struct {
	ID         string        `json:"id"`
	Harm       checkers.Harm `json:"harm"`
	Rank       failure.Rank  `json:"rank,omitempty"`
	Lost       int64         `json:"lost,omitempty"`
	Losses     int64         `json:"losses,omitempty"` // what max_lost limits
	Violations int64         `json:"violations"`
	Sentence   string        `json:"sentence"`
	Known      string        `json:"known,omitempty"`   // who answers for it; "": it fails the gate
	Refused    string        `json:"refused,omitempty"` // why an entry that names it does not accept it
	// AcceptedAs is the failure that the accepting entry names, if that is a broader or older name.
	AcceptedAs string `json:"accepted_as,omitempty"`

	by       []string // all entries that accept a part of it, as Known.Words
	knownBug string
}

// Words name the failure with its total.
func (f *FailureUse) Words() string {
	text := f.ID + ": " + narrate.Damage(f.Lost, f.Violations)
	if f.Refused != "" {
		text += "; " + f.Refused
	}
	return text + f.otherName()
}

// otherName goes on a sentence about a failure that is accepted without an entry of its own.
func (f *FailureUse) otherName() string {
	if f.AcceptedAs == "" {
		return ""
	}
	return fmt.Sprintf("; %s has no entry, and is accepted by that of %s", f.ID, f.AcceptedAs)
}

// harmWords fall back on the harm, as older gates have stored no rank.
func (f *FailureUse) harmWords() string {
	if f.Rank == 0 {
		return f.Harm.String()
	}
	return f.Rank.Words()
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
		use, claims := p.claim(&f, knownBugOf(&f), scenario, rep, now)
		if use.Known == "" && f.Broad != nil { // the gate file may be older than the split
			// The sign of a known bug in one part of a broad failure accepts no other part.
			broad, broadClaims := p.claim(f.Broad, "", scenario, rep, now)
			if broad.Known != "" {
				use.Known, use.by = broad.Known, broad.by
				use.Refused, use.AcceptedAs = "", broad.AcceptedAs
				claims = slices.DeleteFunc(broadClaims, func(c claim) bool { return !f.Has(c.Checker, c.Violation) })
			} else {
				use.Refused = cmp.Or(use.Refused, broad.Refused)
			}
		}
		if use.AcceptedAs == f.ID { // the part of a broad failure that has kept the name
			use.AcceptedAs = ""
		}
		use.Known += use.otherName()
		all := true
		for _, c := range claims {
			if before, seen := accepted[c.Signature()]; !seen || before != "" {
				accepted[c.Signature()] = c.by
			}
			all = all && c.by != ""
		}
		a.Failures = append(a.Failures, use)
		if use.Known == "" && all {
			a.unsure = append(a.unsure, f.Checkers...)
		}
	}
	for _, gap := range rep.Gaps {
		a.Gaps = append(a.Gaps, GapUse{gap, p.AcceptedGap(gap.Name, scenario, now)})
	}
	for _, f := range narrate.Findings(rep) {
		a.Findings = append(a.Findings, FindingUse{Signature: f.Signature.String(), Checker: f.Checker, Count: f.Count, Sentence: f.Sentence, Known: accepted[f.Signature]})
	}
}

// Accepted says who answers for each failure of a run that an entry accepts, by the failure's ID.
// It is for hunts, so an entry also accepts its failure under another name.
func (p *Plan) Accepted(scenario string, rep *checkers.Report, now time.Time) map[string]string {
	var a Attempt
	p.accept(&a, scenario, rep, now)
	owners := map[string]string{}
	for _, f := range a.Failures {
		owners[f.ID] = f.Known
	}
	for _, f := range rep.Failures() {
		if owners[f.ID] == "" {
			owners[f.ID] = p.acceptAlike(&f, scenario, now)
		}
	}
	return owners
}

// claim finds the entries that accept a failure, and each of its violations.
func (p *Plan) claim(f *checkers.Failure, knownBug, scenario string, rep *checkers.Report, now time.Time) (use FailureUse, claims []claim) {
	use = FailureUse{ID: f.ID, Harm: f.Harm, Rank: f.Rank, Lost: f.Lost, Losses: f.Losses, Violations: f.Violations}
	use.Sentence = narrate.Deed(f.Worst.Violation)
	use.knownBug = knownBug
	find := func(names func(*Known) bool) string {
		for i := range p.Known {
			if k := &p.Known[i]; names(k) {
				why := k.beyond(scenario, f)
				if why == "" {
					return k.Words()
				}
				use.Refused = cmp.Or(use.Refused, why)
			}
		}
		return ""
	}
	whole, all := find(func(k *Known) bool { return k.names(f, now) || k.acceptsBug(knownBug, now) }), true
	if whole != "" {
		use.by = []string{whole}
	}
	for _, v := range narrate.Broken(narrate.Only(rep, f)) {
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
		all = all && c.by != ""
		if c.by != "" && !slices.Contains(use.by, c.by) {
			use.by = append(use.by, c.by)
		}
	}
	isCutShort := func(v checkers.Verdict) bool {
		return slices.Contains(f.Checkers, v.Checker) && hidesMore(&v, claims)
	}
	switch {
	case !all || len(use.by) == 0:
	case f.Unsure, whole == "" && slices.ContainsFunc(rep.Verdicts, isCutShort):
		use.Refused = "there are more violations than the verdict stores, so they may not all be known failures"
	default:
		use.Known, use.Refused = use.by[0], ""
		if at := slices.IndexFunc(p.Known, func(k Known) bool { return k.Words() == whole }); at >= 0 {
			use.AcceptedAs = p.Known[at].Failure
		}
	}
	return use, claims
}

// names reports whether an entry has a failure's ID, or names one of its symptoms in either form.
func (k *Known) names(f *checkers.Failure, now time.Time) bool {
	namesAlias := slices.ContainsFunc(f.Aliases(), func(alias string) bool {
		kind, signature, _ := strings.Cut(alias, ":")
		return k.Failure == alias || k.Place != "" && k.Matches(checkers.Signature{Checker: checkers.Sequences, Kind: kind, Place: signature}, now)
	})
	return (k.Failure == f.ID || namesAlias) && now.Before(k.Until)
}

// countKnown counts the runs in which each entry has accepted something.
func (r *Result) countKnown() {
	rows := r.rows()
	for i := range r.Known {
		k := &r.Known[i]
		entry := k.Words()
		k.Runs = 0
		for _, x := range rows {
			if x.Attempt == nil {
				continue
			}
			hasFailure := slices.ContainsFunc(x.Attempt.Failures, func(f FailureUse) bool { return slices.Contains(f.by, entry) })
			if hasFailure || slices.Contains(x.Attempt.entries(), entry) {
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

	acked int64 // records of the worst run; 0: unknown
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
			if o.Runs++; o.Runs == 1 || cmp.Or(cmp.Compare(f.Losses, o.Losses), cmp.Compare(f.Rank, o.Rank), cmp.Compare(f.Harm, o.Harm)) > 0 {
				o.FailureUse, o.Folder, o.acked = f, x.Attempt.Folder, int64(x.Attempt.Measures[measure.AckedRecords])
			}
			if !slices.Contains(o.Scenarios, x.Scenario) {
				o.Scenarios = append(o.Scenarios, x.Scenario)
			}
		}
	}
	slices.SortStableFunc(out, func(a, b Failure) int {
		failingFirst := min(len(a.Known), 1) - min(len(b.Known), 1)
		return cmp.Or(failingFirst, cmp.Compare(b.Rank, a.Rank), cmp.Compare(b.Harm, a.Harm), cmp.Compare(b.Lost, a.Lost))
	})
	return out
}

// accepted says what known failures have let pass; "" if nothing.
func (r *Result) accepted() string {
	var parts []string
	for _, f := range r.Failures() {
		if f.Known != "" {
			parts = append(parts, fmt.Sprintf("%s in %s (at worst %s; harm: %s)", f.ID, words.Plural(int64(f.Runs), "run"), narrate.Damage(f.Lost, f.Violations), f.harmWords()))
		}
	}
	for _, k := range r.Known {
		if k.Gap != "" && k.Runs > 0 {
			parts = append(parts, fmt.Sprintf("the gap %s in %s", k.Gap, words.Plural(int64(k.Runs), "run")))
		}
	}
	return strings.Join(parts, ", ")
}

func (f *Failure) lossLimit() int64 { return knownfile.LossLimit(f.Losses, f.Lost, f.acked) }

// yamlWord quotes what YAML or a page could take for more than a word.
func yamlWord(text string) string {
	if strings.Trim(text, "abcdefghijklmnopqrstuvwxyz-") != "" {
		return strings.ReplaceAll(strconv.Quote(text), "<", `\x3c`)
	}
	return text
}

// Entries are the lines of a gate file that would accept what has failed the gate, and no more; ""
// if nothing has.
func (r *Result) Entries() string {
	text, expires := "", r.Started.AddDate(0, 0, knownfile.Days).Format(time.DateOnly)
	for _, f := range r.Failures() {
		if f.Known != "" {
			continue
		}
		if f.Rank == failure.UnsafeSetting { // it is the same in each scenario, and for soak inspect
			text += fmt.Sprintf("  - {failure: %s, owner: YOU, expires: %s}\n", yamlWord(f.ID), expires)
			continue
		}
		for _, scenario := range f.Scenarios {
			text += fmt.Sprintf("  - {failure: %s, max_lost: %d, owner: YOU, expires: %s, scenario: %s}\n", yamlWord(f.ID), f.lossLimit(), expires, yamlWord(scenario))
		}
	}
	text += strings.Join(r.gapEntries(expires), "")
	if text == "" {
		return ""
	}
	return "known_failures:\n" + text
}

// Sighting says whether the gate has met a known failure. Only runs that were judged in full can
// suggest that it is fixed.
func (r *Result) Sighting(k KnownUse) string {
	if k.Runs > 0 {
		return "seen in " + words.Plural(int64(k.Runs), "run") + r.alsoAccepted(&k.Known)
	}
	var runs, unjudged int64
	for _, x := range r.rows() {
		if x.again || k.Scenario != "" && k.Scenario != x.Scenario {
			continue
		}
		if x.Attempt != nil && x.Attempt.shows(&k.Known) {
			return "seen, but not accepted"
		}
		if runs++; x.Attempt == nil || !judgedInFull(x.Attempt.report) {
			unjudged++
		}
	}
	switch {
	case runs == 0:
		return "not tested"
	case unjudged > 0:
		return fmt.Sprintf("not seen, but %d of %s could not be judged in full", unjudged, words.Plural(runs, "run"))
	case r.Part != "" || r.Missing != "":
		return "not seen in this part of the gate"
	}
	return "not seen: it may be fixed"
}

// alsoAccepted names the failures that an entry has accepted without naming them.
func (r *Result) alsoAccepted(k *Known) string {
	var ids []string
	for _, f := range r.Failures() {
		if f.AcceptedAs != "" && f.AcceptedAs == k.Failure {
			ids = append(ids, f.ID)
		}
	}
	if ids == nil {
		return ""
	}
	return "; it also accepts " + strings.Join(ids, ", ")
}

// shows is true for an attempt with the failure, even if that has exceeded the entry's limits.
func (a *Attempt) shows(k *Known) bool {
	return slices.ContainsFunc(a.Failures, func(f FailureUse) bool { return f.ID == k.Failure || k.isForBug(f.knownBug) }) ||
		slices.ContainsFunc(a.Findings, func(f FindingUse) bool {
			return f.Signature == k.Signature() || strings.HasPrefix(f.Signature, k.Signature()+" @ ")
		})
}

func judgedInFull(r *checkers.Report) bool {
	return r != nil && r.HarnessError == "" && len(r.AllGaps()) == 0
}
