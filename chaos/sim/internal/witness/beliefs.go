package witness

import (
	"math"
	"slices"

	"soak/broker/core"
	"soak/broker/meta"
	header "soak/broker/partlog/batch"
	"soak/broker/partlog/producers"
	"soak/history"
)

// few bounds the epochs and the producers of a history.LogState.
const few = 4

// reported compares a replica that a node has just reported with its log.
func (n *Node) reported(c *core.Node, view *history.Partition) {
	t := c.Metadata().Topic(view.Topic)
	if t == nil {
		return
	}
	id := meta.PartitionID{Topic: t.ID, Partition: view.Partition}
	state, has := c.Replica(id)
	if !has || state.End == 0 && n.w.partition(id).replicas[n.id] == nil {
		return
	}
	r := n.replica(id)
	if !r.serves {
		n.serve(r)
	}
	if state.Producers == nil {
		return
	}
	takesRole := view.Cause == "boot" || view.Cause == "change" && view.Leader == n.id
	if takesRole {
		r.looked = 0
	}
	believed := history.LogState{End: state.End}
	logged := history.LogState{End: r.end}
	believed.Epochs, logged.Epochs = r.compareEpochs(state)
	// Compaction takes batches away that the node need not remember.
	if !compacts(t) {
		believed.Producers, logged.Producers = r.compareProducers(state)
		believed.Aborted, logged.Aborted = r.compareAborted(state)
	}
	believed.LastStable, logged.LastStable = state.LastStable, r.lastStable(state.HighWatermark)
	if logged.LastStable < state.Start { // a node may have forgotten a transaction that began there
		logged.LastStable = believed.LastStable
	}
	differed := r.differs
	r.looked, r.differs = r.end, !equal(&believed, &logged)
	if r.differs && !differed || takesRole && r.end > 0 {
		n.w.tell(&history.ReplicaSeen{
			Of: n.id, TopicPartition: r.of.place(), Cause: view.Cause, LeaderEpoch: view.LeaderEpoch, HighWatermark: state.HighWatermark,
			Believed: believed, Logged: logged,
		})
	}
}

func equal(a, b *history.LogState) bool {
	return a.End == b.End && a.LastStable == b.LastStable && a.Aborted == b.Aborted && slices.Equal(a.Epochs, b.Epochs) && slices.Equal(a.Producers, b.Producers)
}

// compareEpochs lists the epochs that have records in the log: from where the two lists differ, or
// else the last.
func (r *replica) compareEpochs(state core.ReplicaState) (believed, logged []history.EpochStart) {
	believed = make([]history.EpochStart, len(state.Epochs))
	for i, e := range state.Epochs {
		believed[i] = history.EpochStart(e)
	}
	believed, logged = within(believed, state.Start, state.End), within(slices.Clone(r.epochs), state.Start, r.end)
	same := 0
	for same < min(len(believed), len(logged)) && believed[same] == logged[same] {
		same++
	}
	from := max(same-1, 0)
	return believed[from:min(from+few, len(believed))], logged[from:min(from+few, len(logged))]
}

func within(epochs []history.EpochStart, start, end int64) []history.EpochStart {
	for len(epochs) > 1 && epochs[1].Start <= start {
		epochs = epochs[1:]
	}
	if len(epochs) > 0 {
		epochs[0].Start = max(epochs[0].Start, start)
	}
	for len(epochs) > 0 && epochs[len(epochs)-1].Start >= end {
		epochs = epochs[:len(epochs)-1]
	}
	return epochs
}

// compareProducers lists those that differ, or else one. It leaves out what lies below the log's
// start, and producers that have not written since the last look.
func (r *replica) compareProducers(state core.ReplicaState) (believed, logged []history.ProducerState) {
	if len(r.producers) > producers.MaxProducers {
		return nil, nil
	}
	var sample *history.ProducerState
	for _, p := range r.producers {
		k := len(p.last)
		if p.latest < max(r.looked, state.Start) || k > 0 && p.last[k-1].offset < state.Start {
			continue
		}
		s := state.Producers.Status(p.id)
		has := history.ProducerState{ID: p.id, Epoch: s.Epoch, LastSequence: s.LastSequence, OpenAt: s.First}
		is := history.ProducerState{ID: p.id, Epoch: p.epoch, LastSequence: -1, OpenAt: p.openAt}
		if 0 <= p.openAt && p.openAt < state.Start {
			is.OpenAt = has.OpenAt
		}
		for _, b := range p.last {
			is.LastSequence = (b.sequence + b.records - 1) & math.MaxInt32
			if b.offset < state.Start {
				continue
			}
			is.Remembered++
			verdict, first := state.Producers.Judge(header.Header{ProducerID: p.id, ProducerEpoch: p.epoch, BaseSequence: b.sequence, Records: b.records})
			if verdict == producers.Duplicate && first.Offset <= b.offset {
				has.Remembered++
			}
		}
		if has != is && len(logged) < few {
			believed, logged = append(believed, has), append(logged, is)
		} else if sample == nil {
			sample = new(is)
		}
	}
	if logged == nil && sample != nil {
		logged = []history.ProducerState{*sample}
		return logged, logged
	}
	return believed, logged
}

// compareAborted counts the transactions that were aborted since the last look, and of which the
// log has lost nothing.
func (r *replica) compareAborted(state core.ReplicaState) (believed, logged int) {
	from := max(r.looked, state.Start)
	for i := len(r.ended) - 1; i >= 0 && r.ended[i].marker >= from; i-- {
		if t := r.ended[i]; t.first < state.Start {
			from = t.marker + 1
		} else if !t.commit {
			logged++
		}
	}
	return len(state.Producers.Aborted(from, state.End)), logged
}
