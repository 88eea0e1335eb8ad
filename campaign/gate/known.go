package gate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"soak/checkers"
	"soak/history"
	"soak/history/failure"
	"soak/results/known"
	"soak/results/narrate"
	"soak/results/observe"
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

	by []string // the words of all entries that accept a part of it
}

// Words name the failure with its total.
func (f *FailureUse) Words() string {
	text := f.ID + ": " + narrate.Damage(f.Lost, f.Violations)
	if f.Refused != "" {
		text += "; " + f.Refused
	}
	if f.AcceptedAs != "" {
		text += known.OtherName(f.ID, f.AcceptedAs)
	}
	return text
}

// GapUse is a part that an attempt has left out.
type GapUse struct {
	history.Gap
	Known string `json:"known,omitempty"` // who answers for it; "": the gate cannot pass
}

// recordAcceptance records which entry of the file accepts each failure and gap of the attempt's
// report. A failure has a part for each cause or request, and those that no entry accepts go into
// Unaccepted.
func (a *Attempt) recordAcceptance(file *known.File, scenario string, now time.Time) {
	accepting := entryBySignature{}
	for _, f := range a.report.Failures() {
		use := FailureUse{ID: f.ID, Harm: f.Harm, Rank: f.Rank, Lost: f.Lost, Losses: f.Losses, Violations: f.Violations}
		use.Sentence = narrate.Deed(f.Worst.Violation)
		parts := observe.Failure(a.Folder, a.report, &f)
		unaccepted := use.applyKnownFile(parts, file, scenario, now) // it sets use.Known
		a.Unaccepted = append(a.Unaccepted, unaccepted...)
		a.Failures = append(a.Failures, use)
		accepting.record(parts[0].Signatures, use.Known) // all parts have the same signatures
	}
	for _, gap := range a.report.Gaps {
		a.Gaps = append(a.Gaps, GapUse{gap, file.AcceptGap(gap.Name, scenario, now)})
	}
	for _, gap := range a.seen.Gaps {
		if entry := file.AcceptUndecided(gap, scenario, now); entry != "" && !gap.IsOfFailure {
			a.Gaps = append(a.Gaps, GapUse{history.Gap{What: gap.What}, entry})
		}
	}
	a.Findings = append(a.Findings, signatureRows(a.report, accepting)...)
}

// entryBySignature describes the entry that accepts each signature (checker, kind and place) of a
// violation. The value "" means that the signature is refused.
type entryBySignature map[checkers.Signature]string

// record stores the entry that accepts one failure, or "" for none, under each of its signatures.
// Failures can share a signature, which stays refused once any of them is refused.
func (m entryBySignature) record(signatures []failure.Signature, entry string) {
	for _, s := range signatures {
		key := checkers.Signature{Checker: s.Checker, Kind: s.Kind, Place: s.Place}
		earlier, isSeen := m[key]
		isRefused := isSeen && earlier == ""
		if !isRefused {
			m[key] = entry
		}
	}
}

// signatureRows lists a report's violations grouped by signature, each with its accepting entry.
func signatureRows(report *checkers.Report, accepting entryBySignature) (rows []FindingUse) {
	for _, f := range narrate.Findings(report) {
		rows = append(rows, FindingUse{Signature: f.Signature.String(), Checker: f.Checker, Count: f.Count, Sentence: f.Sentence, Known: accepting[f.Signature]})
	}
	return rows
}

// applyKnownFile stores in f which entries accept the failure, or why they refuse it. A failure has
// a part for each cause or request, and is accepted only if all parts are. It returns the parts
// that no entry accepts.
func (f *FailureUse) applyKnownFile(parts []failure.Finding, file *known.File, scenario string, now time.Time) (unaccepted []failure.Finding) {
	var lastAccepted known.Decision
	for _, x := range parts {
		decision := file.Accept(&x, scenario, now)
		if decision.By == "" {
			unaccepted = append(unaccepted, x)
			f.Refused = cmp.Or(f.Refused, decision.Refused)
			continue
		}
		lastAccepted = decision
		f.by = append(f.by, decision.Entries...)
	}
	if unaccepted == nil {
		f.Known, f.AcceptedAs = lastAccepted.By, lastAccepted.As
	}
	return unaccepted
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
				o.FailureUse, o.Folder = f, x.Attempt.Folder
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

// Unaccepted lists, for each attempt, the findings and the gaps that no entry of known_failures has
// accepted.
func (r *Result) Unaccepted() (all []failure.Observation) {
	for _, x := range r.rows() {
		if x.Attempt == nil {
			continue
		}
		left := failure.Observation{Scenario: x.Scenario, Findings: x.Attempt.Unaccepted}
		for _, gap := range x.Attempt.Gaps {
			if gap.Known == "" {
				left.Gaps = append(left.Gaps, failure.Gap{Name: gap.Name, What: gap.What})
			}
		}
		all = append(all, left)
	}
	return all
}

// Entries are the lines of a gate file that would accept what has failed the gate, and no more; ""
// if nothing has.
func (r *Result) Entries() string {
	var ofFailures, ofGaps []known.Entry
	for _, left := range r.Unaccepted() {
		for _, x := range left.Findings {
			ofFailures = append(ofFailures, known.EntryFor(&x, left.Scenario, r.Started))
		}
		for _, gap := range left.Gaps {
			ofGaps = append(ofGaps, known.EntryForGap(gap.Name, left.Scenario, r.Started))
		}
	}
	var lines strings.Builder
	for _, entry := range known.Join(slices.Concat(ofFailures, ofGaps)) {
		lines.WriteString("  - " + entry.String() + "\n")
	}
	if lines.Len() == 0 {
		return ""
	}
	return "known_failures:\n" + lines.String()
}

// Sighting says whether the gate has met a known failure. A gate has too few runs to call it fixed.
func (r *Result) Sighting(k KnownUse) string {
	if k.Runs > 0 {
		return "seen in " + words.Plural(int64(k.Runs), "run") + r.alsoAccepted(&k.Entry)
	}
	var runs, unjudged int64
	for _, x := range r.rows() {
		isElsewhere := k.Scenario != "" && k.Scenario != x.Scenario
		if x.again || isElsewhere {
			continue
		}
		runs++
		a := cmp.Or(x.Attempt, &Attempt{})
		if slices.ContainsFunc(a.seen.Findings, func(found failure.Finding) bool { return k.IsAbout(&found) }) {
			return "seen, but not accepted"
		}
		if a.report == nil || len(a.seen.Gaps) > 0 {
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
	return "not seen in " + words.Plural(runs, "run")
}

// alsoAccepted names the failures that an entry has accepted without naming them.
func (r *Result) alsoAccepted(k *known.Entry) string {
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
