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
	"soak/internal/night"
	"soak/results"
	"soak/results/compare"
	"soak/results/measure"
	"soak/results/narrate"
	"soak/results/words"
)

// format is the version of a line.
const format = 1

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
	// Held are the checkers that hold, with spaces between them. Only they show a failure absent.
	Held     string     `json:"held,omitempty"`
	Failures []Sighting `json:"failures,omitempty"`
	// Only of a hunt: the failures that it has repeated and found gone, and the folder of its page.
	Gone []string `json:"gone,omitempty"`
	Hunt string   `json:"hunt,omitempty"`
	// Measures is nil while the run's records have not been read.
	Measures map[string]float64 `json:"measures"`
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

const checksumDigits = 12

// Sighting is a failure in one run.
type Sighting struct {
	ID         string        `json:"id"`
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
	var held []string
	for _, v := range narrate.With(rep, checkers.Holds) {
		held = append(held, v.Checker)
	}
	r.Held, r.Partial = strings.Join(held, " "), rep.LeftOut != ""
	if j, err := night.Read(f.Path()); err == nil { // else it is no night, or measure says what is wrong
		r.Round, r.Seconds = int64(j.Length.Seconds()), int64(j.Took().Seconds())
	}
	for _, x := range rep.Failures() {
		s := Sighting{ID: x.ID, Checker: x.Root.Checker, Harm: x.Harm, Rank: x.Rank, Lost: x.Lost, Violations: x.Violations}
		s.Also = strings.Join(x.Aliases(), " ")
		s.Sentence = words.Shorten(narrate.Deed(x.Worst.Violation), sentenceLength)
		if x.Broad != nil && x.Broad.ID != x.ID {
			s.Broad = x.Broad.ID
		}
		r.Failures = append(r.Failures, s)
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

func (r *Run) sighting(id string) *Sighting {
	hasName := func(s Sighting) bool { return s.ID == id || slices.Contains(strings.Fields(s.Also), id) }
	if i := slices.IndexFunc(r.Failures, hasName); i >= 0 {
		return &r.Failures[i]
	}
	return nil
}

// mayHide reports whether the run may have counted a failure to a broader one.
func (r *Run) mayHide(s *Sighting) bool {
	return s.Broad != "" && r.sighting(s.Broad) != nil && !slices.Contains(strings.Fields(r.Held), s.Checker)
}

// clears reports whether the run could have shown what this checker found in another, and did not.
func (r *Run) clears(checker string, failed *Run) bool {
	held := func(checker string) bool { return strings.Contains(" "+r.Held+" ", " "+checker+" ") }
	complete := r.Verdict == "holds" || r.Verdict == "violated" && (held(checkers.Coverage) || held(checkers.AppCoverage))
	// An hour of an eight-hour scenario is as good as another hour, and a minute is not.
	return complete && held(checker) && (!r.Partial && r.Round == 0 || 5*r.Seconds >= 4*failed.Seconds)
}
