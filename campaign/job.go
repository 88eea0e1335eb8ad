package campaign

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"time"

	"soak/broker/bugs"
	"soak/chaos/scenario"
	"soak/chaos/sim"
	"soak/checkers"
	"soak/history"
	"soak/history/failure"
	"soak/results/narrate"
	"soak/results/observe"
	"soak/run"
)

// Job is one run to simulate.
type Job struct {
	Seed     uint64   `json:"seed"`
	Scenario string   `json:"scenario,omitempty"` // YAML; "": what the seed draws
	Bugs     []string `json:"bugs,omitempty"`
	Twice    bool     `json:"twice,omitempty"`    // simulate it a second time and compare the hashes
	Until    []Class  `json:"until,omitempty"`    // end it at the first violation of one of these that is found while it runs
	Executed bool     `json:"executed,omitempty"` // give back the executed schedule
	Observe  bool     `json:"observe,omitempty"`  // give back findings instead of violations
}

// Class is the checker and the kind of a violation. It serves to find the same violation again
// within the tries of one run, as a shrink does. Package failure decides whether different runs
// have the same failure.
type Class struct {
	Checker string `json:"checker"` // of a Job.Until: "" for any
	Kind    string `json:"kind"`    // of a Job.Until: "" for any
}

func (c Class) String() string { return c.Checker + "/" + c.Kind }

// Determinism and Simulation stand where a checker's name does, for failures that no checker
// reports.
const (
	Determinism = "determinism" // two runs of one seed differed
	Simulation  = "simulation"  // the run did not come to its end
	Harness     = "harness"     // a run on a real cluster did not go as planned
)

// Failure is the earliest violation of a class, by which a selftest or a shrink knows its run.
type Failure struct {
	Class
	Place    string `json:"place"`            // the kind of the last fault that it touches, or the phase it came in
	Sentence string `json:"sentence"`         // in plain words
	Sequel   string `json:"sequel,omitempty"` // what became of lost records
	At       int64  `json:"at,omitempty"`     // ns from the beginning of the run, 0 if it has no instant

	Symptom string `json:"symptom,omitempty"` // as in checkers.Facts
	// Only older journals have the place of its failure in the run's report, from 1, and its rank.
	Position int          `json:"position,omitempty"`
	Rank     failure.Rank `json:"rank,omitempty"`
}

// Signature is its class and place.
func (f Failure) Signature() string {
	return checkers.Signature{Checker: f.Checker, Kind: f.Kind, Place: f.Place}.String()
}

// Answer is what came of a Job.
type Answer struct {
	Seed         uint64         `json:"seed"`
	Hash         uint64         `json:"hash,string"`
	Outcome      string         `json:"outcome,omitempty"` // of the report: "holds", "violated", "inconclusive"
	Failures     []Failure      `json:"failures,omitempty"`
	Inconclusive []string       `json:"inconclusive,omitempty"` // checkers that could not judge; coverage is none of them
	Lacks        []string       `json:"lacks,omitempty"`        // why an injected bug could not show, in a few words
	Virtual      time.Duration  `json:"virtual,omitempty"`      // length of the run, without judging
	Events       int64          `json:"events,omitempty"`       // of the simulator's queue
	Faults       int            `json:"faults,omitempty"`       // injected and confirmed
	Met          map[string]int `json:"met,omitempty"`          // "kill/election": faults of that kind that found the brokers in that state
	Snapshots    map[string]int `json:"snapshots,omitempty"`    // raft snapshots that nodes took, restored at a start, and installed
	Decisions    map[string]int `json:"decisions,omitempty"`    // of injected bugs: how many decisions each changed
	Executed     string         `json:"executed,omitempty"`     // YAML
	Error        string         `json:"error,omitempty"`        // why the job could not be done at all
	Folder       string         `json:"folder,omitempty"`       // of a run on a real cluster
	Observed
}

// Has reports whether the run failed with this class.
func (a *Answer) Has(c Class) bool { return a.of(c) != nil }

// of finds a violation again in a try of the same run: it returns the first one of the class, or
// nil if there is none or no answer. Sameness across runs is left to package failure.
func (a *Answer) of(c Class) *Failure {
	if a == nil {
		return nil
	}
	if i := slices.IndexFunc(a.Failures, func(f Failure) bool { return f.Class == c }); i >= 0 {
		return &a.Failures[i]
	}
	return nil
}

// Plan is the scenario of a job: the given one, or what its seed draws.
func (j Job) Plan() (*scenario.Scenario, error) {
	var s *scenario.Scenario
	if j.Scenario == "" {
		s = draw(j.Seed)
	} else {
		var err error
		if s, err = scenario.Parse("scenario.yaml", []byte(j.Scenario)); err != nil {
			return nil, err
		}
	}
	s, err := s.WithoutSearch("among simulated seeds")
	if err != nil {
		return nil, err
	}
	resolved, err := s.Resolve(scenario.Flags{})
	if err != nil {
		return nil, err
	}
	return resolved.Drawn(j.Seed), nil
}

// Simulate does a job in this process, which may do nothing else with randomness meanwhile (see
// sim.Run). Failures of the run are in the answer; Answer.Error says why a job could not be done.
func Simulate(j Job) (a *Answer) {
	defer func() {
		if p := recover(); p != nil {
			a = &Answer{Seed: j.Seed, Failures: []Failure{{Class: Class{Simulation, "panic"}, Place: panicked(), Sentence: fmt.Sprint(p)}}}
		}
	}()
	a, err := simulate(j, nil, nil)
	if err != nil {
		return &Answer{Seed: j.Seed, Error: run.OneLine(err)}
	}
	return a
}

// panicked names the function that panicked: the first of ours below the runtime's.
func panicked() string {
	pcs := make([]uintptr, 32)
	frames := runtime.CallersFrames(pcs[:runtime.Callers(3, pcs)])
	for {
		f, more := frames.Next()
		if strings.HasPrefix(f.Function, "soak/") && !strings.HasPrefix(f.Function, "soak/campaign.") || !more {
			return f.Function
		}
	}
}

// simulate does a job. watch is shown each record as well, and stop is asked whether to end; both
// may be nil.
func simulate(j Job, watch func(record any), stop func() string) (*Answer, error) {
	plan, err := j.Plan()
	if err != nil {
		return nil, fmt.Errorf("the scenario of seed %d: %w", j.Seed, err)
	}
	set, err := bugs.Parse(j.Bugs)
	if err != nil {
		return nil, err
	}
	what := run.Options{Plan: plan, Driver: run.Simulated, Seed: j.Seed, Bugs: j.Bugs}
	desc := run.Describe(what)
	judge := checkers.NewFeeder(desc)
	met := newMet()
	a := &Answer{Seed: j.Seed}
	o := sim.Options{Scenario: plan, Seed: j.Seed, RunHash: desc.RunHash, Bugs: set, Exact: plan.Pinned()}
	plain := o
	o.Observe = func(record any) {
		if watch != nil {
			watch(record)
		}
		// The simulator keeps the operations and faults that it shows, and so do the checkers: each
		// has its own.
		switch r := record.(type) {
		case *history.Event:
			met.event(r)
			a.decisions(r)
			judge.Event(r)
		case *history.Operation:
			c := *r
			judge.Operation(&c)
		case *history.Fault:
			c := *r
			met.fault(&c)
			judge.Fault(&c)
		}
	}
	o.Stop, o.Traffic = stop, judge.Traffic
	search := &search{judge: judge, until: j.Until}
	if len(j.Until) > 0 {
		o.Stop = search.stop
	}
	res, err := sim.Run(o)
	if err != nil {
		a.Failures = append(a.Failures, Failure{Class: Class{Simulation, "standstill"}, Place: "the run", Sentence: err.Error()})
		return a, nil
	}
	run.TakeSimulated(desc, what, res)
	a.Hash, a.Virtual, a.Events = res.Hash, res.Virtual, res.Events
	a.Faults, a.Met = met.sum()
	a.Snapshots = met.snapshots
	if j.Executed {
		a.Executed = string(res.Executed.YAML())
	}
	if search.found {
		a.takeFound(judge)
		if j.Observe {
			a.storePartialFindings(desc, judge.Report(), met.faults)
		}
		return a, nil
	}
	report := judge.Report()
	a.take(report, sim.Epoch)
	if j.Observe {
		a.storeFindings(desc, report, met.faults)
	}
	if j.Twice {
		a.again(func() (uint64, error) {
			r, err := sim.Run(plain)
			if err != nil {
				return 0, err
			}
			return r.Hash, nil
		})
	}
	return a, nil
}

// again compares a second run of the seed with the first.
func (a *Answer) again(simulate func() (hash uint64, err error)) {
	f := Failure{Class: Class{Determinism, "nondeterminism"}, Place: "the same process"}
	switch hash, err := simulate(); {
	case err != nil:
		f.Sentence = "the second run of the seed came to no end: " + run.OneLine(err)
	case hash != a.Hash:
		f.Sentence = fmt.Sprintf("two runs of the seed differ: %016x and %016x", a.Hash, hash)
	default:
		return
	}
	a.Failures = append(a.Failures, f)
}

// draw is what a seed's own scenario is.
func draw(seed uint64) *scenario.Scenario { return sim.Draw(seed, sim.SwarmOptions{}) }

// askEvery is how many steps of the simulator pass between two looks at what the checkers have
// found: some milliseconds of virtual time. Looking at each step would make the run slower.
const askEvery = 1000

// search ends a run as soon as one of the violations has been found that it was to show.
type search struct {
	judge *checkers.Feeder
	until []Class
	steps int
	found bool
}

func (s *search) stop() (why string) {
	if s.steps++; s.steps%askEvery != 0 {
		return ""
	}
	s.judge.Violations(func(checker string, v *checkers.Violation) bool {
		s.found = slices.ContainsFunc(s.until, func(c Class) bool { return c == Class{checker, v.Kind} || c == Class{Checker: checker} || c == Class{} })
		return !s.found
	})
	if s.found {
		return "a violation was found"
	}
	return ""
}

// takeFound keeps what was found in a run that its first finding ended. Such a run is not judged:
// checkers that judge at the end would take what its end cut off for faults of the cluster.
func (a *Answer) takeFound(judge *checkers.Feeder) {
	a.Outcome = "violated"
	judge.Violations(func(checker string, v *checkers.Violation) bool {
		a.add(checker, v, sim.Epoch)
		return true
	})
}

// storeFindings puts the findings and gaps of a report into the answer. A finding groups the
// violations of one failure, so the plain list of violations, a.Failures, is then dropped.
func (a *Answer) storeFindings(run *history.Run, report *checkers.Report, faults []history.Fault) {
	observation := observe.InMemory(faults, run, report)
	a.Observed = Condense(observation, report, sim.Epoch)
	if len(a.Findings) > 0 {
		a.Failures = nil
	}
}

// storePartialFindings stores the findings of a simulated run that was stopped at its first
// violation, and marks them as partial. The rest of the run might have shown more damage, so the
// file of known failures never accepts them. Nor are they compared by their place in the server's
// code, as a simulated campaign groups findings by name alone. The fields that serve those two
// purposes are dropped, to keep the journal short.
func (a *Answer) storePartialFindings(run *history.Run, report *checkers.Report, faults []history.Fault) {
	a.storeFindings(run, a.foundBeforeStop(report), faults)
	a.Stalls = nil
	a.Hash = 0 // only a whole run has a hash that a replay can be checked against
	for i := range a.Findings {
		f := &a.Findings[i]
		f.Partial = true
		f.Signatures, f.Broad, f.Facts = nil, nil, failure.Facts{}
		f.Kinds, f.Consequences, f.OwnRank = nil, nil, 0
	}
}

// foundBeforeStop reduces the report of a stopped run to the classes of violations that the answer
// already has. The others came up only at the end, so the early stop itself may have caused them.
func (a *Answer) foundBeforeStop(report *checkers.Report) *checkers.Report {
	found := &checkers.Report{Outcome: checkers.Violated}
	for _, verdict := range report.Verdicts {
		cameAfterStop := func(v checkers.Violation) bool { return !a.Has(Class{verdict.Checker, v.Kind}) }
		kept := slices.DeleteFunc(verdict.Violations, cameAfterStop)
		if len(kept) > 0 {
			found.Verdicts = append(found.Verdicts, checkers.Verdict{Checker: verdict.Checker, Outcome: checkers.Violated, Violations: kept})
		}
	}
	return found
}

// decisions notes how many decisions an injected bug has changed.
func (a *Answer) decisions(e *history.Event) {
	b, ok := e.Body.(*history.Bug)
	if !ok {
		return
	}
	if a.Decisions == nil {
		a.Decisions = map[string]int{}
	}
	a.Decisions[b.Name] = max(a.Decisions[b.Name], int(b.Decisions))
}

// Judged is what came of a run on a real cluster.
func Judged(run *history.Run, r *checkers.Report) *Answer {
	a := &Answer{Seed: run.Seed}
	var began int64
	if n := len(run.Phases); n > 0 {
		began = run.Phases[0].Start
		a.Virtual = time.Duration(max(0, run.Phases[n-1].End-began))
	}
	a.take(r, began)
	if r.HarnessError != "" {
		a.Failures = append(a.Failures, Failure{Class: Class{Harness, "error"}, Place: lastPhase(run), Sentence: r.HarnessError})
	}
	return a
}

// take keeps of a report what a campaign needs: of each class the first violation. began is the
// beginning of the run.
func (a *Answer) take(r *checkers.Report, began int64) {
	text, err := r.Outcome.MarshalText()
	if err == nil {
		a.Outcome = string(text)
	}
	a.Caveats = caveatsOf(r)
	for i := range r.Verdicts {
		v := &r.Verdicts[i]
		a.Lacks = append(a.Lacks, v.Lacks...)
		if v.Outcome == checkers.Inconclusive && v.Checker != checkers.Coverage {
			a.Inconclusive = append(a.Inconclusive, v.Checker)
		}
		for k := range v.Violations {
			a.add(v.Checker, &v.Violations[k], began)
		}
	}
}

// add keeps a violation, if it is the earliest of its class. Responses, crashes, findings and
// inconsistent offsets count for each symptom, as each may be another failure.
func (a *Answer) add(checker string, v *checkers.Violation, began int64) {
	c := Class{checker, v.Kind}
	each := checker == checkers.Responses || checker == checkers.NoCrash || checker == checkers.Sequences
	each = each || v.Kind == checkers.KindInconsistent
	known := slices.IndexFunc(a.Failures, func(f Failure) bool { return f.Class == c && (!each || f.Symptom == v.Facts.Symptom) })
	if known >= 0 && (v.Time == 0 || a.Failures[known].At != 0 && a.Failures[known].At <= max(1, v.Time-began)) {
		return
	}
	n := narrate.Narrator{Run: &history.Run{Phases: []history.Phase{{Start: began}}}}
	f := Failure{Class: c, Place: v.Place, Sentence: narrate.Deed(v), Sequel: n.Sequel(v), Symptom: v.Facts.Symptom}
	if v.Time != 0 {
		f.At = max(1, v.Time-began)
	}
	if known >= 0 {
		a.Failures[known] = f
		return
	}
	a.Failures = append(a.Failures, f)
}

func lastPhase(run *history.Run) string {
	if n := len(run.Phases); n > 0 {
		return run.Phases[n-1].Name
	}
	return "start"
}
