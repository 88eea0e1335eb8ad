package pods

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"path/filepath"
	"slices"

	"soak/campaign/internal/jobs"
	"soak/results"
	"soak/results/gate"
)

// Unfit says why a pod cannot make a run of a gate, "" if it can.
func Unfit(j gate.Job) string {
	switch {
	case j.Entry.Running.Given():
		return "its cluster is reached from here"
	case j.Entry.App.Given():
		return "the image does not have its application"
	case j.Entry.Round > 0:
		return "a pod makes no run in rounds"
	case j.Driver == "docker":
		return "a pod has no Docker engine"
	case len(j.Entry.Server.Flags()) > 0:
		return "the image does not have its server"
	}
	return ""
}

func fits(j gate.Job) bool { return Unfit(j) == "" }

// Scenario is an entry's scenario as the gate's folder has it.
type Scenario struct {
	File string
	YAML []byte
}

// gateRuns are the units of a gate. It collects their run folders.
type gateRuns struct {
	work     jobs.Work
	returned func(gate.Job, gate.Returned) // may be nil

	plan    *gate.Plan
	all     []gate.Job
	spec    gateSpec
	out     string
	salt    uint64
	records map[int][]runRecord // by unit: of each of its pods
	ended   func(job int, r gate.Returned) error
}

func splitGate(plan *gate.Plan, scenarios []Scenario, out string) (*gateRuns, error) {
	g := &gateRuns{plan: plan, all: plan.Jobs(), spec: gateSpec{Name: plan.Name, Label: plan.Label, Budget: plan.Budget}, out: out, records: map[int][]runRecord{}}
	for i := range plan.Entries {
		e := &plan.Entries[i]
		spec := entrySpec{Drivers: e.Drivers, Repetitions: e.Repetitions}
		if slices.ContainsFunc(e.Drivers, func(d string) bool { return fits(gate.Job{Entry: e, Driver: d}) }) {
			spec.File, spec.Scenario, spec.Seeds, spec.Bugs, spec.Expected = scenarios[i].File, string(scenarios[i].YAML), e.Seeds, e.Bugs, e.Expected
			for _, t := range e.Thresholds {
				spec.Limits = append(spec.Limits, limit{t.Measure.Name, t.Op, t.Limit})
			}
		}
		g.spec.Entries = append(g.spec.Entries, spec)
	}
	if len(g.units()) == 0 {
		return nil, jobs.Refuse(fmt.Sprintf("no run of %s can be made in a pod: %s: %s", plan.File, g.all[0].Words, Unfit(g.all[0])), "pods run the reference broker, on the drivers sim and process")
	}
	spec, err := json.Marshal(g.spec)
	g.work = jobs.Work{Kind: gateKind, Build: build(), Spec: spec, Files: true, About: fmt.Sprintf("soak gate %.100q: one run a pod", plan.Name)}
	return g, err
}

// units are the first attempts that pods make.
func (g *gateRuns) units() []int {
	var units []int
	for i, j := range g.all {
		if fits(j) {
			units = append(units, i)
		}
	}
	return units
}

func (g *gateRuns) spread(ctx context.Context, s *jobs.Session, width int) gate.Spread {
	return gate.Spread{
		Takes: fits, Width: width, Started: s.Started,
		Do: func(attempt int, due []int, ended func(int, gate.Returned) error) error {
			g.salt, g.ended = s.Salt, ended
			units := make([]int, len(due))
			for i, position := range due {
				units[i] = (attempt-1)*len(g.all) + position
			}
			return s.Do(ctx, units, g)
		},
	}
}

// Take implements jobs.Collector.
func (g *gateRuns) Take(unit int, data json.RawMessage) error {
	var rec runRecord
	if err := json.Unmarshal(data, &rec); err != nil {
		return fmt.Errorf("reading a pod's result: %w", err)
	}
	if !slices.Contains(g.records[unit], rec) {
		g.records[unit] = append(g.records[unit], rec)
	}
	return nil
}

// folder is a record's run if it is here, perhaps from an earlier command; else nil.
func (g *gateRuns) folder(rec runRecord) *results.Folder {
	if rec.Folder == "" || rec.Folder != filepath.Base(rec.Folder) || !filepath.IsLocal(rec.Folder) {
		return nil
	}
	f, err := results.Open(g.out, filepath.Join(g.out, rec.Folder))
	if err != nil {
		return nil
	}
	if run, err := f.Run(); err != nil || run.ID != rec.Run {
		return nil
	}
	return f
}

func (g *gateRuns) complete(rec runRecord) bool { return rec.Folder == "" || g.folder(rec) != nil }

// weight orders the records of one unit's pods. What one has found, no other can take back.
func (g *gateRuns) weight(rec runRecord) (w int) {
	for _, counts := range []bool{rec.Violated, rec.Crossed, rec.Starved, g.complete(rec), rec.Folder != ""} {
		if w *= 2; counts {
			w++
		}
	}
	return w
}

// best is the record that speaks for a unit.
func (g *gateRuns) best(unit int) (rec runRecord, came bool) {
	if len(g.records[unit]) == 0 {
		return rec, false
	}
	return slices.MaxFunc(g.records[unit], func(a, b runRecord) int { return cmp.Compare(g.weight(a), g.weight(b)) }), true
}

// WantsFile implements jobs.Collector. A second run that adds nothing would count twice in `soak
// list`.
func (g *gateRuns) WantsFile(unit int, data json.RawMessage) bool {
	var rec runRecord
	_ = json.Unmarshal(data, &rec) // Take has read it
	best, _ := g.best(unit)
	return !g.complete(rec) && g.folder(best) == nil
}

// mostRun is far above what a night's run writes.
const mostRun = 32 << 30

// TakeFile implements jobs.Collector.
func (g *gateRuns) TakeFile(_ int, _ json.RawMessage, export io.Reader) error {
	f, _, err := results.Import(g.out, export, mostRun)
	if err != nil {
		return err
	}
	_, _ = f.Draw() // for commands with this machine's paths; else the pod's page stays
	return f.MakeLatest()
}

// Has implements jobs.Collector.
func (g *gateRuns) Has(unit int) bool {
	rec, came := g.best(unit)
	return came && g.complete(rec)
}

// Found implements jobs.Collector.
func (g *gateRuns) Found(unit int) bool {
	rec, _ := g.best(unit)
	return rec.found()
}

// Repeatable implements jobs.Collector.
func (g *gateRuns) Repeatable(unit int) bool { return g.spec.run(unit, g.salt).driver == simulated }

// Ended implements jobs.Collector.
func (g *gateRuns) Ended(unit int, end jobs.End) error {
	run := g.spec.run(unit, g.salt)
	rec, _ := g.best(unit)
	delete(g.records, unit)
	back := gate.Returned{Done: gate.Done{Seed: run.seed, Took: rec.Took}}
	switch folder := g.folder(rec); {
	case folder == nil && rec.Violated:
		back.Violated, back.Lost = true, rec.Sentence+"; the run's folder was lost with its pod"
	case folder == nil && rec.Crossed:
		back.Lost = "it crossed a threshold, and the run's folder was lost with its pod"
	case rec.Starved:
		back.Lost = "no result from its pod: " + rec.Sentence
	case end.Missing != "":
		back.Lost = "no result: " + end.Missing
	case end.Cut:
		back.NotRun = true
	case folder == nil:
		back.Trouble = rec.Sentence
	default:
		back.Done = gate.Read(folder, run.seed, rec.Took)
	}
	if j := g.all[run.position]; g.returned != nil && !back.NotRun {
		j.Attempt, j.Seed = run.attempt, run.seed
		g.returned(j, back)
	}
	return g.ended(run.position, back)
}
