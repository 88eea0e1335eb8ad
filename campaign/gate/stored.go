package gate

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"soak/internal/input/runfiles"
	"soak/results"
)

// Stored is a gate that has run.
type Stored struct {
	*Result
	Dir string // its folder, without links
}

// ErrNoGate says that a name is not that of a gate's folder.
var ErrNoGate = errors.New("no gate")

// Open reads the gate that ref names: its folder, also below parent, as "gates/latest". Any other
// error than ErrNoGate is a *results.Problem.
func Open(parent, ref string) (*Stored, error) {
	if filepath.Base(ref) == ResultFile {
		ref = filepath.Dir(ref)
	}
	for _, dir := range []string{ref, filepath.Join(parent, ref)} {
		if filepath.Base(dir) == results.Latest && filepath.Base(filepath.Dir(dir)) == foldersDir {
			dir = cmp.Or(results.LatestIn(filepath.Dir(dir)), dir)
		}
		text, err := runfiles.Read(filepath.Join(dir, ResultFile))
		if damage, is := errors.AsType[*results.Problem](err); is && ref != "" {
			return nil, damage
		}
		if err != nil || ref == "" {
			continue
		}
		s := &Stored{Result: new(Result), Dir: results.RealPath(dir)}
		if err := json.Unmarshal(text, s.Result); err != nil {
			return nil, &results.Problem{Msg: "reading " + filepath.Join(dir, ResultFile), Err: err, Hint: "restore the file, or name the gate's runs instead"}
		}
		if s.Format > Format {
			return nil, &results.Problem{Msg: fmt.Sprintf("%s has format %d", filepath.Join(dir, ResultFile), s.Format), Hint: "use the version of soak that wrote it, or a newer one"}
		}
		return s, nil
	}
	return nil, ErrNoGate
}

// Run opens the folder of an attempt. It lies beside the folder of gates, wherever both were moved.
func (s *Stored) Run(folder string) (*results.Folder, error) {
	parent := filepath.Join(s.Dir, "..", "..")
	path := filepath.Join(parent, filepath.Base(folder))
	if _, err := os.Stat(path); err != nil {
		return nil, &results.Problem{Msg: fmt.Sprintf("the gate's run %s is not in %s", filepath.Base(folder), parent),
			Hint: "it was pruned, or the gate was copied alone; soak export packs a gate with its runs"}
	}
	return results.Open(parent, path)
}

// RestoreUnaccepted fills in the unaccepted findings of violated attempts from their runs' folders,
// as older releases did not store them in gate.json.
func (s *Stored) RestoreUnaccepted() error {
	for _, x := range s.rows() {
		lacksFindings := x.Attempt != nil && x.Attempt.Outcome == Violated && x.Attempt.Unaccepted == nil
		if !lacksFindings {
			continue
		}
		folder, err := s.Run(x.Attempt.Folder)
		if err == nil {
			err = x.Attempt.readRun(folder)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Folders are those that the gate's attempts have left.
func (r *Result) Folders() (all []string) {
	for _, x := range r.rows() {
		if x.Attempt != nil && x.Attempt.Folder != "" {
			all = append(all, x.Attempt.Folder)
		}
	}
	return all
}

// Worst is the folder of the run that says most about why the gate did not pass; "" if none does.
func (r *Result) Worst() string {
	if all := r.Failures(); len(all) > 0 && (all[0].Known == "" || r.Exit == exitHolds) {
		return all[0].Folder
	}
	for _, x := range r.rows() {
		if x.Attempt != nil && !x.again && r.Exit != exitHolds && exitOf(x.Outcome) == r.Exit {
			return x.Attempt.Folder
		}
	}
	return ""
}

// OnlyFailed leaves of the plan the repetitions that did not pass in an earlier gate, with their
// seeds. Those that never ran get a new seed, unless the file has one.
func (p *Plan) OnlyFailed(earlier *Stored, newSeed func() uint64) error {
	if p.Baseline == nil && slices.ContainsFunc(earlier.Comparisons, func(c Comparison) bool { return c.Outcome != Holds }) {
		return &results.Problem{Msg: earlier.Dir + " did not pass against its baseline, so a repetition needs one too", Hint: "add --baseline " + earlier.Baseline}
	}
	if earlier.Missing != "" {
		return &results.Problem{Msg: earlier.Dir + " is not the whole gate: " + earlier.Missing, Hint: "run those shards, and merge again"}
	}
	var left []Entry
	jobs, repeated := p.Jobs(), 0
	for i := range earlier.Repetitions {
		rep := &earlier.Repetitions[i]
		if exitOf(rep.Outcome) == exitHolds && !slices.ContainsFunc(earlier.Comparisons, func(c Comparison) bool { return c.Outcome != Holds && slices.Contains(c.Repetitions, i) }) {
			continue
		}
		at := rep.among(jobs)
		if at < 0 {
			return &results.Problem{Msg: fmt.Sprintf("%s has no single entry that is %s on %s", p.File, rep.Name(), rep.Driver), Hint: "run the whole gate"}
		}
		e := *jobs[at].Entry
		seed := newSeed()
		if n := len(rep.Attempts); n > 0 {
			seed = rep.Attempts[n-1].Seed
		} else if rep.Number >= 1 && rep.Number <= len(e.Seeds) && rep.Of == e.Repetitions {
			seed = e.Seeds[rep.Number-1]
		}
		if n := len(left); n == 0 || left[n-1].position != e.position || left[n-1].Drivers[0] != rep.Driver {
			e.Drivers, e.Repetitions, e.Seeds = []string{rep.Driver}, 0, nil
			left = append(left, e)
		}
		last := &left[len(left)-1]
		last.Repetitions, last.Seeds, repeated = last.Repetitions+1, append(last.Seeds, seed), repeated+1
	}
	if repeated == 0 {
		return &results.Problem{Msg: "every repetition passed in " + earlier.Dir, Hint: "leave out --failed to run the whole gate"}
	}
	p.Entries = left
	p.part = fmt.Sprintf("only %d of the gate's %d repetitions, which had not passed", repeated, len(jobs))
	return nil
}

// among finds a job of the entry that made the repetition; -1 if that is not certain. The entry's
// server may be another by now, as that is how a fix is tried. It only tells alike entries apart.
func (r *Repetition) among(jobs []Job) int {
	var left []int
	for i, j := range jobs {
		if j.Number == 1 && j.Entry.Scenario == r.Scenario && j.Driver == r.Driver {
			left = append(left, i)
		}
	}
	for _, differs := range []func(now Repetition) bool{
		func(now Repetition) bool { return now.Name() != r.Name() || !slices.Equal(now.Bugs, r.Bugs) },
		func(now Repetition) bool { return now.Entry != r.Entry },
	} {
		if len(left) > 1 {
			left = slices.DeleteFunc(left, func(i int) bool { return differs(jobs[i].repetition()) })
		}
	}
	if len(left) != 1 {
		return -1
	}
	return left[0]
}

// List returns the gates under parent that have begun, the oldest first.
func List(parent string) []*Stored {
	return slices.DeleteFunc(storedIn(filepath.Join(parent, foldersDir)), func(s *Stored) bool { return s.Outcome == NotRun })
}

// LastPassed is the newest gate under parent that passed as a whole; nil if none did.
func LastPassed(parent string) *Stored {
	for _, s := range slices.Backward(List(parent)) {
		if s.Exit == exitHolds && s.Part == "" {
			return s
		}
	}
	return nil
}

// storedIn reads the gates in the folder of gates, the oldest first. It skips a damaged one, and
// latest, which may be a copy of another.
func storedIn(gates string) (all []*Stored) {
	entries, _ := os.ReadDir(gates) // without the folder there is no gate
	for _, entry := range entries {
		if !entry.IsDir() || entry.Name() == results.Latest || strings.HasPrefix(entry.Name(), ".") {
			continue
		}
		if s, err := Open(gates, filepath.Join(gates, entry.Name())); err == nil {
			all = append(all, s)
		}
	}
	return all
}
