package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"soak/history"
	"soak/internal/text/exitcode"
)

// job is one command on one release, with its own folder.
type job struct {
	options
	line string // the command, with the release filled in
	dir  string
}

// progress is what a job's folder remembers between calls.
type progress struct {
	Spent time.Duration `json:"spent"`
	// Budget is the -time with which the command came to its own end; 0 if it has not.
	Budget  time.Duration            `json:"budget,omitempty"`
	Failure string                   `json:"failure,omitempty"`
	Found   map[string]time.Duration `json:"found"` // by ticket: Spent, when it was first seen
}

var notInNames = regexp.MustCompile(`[^A-Za-z0-9.]+`)

func newJob(o options, command, release string) job {
	line := strings.ReplaceAll(command, releaseMark, release)
	name := strings.Trim(notInNames.ReplaceAllString(line, "-"), "-")
	return job{options: o, line: line, dir: filepath.Join(o.out, name)}
}

// runSeries first searches the affected releases. Then it tries the fixed release of each bug that
// was found, for the whole time. For other bugs, a clean fixed release would prove nothing.
func runSeries(ctx context.Context, o options, tickets []ticket, log io.Writer) ([]row, error) {
	rows := make([]row, len(tickets))
	for i, t := range tickets {
		rows[i].ticket = t
	}
	for i, t := range tickets {
		j := newJob(o, t.command, t.affectedIn)
		sharing := slices.DeleteFunc(slices.Clone(tickets), func(other ticket) bool {
			return newJob(o, other.command, other.affectedIn).dir != j.dir
		})
		var err error
		if sharing[0].id == t.id {
			err = j.run(ctx, sharing, log)
		}
		if err == nil {
			rows[i].affected, err = j.result(t)
		}
		if err != nil {
			return rows, err
		}
	}
	tried := map[string]bool{}
	for i, t := range tickets {
		if t.fixedIn == "" || !rows[i].affected.found() {
			continue
		}
		j := newJob(o, t.command, t.fixedIn)
		var err error
		if !tried[j.dir] {
			err = j.run(ctx, nil, log)
		}
		tried[j.dir] = true
		if err == nil {
			rows[i].fixed, err = j.result(t)
		}
		if err != nil {
			return rows, err
		}
	}
	return rows, ctx.Err()
}

// run does what is left of the job. If it has wanted tickets, it ends once all of them are found.
func (j job) run(ctx context.Context, wanted []ticket, log io.Writer) error {
	p, err := j.load()
	if err != nil {
		return err
	}
	if ctx.Err() != nil || j.finished(p) || j.noteFindings(&p, wanted) {
		return nil
	}
	left := max(j.time-p.Spent, time.Second).Round(time.Second)
	args := strings.Fields(strings.ReplaceAll(j.line, timeMark, left.String()))
	args = append(args, "--out", j.dir)
	fmt.Fprintln(log, j.soak, strings.Join(args, " "))
	output, err := os.OpenFile(j.logFile(), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer func() { _ = output.Close() }() // only the command has written to it
	running, stop := context.WithCancel(ctx)
	defer stop()
	cmd := exec.CommandContext(running, j.soak, args...)
	cmd.Stdout, cmd.Stderr = output, output
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) } // it stops its nodes
	cmd.WaitDelay = 5 * time.Minute
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("%w; build Soak, or name it with -soak", err)
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	began := time.Now().Add(-p.Spent)
	p.Budget, p.Failure = 0, ""
	for {
		select {
		case <-time.After(j.poll):
			p.Spent = time.Since(began)
			if j.noteFindings(&p, wanted) {
				stop()
			}
			_ = j.save(p) // only for a SIGKILL; the last save reports errors
		case exit := <-ended:
			p.Spent = time.Since(began)
			j.noteFindings(&p, wanted)
			j.noteEnd(&p, exit, running.Err() != nil)
			return j.save(p)
		}
	}
}

// finished reports whether the command has nothing left to do. A longer -time extends a campaign.
func (j job) finished(p progress) bool {
	return p.Budget >= j.time || p.Budget > 0 && !strings.Contains(j.line, timeMark)
}

// noteFindings notes the time of new findings, and reports whether the job may end early.
func (j job) noteFindings(p *progress, wanted []ticket) bool {
	runs, _ := readRuns(j.dir) // a file may be half written; result reports what stays unreadable
	missing := 0
	for _, t := range wanted {
		_, noted := p.Found[t.id]
		switch {
		case !t.resultIn(runs).found():
			missing++
		case !noted:
			p.Found[t.id] = p.Spent
		}
	}
	return len(wanted) > 0 && missing == 0
}

// noteEnd notes how the command has ended. Unless it gave a verdict, the next call runs it again.
func (j job) noteEnd(p *progress, exit error, stopped bool) {
	var failed *exec.ExitError
	violated := errors.As(exit, &failed) && failed.ExitCode() == int(exitcode.Violated)
	switch {
	case stopped:
		p.Failure = "stopped early"
	case exit == nil || violated:
		p.Budget = j.time
	default:
		p.Failure = fmt.Sprintf("%v, see %s", exit, j.logFile())
	}
}

// result prefers the time by the clock to the sum of the runs, some of which ran side by side.
func (j job) result(t ticket) (result, error) {
	p, err := j.load()
	if err != nil {
		return result{}, err
	}
	runs, err := readRuns(j.dir)
	r := t.resultIn(runs)
	r.failure = p.Failure
	if spent := p.Found[t.id]; spent > 0 {
		r.after = spent
	}
	return r, err
}

func (j job) logFile() string      { return j.dir + ".log" }
func (j job) progressFile() string { return j.dir + ".json" }

func (j job) load() (progress, error) {
	p := progress{Found: map[string]time.Duration{}}
	text, err := os.ReadFile(j.progressFile())
	if errors.Is(err, fs.ErrNotExist) {
		return p, os.MkdirAll(j.dir, 0o755)
	}
	if err == nil {
		err = json.Unmarshal(text, &p)
	}
	if err != nil {
		return p, fmt.Errorf("reading %s: %w", j.progressFile(), err)
	}
	return p, os.MkdirAll(j.dir, 0o755)
}

func (j job) save(p progress) error {
	text, err := json.Marshal(p)
	if err != nil {
		return err
	}
	return history.WriteFileAtomic(j.progressFile(), text)
}
