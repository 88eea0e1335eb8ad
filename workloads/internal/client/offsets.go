package client

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// Offsets are positions by partition. As a group's committed offset, -1 is none.
type Offsets map[history.TopicPartition]int64

// Raise keeps the higher of two offsets.
func (o Offsets) Raise(p history.TopicPartition, offset int64) {
	if old, ok := o[p]; !ok || offset > old {
		o[p] = offset
	}
}

// Behind lists the committed offsets that are below their partitions' ends. A partition whose log
// starts at its end is left out: retention has left no record there that a member could commit.
func (o Offsets) Behind(ends []history.PartitionOffset, starts Offsets) (list []history.PartitionOffset) {
	for _, end := range ends {
		offset, ok := o[end.TopicPartition]
		if !ok {
			offset = -1
		}
		if max(offset, starts[end.TopicPartition]) < end.Offset {
			list = append(list, history.PartitionOffset{TopicPartition: end.TopicPartition, Offset: offset})
		}
	}
	return list
}

// ReadOffsets returns the committed offsets that came without an error. It returns nil if the
// whole group has one.
func ReadOffsets(group kmsg.OffsetFetchResponseGroup) Offsets {
	if group.ErrorCode != 0 {
		return nil
	}
	got := Offsets{}
	for _, t := range group.Topics {
		for _, p := range t.Partitions {
			if p.ErrorCode == 0 {
				got[history.TopicPartition{Topic: t.Topic, Partition: p.Partition}] = p.Offset
			}
		}
	}
	return got
}
