package kraft

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/decompress"
	"soak/internal/kafka/request"
)

// causeSnapshot marks a change that stands for entries which the controllers had already dropped.
const causeSnapshot = "snapshot"

// maxSnapshot bounds the memory for a snapshot. That of a run's cluster has some kilobytes.
const maxSnapshot = 256 << 20

// snapshotID names a snapshot by the offset after its last record, and by that record's epoch.
type snapshotID = kmsg.FetchResponseTopicPartitionSnapshotID

// restore goes on from a snapshot, which the leader offers instead of the entries before it. It
// reports how the snapshot differs from what was read so far. An error is for good.
func (r *reader) restore(ctx context.Context, from *kgo.Client, id snapshotID) (answer, error) {
	if id.EndOffset <= r.next {
		return goesOn, fmt.Errorf("offset %d was committed, and the leader offers a snapshot that ends at %d instead", r.next-1, id.EndOffset)
	}
	data, whole := r.download(ctx, from, id)
	if !whole {
		return another, nil // a newer snapshot or another leader has replaced it
	}
	next, err := stateOf(data)
	if err != nil {
		return goesOn, fmt.Errorf("the snapshot at offset %d: %w", id.EndOffset, err)
	}
	// Each of these changes took a dropped entry at least, so there are enough offsets for them.
	changes := r.state.until(next)
	first := id.EndOffset - int64(len(changes))
	if first < r.next {
		return goesOn, fmt.Errorf("the snapshot at offset %d differs in more topics than entries came after offset %d", id.EndOffset, r.next)
	}
	for i, c := range changes {
		r.Committed(&history.Apply{
			Index: uint64(first) + uint64(i), Term: uint64(id.Epoch), Command: c.command, Key: c.name, ExpectedEpoch: -1,
			Outcome: history.Applied, Changes: c.after, Cause: causeSnapshot,
		})
	}
	r.state, r.next, r.fetched = next, id.EndOffset, id.Epoch
	return goesOn, nil
}

// download reads a snapshot piece by piece.
func (r *reader) download(ctx context.Context, from *kgo.Client, id snapshotID) (data []byte, whole bool) {
	for {
		position := int64(len(data))
		req := request.FetchSnapshot(request.SnapshotID(id), r.epoch, position, fetchSize)
		ask, cancel := context.WithTimeout(ctx, askTime)
		resp, err := req.RequestWith(ask, from.SeedBrokers()[0])
		cancel()
		if err != nil || len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
			return nil, false
		}
		piece := &resp.Topics[0].Partitions[0]
		continues := piece.Position == position && len(piece.Bytes) > 0
		if piece.ErrorCode != 0 || !continues || piece.Size > maxSnapshot {
			return nil, false
		}
		if data = append(data, piece.Bytes...); int64(len(data)) >= piece.Size {
			return data, true
		}
	}
}

// stateOf reads a snapshot: record batches that create every topic and partition as it is.
func stateOf(snapshot []byte) (*state, error) {
	batches := kmsg.NewFetchResponseTopicPartition()
	batches.RecordBatches = snapshot
	read, _ := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{KeepControlRecords: true}, &batches, decompress.Franz{}, nil)
	if read.Err != nil {
		return nil, read.Err
	}
	if len(read.Records) == 0 {
		return nil, fmt.Errorf("its %d bytes hold no record", len(snapshot))
	}
	s := newState()
	for _, record := range read.Records {
		if record.Attrs.IsControl() {
			continue
		}
		if _, err := s.apply(record.Value); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// until lists the changes that lead from s to a later state, one for each topic. Deletions come
// first, since a new topic may have the name of an old one. s loses the deleted topics.
func (s *state) until(later *state) []change {
	var changes []change
	for _, id := range s.topics() {
		if _, stays := later.names[id]; !stays {
			changes = append(changes, s.remove(id))
		}
	}
	moved := map[topicID][]history.PartitionChange{}
	for id, p := range later.partitions {
		if old := s.partitions[id]; old == nil || old.PartitionEpoch != p.PartitionEpoch {
			moved[id.topic] = append(moved[id.topic], p.now())
		}
	}
	for _, id := range later.topics() {
		c := change{command: alterPartition, topic: id, name: later.names[id], after: moved[id]}
		if _, known := s.names[id]; !known {
			c.command = createTopic
		} else if len(c.after) == 0 {
			continue
		}
		slices.SortFunc(c.after, func(a, b history.PartitionChange) int { return cmp.Compare(a.Partition, b.Partition) })
		changes = append(changes, c)
	}
	return changes
}

// topics are the ids of all topics, in the order of their names.
func (s *state) topics() []topicID {
	return slices.SortedFunc(maps.Keys(s.names), func(a, b topicID) int { return cmp.Compare(s.names[a], s.names[b]) })
}
