package hunt

import (
	"encoding/json"
	"slices"
	"strings"

	"soak/campaign/internal/journal"
	"soak/checkers"
	"soak/history/failure"
	"soak/history/kafkabugs"
	"soak/internal/clientharm"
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
	e.trustsBaseline = e.Baseline != ""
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

// nameOfKey reads a key such as "records-lost after kill ", whose last word is the known bug.
func nameOfKey(key string) failure.Name {
	space := max(0, strings.LastIndexByte(key, ' '))
	id, causeWords, _ := strings.Cut(key[:space], " ")
	name := failure.Name{ID: id, KnownBug: strings.TrimSpace(key[space:])}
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

// convertProbe gives each wrong result of a probe its own finding, where older lines have one for
// each check. It also says which checks the probe has made.
func (older *olderOutcome) convertProbe(o *Outcome) {
	o.Judged = older.passedChecks()
	var findings []failure.Finding
	for _, f := range o.Findings {
		if f.Check() == "" {
			findings = append(findings, f)
			continue
		}
		for _, wrong := range older.wrongResultsOf(f) {
			findings = append(findings, wrong)
			o.Judged.Checks[f.Check()] = append(o.Judged.Checks[f.Check()], wrong.Versions...)
		}
	}
	o.Findings = findings
}

// passedChecks is the scope of an older probe, so far without its wrong results.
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

// convertRepeat says which failures a repeat has reached: the one that it was made for, if it was
// clean, and the others of that run which it did not show.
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

// addDamage reads from an older run's folder what entries of known_failures need.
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
	today := observe.Run(folder.Path(), run, report)
	o.Scenario = today.Scenario
	for i := range o.Findings {
		stored := &o.Findings[i]
		if at := slices.IndexFunc(today.Findings, func(f failure.Finding) bool { return f.HasName(stored.ID) }); at >= 0 {
			whole := today.Findings[at]
			stored.Damage, stored.Signatures, stored.Broad = whole.Damage, whole.Signatures, whole.Broad
		}
	}
}

// lacksDamage reports whether a sighting is from an older journal, and has neither its damage nor
// its run. Older hunts kept the run of any sighting that an entry refused, so this one was within
// the limits.
func lacksDamage(s track.Sighting) bool {
	return s.Check() == "" && s.Damage.Violations == 0 && s.Folder == ""
}

// nameKnownBugs keeps one failure from being listed twice. 0.8.0 stored a search's findings without
// their known bugs, and without settings. So this notes the IDs of such findings, and drops one as
// soon as a later run shows its ID with a known bug.
func (m *memory) nameKnownBugs(o *Outcome) {
	for _, f := range o.Findings {
		switch {
		case !hasSteps(&f):
		case f.KnownBug == "" && o.Settings == "":
			m.unnamed = append(m.unnamed, f.ID)
		case f.KnownBug != "" && slices.Contains(m.unnamed, f.ID):
			m.unnamed = slices.DeleteFunc(m.unnamed, func(id string) bool { return id == f.ID })
			m.book.Forget(func(s *track.Sighting) bool { return s.Name == failure.Name{ID: f.ID} && s.Run.Settings == "" })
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
