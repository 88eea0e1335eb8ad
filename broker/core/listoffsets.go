package core

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/meta"
	"soak/broker/partlog/batch"
)

// ListOffsets (key 2), versions 1 to 8, from the leader; by replica id -2 (the debugging consumer)
// from any replica. Latest is the high watermark, with READ_COMMITTED the last stable offset, for
// the debugging consumer the log end. A time is looked up by reading the log from its start: the
// answer is the first record of that time or a later one.

// Special timestamps of ListOffsets.
const (
	offsetsLatest        int64 = -1
	offsetsEarliest      int64 = -2
	offsetsMaxTimestamp  int64 = -3 // KIP-734: the first record with the latest time
	offsetsEarliestLocal int64 = -4 // KIP-405: everything is local
)

// listRead is how many bytes one step of a look-up by time reads.
const listRead = 1 << 20

func (n *Node) onListOffsets(rq *request, req *kmsg.ListOffsetsRequest) {
	resp := req.ResponseKind().(*kmsg.ListOffsetsResponse)
	resp.Topics = make([]kmsg.ListOffsetsResponseTopic, len(req.Topics))
	var scans []*timeScan
	for ti := range req.Topics {
		qt, at := &req.Topics[ti], &resp.Topics[ti]
		at.Default()
		at.Topic = qt.Topic
		at.Partitions = make([]kmsg.ListOffsetsResponseTopicPartition, len(qt.Partitions))
		t := n.state.Topic(qt.Topic)
		for pi := range qt.Partitions {
			q, a := &qt.Partitions[pi], &at.Partitions[pi]
			a.Default()
			a.Partition = q.Partition
			if scan := n.listOffset(req, t, q, a); scan != nil {
				scans = append(scans, scan)
			}
		}
	}
	n.scanAll(scans, func() { n.reply(rq, resp) })
}

// scanAll runs a request's look-ups by time one after another, so that one request has one read of
// the disk under way at most.
func (n *Node) scanAll(scans []*timeScan, done func()) {
	if len(scans) == 0 {
		done()
		return
	}
	s := scans[0]
	n.scanTimes(s, func(code int16) {
		if s.a.ErrorCode = code; code == errNone {
			s.a.Offset, s.a.Timestamp, s.a.LeaderEpoch = s.offset, s.time, s.epoch
		}
		n.scanAll(scans[1:], done)
	})
}

// listOffset answers one partition, unless the log must be read for it: then it returns the
// look-up.
func (n *Node) listOffset(req *kmsg.ListOffsetsRequest, t *meta.Topic, q *kmsg.ListOffsetsRequestTopicPartition, a *kmsg.ListOffsetsResponseTopicPartition) *timeScan {
	debug := req.ReplicaID == debuggingConsumer
	r, code := n.leaderOf(t, q.Partition, q.CurrentLeaderEpoch, debug)
	if code != errNone {
		a.ErrorCode = code
		return nil
	}
	limit, committed := r.hw, !debug && req.IsolationLevel == readCommitted
	if debug {
		limit = r.end
	} else if committed {
		limit = r.lastStable()
	}
	a.Timestamp = -1
	switch earliest := q.Timestamp == offsetsEarliest || q.Timestamp == offsetsEarliestLocal; {
	case earliest:
		a.Offset, a.LeaderEpoch = r.start, r.epochs.Before(r.start+1)
	case !debug && r.hw < r.epochStart, committed && r.producers == nil:
		// A new leader does not know yet how far its epoch's beginning was committed: any answer could go back (KIP-207).
		a.ErrorCode = errOffsetNotAvailable
		if req.Version < 5 {
			a.ErrorCode = errLeaderNotAvailable
		}
	case q.Timestamp == offsetsLatest:
		a.Offset, a.LeaderEpoch = limit, r.epochs.Latest()
	case q.Timestamp < offsetsMaxTimestamp:
		a.Offset, a.LeaderEpoch = -1, -1 // kinds of storage that there are none of here
	default:
		return &timeScan{a: a, r: r, at: r.start, limit: min(limit, r.durable), want: q.Timestamp, truncations: r.truncations, offset: -1, time: -1, epoch: -1}
	}
	return nil
}

// timeScan is a look-up by time under way.
type timeScan struct {
	a           *kmsg.ListOffsetsResponseTopicPartition
	r           *replica
	at, limit   int64
	want        int64 // a time in milliseconds, or offsetsMaxTimestamp
	truncations uint64

	offset, time int64 // the answer, -1 if there is none
	epoch        int32
}

// scanTimes reads the log onward until it has the answer.
func (n *Node) scanTimes(s *timeScan, done func(code int16)) {
	if s.at >= s.limit {
		done(errNone)
		return
	}
	n.readLog(s.r, s.at, listRead, func(d *DiskDone) {
		switch {
		case s.r.deleted:
			done(errUnknownTopicOrPartition)
			return
		case s.r.truncations != s.truncations:
			done(errNotLeader) // the log was cut while it was read
			return
		case s.at < s.r.start: // deleted meanwhile, and with it any answer so far
			s.at, s.offset, s.time, s.epoch = s.r.start, -1, -1, -1
			n.scanTimes(s, done)
			return
		case d.Err != nil:
			done(errStorage)
			return
		}
		data := trimBatches(d.Data, s.at, s.limit)
		if len(data) == 0 {
			done(errStorage)
			return
		}
		if s.take(data) {
			done(errNone)
			return
		}
		n.scanTimes(s, done)
	})
}

// take looks through whole batches and reports whether the answer is found.
func (s *timeScan) take(data []byte) bool {
	for len(data) > 0 {
		h, err := batch.ParseHeader(data)
		if err != nil {
			return false // trimBatches gives whole batches only
		}
		if found, read := s.takeRest(data[:h.Size], h); read {
			if found {
				return true
			}
		} else if s.want == offsetsMaxTimestamp {
			if h.MaxTimestamp > s.time {
				s.offset, s.time, s.epoch = h.NextOffset()-1, h.MaxTimestamp, h.LeaderEpoch
				if offset, _, err := batch.FirstSince(data[:h.Size], h, h.MaxTimestamp); err == nil { // else to the precision of a batch
					s.offset = offset
				}
			}
		} else if h.MaxTimestamp >= s.want {
			s.offset, s.time, s.epoch = max(h.BaseOffset, s.r.start), h.BaseTimestamp, h.LeaderEpoch
			if offset, time, err := batch.FirstSince(data[:h.Size], h, s.want); err == nil && offset >= s.r.start { // else to the precision of a batch
				s.offset, s.time = offset, time
			}
			return true
		}
		s.at = h.NextOffset()
		data = data[h.Size:]
	}
	return false
}

// takeRest looks through a batch that has lost records, to compaction or below the log start: its
// header may speak of these. read is false for any other batch, and one that cannot be read.
func (s *timeScan) takeRest(b []byte, h batch.Header) (found, read bool) {
	if h.Removed == 0 && h.BaseOffset >= s.r.start {
		return false, false
	}
	latest := s.want == offsetsMaxTimestamp
	err := batch.Each(b, h, func(r batch.Record) {
		if r.Offset >= s.r.start && !found && (latest && r.Time > s.time || !latest && r.Time >= s.want) {
			s.offset, s.time, s.epoch, found = r.Offset, r.Time, h.LeaderEpoch, !latest
		}
	})
	return found, found || err == nil
}
