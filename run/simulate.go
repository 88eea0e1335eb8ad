package run

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"soak/broker/bugs"
	"soak/chaos/sim"
	"soak/history"
)

// simulate runs the scenario in virtual time and records it.
func (r *Run) simulate(ctx context.Context, h Hooks) error {
	set, err := bugs.Parse(r.o.injected())
	if err != nil {
		return err
	}
	nodes := r.Desc.Nodes
	if r.o.Packed || r.o.Lean && r.o.Server == nil {
		nodes = 0 // simulated nodes say nothing but events
	}
	logs, err := newNodeLogs(r.Folder.Logs(), nodes)
	if err != nil {
		return err
	}
	events := newEventWriter(func(batch []history.Event) error {
		for i := range batch {
			r.rec.Event(batch[i])
			if r.o.Server == nil {
				logs.event(&batch[i])
			}
		}
		return r.rec.Err()
	})
	cancelled := ctx.Done()
	res, err := sim.Run(sim.Options{
		Scenario: r.o.Plan, Seed: r.Desc.Seed, RunHash: r.Desc.RunHash, Bugs: set, Exact: r.o.Plan.Pinned(), Status: h.Status,
		Traffic: r.recordTraffic, Steps: true, BlackBox: r.blackBox(logs),
		Observe: func(record any) {
			switch x := record.(type) {
			case *history.Event:
				events.add(x)
			case *history.Operation:
				r.rec.Operation(x)
			case *history.Fault:
				r.rec.Fault(*x)
			case *history.Metric:
				r.rec.Metric(*x)
			}
			h.Observe(record)
		},
		Stop: func() string {
			// It is asked millions of times. A select of one channel takes no lock.
			select {
			case why := <-h.End:
				return why
			default:
			}
			select {
			case <-cancelled:
				return "interrupted"
			default:
			}
			if events.failed.Load() {
				return "the record cannot be written"
			}
			return ""
		},
	})
	events.close()
	err = errors.Join(err, logs.close())
	if res == nil {
		r.Desc.Interrupted = h.Signal()
		return err
	}
	r.began.Store(true)
	TakeSimulated(r.Desc, r.o, res)
	r.Desc.Interrupted = cmp.Or(h.Signal(), r.Desc.Interrupted)
	r.Desc.Notes = append(r.Desc.Notes, fmt.Sprintf("simulated %v in virtual time, hash %016x", res.Virtual.Round(time.Millisecond), res.Hash))
	return errors.Join(err, r.storeSchedule(res.Executed))
}

// injected are the bugs of the nodes. Those of a black box are a variable of its profile, where no
// checker looks.
func (o Options) injected() []string {
	if o.Server != nil && o.Server.Set["bug"] != "none" {
		return strings.Split(o.Server.Set["bug"], ",")
	}
	return o.Bugs
}

// blackBox is nil unless the run has a profile.
func (r *Run) blackBox(logs *nodeLogs) *sim.BlackBox {
	if r.o.Server == nil {
		return nil
	}
	b := &sim.BlackBox{Server: r.Desc.Server, Patterns: r.o.Server.Log}
	if len(logs.out) > 0 {
		b.Logs = func(node int32) io.Writer { return logs.out[node-1] }
	}
	return b
}

// TakeSimulated adds to a run's description what its simulation tells beside the records.
func TakeSimulated(d *history.Run, o Options, res *sim.Result) {
	d.Phases, d.RecordTopics, d.SimHash, d.Liveness = res.Phases, res.Topics, res.Hash, res.Liveness
	d.Notes = append(d.Notes, res.Notes...)
	d.Gaps = history.AddGaps(d.Gaps, res.Gaps...)
	for _, omission := range res.Omissions {
		d.AddOmission(omission)
	}
	d.Interrupted = res.Status.CutShort
	d.Unrecovered = unrecovered(cmp.Or(res.Problem, res.Unrecovered), o.Plan, Simulated)
}

// nodeLogs writes what the simulated nodes say, as real ones do on their standard output.
type nodeLogs struct {
	files []*os.File
	out   []*bufio.Writer
	buf   []byte
	err   error
}

func newNodeLogs(dir string, nodes int) (*nodeLogs, error) {
	l := &nodeLogs{}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	for n := 1; n <= nodes; n++ {
		f, err := os.Create(filepath.Join(dir, fmt.Sprintf("n%d.log", n)))
		if err != nil {
			return nil, errors.Join(err, l.close())
		}
		l.files = append(l.files, f)
		l.out = append(l.out, bufio.NewWriterSize(f, 256<<10))
	}
	return l, nil
}

func (l *nodeLogs) event(e *history.Event) {
	if e.Node < 1 || int(e.Node) > len(l.out) || l.err != nil {
		return
	}
	l.buf = append(history.AppendLogLine(l.buf[:0], e), '\n')
	_, l.err = l.out[e.Node-1].Write(l.buf)
}

func (l *nodeLogs) close() error {
	errs := []error{l.err}
	for i, f := range l.files {
		errs = append(errs, l.out[i].Flush(), f.Close())
	}
	return errors.Join(errs...)
}
