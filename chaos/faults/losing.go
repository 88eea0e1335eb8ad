package faults

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"soak/chaos"
	"soak/history"
	"soak/internal/concurrent"
	"soak/internal/node/nodedisk"
)

// Stored is a node whose data folder the run has made itself. Only such a node ever loses data.
type Stored interface {
	Node
	// Lose takes data from the node, which must be down and stays so meanwhile, unless the job only
	// fails a folder. The driver fills in where the job is done, and what it spares.
	Lose(ctx context.Context, job nodedisk.Job) (nodedisk.Loss, error)
}

// losing kills nodes and takes their disks, or what they had not synced. Healing starts them.
type losing struct {
	ending
	id     int
	job    nodedisk.Job
	synced bool // the server promises that, so it may have nothing to lose
}

// lastWrites is how long a disk hangs before the power fails. A server that syncs each write at
// once would otherwise almost never be met in the middle of one.
const lastWrites = 300 * time.Millisecond

// end kills the nodes.
func (f *losing) end(ctx context.Context) ([]history.Evidence, error) {
	if !f.synced || f.kind != chaos.PowerLoss {
		return f.ending.Inject(ctx)
	}
	hold := nodedisk.Order{
		ID:     f.id,
		Effect: nodedisk.Delay,
		Calls:  []nodedisk.Call{nodedisk.Sync},
		By:     time.Hour,
	}
	for _, h := range f.hits {
		w := watchOf(h.Node)
		if w == nil {
			continue
		}
		defer release(ctx, w, f.id)
		arming, cancel := context.WithTimeout(ctx, replyWithin)
		_, err := w.Arm(arming, hold)
		cancel()
		if errors.Is(err, nodedisk.ErrNoWatch) { // a watch that is only late has the order all the same
			return untested([]string{"power losses, as " + err.Error()}), fmt.Errorf("no evidence: %w", err)
		}
	}
	if err := concurrent.Sleep(ctx, lastWrites); err != nil {
		return nil, err
	}
	return f.ending.Inject(ctx)
}

// release ends an order. It is sent even if ctx is over, and only the reply is not waited for.
func release(ctx context.Context, w *Watch, order int) { _, _ = w.End(ctx, order) }

func (e *Engine) newLosing(s chaos.Spec, targets []Node) (Effect, error) {
	for _, n := range targets {
		if _, own := n.(Stored); !own {
			return nil, errors.New("data is taken only from nodes that Soak has started")
		}
	}
	hits, err := hits(targets)
	return &losing{
		ending: ending{kind: s.Kind, hits: hits, observe: e.c.Observe, taken: &e.taken},
		id:     s.ID,
		job:    e.lossOf(s),
		synced: e.c.synced(),
	}, err
}

func (c Config) synced() bool { return c.Disk != nil && c.Disk.Synced }

func (f *losing) Inject(ctx context.Context) ([]history.Evidence, error) {
	evidence, err := f.end(ctx)
	if err != nil {
		return evidence, err
	}
	lost, err := Each(f.hits, func(h hit) ([]history.Evidence, error) {
		if !f.job.Erase {
			return losePower(ctx, h.Node.(Stored), f.job, f.synced)
		}
		loss, err := h.Node.(Stored).Lose(ctx, f.job)
		if err != nil {
			return nil, fmt.Errorf("taking data from n%d: %w", h.ID(), err)
		}
		return erased(h.ID(), loss.Erased)
	})
	return append(evidence, lost...), err
}

// lossOf is what a fault takes from each of its nodes.
func (e *Engine) lossOf(s chaos.Spec) nodedisk.Job {
	job := nodedisk.Job{
		Erase:     s.Kind == chaos.DiskLoss,
		EveryFile: s.Files == "",
		WithVotes: s.Point.Words() != "",
		Seed:      e.c.Seed + uint64(s.ID)<<8,
	}
	if s.Kind == chaos.PowerLoss {
		job.Outcome, job.KeepSynced = e.outcomeOf(s, job.Seed)
	}
	return job
}

// outcomeOf is "" where only the ends of files can be cut. Most missing syncs show when most is
// lost, so a run's first power loss does that, its last, and every second one between them.
// Synced files keep their names until the last: a store that is gone hides all other findings.
func (e *Engine) outcomeOf(s chaos.Spec, seed uint64) (_ nodedisk.Outcome, keepSynced bool) {
	switch {
	case s.Lose != "" || !e.c.Undo:
		return nodedisk.Outcome(s.Lose), false
	case !e.c.synced():
		return nodedisk.LoseTorn, false
	}
	random := rand.New(rand.NewPCG(seed, 0))
	nth := int(e.powerLosses.Add(1))
	keepSynced = nth < e.c.PowerLosses
	if nth == 1 || nth == e.c.PowerLosses || random.IntN(2) == 0 {
		return nodedisk.LoseMost, keepSynced
	}
	outcomes := nodedisk.Outcomes()
	return outcomes[random.IntN(len(outcomes))], keepSynced
}

// losePower takes unsynced changes from a node that is down. mayHaveNone confirms the fault even if
// there were none, unless records may have passed the watch unseen.
func losePower(ctx context.Context, n Stored, job nodedisk.Job, mayHaveNone bool) ([]history.Evidence, error) {
	var reach nodedisk.Reach
	if w := watchOf(n); w != nil {
		reach, _ = w.Reach(ctx) // a broken watch makes the job fail, with the reason
	}
	job.Seed += uint64(n.ID())
	loss, err := n.Lose(ctx, job)
	evidence := untested(slices.Concat(reach.Unseen, loss.Untested))
	if err != nil {
		return evidence, fmt.Errorf("taking data from n%d: %w", n.ID(), err)
	}
	if reach.LogsOnly && job.Outcome != "" && !loss.OfLogs {
		return evidence, fmt.Errorf("no evidence: the power loss took no record from n%d, which hides its %s", n.ID(), strings.Join(reach.Unseen, " and "))
	}
	summary := []history.Evidence{Seen("during", 0, "n%d lost its power, and had synced all its files", n.ID())}
	switch {
	case len(loss.Tails) == 0 && len(loss.Undone)+len(loss.Others) > 0:
		summary = []history.Evidence{Seen("during", 0, "n%d lost its power, and no written byte", n.ID())}
	case len(loss.Tails) > 0 || !mayHaveNone:
		summary, err = tailsTaken(n.ID(), loss.Tails)
	}
	if err != nil {
		return evidence, err
	}
	for _, other := range loss.Others {
		summary[0].Outcomes = strings.TrimSpace(summary[0].Outcomes + " " + string(other))
	}
	for _, words := range loss.Undone {
		undone := Seen("during", 0, "on n%d %s", n.ID(), words)
		undone.Undone = true
		evidence = append(evidence, undone)
	}
	return append(evidence, summary...), nil
}

func erased(id int32, gone nodedisk.Erased) ([]history.Evidence, error) {
	if gone.Bytes == 0 {
		return nil, fmt.Errorf("no evidence: n%d had nothing on its disk to lose", id)
	}
	return []history.Evidence{Seen("during", gone.Bytes, "n%d lost its disk: %d bytes in %d files are gone", id, gone.Bytes, gone.Files)}, nil
}

// maxTailsNamed keeps a line of faults.jsonl short where a node has thousands of partitions.
const maxTailsNamed = 100

func tailsTaken(id int32, tails []nodedisk.Tail) ([]history.Evidence, error) {
	if len(tails) == 0 {
		return nil, fmt.Errorf("no evidence: n%d had synced all its logs, so it had nothing to lose", id)
	}
	var taken, unsynced int64
	var each []string
	for i, t := range tails {
		taken, unsynced = taken+t.Taken, unsynced+t.Unsynced
		if i < maxTailsNamed {
			each = append(each, fmt.Sprintf("%d of %s", t.Taken, t.Log))
		}
	}
	if more := len(tails) - len(each); more > 0 {
		each = append(each, fmt.Sprintf("the rest of %d more logs", more))
	}
	return []history.Evidence{Seen("during", taken, "n%d lost its power, and %d of %d unsynced bytes: %s", id, taken, unsynced, strings.Join(each, ", "))}, nil
}
