package core

import (
	"slices"

	"soak/history"
)

// The events that say what a replica or a coordinator decided by.

func (r *replica) place() history.TopicPartition {
	return history.TopicPartition{Topic: r.topic.Name, Partition: r.id.Partition}
}

// toldISR is the last request for a partition's ISR that was reported.
type toldISR struct {
	want  []int32
	epoch int32
	at    int64
}

// tellISR reports who is to join or leave. A retry is reported once a second.
func (n *Node) tellISR(r *replica, want []int32) {
	if t := r.toldISR; t.epoch == r.state.PartitionEpoch && slices.Equal(t.want, want) && n.now-t.at < int64(tellEvery) {
		return
	}
	r.toldISR = toldISR{slices.Clone(want), r.state.PartitionEpoch, n.now}
	for _, f := range r.followers {
		joins := slices.Contains(want, f.id)
		if joins == slices.Contains(r.state.ISR, f.id) {
			continue
		}
		e := &history.ISRRequest{
			TopicPartition: r.place(), LeaderEpoch: r.state.LeaderEpoch, PartitionEpoch: r.state.PartitionEpoch,
			Replica: f.id, Joins: joins, ReplicaEnd: f.end, HighWatermark: r.hw, LogEnd: r.end, EpochStart: r.epochStart,
		}
		if !joins {
			e.Behind = n.now - f.caughtUp
		}
		n.emit(e)
	}
}

// tellRefusal reports that a request for the ISR has failed, once a second at most.
func (n *Node) tellRefusal(r *replica, code int16) {
	if r.toldRefusal == 0 || n.now-r.toldRefusal >= int64(tellEvery) {
		r.toldRefusal = n.now
		n.emit(&history.ISRRefusal{TopicPartition: r.place(), Code: code})
	}
}

// tellCompaction reports a pass that has removed something.
func (n *Node) tellCompaction(r *replica, d *DiskDone) {
	if x := d.Removed; x != nil && len(x.Offsets) > 0 {
		n.emit(&history.Compaction{
			TopicPartition: r.place(), Below: d.End, Everywhere: r.cleanedEverywhere,
			Replaced: x.Replaced, Tombstones: x.Tombstones, Aborted: x.Aborted, Markers: x.Markers, Offsets: x.Offsets,
		})
	}
}

// tellTruncation reports a cut that is about to be made.
func (n *Node) tellTruncation(r *replica, to int64) {
	if to < r.end && r.topic != nil {
		n.emit(&history.Truncation{
			TopicPartition: r.place(), Leader: r.state.Leader, LeaderEpoch: r.state.LeaderEpoch,
			To: to, CutEpoch: r.epochs.Before(to + 1), HighWatermark: r.hw, LogEnd: r.end,
		})
	}
}

// Place implements journal.Host.
func (s *shard) Place() history.Journal {
	return history.Journal{TopicPartition: s.r.place(), LeaderEpoch: s.epoch, End: s.r.end, Replicated: s.r.hw}
}

// Tell implements journal.Host.
func (s *shard) Tell(d history.Detail) { s.n.emit(d) }

// change is the event of a load or an unload at the present log end.
func (s *shard) change(loaded bool) *history.CoordinatorChange {
	return &history.CoordinatorChange{Journal: s.Place(), Loaded: loaded, Start: s.r.start, LastEpoch: s.r.epochs.Before(s.r.end)}
}
