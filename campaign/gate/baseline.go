package gate

import (
	"fmt"
	"slices"

	"soak/results"
	"soak/results/compare"
)

// Regression is the outcome of a comparison in which a measure got worse.
const Regression = "regression"

// Set is runs that can be compared with those of the same Name.
type Set struct {
	Name string // "kill on docker (franz-go)"
	Runs []*compare.Run

	plain       string // the name without the client, which only a gate knows
	entry       int    // as Repetition.Entry
	repetitions []int
}

// Sets sorts runs by their scenario and driver.
func Sets(runs []*compare.Run) (sets []Set) {
	for _, r := range runs {
		sets = addTo(sets, r, &Repetition{}, -1)
	}
	return sets
}

// addTo keeps the entries of a gate apart: alike ones are numbered.
func addTo(sets []Set, r *compare.Run, of *Repetition, repetition int) []Set {
	plain := r.Run.Scenario + " on " + r.Run.Driver
	if r.Run.Outside() || r.Run.App != nil {
		plain += ", " + results.SubjectOf(r.Run).Name
	}
	if r.Run.ClientProtocol != "" {
		plain += ", protocol of " + r.Run.ClientProtocol
	}
	first := plain
	if of.Client != "" {
		first += " (" + string(of.Client) + ")"
	}
	for n, name := 2, first; ; n, name = n+1, fmt.Sprintf("%s #%d", first, n) {
		i := slices.IndexFunc(sets, func(s Set) bool { return s.Name == name })
		if i < 0 {
			i, sets = len(sets), append(sets, Set{Name: name, plain: plain, entry: of.Entry})
		}
		if s := &sets[i]; s.entry == of.Entry {
			s.Runs, s.repetitions = append(s.Runs, r), append(s.repetitions, repetition)
			return sets
		}
	}
}

// Matches reports whether two sets can be compared.
func (s Set) Matches(other Set) bool {
	ofNoGate := s.repetitions[0] < 0 || other.repetitions[0] < 0
	return s.Name == other.Name || ofNoGate && s.plain == other.plain
}

// Sets reads the last attempt of each repetition.
func (s *Stored) Sets() ([]Set, error) { return s.sets(s.Run) }

func (r *Result) sets(open func(folder string) (*results.Folder, error)) (sets []Set, err error) {
	for i, rep := range r.Repetitions {
		if len(rep.Attempts) == 0 || rep.Attempts[len(rep.Attempts)-1].Folder == "" {
			continue
		}
		f, err := open(rep.Attempts[len(rep.Attempts)-1].Folder)
		if err != nil {
			return nil, err
		}
		run, err := compare.Load(f)
		if err != nil {
			return nil, err
		}
		sets = addTo(sets, run, &rep, i)
	}
	return sets, nil
}

// Baseline is what a gate's measures must not be worse than.
type Baseline struct {
	Name      string // as the user named it
	Sets      []Set
	Threshold float64 // as in compare.Options
}

// Comparison is what came of comparing one scenario's runs with the baseline.
type Comparison struct {
	Name        string `json:"name"`
	Outcome     string `json:"outcome"` // Holds, Regression or NoData
	Why         string `json:"why"`
	Repetitions []int  `json:"repetitions,omitempty"` // positions in Result.Repetitions
}

// compareWith judges measures only. Violations have failed the gate already, or are known.
func (r *Result) compareWith(b *Baseline) {
	r.Baseline = b.Name
	sets, err := r.sets(func(folder string) (*results.Folder, error) { return results.Open("", folder) })
	if err != nil {
		r.Comparisons = []Comparison{{Name: "all runs", Outcome: NoData, Why: err.Error()}}
	}
	for _, set := range sets {
		c := Comparison{Name: set.Name, Outcome: NoData, Why: "the baseline has no such runs", Repetitions: set.repetitions}
		if i := slices.IndexFunc(b.Sets, set.Matches); i >= 0 {
			found := compare.Compare(b.Sets[i].Runs, set.Runs, compare.Options{Threshold: b.Threshold})
			found.Verdicts = compare.Verdicts{}
			c.Outcome = map[compare.Outcome]string{compare.Fine: Holds, compare.Inconclusive: NoData, compare.Worse: Regression}[found.Outcome()]
			c.Why = found.Sentence()
		}
		r.Comparisons = append(r.Comparisons, c)
	}
}
