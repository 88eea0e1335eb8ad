package pods

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"soak/campaign/child"
	"soak/campaign/clusters"
	"soak/campaign/hunt"
	"soak/campaign/internal/jobs"
	"soak/campaign/internal/series"
	"soak/campaign/internal/swarm"
	"soak/results"
	"soak/results/huntreport"
	"soak/results/listing"
	"soak/run/launch"
	"soak/servers"
)

// huntSpec is a hunt as its pods get it. Each unit is one task, and the wave's brief has these.
type huntSpec struct {
	Server serverSpec
	Label  string
	Image  string // it tells the Jobs of two servers apart
	// Began keeps a hunt from picking up the Jobs of an earlier one, whose tasks it does not know.
	Began time.Time
}

// huntWave is the brief of the pods of one Job.
type huntWave struct {
	Tasks    map[int]*hunt.Task // by unit
	Deadline time.Time
}

// Hunt is a hunt in which each run has a pod.
type Hunt struct {
	Profile servers.Profile
	order
}

// NewHunt checks all that can be checked without a cluster.
func NewHunt(ctx context.Context, r hunt.Request, length time.Duration, on Options, say func(string, ...any)) (*Hunt, error) {
	if r.UpgradeFrom != nil {
		return nil, jobs.Refuse("a pod has the image of one release, and an upgrade needs two", "leave out --upgrade-from")
	}
	if r.Baseline != nil {
		return nil, jobs.Refuse("a pod has the image of one build, and a comparison needs two", "leave out --baseline, or use --shard on several machines")
	}
	packed, err := Pack(ctx, r.Request, swarm.Probe, on, say)
	if err != nil {
		return nil, err
	}
	host := packed.host
	host.Nodes, host.Length = max(drawnNodes, r.Shape.Nodes+1), length
	spec, err := json.Marshal(huntSpec{Server: packed.spec, Label: r.Label, Image: host.Image, Began: time.Now()})
	work := jobs.Work{
		Kind: huntKind, Build: build(), Spec: spec, Files: true, Time: length + lastWords,
		Host:  func(int) jobs.Host { return host },
		About: fmt.Sprintf("soak hunt on %s: one cluster a pod", host.Image),
	}
	return &Hunt{Profile: *packed.Setup.Options(0).Server, order: order{work, on}}, err
}

// Manifest is the JSON of the first Job, which has the probe. It needs no cluster.
func (h *Hunt) Manifest() ([]byte, error) { return h.manifest([]int{0}) }

// Run is hunt.Run in waves of pods.
func (h *Hunt) Run(ctx context.Context, s *Session, o hunt.Options) (*huntreport.Result, error) {
	plan, err := hunt.Open(o, h.on.Parallelism, func() bool { return ctx.Err() != nil })
	if err != nil {
		return nil, err
	}
	runs := &huntRuns{}
	runs.runRecords = newRunRecords[huntRecord](runs, o.Dir)
	nextUnit := 0
	return plan.Close(series.InPods(plan, func(tasks []*hunt.Task, ended func(*hunt.Task, hunt.Outcome) error) (err error) {
		runs.wave, runs.ended = huntWave{Tasks: map[int]*hunt.Task{}, Deadline: plan.Deadline()}, ended
		var units []int
		for _, t := range tasks {
			runs.wave.Tasks[nextUnit] = t
			units = append(units, nextUnit)
			nextUnit++
		}
		if s.Given, err = json.Marshal(runs.wave); err != nil {
			return err
		}
		return s.Do(ctx, units, runs)
	}))
}

// huntRecord is what a pod says of its task.
type huntRecord struct {
	hunt.Outcome
	OutOfMemory bool // then its verdict is not believed
}

// huntRuns is the hunt as a jobs.Collector.
type huntRuns struct {
	*runRecords[huntRecord]
	wave  huntWave
	ended func(*hunt.Task, hunt.Outcome) error
}

func (h *huntRuns) complete(rec huntRecord) bool { return h.hasFolder(rec.Folder) }

func (h *huntRuns) found(rec huntRecord) bool { return len(rec.Findings) > 0 || rec.OutOfMemory }

func (h *huntRuns) weight(rec huntRecord) int {
	return weigh(len(rec.Findings) > 0, rec.OutOfMemory, h.complete(rec))
}

// Repeatable implements jobs.Collector.
func (h *huntRuns) Repeatable(int) bool { return false }

// Ended implements jobs.Collector. A lost result may have been a violation, so it cannot hold.
func (h *huntRuns) Ended(unit int, end jobs.End) error {
	rec, came := h.best(unit)
	delete(h.byUnit, unit)
	if !h.complete(rec) {
		rec.Folder = ""
		for i := range rec.Findings {
			rec.Findings[i].Folder = ""
		}
	}
	outcome := rec.Outcome
	switch {
	case rec.OutOfMemory:
		outcome = hunt.Outcome{Verdict: listing.HarnessFailed, Why: "no result from its pod: " + jobs.OutOfMemory}
	case len(rec.Findings) > 0, came && end == (jobs.End{}):
	case end.Missing != "":
		outcome = hunt.Outcome{Verdict: listing.HarnessFailed, Why: end.Missing}
	default:
		outcome = hunt.Outcome{Verdict: hunt.Interrupted}
	}
	return h.ended(h.wave.Tasks[unit], outcome)
}

// doHuntTask is a pod's part of a hunt.
func doHuntTask(ctx context.Context, p *jobs.Pod, runs child.Runner) (jobs.Outcome, error) {
	var spec huntSpec
	if err := json.Unmarshal(p.Spec, &spec); err != nil {
		return "", err
	}
	var wave huntWave
	if err := json.Unmarshal(p.Given, &wave); err != nil || wave.Tasks[p.Unit] == nil {
		return "", jobs.Refuse("this pod has no task", "soak hunt must create the Jobs itself, as it chooses each run by the last ones")
	}
	limited, cancel := context.WithDeadline(ctx, wave.Deadline)
	defer cancel()
	rec := huntRecord{Outcome: huntInPod(limited, p, &spec, wave.Tasks[p.Unit], runs)}
	switch {
	case p.Starved():
		rec = huntRecord{OutOfMemory: true}
	case ctx.Err() != nil && len(rec.Findings) == 0:
		return jobs.Stopped, nil
	case rec.Verdict == listing.Holds, rec.Verdict == hunt.Interrupted:
		rec.Folder = ""
	}
	var folder *results.Folder
	if rec.Folder != "" {
		folder, _ = results.Open(runs.Out, filepath.Join(runs.Out, rec.Folder)) // the record counts without it
	}
	return report(p, rec, len(rec.Findings) > 0 || rec.OutOfMemory, folder)
}

func huntInPod(ctx context.Context, p *jobs.Pod, spec *huntSpec, t *hunt.Task, runs child.Runner) hunt.Outcome {
	run, err := spec.Server.unpack(p)
	if err == nil {
		err = os.MkdirAll(runs.Out, 0o755)
	}
	var server *hunt.Server
	if err == nil {
		request := hunt.Request{Request: launch.Request{Spec: run}, Label: spec.Label}
		request.Program = runs.Program
		server, err = hunt.Prepare(ctx, request, func(format string, args ...any) { _, _ = fmt.Fprintf(p, format+"\n", args...) })
	}
	switch {
	case ctx.Err() != nil:
		return hunt.Outcome{Verdict: hunt.Interrupted}
	case err != nil:
		return hunt.Outcome{Verdict: listing.HarnessFailed, Trouble: clusters.TroubleOf(err)}
	}
	return server.Do(ctx, runs, *t)
}
