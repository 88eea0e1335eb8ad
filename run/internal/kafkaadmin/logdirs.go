package kafkaadmin

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos"
	"soak/chaos/faults"
	"soak/history"
	"soak/internal/concurrent"
	"soak/internal/kafka/request"
)

// Driver fails and repairs the directory itself.
type Driver interface {
	Inject(ctx context.Context, s chaos.Spec) ([]history.Evidence, error)
	Probe(ctx context.Context, id int) ([]history.Evidence, error)
	Heal(ctx context.Context, id int) ([]history.Evidence, error)
}

// LogDirs confirms the fault log-dir-failure by DescribeLogDirs. It is safe for
// concurrent use.
type LogDirs struct {
	Brokers Brokers
	Driver  Driver
	Dir     string // the end of the directory's path

	nodes sync.Map // []int32 by fault
}

// directory is what a broker says of it.
type directory struct {
	failed   bool
	replicas int64
}

func (l *LogDirs) describe(ctx context.Context, node int32) (d directory, err error) {
	resp, err := ask[*kmsg.DescribeLogDirsResponse](ctx, l.Brokers, node, request.DescribeLogDirsOfAll())
	if err != nil {
		return d, err
	}
	for _, dir := range resp.Dirs {
		if !strings.HasSuffix(dir.Dir, "/"+l.Dir) {
			continue
		}
		for _, t := range dir.Topics {
			d.replicas += int64(len(t.Partitions))
		}
		if d.failed = dir.ErrorCode == kerr.KafkaStorageError.Code; d.failed {
			return d, nil
		}
		return d, kerr.ErrorForCode(dir.ErrorCode)
	}
	return d, errors.Join(fmt.Errorf("n%d lists no log directory %s", node, l.Dir), kerr.ErrorForCode(resp.ErrorCode))
}

// await asks until a broker says that the directory has failed, or that it works.
func (l *LogDirs) await(ctx context.Context, node int32, failed bool) (d directory, err error) {
	err = concurrent.Retry(ctx, retryPause, func() (err error) {
		if d, err = l.describe(ctx, node); err == nil && d.failed != failed {
			err = fmt.Errorf("no evidence: n%d says that its log directory %s %s", node, l.Dir, map[bool]string{true: "has failed", false: "works"}[d.failed])
		}
		return err
	})
	return d, err
}

func (l *LogDirs) failed(node int32) history.Evidence {
	return faults.Seen("during", 1, "n%d reports KAFKA_STORAGE_ERROR for its log directory %s", node, l.Dir)
}

// Inject returns once each target has given the directory up. One without replicas proves nothing.
func (l *LogDirs) Inject(ctx context.Context, s chaos.Spec) ([]history.Evidence, error) {
	evidence, unfit := faults.Each(s.Nodes, func(node int32) ([]history.Evidence, error) {
		d, err := l.await(ctx, node, false)
		if err == nil && d.replicas == 0 {
			err = fmt.Errorf("no evidence: n%d has no replica in its log directory %s", node, l.Dir)
		}
		if err != nil {
			return nil, err
		}
		return []history.Evidence{faults.Seen("before", d.replicas, "n%d has %d replicas in its log directory %s", node, d.replicas, l.Dir)}, nil
	})
	if unfit != nil {
		l.nodes.Store(s.ID, []int32(nil))
		return evidence, unfit
	}
	l.nodes.Store(s.ID, s.Nodes)
	done, err := l.Driver.Inject(ctx, s)
	if evidence = append(evidence, done...); err != nil {
		return evidence, err
	}
	seen, err := faults.Each(s.Nodes, func(node int32) ([]history.Evidence, error) {
		if _, err := l.await(ctx, node, true); err != nil {
			return nil, err
		}
		return []history.Evidence{l.failed(node)}, nil
	})
	return append(evidence, seen...), err
}

// Has reports whether the fault with this id is one of its own. l may be nil.
func (l *LogDirs) Has(id int) bool {
	if l == nil {
		return false
	}
	_, has := l.nodes.Load(id)
	return has
}

// hit is nil if the driver was never asked.
func (l *LogDirs) hit(id int) []int32 {
	nodes, _ := l.nodes.Load(id)
	return nodes.([]int32)
}

// Probe asks the driver about a node that does not respond: it may have stopped.
func (l *LogDirs) Probe(ctx context.Context, id int) ([]history.Evidence, error) {
	return faults.Each(l.hit(id), func(node int32) ([]history.Evidence, error) {
		switch d, err := l.describe(ctx, node); {
		case err != nil:
			return l.Driver.Probe(ctx, id)
		case !d.failed:
			return nil, fmt.Errorf("n%d uses its log directory %s again: %w", node, l.Dir, chaos.ErrLapsed)
		}
		return []history.Evidence{l.failed(node)}, nil
	})
}

// Heal does not ask the brokers: one that leaves the repaired directory unused is for the checkers.
func (l *LogDirs) Heal(ctx context.Context, id int) ([]history.Evidence, error) {
	if l.hit(id) == nil {
		return nil, nil
	}
	return l.Driver.Heal(ctx, id)
}
