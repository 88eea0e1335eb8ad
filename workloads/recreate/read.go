package recreate

import (
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/workloads/gen"
	"soak/workloads/internal/client"
	"soak/workloads/lane"
	"soak/workloads/protocol"
)

// The replica ids of a fetch.
const (
	consumer = -1
	debugger = -2 // any replica answers, up to the end of its log
)

const fetchBytes = 256 << 10

// cursor is a reader's place in one replica.
type cursor struct {
	*part
	next      int64 // all below it was read below the high watermark
	end, high int64 // of the last answer
	answered  bool
}

// readAlong reads one node's replicas. After an error it begins again at offset 0, as the node may
// have restarted with another log.
func (c *topicClient) readAlong(node int32) {
	var in *incarnation
	var cursors []*cursor
	for ; !c.over; c.rest(tick) {
		if in != c.now {
			in, cursors = c.now, nil
		}
		if in == nil {
			continue
		}
		for _, p := range in.parts[len(cursors):] {
			cursors = append(cursors, &cursor{part: p})
		}
		if len(cursors) > 0 {
			_ = c.fetch(in, node, debugger, cursors...) // the keeper records a replica that never answers
		}
	}
}

func fetchRequest(replica int32) *kmsg.FetchRequest {
	req := versioned(request.Fetch(4 * fetchBytes))
	req.ReplicaID = replica
	return req
}

// fetch reads on at a node, and records what is new. The error is the last of any partition.
func (c *topicClient) fetch(in *incarnation, node, replica int32, cursors ...*cursor) (failed error) {
	req := fetchRequest(replica)
	for _, at := range cursors {
		unnamed := history.TopicPartition{Partition: at.Partition}
		request.AddToFetch(req, unnamed, at.next, fetchBytes)
	}
	req.Topics[0].TopicID = in.id
	invoke := c.Now()
	resp, lost := c.Ask(node, req, c.ShortTimeout())
	for _, at := range cursors {
		read, err := (*history.IncarnationReadOp)(nil), lost
		if err == nil {
			read, err = c.answerFor(in, at, resp.(*kmsg.FetchResponse))
		}
		if err != nil {
			*at, failed = cursor{part: at.part}, fmt.Errorf("n%d does not serve %s: %w", node, at.TopicPartition, err)
		} else if at.advance(node, read) {
			lane.End(c, &history.Operation{Client: c.Name, Node: node, Invoke: invoke, Outcome: history.OK, Tagged: history.Tag(read)})
		}
	}
	return failed
}

func (c *topicClient) answerFor(in *incarnation, at *cursor, resp *kmsg.FetchResponse) (*history.IncarnationReadOp, error) {
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			if t.TopicID != in.id || p.Partition != at.Partition {
				continue
			}
			read := &history.IncarnationReadOp{TopicPartition: at.TopicPartition, TopicID: in.hex(), From: at.next, High: p.HighWatermark}
			read.OutOfRange = p.ErrorCode == protocol.CodeOffsetOutOfRange && at.next == 0 // higher ones may have been truncated
			if p.ErrorCode != protocol.CodeNone && !read.OutOfRange {
				return nil, client.CodeError(p.ErrorCode)
			}
			v := &stamps{read: read, run: c.Values.RunHash, partition: gen.PartitionHash(at.Topic, at.Partition)}
			err := protocol.ReadBatches(p.RecordBatches, v)
			return read, errors.Join(err, v.damage)
		}
	}
	return nil, protocol.ErrNotAnswered
}

// advance reports whether the answer says anything that the last one did not.
func (at *cursor) advance(node int32, read *history.IncarnationReadOp) (news bool) {
	end := read.From
	if n := len(read.Records); n > 0 {
		end = read.Records[n-1].Offset + 1
	}
	news = !at.answered || end != at.end || read.High != at.high
	at.answered, at.end, at.high, at.next = true, end, read.High, max(at.next, min(end, read.High))
	if !read.OutOfRange {
		at.read[node] = max(at.read[node], at.next)
	}
	return news
}

// stamps implements protocol.Visitor.
type stamps struct {
	read           *history.IncarnationReadOp
	run, partition uint64
	damage         error
}

func (v *stamps) Record(offset int64, value []byte) {
	if offset < v.read.From {
		return
	}
	r := history.StampedRecord{Offset: offset}
	var h gen.Header
	if h, r.Bad = protocol.Identify(value, v.run, v.partition); r.Bad == "" {
		r.Stamp = history.Stamp{Writer: h.Producer, Number: h.Seq, Send: h.Incarnation}
	}
	v.read.Records = append(v.read.Records, r)
}

func (v *stamps) Damaged(_, _ int64, err error) { v.damage = err }

func (v *stamps) End([]byte, int64, int64) {}
