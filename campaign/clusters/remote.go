package clusters

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"soak/campaign/child"
	"soak/campaign/internal/journal"
	"soak/campaign/internal/series"
	"soak/internal/input/shard"
	"soak/internal/text/exitcode"
	"soak/internal/text/hinted"
	"soak/results"
)

// This file has both ends of a campaign whose runs other machines make.

// Task is one run on another machine.
type Task struct {
	Survey bool
	Seed   uint64
	Repeat int
}

// brief is what the tasks of one wave must know of the earlier ones.
type brief struct {
	Survey *survey            `json:"survey,omitempty"`
	Trials map[uint64][]trial `json:"trials,omitempty"` // by seed
}

// Made is what came of a task. It travels as JSON.
type Made struct {
	Header journal.Header
	Entry  entry
	// Folder is the name of the run's, if it is worth keeping.
	Folder  string
	Trouble *Trouble // then there is no entry
}

// Trouble is an error that has come from another machine.
type Trouble struct {
	Code      int
	Msg, Hint string
}

// TroubleOf is an error as it travels. Without an exit code of its own, it is the user's to fix.
func TroubleOf(err error) *Trouble {
	t := &Trouble{exitcode.Usage, err.Error(), hinted.Hint(err)}
	if e, is := errors.AsType[*exitcode.Error](err); is {
		t.Code = e.Code
	}
	return t
}

// Err is the error again.
func (t *Trouble) Err() error { return exitcode.Wrap(t.Code, t.Msg, nil, t.Hint) }

// Violated reports whether the run has broken a guarantee.
func (m *Made) Violated() bool {
	e := m.Entry
	return e.Result != nil && e.Result.Outcome == Violated || e.Survey != nil && e.Survey.Violated != ""
}

// Make does a task, with the brief of its wave. The run is interrupted after the time within,
// unless that is 0. Make returns nil if that or ctx has ended it before anything was violated.
func (c *Campaign) Make(ctx context.Context, runs child.Runner, t Task, given json.RawMessage, within time.Duration) *Made {
	m := &Made{Header: c.header}
	var err error
	switch m.Entry, err = (&profileRuns{Campaign: c, ctx: ctx, child: runs}).make(t, given, within); {
	case errors.Is(err, series.ErrStopped):
		return nil
	case err != nil:
		m.Trouble = TroubleOf(err)
		if left, _ := results.List(runs.Out); len(left) > 0 { // its logs say why
			m.Folder = left[0].Folder.Name()
		}
	case m.Entry.Survey != nil:
		m.Folder = m.Entry.Survey.Violated
	case m.Entry.Result != nil && m.Entry.Result.Outcome != Held:
		m.Folder = m.Entry.Result.Folder
	}
	return m
}

func (p *profileRuns) make(t Task, given json.RawMessage, within time.Duration) (none entry, err error) {
	var b brief
	if given != nil {
		err = json.Unmarshal(given, &b)
	}
	if err = cmp.Or(err, os.MkdirAll(p.child.Out, 0o755)); err != nil {
		return none, err
	}
	isSweep := p.request.CrashPoints != nil || p.request.Extremes != nil
	needsSurvey := p.named == nil || isSweep
	if b.Survey == nil && needsSurvey {
		found, err := p.Survey()
		if b.Survey = &found; err != nil {
			return none, err
		}
	}
	// A Job that the user has applied has no brief, so each of its pods makes a survey of its own.
	if t.Survey || b.Survey != nil && b.Survey.Violated != "" {
		return entry{Survey: b.Survey}, nil
	}
	j := job{Seed: t.Seed, Repeat: t.Repeat, Trials: b.Trials[t.Seed], Within: within}
	if b.Survey != nil {
		j.Release, j.Catalogue = b.Survey.Release, b.Survey.catalogue()
	}
	j.Scenario, j.Needs, err = p.Plan(j, b.Survey.offers())
	if err != nil {
		return none, err
	}
	began := time.Now()
	r, err := p.Run(j)
	if err != nil {
		return none, err
	}
	r.Expected, r.Took = j.Needs, time.Since(began)
	return entry{Result: &r}, nil
}

// Returned is what has come back of a task.
type Returned struct {
	*Made          // nil: nothing. Its Folder is "" unless that is in the campaign's now.
	Missing string // why nothing has; "": the time was over, or the campaign was ended
}

// Remote makes tasks on other machines, and calls back once for each unless it returns an error.
type Remote func(tasks []Task, given json.RawMessage, back func(Task, Returned) error) error

// RunRemote is Campaign.Run with the journal in dir. First one machine surveys the server, and all
// others must have the same build of it. Then all runs that are due go out together, in waves.
func RunRemote(dir string, asked *CrashPoints, o Options, remote Remote) (*Ending, error) {
	s := schedule{Options: o, dir: dir}
	s.sweepPoints(asked)
	s.Shard = shard.Part{} // the machines share the seeds already
	w := &remotePlan{
		running: newRunning(s),
		remote:  remote,
		sent:    map[Task]bool{},
		trials:  map[uint64][]trial{},
		lowest:  s.From,
	}
	var surveyed Returned
	err := remote([]Task{{Survey: true}}, nil, func(_ Task, back Returned) error {
		surveyed = back
		return nil // with an error, the remote would keep its work for another command
	})
	if err == nil {
		err = w.begin(surveyed)
	}
	if err != nil {
		return nil, err
	}
	w.Progress(w.Tally, nil)
	return &w.Ending, errors.Join(series.InPods(w, w.send), w.journal.Close())
}

// remotePlan is the series.Plan of a campaign on other machines.
type remotePlan struct {
	*running
	remote Remote
	sent   map[Task]bool
	lowest uint64 // each seed below it was sent or is done
	cut    bool   // a task was not made, and no later one will be

	// Of the next wave.
	trials    map[uint64][]trial // by seed
	firstRuns bool               // it has some, so repeats must wait
}

// begin takes the survey, which tells what the journal must have been made with.
func (w *remotePlan) begin(back Returned) (err error) {
	switch {
	case back.Made == nil:
		return exitcode.Wrap(exitcode.Inconclusive, "the server was not surveyed: "+cmp.Or(back.Missing, "the campaign ended before"), nil, "")
	case back.Trouble != nil:
		return w.trouble(back.Made)
	}
	w.header = back.Header
	if err := w.openJournal(); err != nil {
		return err
	}
	if found := back.Entry.Survey; found != nil && (w.survey == nil || w.mayChangeVerdict(found)) {
		err = w.record(back.Entry)
	}
	if err == nil {
		err = w.kind.refuseEmpty(w.dir)
	}
	if err != nil {
		return errors.Join(err, w.journal.Close())
	}
	return nil
}

// mayChangeVerdict reports whether another machine's survey (its start of the server without
// faults) is worth recording. It is if it was violated, and no survey has failed the campaign yet.
func (w *remotePlan) mayChangeVerdict(s *survey) bool {
	wasViolated := s.Violated != "" // the field names the folder of a violated run
	return wasViolated && !w.Tally.SurveyFails
}

func (w *remotePlan) trouble(m *Made) error {
	t := *m.Trouble
	if m.Folder != "" {
		t.Hint = "the nodes' logs are in " + filepath.Join(w.dir, m.Folder)
	}
	return t.Err()
}

// Next chooses a task that has not been sent. Repeats have a wave of their own, after the seeds.
func (w *remotePlan) Next() (t Task, due bool, err error) {
	if w.cut {
		return Task{}, false, nil
	}
	j, found := w.kind.nextRun(w.lowest, func(seed uint64) bool { return w.sent[Task{Seed: seed}] })
	endless := w.sweep == nil && w.Extremes == nil && w.Options.Seeds == 0 // no Job can have all these seeds
	if !found || endless {
		t, due = w.nextRepeat()
		return t, due, nil
	}
	t = Task{Seed: j.Seed}
	w.sent[t] = true
	w.lowest = j.Seed
	w.firstRuns = true
	if len(j.Trials) > 0 {
		w.trials[j.Seed] = j.Trials
	}
	return t, true, w.recordBatch(j)
}

// nextRepeat chooses another run of a seed with a new failure, unless the wave has first runs.
func (w *remotePlan) nextRepeat() (t Task, due bool) {
	if w.firstRuns {
		return Task{}, false
	}
	for _, seed := range w.toRepeat() {
		for repeat := w.RunsOf(seed); repeat <= w.Repeat; repeat++ {
			if t := (Task{Seed: seed, Repeat: repeat}); !w.sent[t] {
				w.sent[t] = true
				return t, true
			}
		}
	}
	return Task{}, false
}

// send has other machines make a wave of tasks. Their brief has the survey and their trials.
func (w *remotePlan) send(wave []Task, ended func(Task, Returned) error) error {
	b := brief{Trials: w.trials}
	if w.survey != nil { // the calls are many, and only this machine needs them
		b.Survey = &survey{Release: w.survey.Release, Offers: w.survey.Offers, Extremes: w.survey.Extremes}
	}
	given, err := json.Marshal(b)
	if err != nil {
		return err
	}
	clear(w.trials)
	w.firstRuns = false
	return w.remote(wave, given, ended)
}

// Record counts a run. One of another build says nothing for this one, but a violation stands.
func (w *remotePlan) Record(t Task, back Returned, _ series.Crowd) error {
	why := back.Missing
	switch {
	case back.Made == nil:
		w.cut = w.cut || why == ""
	case back.Trouble != nil:
		why = back.Trouble.Msg
	case back.Entry.Survey != nil && back.Violated():
		why = "its machine's survey of the server was violated"
		if w.mayChangeVerdict(back.Entry.Survey) {
			if err := w.record(back.Entry); err != nil {
				return err
			}
		}
	case back.Entry.Result == nil || back.Entry.Result.Seed != t.Seed:
		why = "its machine answered for another run"
	case w.header.Admit(w.dir, back.Header) != nil && !back.Violated():
		why = "its machine had another build of the server or of Soak; an image's tag may have moved"
	default:
		r := back.Entry.Result
		r.Folder = back.Folder
		if err := w.record(entry{Result: r}); err != nil {
			return err
		}
		w.Progress(w.Tally, r)
	}
	if why != "" && t.Repeat == 0 {
		if w.Missing++; w.Missing == 1 {
			w.MissingWhy = fmt.Sprintf("seed %d: %s", t.Seed, why)
		}
	}
	return nil
}
