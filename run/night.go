package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"soak/chaos/scenario"
	"soak/checkers"
	"soak/drivers/owner"
	"soak/history"
	"soak/internal/input/night"
	"soak/protocol/probe"
	"soak/results"
	"soak/results/measure"
	"soak/run/internal/lent"
	"soak/run/internal/olddata"
)

const (
	// mostFailedStarts in a row show a cluster that does not come back.
	mostFailedStarts = 3
	closeNight       = 2 * time.Minute
	// driverDir, in the night's folder, takes the empty logs that a driver insists on.
	driverDir = ".driver"
)

// Night is a run in rounds. Each round is an ordinary Run that borrows the one cluster:
//
//	n := run.NewNight(options, rounds)
//	err := n.Create(parent, logf)
//	for n.Over() == "" {
//		r, err := n.Next(ctx) // then Create in n.Folder, Do, Judge and Release
//		err = n.Finish(r, err)
//	}
//	judged, err := n.Close(ctx)
type Night struct {
	Desc   *history.Run
	Folder *results.Folder

	whole  *Run // never done: it describes the night, and configures its cluster
	rounds scenario.Night
	logf   func(format string, args ...any)

	cluster *lent.Cluster                // nil before the first round
	old     *olddata.Keeper              // nil until the cluster has served
	probed  atomic.Pointer[probe.Report] // of a profile's server

	number       int  // of the last round that was drawn
	failedStarts int  // in a row
	unswept      bool // topics of earlier rounds are left
	warned       bool
	stopped      bool // serving, for good
	kept         keptRounds
}

// NewNight prepares a night, and leaves no trace of it. The settings of its nodes are those of
// o.Plan, and rounds.From gives all else.
func NewNight(o Options, rounds scenario.Night) *Night {
	from := rounds.From.WithFaults(nil)
	from.Draw, from.Flush, from.Thresholds, from.ProfileThresholds = scenario.Draw{}, o.Plan.Flush, o.Plan.Thresholds, o.Plan.ProfileThresholds
	if o.Server == nil {
		from.Controllers = 0
	}
	o.Plan, rounds.From, rounds.Seed = from, from, o.Seed
	secrets := o.secrets()
	whole := &Run{Desc: describe(o, secrets), o: o, secrets: secrets}
	whole.identify()
	whole.Desc.Duration *= int64(rounds.Rounds)
	return &Night{Desc: whole.Desc, whole: whole, rounds: rounds}
}

// Spared is the node that no fault restarts before the last round; 0 if there is none.
func (n *Night) Spared() int32 { return n.rounds.Spared() }

// Create makes the night's folder below parent. logf takes what concerns no single round.
func (n *Night) Create(parent string, logf func(format string, args ...any)) (err error) {
	w := n.whole
	if w.lock, err = owner.Acquire(n.Desc.ID); err != nil {
		return &NoOwnerError{err}
	}
	n.Desc.Phases = []history.Phase{{Name: "rounds", Start: time.Now().UnixNano()}}
	if w.Folder, err = results.Create(parent, n.Desc.Scenario, n.Desc); err != nil {
		return errors.Join(err, w.Release())
	}
	n.Folder, n.logf = w.Folder, logf
	plan := night.Plan{Rounds: n.rounds.Rounds, Length: n.rounds.From.Duration, Seed: n.Desc.Seed, Spared: n.Spared()}
	if s := w.o.Server; s != nil {
		plan.Server = s.Name
	}
	if err := errors.Join(w.storeInputs(), night.Begin(n.Folder.Path(), plan)); err != nil {
		return errors.Join(err, n.Folder.Discard(), w.Release())
	}
	return nil
}

// Over says why no round follows; "" if one does.
func (n *Night) Over() string {
	switch {
	case n.number >= n.rounds.Rounds:
		return "all rounds are done"
	case n.stopped:
		return "the cluster has stopped serving, and a restart does not help"
	case n.failedStarts >= mostFailedStarts:
		return fmt.Sprintf("%d rounds in a row could not begin", n.failedStarts)
	case n.cluster != nil:
		return n.cluster.Lost()
	}
	return ""
}

// Next removes what the last round has left in the cluster, and draws another. An error costs that
// round: give it to Finish.
func (n *Night) Next(ctx context.Context) (*Run, error) {
	if n.old != nil {
		err := n.old.Sweep(ctx)
		if n.unswept = err != nil; !n.unswept { // a few groups more leave the rounds comparable
			err = n.old.SweepGroups(ctx)
		}
		if err != nil && ctx.Err() == nil && !n.warned {
			n.warned = true
			n.logf("note: %s; the nodes' disks may fill", n.whole.hideKnown(OneLine(err)))
		}
	}
	n.number++
	o := n.whole.o
	o.Plan, o.Seed = n.rounds.Next()
	o.ID, o.Command, o.Notes = "", nil, append(slices.Clone(o.Notes), "this is "+o.Plan.Description)
	o.round = &round{night: n, last: n.number == n.rounds.Rounds}
	r, err := New(o)
	if err != nil {
		return nil, err
	}
	r.Desc.Label, r.Desc.Checksum, r.Desc.Round = n.Desc.Label, n.Desc.Checksum, n.number
	return r, nil
}

// Finish enters the round into the journal, prunes the folders of older ones, and renews the
// night's verdict. r is nil, or has no folder, if failed says why.
func (n *Night) Finish(r *Run, failed error) (*results.Judged, error) {
	entry := night.Round{Number: n.number, Outcome: night.Unjudged}
	if n.failedStarts++; r != nil && r.Folder != nil {
		entry = night.RoundOf(r.Folder.Path(), n.number, n.Spared())
		entry.Measures, entry.Unswept = measuresOf(r), n.unswept
		if hasOnlyGapsOfFailures(r) {
			entry.Open = nil
		}
		if n.old != nil && r.o.round.looked.Load() && entry.Outcome != night.Unjudged {
			n.old.Judged()
		}
		if r.Desc.Phase("steady").Name != "" {
			n.failedStarts = 0
		}
		n.stopped = r.Desc.Stopped != nil && r.Desc.Stopped.Resumed == 0
		if r.Desc.Server != nil && r.Desc.Server.Version != "" {
			n.Desc.Server = new(*r.Desc.Server)
		}
	} else if failed != nil {
		entry.Why = n.whole.hideKnown(OneLine(failed))
	}
	dir := n.Folder.Path()
	_ = os.Remove(filepath.Join(dir, results.Latest)) // an export takes no links; a round without a folder has made none
	if err := errors.Join(night.Append(dir, entry), n.kept.add(dir, entry), history.WriteRun(dir, n.Desc)); err != nil {
		return nil, err
	}
	return results.Judge(n.Folder)
}

// hasOnlyGapsOfFailures reports whether a round lacks only the evidence that its own failures have
// kept from it. The night fails for those, unless they are accepted.
func hasOnlyGapsOfFailures(r *Run) bool {
	report, err := r.Folder.Report()
	if err != nil || report.Outcome != checkers.Violated {
		return false
	}
	return !slices.ContainsFunc(report.AllGaps(), func(gap checkers.Gap) bool { return gap.Name == "" && !report.IsOfFailure(gap) })
}

// measuresOf a round are what the night's thresholds and history rest on. The entry names a damaged
// record already.
func measuresOf(r *Run) map[string]float64 {
	verdict, _ := r.Folder.Report() // without one, coverage has counted nothing
	m, err := measure.Of(r.Folder.Path(), r.Desc, verdict)
	if err != nil {
		return nil
	}
	known := map[string]float64{}
	for _, name := range measure.Names() {
		if v := m.Value(name); v.Known && !math.IsNaN(v.Value) && !math.IsInf(v.Value, 0) { // JSON has neither
			known[name] = v.Value
		}
	}
	return known
}

// Close removes the cluster, and judges the night. cut says why rounds are missing, if any are.
func (n *Night) Close(ctx context.Context, cut string) (*results.Judged, error) {
	if n.number < n.rounds.Rounds || ctx.Err() != nil {
		n.Desc.Interrupted = cmp.Or(cut, n.Over())
	}
	if err := n.remove(ctx); err != nil {
		n.Desc.HarnessError = n.whole.hideKnown(OneLine(err))
	}
	n.Desc.Phases[0].End = time.Now().UnixNano()
	defer n.whole.Release()
	if err := history.WriteRun(n.Folder.Path(), n.Desc); err != nil { // a full disk keeps the rounds
		n.Desc.HarnessError = cmp.Or(n.Desc.HarnessError, OneLine(err))
		judged, unjudged := results.JudgeRun(n.Folder, n.Desc)
		return judged, errors.Join(err, unjudged)
	}
	return results.Judge(n.Folder)
}

// Discard removes the cluster and the folder of a night that never began.
func (n *Night) Discard(ctx context.Context) error {
	return errors.Join(n.remove(ctx), n.Folder.Discard(), n.whole.Release())
}

func (n *Night) remove(ctx context.Context) error {
	if n.cluster == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeNight)
	defer cancel()
	n.closeOld(ctx)
	return errors.Join(n.cluster.Close(ctx), n.cluster.Tidy(), os.RemoveAll(filepath.Join(n.Folder.Path(), driverDir)))
}

func (n *Night) closeOld(ctx context.Context) {
	if n.old != nil {
		n.old.Close(ctx)
		n.old = nil
	}
}
