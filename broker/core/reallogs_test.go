package core

import (
	"errors"
	"fmt"
	"slices"

	"soak/broker/bugs"
	"soak/broker/partlog"
	"soak/internal/node/vfs"
)

// realLogs stores the partitions of a testDisk in real logs, on a simulated file system.
type realLogs struct {
	t    testT
	fs   *vfs.Sim
	ids  []PartitionID
	logs map[PartitionID]*partlog.Log
}

// newStoringCluster is a cluster with real logs and the topic orders.
func newStoringCluster(t testT, configs ...string) *testCluster {
	c := newTestCluster(t, bugs.Set{}, quick)
	for _, n := range c.nodes {
		n.disk.real = &realLogs{t: t, fs: vfs.NewSim(nil), logs: map[PartitionID]*partlog.Log{}}
	}
	c.waitReady()
	configured(c, "orders", configs...)
	leads(c, "orders")
	return c
}

func (d *realLogs) open(id PartitionID) *partlog.Log {
	l, err := partlog.Open(d.fs, fmt.Sprintf("%x-%d", id.Topic, id.Partition), partlog.Options{CleanBytes: 300})
	if err != nil {
		d.t.Fatalf("%v", err)
	}
	if d.logs[id] = l; !slices.Contains(d.ids, id) {
		d.ids = append(d.ids, id)
	}
	return l
}

// boot opens the logs after a loss of power.
func (d *realLogs) boot() (infos []LogInfo) {
	d.fs.PowerLoss(d.fs.End(), nil)
	for _, id := range d.ids {
		l := d.open(id)
		table, err := l.Producers()
		if err != nil {
			d.t.Fatalf("%v", err)
		}
		infos = append(infos, LogInfo{ID: id, Start: l.Start(), End: l.End(), Epochs: l.Epochs(), Floor: l.Floor(), Compacted: l.Compacted(), Producers: table})
	}
	return infos
}

func (d *realLogs) do(op DiskOp) *DiskDone {
	done, l := &DiskDone{ID: op.ID}, d.logs[op.Part]
	if l == nil {
		l = d.open(op.Part)
	}
	switch op.Kind {
	case OpLogAppend:
		if op.Segment > 0 {
			l.SetSegmentBytes(op.Segment)
		}
		done.Err = errors.Join(l.Append(op.Offset, op.Data), l.File().Sync(), l.Synced())
	case OpLogTruncate:
		if done.End, done.Err = l.Truncate(op.Offset); done.Err == nil {
			done.Producers, done.Err = l.Producers()
		}
	case OpLogRetain:
		done.End, done.Err = l.Retain(partlog.Retention{Below: op.Retain.Below, Until: op.Retain.Until, Before: op.Retain.Before, Bytes: op.Retain.Bytes})
	case OpLogRestart:
		done.Err = l.Restart(op.Offset)
	case OpLogRead:
		done.Data, done.Err = l.Read(op.Offset, int(op.Max))
	case OpLogTrim:
		done.End, done.Err = l.Trim(op.Offset)
	case OpLogClean:
		if op.Plan != nil {
			done.More, done.Err = l.Clean(*op.Plan)
		} else {
			done.End, done.More, done.Err = l.CleanOn()
		}
	default:
		done.Err = fmt.Errorf("disk operation %d is not needed here", op.Kind)
	}
	return done
}
