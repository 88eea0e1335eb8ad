package ledger

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"soak/checkers"
	"soak/history"
	"soak/history/failure"
	"soak/internal/input/night"
	"soak/results"
	"soak/results/compare"
	"soak/results/measure"
	"soak/results/observe"
	"soak/results/words"
)

// format is the version of a line. In the first, a failure has only its ID, and Held also has the
// checkers of a run that has tested too little.
const format, firstFormat = 2, 1

// Run is what stays of a run: a line of runs.jsonl.
type Run struct {
	Format   int             `json:"format"`
	ID       string          `json:"id"`
	Folder   string          `json:"folder"` // its name
	Time     time.Time       `json:"time"`
	Scenario string          `json:"scenario"`
	Driver   string          `json:"driver"`
	Server   results.Subject `json:"server"`
	Bugs     []string        `json:"bugs,omitempty"`
	Build    Build           `json:"build,omitzero"`
	Verdict  string          `json:"verdict"` // as compare.OutcomeOf names it
	Seconds  int64           `json:"seconds"`
	Partial  bool            `json:"partial,omitempty"` // it had only some of its scenario's faults
	Round    int64           `json:"round,omitempty"`   // seconds of each round, if it was a night in rounds
	// Held are the checkers that hold in a run that has tested enough, with spaces between them. Only
	// they show a failure absent.
	Held     string     `json:"held,omitempty"`
	Failures []Sighting `json:"failures,omitempty"`
	// Only of a hunt: the failures that it has repeated and found gone, those of their IDs that no
	// other failure still has, and the folder of its page.
	Gone    []failure.Name `json:"gone_names,omitempty"`
	GoneIDs []string       `json:"gone,omitempty"`
	Hunt    string         `json:"hunt,omitempty"`
	// Measures is nil while the run's records have not been read.
	Measures map[string]float64 `json:"measures"`
}

// SetGone records the failures that a hunt has found gone. remaining are all other failures that
// the hunt knows. A name, or an ID, is recorded as gone only if no remaining failure shares it.
func (r *Run) SetGone(gone, remaining []failure.Name) {
	for _, name := range gone {
		if slices.Contains(remaining, name) { // failures in two versions of a request share a name
			continue
		}
		r.Gone = append(r.Gone, name)
		if !slices.ContainsFunc(remaining, func(other failure.Name) bool { return other.ID == name.ID }) {
			r.GoneIDs = append(r.GoneIDs, name.ID)
		}
	}
}

// Build tells which build of its server a run tested.
type Build struct {
	Label    string `json:"label,omitempty"`
	Version  string `json:"version,omitempty"`
	Checksum string `json:"checksum,omitempty"` // its beginning
}

// String is the most telling of its names; "" if it has none.
func (b Build) String() string {
	return cmp.Or(b.Label, strings.TrimSpace(b.Version+" "+b.Checksum))
}

// isKnownToBe reports whether two builds are surely the same. Two unidentified builds are not.
func (b Build) isKnownToBe(other Build) bool { return b == other && b != Build{} }

const checksumDigits = 12

// Sighting is a failure in one run.
type Sighting struct {
	failure.Name
	Checker    string        `json:"checker"` // of its root
	Harm       checkers.Harm `json:"harm"`
	Lost       int64         `json:"lost,omitempty"`
	Violations int64         `json:"violations"`
	Sentence   string        `json:"sentence"`
	// Broad is the failure that other runs may have counted it to.
	Broad string `json:"broad,omitempty"`

	Rank failure.Rank `json:"rank,omitempty"` // older lines have none
	Odd  bool         `json:"odd,omitempty"`  // ordinary clients do not meet it
	// Also are its other names, with spaces between them: those of older releases, and those that a
	// hunt's other runs gave it.
	Also string `json:"also,omitempty"`
}

// sentenceLength keeps the file small.
const sentenceLength = 200

// SightingOf reduces a finding to what the ledger stores of it in a run's line.
func SightingOf(f *failure.Finding) Sighting {
	s := Sighting{
		Name: f.Name, Checker: f.Checker, Harm: observe.HarmOf(f.Rank), Rank: f.Rank, Lost: f.Damage.Lost, Violations: f.Damage.Violations,
		Sentence: words.Shorten(f.Sentence, sentenceLength), Also: strings.Join(f.Aliases, " "),
	}
	if f.Broad != nil && f.Broad.ID != f.ID {
		s.Broad = f.Broad.ID
	}
	return s
}

func runOf(f *results.Folder, run *history.Run, rep *checkers.Report) Run {
	r := Run{
		Format: format, ID: cmp.Or(run.ID, f.Name()), Folder: f.Name(), Time: f.Began(), Scenario: run.Scenario, Driver: run.Driver,
		Server: results.SubjectOf(run), Bugs: run.Bugs, Verdict: compare.OutcomeOf(rep),
		Build: Build{Label: run.Label, Checksum: run.Checksum[:min(len(run.Checksum), checksumDigits)]},
	}
	start, end := results.Span(run)
	if r.Seconds = int64(time.Duration(end - start).Seconds()); r.Time.IsZero() {
		r.Time = time.Unix(0, start).UTC().Truncate(time.Second)
	}
	if run.Server != nil {
		r.Build.Version = run.Server.Version
	} else if run.Attached != nil {
		r.Build.Version = run.Attached.Software
	}
	seen := observe.Run(f.Path(), run, rep)
	r.Held, r.Partial = strings.Join(seen.Judged.Checkers, " "), rep.LeftOut != ""
	if j, err := night.Read(f.Path()); err == nil { // else it is no night, or measure says what is wrong
		r.Round, r.Seconds = int64(j.Length.Seconds()), int64(j.Took().Seconds())
	}
	for _, found := range seen.Findings {
		r.Failures = append(r.Failures, SightingOf(&found))
	}
	if run.Interrupted != "" || run.HarnessError != "" { // a part of a run would bend the curves
		r.Measures = map[string]float64{}
	}
	return r
}

// followed are the measures that the ledger keeps.
var followed = []string{
	measure.AckedPerSecond, measure.LatencyP50, measure.LatencyP99, measure.ErrorShare, measure.LongestOutage, measure.NodeMemoryMax,
}

// measure reads all records of the run. Damaged ones leave it without measures.
func (r *Run) measure(f *results.Folder, run *history.Run) error {
	r.Measures = map[string]float64{}
	m, err := measure.Of(f.Path(), run, nil)
	if err != nil {
		return fmt.Errorf("its measures are left out: %w", err)
	}
	for _, name := range followed {
		if v := m.Value(name); v.Known {
			r.Measures[name], _ = strconv.ParseFloat(strconv.FormatFloat(v.Value, 'g', 4, 64), 64) // it was just written
		}
	}
	return nil
}

// subject is the same for the runs in which a failure is the same failure.
func (r *Run) subject() string {
	return r.Server.Name + "\x00" + r.Server.Settings + "\x00" + strings.Join(r.Bugs, "\x00")
}

// series is the same for the runs whose rates and measures can be compared.
func (r *Run) series() string {
	return fmt.Sprint(r.subject(), "\x00", r.Scenario, "\x00", r.Driver, "\x00", r.Round)
}

// Subject names the server for people.
func (r *Run) Subject() string {
	name := r.Server.Name
	if r.Server.Settings != "" {
		name += ", setup " + r.Server.Settings
	}
	if len(r.Bugs) > 0 {
		name += " with " + strings.Join(r.Bugs, ", ")
	}
	return name
}

// observe converts a stored run to an observation, with one finding for each of r.Failures, in
// their order. gone has the failures that the run, if it is a hunt, found gone. Lines of the first
// format store only IDs, so their names are looked up by ID in fullNames.
func (r *Run) observe(fullNames map[string]failure.Name) (seen failure.Observation, gone []failure.Name) {
	fullName := func(name failure.Name) failure.Name {
		if r.Format == firstFormat {
			return cmp.Or(fullNames[name.ID], name)
		}
		return name
	}
	// The first format also lists the checkers of a run that tested too little to prove anything.
	canTrustHeld := r.Format != firstFormat || r.testedEnough()
	if canTrustHeld {
		seen.Judged.Checkers = strings.Fields(r.Held)
	}
	seen.Findings = make([]failure.Finding, len(r.Failures))
	for i, s := range r.Failures {
		found := &seen.Findings[i]
		found.Name, found.Aliases = fullName(s.Name), strings.Fields(s.Also)
		found.Checker, found.Rank = s.Checker, observe.StoredRank(s.Rank, s.Harm)
		if s.Broad != "" {
			found.Broad = &failure.Finding{Name: failure.Name{ID: s.Broad}}
		}
	}
	gone = slices.Clone(r.Gone)
	// The first format has only GoneIDs. In later ones, they repeat a part of Gone.
	for _, id := range r.GoneIDs {
		gone = append(gone, fullName(failure.Name{ID: id}))
	}
	return seen, gone
}

// fullNamesByID maps each failure ID to the first full name that a run gives it. Lines of the
// first format have only IDs and borrow these names, so that an old failure does not become new
// with a new release of Soak.
func fullNamesByID(runs []*Run) map[string]failure.Name {
	whole := map[string]failure.Name{}
	for _, r := range runs {
		if r.Format == firstFormat {
			continue
		}
		for _, s := range r.Failures {
			whole[s.ID] = cmp.Or(whole[s.ID], s.Name)
		}
	}
	return whole
}

// testedEnough reports whether the run did enough work that its passed checkers prove something.
// The verdict holds implies that. A violated run must have passed a coverage checker, which checks
// the amount of work.
func (r *Run) testedEnough() bool {
	passed := strings.Fields(r.Held)
	passedCoverage := slices.Contains(passed, checkers.Coverage) || slices.Contains(passed, checkers.AppCoverage)
	return r.Verdict == "holds" || (r.Verdict == "violated" && passedCoverage)
}

// isTooShortFor reports whether r is too short to show that the failure of another run is absent. A
// complete scenario is always long enough. One that was run in part or in rounds must last about as
// long as the failed run: four fifths of it, as durations vary.
func (r *Run) isTooShortFor(failed *Run) bool {
	isPartOfScenario := r.Partial || r.Round > 0
	isMuchShorter := 5*r.Seconds < 4*failed.Seconds
	return isPartOfScenario && isMuchShorter
}
