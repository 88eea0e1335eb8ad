package servers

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
	"soak/internal/exitcode"
	"soak/internal/hinted"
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
	case errors.Is(err, errStopped):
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
	if b.Survey == nil && (p.named == nil || p.request.CrashPoints != nil) {
		found, err := p.Survey()
		if b.Survey = &found; err != nil {
			return none, err
		}
	}
	// A Job that the user has applied has no brief, so each of its pods makes a survey of its own.
	if t.Survey || b.Survey != nil && b.Survey.Violated != "" {
		return entry{Survey: b.Survey}, nil
	}
	known, j := cmp.Or(b.Survey, &survey{}), job{Seed: t.Seed, Repeat: t.Repeat, Trials: b.Trials[t.Seed], Within: within}
	if j.Release = known.Release; p.request.CrashPoints != nil {
		j.Scenario, j.Needs = p.trying(j.Trials)
	} else if j.Scenario, j.Needs, err = p.Plan(t.Seed, known.Offers); err != nil {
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
	w := &waves{running: running{schedule: schedule{Options: o, dir: dir}, Ending: Ending{Tally: newTally()}}, sent: map[Task]bool{}}
	if asked != nil {
		w.sweep, w.From, w.Options.Seeds = newSweep(*asked, o.Shard), 1, 0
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
	return &w.Ending, errors.Join(w.sendAll(remote), w.journal.Close())
}

// waves is a campaign under way on other machines.
type waves struct {
	running
	sent map[Task]bool
	cut  bool // a task was not made, and no later one will be
}

// begin takes the survey, which tells what the journal must have been made with.
func (w *waves) begin(back Returned) (err error) {
	switch {
	case back.Made == nil:
		return exitcode.Wrap(exitcode.Inconclusive, "the server was not surveyed: "+cmp.Or(back.Missing, "the campaign ended before"), nil, "")
	case back.Trouble != nil:
		return w.trouble(back.Made)
	}
	w.header = back.Header
	if w.journal, err = openJournal(w.dir, w.header, w.resume()); err != nil {
		return err
	}
	if found := back.Entry.Survey; found != nil && (w.survey == nil || w.ViolatedSurvey == "" && found.Violated != "") {
		err = w.record(back.Entry)
	}
	if err == nil {
		err = w.refuseEmptySweep()
	}
	if err != nil {
		return errors.Join(err, w.journal.Close())
	}
	return nil
}

func (w *waves) trouble(m *Made) error {
	t := *m.Trouble
	if m.Folder != "" {
		t.Hint = "the nodes' logs are in " + filepath.Join(w.dir, m.Folder)
	}
	return t.Err()
}

func (w *waves) sendAll(remote Remote) error {
	for !w.cut {
		b := brief{Survey: w.survey}
		tasks, err := w.due(&b)
		if err != nil || len(tasks) == 0 {
			return err
		}
		if b.Survey != nil { // the calls are many, and only this machine needs them
			b.Survey = &survey{Release: b.Survey.Release, Offers: b.Survey.Offers}
		}
		given, err := json.Marshal(b)
		if err == nil {
			err = remote(tasks, given, w.land)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// due are the tasks that can begin now, and have not been sent.
func (w *waves) due(b *brief) (tasks []Task, err error) {
	add := func(t Task) {
		if !w.sent[t] {
			w.sent[t], tasks = true, append(tasks, t)
		}
	}
	if w.sweep != nil {
		b.Trials = map[uint64][]trial{}
		sent := func(seed uint64) bool { return w.sent[Task{Seed: seed}] }
		for next := w.sweep.next(sent); len(next.Trials) > 0 && err == nil; next = w.sweep.next(sent) {
			if b.Trials[next.Seed] = next.Trials; w.sweep.open[next.Seed] == nil {
				err = w.record(entry{Batch: &next})
			}
			add(Task{Seed: next.Seed})
		}
		return tasks, err
	}
	for i := range w.Options.Seeds {
		if seed := w.From + i; len(w.bySeed[seed]) == 0 {
			add(Task{Seed: seed})
		}
	}
	if len(tasks) > 0 {
		return tasks, nil
	}
	for _, g := range w.Groups {
		for repeat := g.Runs; repeat <= w.Repeat; repeat++ {
			add(Task{Seed: g.Seed, Repeat: repeat})
		}
	}
	return tasks, nil
}

// land counts a run. One of another build says nothing for this one, but a violation stands.
func (w *waves) land(t Task, back Returned) error {
	why := back.Missing
	switch {
	case back.Made == nil:
		w.cut = w.cut || why == ""
	case back.Trouble != nil:
		why = back.Trouble.Msg
	case back.Entry.Survey != nil && back.Violated():
		why = "its machine's survey of the server was violated"
		if w.ViolatedSurvey == "" {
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
