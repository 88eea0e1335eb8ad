package families

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
)

// shareOffsets sets and deletes the start offsets of share groups without members (KIP-932).
func shareOffsets(s *Session) family {
	altered := func(req *kmsg.AlterShareGroupOffsetsRequest) (all []effect) {
		for _, t := range req.Topics {
			for _, p := range t.Partitions {
				e := effect{startOffsetKey(req.GroupID, p.Partition), fmt.Sprint(p.StartOffset)}
				if p.StartOffset < 0 {
					e.value = anyValue
				}
				if t.Topic == s.Topic {
					all = append(all, e)
				}
			}
		}
		return all
	}
	deleted := func(req *kmsg.DeleteShareGroupOffsetsRequest) []effect {
		for _, t := range req.Topics {
			if t.Topic == s.Topic {
				return allAbsent(startOffsetKey, req.GroupID)
			}
		}
		return nil
	}
	alter := row{key: kmsg.AlterShareGroupOffsets, to: toGroup, effects: effectsOf(altered), roles: roles{"StartOffset": oneOf(0, 1, 2, 3)}}
	return family{
		needs: kmsg.AlterShareGroupOffsets, describe: s.describeShareOffsets, routed: true,
		roles: roles{"GroupID": fixed(drawnGroup), "Groups": fixed(drawnGroup)},
		rows: []row{
			alter, alter, alter,
			{key: kmsg.DeleteShareGroupOffsets, to: toGroup, effects: effectsOf(deleted)},
			{key: kmsg.DeleteGroups, to: toGroup, effects: effectsOf(func(req *kmsg.DeleteGroupsRequest) []effect { return allAbsent(startOffsetKey, req.Groups...) })},
			{key: kmsg.DescribeShareGroupOffsets, to: toGroup},
		},
	}
}

func startOffsetKey(group string, partition int32) string {
	return fmt.Sprintf("the start offset of partition %d in share group %q", partition, group)
}

func (s *Session) describeShareOffsets(ctx context.Context, _ int32) (facts, error) {
	described := facts{}
	for _, group := range s.names {
		topic := kmsg.DescribeShareGroupOffsetsRequestGroupTopic{Topic: s.Topic, Partitions: []int32{0, 1, 2}}
		req := &kmsg.DescribeShareGroupOffsetsRequest{Groups: []kmsg.DescribeShareGroupOffsetsRequestGroup{
			{GroupID: group, Topics: []kmsg.DescribeShareGroupOffsetsRequestGroupTopic{topic}},
		}}
		resp, err := request.As[*kmsg.DescribeShareGroupOffsetsResponse](s.sendToCoordinator(ctx, request.OfGroup, group, req))
		if errors.Is(err, kerr.GroupIDNotFound) {
			continue
		}
		if err != nil {
			return nil, err
		}
		for _, g := range resp.Groups {
			for _, t := range g.Topics {
				for _, p := range t.Partitions {
					if p.StartOffset >= 0 {
						described[startOffsetKey(group, p.Partition)] = fmt.Sprint(p.StartOffset)
					}
				}
			}
		}
	}
	return described, nil
}

// deadLetterReader is the one member of a share group that has a dead-letter topic.
type deadLetterReader struct {
	*Session
	session request.ShareSession
	topicID [16]byte
	letters history.TopicPartition
	offset  int64 // of the record that it has acquired
	// rejected records may have a dead letter even if the rejection has failed, and they come again.
	rejected map[int64]bool
}

// The types of an acknowledgement.
const accept, release, reject, renew int8 = 1, 2, 3, 4

// deadLetters acknowledges one record at a time. A rejected one must reach the dead-letter topic,
// and an accepted one must not (KIP-1191).
func deadLetters(s *Session) family {
	r := &deadLetterReader{Session: s, letters: history.TopicPartition{Topic: "dlq." + s.Topic}}
	r.rejected = map[int64]bool{}
	r.session = request.ShareSession{Group: s.names[0], MemberID: "AAAAAAAAAAAAAAAAAAAAAg"}
	acknowledgement := func(d *drawing) any {
		batch := request.AcknowledgementBatch{FirstOffset: r.offset, LastOffset: r.offset}
		batch.AcknowledgeTypes = []int8{pick(d.Rand, []int8{accept, release, reject, reject})}
		partition := request.SharePartition{Partition: ownPartition, AcknowledgementBatches: []request.AcknowledgementBatch{batch}}
		return request.ShareAcknowledge(r.session, r.topicID, partition).Topics
	}
	const closesSession = -1
	return family{
		needs: kmsg.AlterShareGroupOffsets, open: r.open, describe: r.describe, routed: true,
		rows: []row{{key: kmsg.ShareAcknowledge, to: toOwnLeader, before: r.acquire, effects: effectsOf(r.acknowledged), roles: roles{
			"GroupID":           always(r.session.Group),
			"MemberID":          always(r.session.MemberID),
			"ShareSessionEpoch": oneOf(closesSession),
			"IsRenewAck":        oneOf(false),
			"Topics":            fixed(drawn(acknowledgement)),
		}}},
	}
}

func (r *deadLetterReader) open(ctx context.Context) error {
	const withFeatures, withDeadLetters = 3, 2
	broker, group := r.Brokers()[0], r.session.Group
	versions, err := request.As[*kmsg.ApiVersionsResponse](r.Send(ctx, broker, request.APIVersions(withFeatures)))
	if err != nil {
		return err
	}
	if request.FinalizedFeatures(versions)["share.version"] < withDeadLetters {
		return fmt.Errorf("%w: share.version is below %d", ErrNotOffered, withDeadLetters)
	}
	_, topic, err := r.describeTopic(ctx, broker)
	if err != nil {
		return err
	}
	r.topicID = topic.TopicID
	enabled := request.SortedConfigs(map[string]string{"errors.deadletterqueue.group.enable": "true"})
	create := request.CreateTopics(waitMillis, request.NewPlacedTopic(r.letters.Topic, [][]int32{r.Brokers()}, enabled...))
	if _, err := r.Send(ctx, broker, create); err != nil && !errors.Is(err, kerr.TopicAlreadyExists) {
		return err
	}
	name := request.SetConfig("errors.deadletterqueue.topic.name", r.letters.Topic)
	copying := request.SetConfig("errors.deadletterqueue.copy.record.enable", "true")
	if _, err := r.Send(ctx, broker, request.IncrementalAlterConfigs(kmsg.ConfigResourceTypeGroupConfig, group, name, copying)); err != nil {
		return err
	}
	return r.startShareGroup(ctx, group)
}

// startShareGroup has a group begin at the first record of the session's own partition.
func (s *Session) startShareGroup(ctx context.Context, group string) error {
	start := &kmsg.AlterShareGroupOffsetsRequest{GroupID: group, Topics: []kmsg.AlterShareGroupOffsetsRequestTopic{
		{Topic: s.Topic, Partitions: []kmsg.AlterShareGroupOffsetsRequestTopicPartition{{Partition: ownPartition}}},
	}}
	_, err := s.sendToCoordinator(ctx, request.OfGroup, group, start)
	return err
}

func deadLetterKey(offset any) string { return fmt.Sprint("the dead letter of offset ", offset) }

// acquire writes a record, and takes the oldest one that the group offers.
func (r *deadLetterReader) acquire(ctx context.Context) error {
	const mostBytes = 1 << 20
	if _, err := r.write(ctx, noProducer, nil, "letter"); err != nil {
		return err
	}
	req := request.ShareFetch(r.session, r.topicID, request.SharePartition{Partition: ownPartition})
	req.MaxWaitMillis = waitMillis / 10
	req.MinBytes, req.MaxBytes = 1, mostBytes
	req.MaxRecords, req.BatchSize = 1, 1
	resp, err := request.As[*kmsg.ShareFetchResponse](r.sendToLeader(ctx, ownPartition, req))
	if err != nil {
		return err
	}
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			for _, acquired := range p.AcquiredRecords {
				r.offset = acquired.FirstOffset
				// A record that is delivered too often becomes a dead letter too.
				r.ledger.allow(deadLetterKey(r.offset), "present")
				return nil
			}
		}
	}
	return errors.New("ShareFetch acquires no record")
}

func (r *deadLetterReader) acknowledged(req *kmsg.ShareAcknowledgeRequest) []effect {
	switch req.Topics[0].Partitions[0].AcknowledgementBatches[0].AcknowledgeTypes[0] {
	case accept:
		if !r.rejected[r.offset] {
			return []effect{{deadLetterKey(r.offset), absent}}
		}
	case reject:
		r.rejected[r.offset] = true
		return []effect{{deadLetterKey(r.offset), "present"}}
	}
	return nil
}

// describe passes over the records that were never seen to be acquired: a ShareFetch without a
// response counts as a delivery too.
func (r *deadLetterReader) describe(ctx context.Context, _ int32) (facts, error) {
	leader, err := r.Leader(ctx, r.letters)
	if err != nil {
		return nil, err
	}
	letters, err := r.readAll(ctx, leader, r.letters, "")
	described := facts{}
	for _, letter := range letters {
		for _, header := range letter.Headers {
			key := deadLetterKey(string(header.Value))
			if header.Key == "__dlq.errors.offset" && r.ledger[key] != nil {
				described[key] = "present"
			}
		}
	}
	return described, err
}
