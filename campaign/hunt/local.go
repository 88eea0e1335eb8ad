package hunt

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"time"

	"soak/campaign/child"
	"soak/campaign/internal/series"
	"soak/checkers"
	"soak/internal/concurrent"
	"soak/internal/node/machine"
	"soak/internal/text/english"
	"soak/results/huntreport"
)

// Run hunts on this machine until o.Time is over, or ctx ends. With an error it returns what was
// found until then, or nil if the journal could not be opened.
func Run(ctx context.Context, s *Server, runs child.Runner, o Options) (*huntreport.Result, error) {
	limits, meter, err := s.limits(o.Jobs)
	if err != nil {
		return nil, err
	}
	limits.IsBusy = machine.IsBusy
	s.jobs, s.known = o.Jobs, o.Known
	p := newPlan(o, time.Now)
	p.stopped = func() bool { return ctx.Err() != nil }
	p.sleep = func(pause time.Duration) { _ = concurrent.Sleep(ctx, pause) } // the plan asks whether it was stopped
	p.room, p.busy = limits.Room, meter.percent
	p.ownServer = testedServer{s.build, s.settings}
	p.ownIdentity, p.baseline = s.identity, s.baselineInfo()
	p.missingLibraries = missingLibraries(ctx)
	if _, err := s.upgradeRequest(); err != nil {
		p.noUpgrade = err.Error()
	}
	if err := p.open(); err != nil {
		return nil, err
	}
	_ = os.RemoveAll(filepath.Join(o.Dir, baselineFolder)) // what the last hunt has left there
	limited, interrupt := context.WithDeadline(ctx, p.Deadline())
	defer interrupt()
	runs.Out = o.Dir
	runs.Transient = true // an interrupted run is removed, so it must be judged first
	live := &liveReports{observer: o.Observer, seen: map[string]bool{}}
	lines := &lineCounter{store: o.Coverage}
	lines.newLines(limited) // those of earlier hunts
	err = series.Local(p, limits, func(t *Task) (Outcome, error) {
		watched := runs
		watched.Watch = func(line child.Progress) {
			if line.Type == "start" {
				markAsOwn(o.Dir, line.ID, p.ownServer)
			}
			live.pass(t, line)
		}
		outcome := s.Do(limited, watched, *t)
		if outcome.Trouble != nil { // the other runs would only wait for the same server
			interrupt()
		}
		outcome.NewLines = lines.newLines(limited)
		return outcome, nil
	})
	return p.Close(err)
}

// leastAtOnce runs share even two cores, as most wait for much of their time.
const leastAtOnce = 2

// limits say how many runs there are at a time. The meter knows the load only if that decides.
func (s *Server) limits(jobs int) (series.Limits, *busyMeter, error) {
	meter := &busyMeter{meter: machine.NewMeter()}
	crowded := child.Admit(s.profile, max(jobs, 2))
	switch {
	case jobs > 1:
		return series.Limits{Jobs: jobs}, meter, crowded
	case jobs == 1, crowded != nil:
		return series.Limits{Jobs: 1}, meter, nil
	case s.request.Driver == "docker" && runtime.GOOS != "linux": // the load of its virtual machine is unknown
		return series.Limits{Jobs: 1}, meter, nil
	}
	return series.Limits{Room: &series.Room{Read: meter.read}, Least: min(leastAtOnce, runtime.GOMAXPROCS(0))}, meter, nil
}

// busyMeter sums up the readings of a Room.
type busyMeter struct {
	meter       *machine.Meter
	busy, cores float64
}

func (m *busyMeter) read() (machine.Load, error) {
	load, err := m.meter.Read()
	m.busy += min(load.Busy, load.Cores)
	m.cores += load.Cores
	return load, err
}

func (m *busyMeter) percent() int { return int(100 * m.busy / max(m.cores, 1)) }

// liveReports passes on what runs say before their verdicts, and each kind of violation only once.
type liveReports struct {
	observer Observer
	mu       sync.Mutex
	seen     map[string]bool
}

func (l *liveReports) pass(t *Task, line child.Progress) {
	switch line.Type {
	case "phase":
		l.observer.Doing(t, line.Phase)
	case "status":
		l.observer.Doing(t, fmt.Sprintf("%s, %s so far", line.Phase, english.Plural(line.Faults, "fault")))
	case "search":
		if line.Doing == "" {
			line.Doing = english.Plural(line.Sequences, "sequence")
		}
		l.observer.Doing(t, line.Doing)
	case "finding":
		if line.Violation && t.looksForNews() && l.isFirst(line.Signature) {
			l.observer.Suspected(t, line.Sentence)
		}
	case "violation":
		if line.Checker != checkers.Sequences && t.looksForNews() && l.isFirst(line.Checker+"/"+line.Kind) {
			l.observer.Suspected(t, line.Sentence)
		}
	}
}

func (l *liveReports) isFirst(key string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	isFirst := !l.seen[key]
	l.seen[key] = true
	return isFirst
}
