package pods

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"time"

	"soak/campaign/child"
	"soak/campaign/gate"
	"soak/campaign/internal/jobs"
	"soak/checkers"
	"soak/internal/input/runspec"
)

// gateSpec is a gate as its pods get it. With N repetitions in all, unit u is attempt u/N+1 at the
// one in position u%N of Plan.Jobs.
type gateSpec struct {
	Name    string
	Label   string `json:",omitempty"`
	Budget  time.Duration
	Entries []entrySpec
	// Checks is the first unit that makes no run. Unit Checks+n checks the server of entry n.
	Checks int `json:",omitempty"`

	// keptSeeds has, by position, the seeds that the current attempt takes over from the last one.
	// They are not a part of the work's identity, so a pod gets them in jobs.Pod.Given.
	keptSeeds map[int]uint64
}

type entrySpec struct {
	File, Scenario string // its name and its YAML; "" for an entry that no pod runs
	Drivers        []string
	Repetitions    int
	Seeds          []uint64
	Bugs           []string
	Expected       time.Duration
	Limits         []limit
	Server         *serverSpec `json:",omitempty"` // nil: the reference broker
	Image          string      `json:",omitempty"` // of the server
}

// limit is a threshold. A pod must know that it crossed one, so that its run is never repeated.
type limit struct {
	Measure, Op string
	Limit       float64
}

// unitRun is the run of one unit.
type unitRun struct {
	*entrySpec
	driver            string
	seed              uint64
	entry             int
	position, attempt int
}

func (s *gateSpec) repetitions() (n int) {
	for _, e := range s.Entries {
		n += len(e.Drivers) * e.Repetitions
	}
	return n
}

// run draws a seed from the salt where the file names none. So every pod of a unit has the same,
// and so has a command that picks the gate up.
func (s *gateSpec) run(unit int, salt uint64) unitRun {
	all := s.repetitions()
	r := unitRun{position: unit % all, attempt: unit/all + 1}
	n := r.position
	for i := range s.Entries {
		r.entry, r.entrySpec = i, &s.Entries[i]
		if n < len(r.Drivers)*r.Repetitions {
			break
		}
		n -= len(r.Drivers) * r.Repetitions
	}
	r.driver = r.Drivers[n/r.Repetitions]
	r.seed = rand.NewPCG(salt, uint64(unit)).Uint64() >> 11 // every reader of JSON keeps 53 bits
	if len(r.Seeds) > 0 {
		r.seed = r.Seeds[n%r.Repetitions]
	}
	if kept, isKept := s.keptSeeds[r.position]; isKept {
		r.seed = kept
	}
	return r
}

// runRecord is what a pod says of its run. The run's export goes with it.
type runRecord struct {
	Run, Folder       string // id and name; "": there is no verdict
	Took              time.Duration
	Sentence          string // of the verdict, or why there is none
	Violated, Crossed bool
	Starved           bool // of memory: its verdict is neither believed nor replaced

	Checksum string `json:",omitempty"` // of a profile's server
	Hint     string `json:",omitempty"` // of a check that has failed
}

func (r runRecord) found() bool { return r.Violated || r.Crossed || r.Starved }

const simulated = "sim"

// doRun is a pod's part of a gate.
func doRun(ctx context.Context, p *jobs.Pod, t tools) (jobs.Outcome, error) {
	var s gateSpec
	if err := json.Unmarshal(p.Spec, &s); err != nil {
		return "", err
	}
	if s.Checks > 0 && p.Unit >= s.Checks {
		return doCheck(ctx, p, t, &s.Entries[p.Unit-s.Checks])
	}
	if len(p.Given) > 0 {
		if err := json.Unmarshal(p.Given, &s.keptSeeds); err != nil {
			return "", err
		}
	}
	r := s.run(p.Unit, p.Salt)
	if s.Budget > 0 && time.Since(p.Started)+r.Expected > s.Budget {
		return jobs.Late, nil
	}
	// The simulator lets its heap grow to several times what it holds, unless it knows a limit.
	if r.driver == simulated && p.Memory > 0 {
		if err := os.Setenv("GOMEMLIMIT", fmt.Sprint(p.Memory/4*3)); err != nil {
			return "", err
		}
	}
	run, checksum, err := r.place(ctx, p, t)
	made := child.Result{Err: err}
	if err == nil {
		run.Driver, run.Seed, run.Label = r.driver, &r.seed, s.Label
		made = t.run(ctx, run, r.Expected, p)
	}
	rec, whole := r.record(made)
	rec.Checksum = checksum
	// A violation on real processes may not show again, so it stands even in a run that was cut off.
	if ctx.Err() != nil && !whole && (!rec.Violated || r.driver == simulated) {
		return jobs.Stopped, nil
	}
	if p.Starved() {
		rec = runRecord{Took: rec.Took, Sentence: jobs.OutOfMemory, Starved: true}
	}
	fmt.Fprintln(p, rec.Sentence)
	if rec.Folder == "" {
		made.Folder = nil
	}
	return report(p, rec, rec.found(), made.Folder)
}

// place describes the entry's runs in this pod, and identifies its server if it has a profile.
func (e *entrySpec) place(ctx context.Context, p *jobs.Pod, t tools) (run runspec.Spec, checksum string, err error) {
	file := "./" + filepath.Base(e.File)
	if e.Server == nil {
		return runspec.Spec{Scenario: file, YAML: e.Scenario, Bugs: e.Bugs}, "", nil
	}
	if run, err = e.Server.unpack(p); err != nil {
		return run, "", err
	}
	run = run.Resolved(file)
	run.YAML = e.Scenario
	checksum, err = t.checksum(ctx, run)
	return run, checksum, err
}

// record also reports whether the run came to its own end.
func (r unitRun) record(made child.Result) (rec runRecord, whole bool) {
	folder, took := made.Folder, made.Took
	if made.Report == nil || folder == nil {
		return runRecord{Took: took, Sentence: made.Err.Error()}, false
	}
	d := gate.Read(folder, r.seed, took)
	if d.Report == nil {
		return runRecord{Took: took, Sentence: d.Trouble}, false
	}
	return runRecord{
		Run: d.Run.ID, Folder: folder.Name(), Took: took, Sentence: d.Report.Sentence, Violated: d.Report.Outcome == checkers.Violated,
		Crossed: d.Measures != nil && slices.ContainsFunc(r.Limits, func(l limit) bool {
			v := d.Measures.Value(l.Measure)
			return v.Known && !(&gate.Threshold{Op: l.Op, Limit: l.Limit}).Met(v.Value)
		}),
	}, d.Run.Interrupted == ""
}
