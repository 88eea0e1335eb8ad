package pods

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"

	"soak/campaign/gate"
	"soak/campaign/internal/jobs"
	"soak/results"
)

// Unfit says why a pod of the runner's image cannot make a run of a gate, "" if it can.
func Unfit(j gate.Job) string {
	switch {
	case j.Entry.Cluster.Given():
		return "its cluster is reached from here"
	case j.Entry.App.Given():
		return "the image does not have its application"
	case j.Entry.Round > 0:
		return "a pod makes no run in rounds"
	case j.Driver == "docker":
		return "a pod has no Docker engine"
	case j.Entry.Profile != "" || j.Entry.Image != "":
		return "the image does not have its server"
	}
	return ""
}

// Takes reports whether a pod makes a run.
func (g *Gate) Takes(j gate.Job) bool {
	entry := g.entries[j.Entry]
	if g.spec.Entries[entry].Server != nil {
		return j.Driver != "docker" && g.refused[entry] == nil
	}
	return Unfit(j) == ""
}

// image is that of a job's pod; "" is the runner's. One image's pods run after another's.
func (g *Gate) image(j gate.Job) string { return g.spec.Entries[g.entries[j.Entry]].Image }

// host is that of a unit's entry.
func (g *Gate) host(unit int) jobs.Host {
	entry := unit - g.spec.Checks
	if !g.isCheck(unit) {
		entry = g.spec.run(unit, 0).entry
	}
	return g.hosts[g.spec.Entries[entry].Image]
}

// Scenario is an entry's scenario as the gate's folder has it.
type Scenario struct {
	File   string
	YAML   []byte
	Server *Server // of an entry with a profile that pods run; else nil
}

// Gate is the runs of a gate that pods can make. It collects their run folders.
type Gate struct {
	*runRecords[runRecord]
	order
	returned func(gate.Job, gate.Returned) // may be nil

	all   []gate.Job
	spec  gateSpec
	salt  uint64
	ended func(job int, r gate.Returned) error

	entries   map[*gate.Entry]int
	hosts     map[string]jobs.Host // by image
	checksums map[int]string       // by entry: of the server that its check has seen
	refused   map[int]error        // by entry
}

// NewGate describes a gate whose run folders go into out. scenarios are by entry. It refuses a gate
// that cannot fit its budget.
func NewGate(plan *gate.Plan, scenarios []Scenario, out string, on Options) (*Gate, error) {
	g, err := splitGate(plan, scenarios, out)
	if err != nil {
		return nil, err
	}
	g.on = on
	return g, plan.CheckSpreadBudget(gate.Spread{Takes: g.Takes, Turn: g.image, Width: on.Parallelism})
}

func splitGate(plan *gate.Plan, scenarios []Scenario, out string) (*Gate, error) {
	g := &Gate{
		all:       plan.Jobs(),
		spec:      gateSpec{Name: plan.Name, Label: plan.Label, Budget: plan.Budget},
		entries:   map[*gate.Entry]int{},
		hosts:     map[string]jobs.Host{},
		checksums: map[int]string{},
		refused:   map[int]error{},
	}
	g.runRecords = newRunRecords[runRecord](g, out)
	for i := range plan.Entries {
		e := &plan.Entries[i]
		spec := entrySpec{Drivers: e.Drivers, Repetitions: e.Repetitions}
		if s := scenarios[i].Server; s != nil {
			spec.Server, spec.Image, g.spec.Checks = &s.spec, s.host.Image, len(g.all)*(plan.Retry+1)
			g.hosts[spec.Image] = g.hosts[spec.Image].With(s.host)
		}
		g.entries[e] = i
		if spec.Server != nil || slices.ContainsFunc(e.Drivers, func(d string) bool { return Unfit(gate.Job{Entry: e, Driver: d}) == "" }) {
			spec.File, spec.Scenario, spec.Seeds, spec.Bugs, spec.Expected = scenarios[i].File, string(scenarios[i].YAML), e.Seeds, e.Bugs, e.Expected
			for _, t := range e.Thresholds {
				spec.Limits = append(spec.Limits, limit{t.Measure.Name, t.Op, t.Limit})
			}
		}
		g.spec.Entries = append(g.spec.Entries, spec)
	}
	if len(g.units()) == 0 {
		return nil, jobs.Refuse(fmt.Sprintf("no run of %s can be made in a pod: %s: %s", plan.File, g.all[0].Words, Unfit(g.all[0])), "pods run the reference broker, a release or an image, on the drivers sim and process")
	}
	spec, err := json.Marshal(g.spec)
	g.work = jobs.Work{Kind: gateKind, Build: build(), Spec: spec, Files: true, Host: g.host, About: fmt.Sprintf("soak gate %.100q: one run a pod", plan.Name)}
	return g, err
}

// units are the first attempts that pods make.
func (g *Gate) units() []int {
	var units []int
	for i, j := range g.all {
		if g.Takes(j) {
			units = append(units, i)
		}
	}
	return units
}

// Manifest is the JSON of the Jobs for the checks and the first attempts. It needs no cluster.
func (g *Gate) Manifest() ([]byte, error) { return g.manifest(append(g.units(), g.checkUnits()...)) }

// Spread has the session make the runs. returned is called with each run that has come back.
func (g *Gate) Spread(ctx context.Context, s *Session, returned func(gate.Job, gate.Returned)) gate.Spread {
	g.returned = returned
	return gate.Spread{
		Takes: g.Takes, Turn: g.image, Width: g.on.Parallelism, Started: s.Started,
		Do: func(attempt int, due []int, keptSeeds map[int]uint64, ended func(int, gate.Returned) error) error {
			g.salt, g.ended = s.Salt, ended
			g.spec.keptSeeds = keptSeeds
			s.Given = nil
			if len(keptSeeds) > 0 {
				given, err := json.Marshal(keptSeeds)
				if err != nil {
					return err
				}
				s.Given = given
			}
			units := make([]int, len(due))
			for i, position := range due {
				units[i] = (attempt-1)*len(g.all) + position
			}
			return s.Do(ctx, units, g)
		},
	}
}

// folder is a record's run if it is here, perhaps from an earlier command; else nil.
func (g *Gate) folder(rec runRecord) *results.Folder {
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

func (g *Gate) complete(rec runRecord) bool { return rec.Folder == "" || g.folder(rec) != nil }

func (g *Gate) found(rec runRecord) bool { return rec.found() }

func (g *Gate) weight(rec runRecord) int {
	return weigh(rec.Violated, rec.Crossed, rec.Starved, g.complete(rec), rec.Folder != "")
}

// WantsFile implements jobs.Collector. A second run that adds nothing would count twice in `soak
// list`.
func (g *Gate) WantsFile(unit int, data json.RawMessage) bool {
	best, _ := g.best(unit)
	return g.runRecords.WantsFile(unit, data) && g.folder(best) == nil
}

// Repeatable implements jobs.Collector.
func (g *Gate) Repeatable(unit int) bool {
	return g.isCheck(unit) || g.spec.run(unit, g.salt).driver == simulated
}

func (g *Gate) isCheck(unit int) bool { return g.spec.Checks > 0 && unit >= g.spec.Checks }

// Ended implements jobs.Collector.
func (g *Gate) Ended(unit int, end jobs.End) error {
	rec, _ := g.best(unit)
	delete(g.byUnit, unit)
	if g.isCheck(unit) {
		g.checked(unit-g.spec.Checks, rec, end)
		return nil
	}
	run := g.spec.run(unit, g.salt)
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
	case rec.Checksum != g.checksums[run.entry] && !rec.Violated:
		back.Lost = "no result: its pod had another build of the server; the image's tag may have moved"
	default:
		back.Done = gate.Read(folder, run.seed, rec.Took)
	}
	if j := g.all[run.position]; g.returned != nil && !back.NotRun {
		j.Attempt, j.Seed = run.attempt, run.seed
		g.returned(j, back)
	}
	return g.ended(run.position, back)
}
