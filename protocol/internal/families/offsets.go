package families

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
)

// These versions of OffsetCommit name topics, and have no time for each offset.
const oldestCommit, newestCommit = 2, 9

// committedOffsets commits and deletes the offsets of groups without members. A fact is an offset
// with its metadata.
func committedOffsets(s *Session) family {
	deleted := func(req *kmsg.OffsetDeleteRequest) (all []effect) {
		for _, t := range req.Topics {
			for _, p := range t.Partitions {
				if t.Topic == s.Topic {
					all = append(all, effect{offsetKey(req.Group, p.Partition), absent})
				}
			}
		}
		return all
	}
	cleared := func(req *kmsg.DeleteGroupsRequest) []effect { return allAbsent(offsetKey, req.Groups...) }
	commit := s.commitRow()
	return family{
		needs: kmsg.OffsetCommit, describe: s.describeOffsets, routed: true,
		roles: roles{"Group": fixed(drawnGroup), "Groups": fixed(drawnGroup)},
		rows: []row{
			commit, commit, commit,
			{key: kmsg.OffsetDelete, to: toGroup, effects: effectsOf(deleted)},
			{key: kmsg.DeleteGroups, to: toGroup, effects: effectsOf(cleared)},
		},
	}
}

func offsetKey(group string, partition int32) string {
	return fmt.Sprintf("the offset of partition %d in group %q", partition, group)
}

func offsetValue(offset int64, metadata *string) string {
	return fmt.Sprint(offset, " with ", request.Text(metadata))
}

// allAbsent removes a fact of each partition from some groups.
func allAbsent(keyOf func(group string, partition int32) string, groups ...string) (all []effect) {
	for _, group := range groups {
		for partition := range int32(Partitions) {
			all = append(all, effect{keyOf(group, partition), absent})
		}
	}
	return all
}

func (s *Session) commitRow() row {
	committed := func(req *kmsg.OffsetCommitRequest) (all []effect) {
		for _, t := range req.Topics {
			for _, p := range t.Partitions {
				e := effect{offsetKey(req.Group, p.Partition), offsetValue(p.Offset, p.Metadata)}
				if p.Offset < 0 { // it reads like none
					e.value = anyValue
				}
				if t.Topic == s.Topic && 0 <= p.Partition && p.Partition < Partitions {
					all = append(all, e)
				}
			}
		}
		return all
	}
	return row{
		key: kmsg.OffsetCommit, oldest: oldestCommit, newest: newestCommit, to: toGroup, effects: effectsOf(committed),
		roles: roles{
			"Group":               fixed(drawnGroup),
			"Generation":          oneOf(-1),
			"MemberID":            oneOf(""),
			"InstanceID":          oneOf(nil),
			"RetentionTimeMillis": always(-1),
			// A small limit may refuse most texts.
			"Metadata": drawn(func(d *drawing) any { return pick(d.Rand, []string{"", d.letters()}) }),
		},
	}
}

func (s *Session) describeOffsets(ctx context.Context, _ int32) (facts, error) {
	described := facts{}
	for _, group := range s.names {
		req := request.OffsetFetch(group, false, s.partition(0), s.partition(1), s.partition(2))
		resp, err := s.sendToCoordinator(ctx, request.OfGroup, group, req)
		if errors.Is(err, kerr.GroupIDNotFound) {
			continue
		}
		if err != nil {
			return nil, err
		}
		for _, t := range request.ReadOffsetFetch(resp).Topics {
			for _, p := range t.Partitions {
				if p.Offset >= 0 {
					described[offsetKey(group, p.Partition)] = offsetValue(p.Offset, p.Metadata)
				}
			}
		}
	}
	return described, nil
}
