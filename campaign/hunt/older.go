package hunt

import (
	"encoding/json"
	"slices"
	"strings"

	"soak/campaign/internal/journal"
	"soak/checkers"
	"soak/history/failure"
	"soak/history/kafkabugs"
	"soak/internal/kafka/clientharm"
	"soak/results/observe"
	"soak/results/track"
)

// This file converts the journals of 0.8.0 and 0.9.0 when they are read. No other file knows them.

// lineFormat is that of the journal's lines. Older ones have none.
const lineFormat = 2

// olderEntry has what only older lines have.
type olderEntry struct {
	Forgot []string `json:"forgot"` // the keys of findings
	Run    struct {
		Outcome olderOutcome `json:"outcome"`
	} `json:"run"`
}

type olderFinding struct {
	Harm checkers.Harm `json:"harm"`
}

type olderOutcome struct {
	Findings     []olderFinding  `json:"findings"`
	Examples     []string        `json:"examples"` // the keys of the findings for which the run was kept
	NotOffered   string          `json:"not_offered"`
	ShownBeside  map[string]bool `json:"shown_beside"`
	LossUnjudged bool            `json:"loss_unjudged"`

	Working  []string           `json:"working"`
	Passed   map[string][]int16 `json:"passed"` // a check that is not offered has no version
	Untested []string           `json:"untested"`
	Wrong    []olderWrongResult `json:"wrong"`
}

type olderWrongResult struct {
	Name     string
	Versions []int16
	Harm     clientharm.Harm
}

// olderAnyVersion stood for the version of a check that tries only one.
const olderAnyVersion = -1

// UnmarshalJSON reads a line of any release, and gives known bugs their current ids.
func (e *entry) UnmarshalJSON(line []byte) error {
	type plain entry // has no UnmarshalJSON
	line = []byte(kafkabugs.WithCurrentIDs(string(line)))
	err := json.Unmarshal(line, (*plain)(e))
	if err != nil || e.Format >= lineFormat {
		return err
	}
	var older olderEntry
	if err := json.Unmarshal(line, &older); err != nil {
		return err
	}
	for _, key := range older.Forgot {
		e.Forgotten = append(e.Forgotten, nameOfKey(key))
	}
	if e.Run != nil {
		older.Run.Outcome.convertFindings(&e.Run.Outcome)
		older.Run.Outcome.convertProbe(&e.Run.Outcome)
		older.Run.Outcome.convertRepeat(&e.Run.Task, &e.Run.Outcome)
	}
	return nil
}

// nameOfKey parses the key by which older journals name a finding: "ID CAUSE BUG". The cause is
// optional, and reads like "after kill". Without a known bug, the key ends with its space.
func nameOfKey(key string) failure.Name {
	lastSpace := max(0, strings.LastIndexByte(key, ' '))
	idAndCause, bug := key[:lastSpace], strings.TrimSpace(key[lastSpace:])
	id, causeWords, _ := strings.Cut(idAndCause, " ")
	name := failure.Name{ID: id, KnownBug: bug}
	if cause, isBlamed := strings.CutPrefix(causeWords, "after "); isBlamed {
		name.Cause = failure.Cause(cause)
	} else if causeWords != "" {
		name.Cause = failure.UnknownCause
	}
	return name
}

// convertFindings gives each finding a rank, and leaves it the run's folder only if that was kept
// for it. The flags of a run that was not judged in full become a gap.
func (older *olderOutcome) convertFindings(o *Outcome) {
	for i := range o.Findings {
		f := &o.Findings[i]
		if !slices.ContainsFunc(older.Examples, func(key string) bool { return nameOfKey(key) == f.Name }) {
			f.Folder = ""
		}
		f.Rank = observe.StoredRank(f.Rank, older.Findings[i].Harm)
	}
	if older.LossUnjudged || o.Blocked {
		o.Gaps = []failure.Gap{{What: "it was not judged in full"}}
	}
}

// convertProbe fills in which checks an older probe has made, in which versions. Older lines have
// one finding for each failed check, which it splits into one for each wrong result.
func (older *olderOutcome) convertProbe(o *Outcome) {
	o.Judged = older.passedChecks()
	var findings []failure.Finding
	for _, f := range o.Findings {
		check := f.Check()
		if check == "" { // it is no finding of a probe
			findings = append(findings, f)
			continue
		}
		for _, wrong := range older.wrongResultsOf(f) {
			findings = append(findings, wrong)
			o.Judged.Checks[check] = append(o.Judged.Checks[check], wrong.Versions...)
		}
	}
	o.Findings = findings
}

// passedChecks lists the checks that an older probe has passed or skipped, and those that the
// server has declined. The caller adds the failed ones.
func (older *olderOutcome) passedChecks() failure.Scope {
	scope := failure.Scope{Checks: map[string][]int16{}, Skipped: older.Untested}
	for _, check := range older.Working { // 0.8.0 has only these, without versions
		scope.Checks[check] = nil
	}
	for check, versions := range older.Passed {
		if len(versions) == 0 {
			scope.Declined = append(scope.Declined, check)
		} else {
			scope.Checks[check] = versions
		}
	}
	return scope
}

// wrongResultsOf splits the one finding of a check by the line's list of wrong results. A
// baseline's lines lack that list, so their finding stays whole.
func (older *olderOutcome) wrongResultsOf(whole failure.Finding) (results []failure.Finding) {
	whole.AnyVersion = whole.Versions == nil || slices.Contains(whole.Versions, olderAnyVersion)
	for _, wrong := range older.Wrong {
		if wrong.Name == whole.Check() {
			one := whole
			one.Versions, one.Rank = wrong.Versions, wrong.Harm.Triage()
			results = append(results, one)
		}
	}
	if results == nil {
		return []failure.Finding{whole}
	}
	return results
}

// convertRepeat fills in Judged.Reached for an older repeat: the failures that it has looked for
// and not found. They are the one that it was made for, if it was clean, and those other failures
// of the repeated run that it did not show.
func (older *olderOutcome) convertRepeat(t *Task, o *Outcome) {
	if t.Repeat == nil {
		return
	}
	if o.Clean {
		o.Judged.Reached, o.Judged.Lacking = []failure.Name{t.Repeat.Name}, older.NotOffered
	}
	for key, isShown := range older.ShownBeside {
		if !isShown {
			o.Judged.Reached = append(o.Judged.Reached, nameOfKey(key))
		}
	}
}

// addDamage completes the outcome of an older journal line from the run's folder, if that is still
// readable. Such lines lack the scenario, damage and signatures, by which known_failures accepts a
// finding.
func (p *Plan) addDamage(o *Outcome) {
	folder := p.folder(o.Folder)
	if folder == nil {
		return
	}
	report, err := folder.Report()
	if err != nil {
		return
	}
	run, _ := folder.Run() // only its scenario is needed
	reread := observe.Run(folder.Path(), run, report)
	o.Scenario = reread.Scenario
	for i := range o.Findings {
		stored := &o.Findings[i]
		if at := slices.IndexFunc(reread.Findings, func(f failure.Finding) bool { return f.HasName(stored.ID) }); at >= 0 {
			whole := reread.Findings[at]
			stored.Damage, stored.Signatures, stored.Broad = whole.Damage, whole.Signatures, whole.Broad
		}
	}
}

// lacksDamage reports whether a sighting from an older journal has neither a record of its damage,
// nor a folder to read that from. The probe's findings never have either, so they do not count.
func lacksDamage(s track.Sighting) bool {
	isOfProbe := s.Check() != ""
	return !isOfProbe && s.Damage.Violations == 0 && s.Folder == ""
}

// dropOlderDuplicates keeps one failure from being listed twice. 0.8.0 stored a search's findings
// without their known bugs, and without settings. This notes the IDs of such findings, and forgets
// one as soon as a later run shows its ID with a known bug.
func (m *memory) dropOlderDuplicates(o *Outcome) {
	for _, f := range o.Findings {
		if !hasSteps(&f) {
			continue
		}
		isOlder := f.KnownBug == "" && o.Settings == ""
		replacesOlder := f.KnownBug != "" && slices.Contains(m.idsWithoutBug, f.ID)
		switch {
		case isOlder:
			m.idsWithoutBug = append(m.idsWithoutBug, f.ID)
		case replacesOlder:
			m.idsWithoutBug = slices.DeleteFunc(m.idsWithoutBug, func(id string) bool { return id == f.ID })
			olderName := failure.Name{ID: f.ID}
			m.book.Forget(func(s *track.Sighting) bool { return s.Name == olderName && s.Run.Settings == "" })
		}
	}
}

// WrongResults reads what the probes of one build have found from the journal in a hunt's folder.
// An older hunt.json lacks their versions.
func WrongResults(dir, build string) (all []failure.Finding, err error) {
	err = journal.ReadAny(dir, func(e *entry) error {
		if e.Run != nil && e.Run.Outcome.Build == build && e.Run.Outcome.Judged.IsProbe() {
			all = append(all, e.Run.Outcome.Findings...)
		}
		return nil
	})
	return all, err
}
