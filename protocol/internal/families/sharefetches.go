package families

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
)

// shareReaders are two members of a share group that draw what they fetch and acknowledge.
type shareReaders struct {
	*Session
	topicID  [16]byte
	epochs   map[string]int32 // of each member's next request
	acquired map[string]kmsg.ShareFetchResponseTopicPartitionAcquiredRecord
	ended    map[int64]bool // offsets whose acceptance or rejection was acknowledged
}

// shareFetches has no facts but the topic's. A record that was accepted or rejected must never be
// acquired again (KIP-932).
func shareFetches(s *Session) family {
	r := &shareReaders{Session: s, epochs: map[string]int32{}, ended: map[int64]bool{}}
	r.acquired = map[string]kmsg.ShareFetchResponseTopicPartitionAcquiredRecord{}
	member := func(d *drawing) string { return request.Text(d.last["MemberID"].(*string)) }
	within := func(d *drawing, first int64) int64 {
		return first + d.Int64N(max(1, r.acquired[member(d)].LastOffset-first+1))
	}
	fetch := row{key: kmsg.ShareFetch, to: toOwnLeader, before: r.writeSome, effects: r.fetched, roles: roles{
		"AcknowledgementBatches": always(length(0)), // their errors have a field of their own
		"IsRenewAck":             oneOf(false),
	}}
	return family{
		needs: kmsg.AlterShareGroupOffsets, open: r.open, describe: s.describePartitionCount,
		roles: roles{
			"GroupID":             always(s.names[0]),
			"MemberID":            fixed(oneOf("AAAAAAAAAAAAAAAAAAAAAg", "AAAAAAAAAAAAAAAAAAAAAw")),
			"ShareSessionEpoch":   drawn(func(d *drawing) any { return r.epochs[member(d)] }),
			"MaxWaitMillis":       fixed(oneOf(0, 100)),
			"MinBytes":            oneOf(0, 1, 1000),
			"MaxRecords":          oneOf(1, 2, 3, 100),
			"BatchSize":           oneOf(1, 2, 100),
			"ShareAcquireMode":    oneOf(0, 1),
			"IsRenewAck":          rarely,
			"Topics":              always(length(1)),
			"TopicID":             fixed(drawn(func(*drawing) any { return r.topicID })),
			"Partitions":          always(length(1)),
			"Partition":           always(ownPartition),
			"ForgottenTopicsData": always(length(0)),
			"FirstOffset":         drawn(func(d *drawing) any { return within(d, r.acquired[member(d)].FirstOffset) }),
			"LastOffset":          drawn(func(d *drawing) any { return within(d, d.last["FirstOffset"].(int64)) }),
			"AcknowledgeTypes":    oneOf([]int8{accept}, []int8{release}, []int8{reject}, []int8{renew}, []int8{release, accept}),
		},
		rows: []row{fetch, {key: kmsg.ShareAcknowledge, to: toOwnLeader, effects: r.acknowledged}},
	}
}

func (r *shareReaders) open(ctx context.Context) error {
	_, topic, err := r.describeTopic(ctx, r.Brokers()[0])
	if err != nil {
		return err
	}
	r.topicID = topic.TopicID
	return r.startShareGroup(ctx, r.names[0])
}

func (r *shareReaders) writeSome(ctx context.Context) error {
	const mostRecords = 5
	values := make([]string, 1+r.random.IntN(mostRecords))
	_, err := r.write(ctx, noProducer, nil, values...)
	return err
}

// advance opens a new session after any failure.
func (r *shareReaders) advance(member *string, epoch int32, x exchange) {
	delete(r.epochs, *member)
	if x.ack != nil && epoch >= 0 {
		r.epochs[*member] = epoch + 1
	}
}

func (r *shareReaders) fetched(x exchange) []effect {
	req := x.req.(*kmsg.ShareFetchRequest)
	r.advance(req.MemberID, req.ShareSessionEpoch, x)
	ack, isAccepted := x.ack.(*kmsg.ShareFetchResponse)
	if !isAccepted {
		return nil
	}
	for _, t := range ack.Topics {
		for _, p := range t.Partitions {
			for _, acquired := range p.AcquiredRecords {
				r.acquired[*req.MemberID], r.hasChanged = acquired, true
				r.refuseEnded(acquired)
			}
		}
	}
	return nil
}

func (r *shareReaders) refuseEnded(acquired kmsg.ShareFetchResponseTopicPartitionAcquiredRecord) {
	for offset := range r.ended {
		if acquired.FirstOffset <= offset && offset <= acquired.LastOffset && !r.hasEnded {
			sentence := fmt.Sprintf("a share group acquires offset %d again, after its acknowledgement has ended it", offset)
			r.end(*r.impossible(impossibleError{kmsg.ShareFetch, "a share group gets an acknowledged record again", sentence}))
		}
	}
}

// acknowledged notes only the first offset of a batch, if the member has acquired it: a server may
// pass over the others.
func (r *shareReaders) acknowledged(x exchange) []effect {
	req := x.req.(*kmsg.ShareAcknowledgeRequest)
	r.advance(req.MemberID, req.ShareSessionEpoch, x)
	held, holdsAny := r.acquired[*req.MemberID]
	batches := req.Topics[0].Partitions[0].AcknowledgementBatches
	isOneBatch := len(batches) == 1 && len(batches[0].AcknowledgeTypes) > 0
	if x.ack == nil || !holdsAny || !isOneBatch {
		return nil
	}
	offset, kind := batches[0].FirstOffset, batches[0].AcknowledgeTypes[0]
	isHeld := held.FirstOffset <= offset && offset <= held.LastOffset
	if isHeld && (kind == accept || kind == reject) {
		r.ended[offset] = true
	}
	return nil
}
