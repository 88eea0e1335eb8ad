package judgetest

import (
	"time"

	"soak/history"
)

// Refuse makes every n-th write in a part of the run fail.
func (s *Story) Refuse(n int, from, to time.Duration) {
	count := 0
	for _, op := range s.Ops {
		if at := op.Invoke - s.Run.Phases[0].Start; op.Produce == nil || at < int64(from) || at >= int64(to) {
			continue
		}
		if count++; count%n == 0 {
			op.Outcome, op.Error = history.Failed, "UNSUPPORTED_COMPRESSION_TYPE (76)"
		}
	}
}

// GivenUp makes all writes to another server in a part of the run fail at its end.
func (s *Story) GivenUp(from, to time.Duration) {
	s.Run.Server = &history.Server{}
	s.Refuse(1, from, to)
	for _, op := range s.Ops {
		if op.Outcome == history.Failed {
			op.Complete = s.Run.Phases[0].Start + int64(to)
		}
	}
}

// Answer makes the first write after an instant of the run fail.
func (s *Story) Answer(after time.Duration, code string) {
	for _, op := range s.Ops {
		if op.Produce != nil && op.Invoke-s.Run.Phases[0].Start >= int64(after) {
			op.Outcome, op.Error = history.Failed, code
			return
		}
	}
}

// Moved makes the first n writes of a short run fail as those do that come to a former leader.
func (s *Story) Moved(n int, code string) {
	s.Ops = s.Ops[:200]
	for _, op := range s.Ops[40:] { // what comes earlier is start-up
		if op.Produce != nil && n > 0 {
			op.Outcome, op.Error = history.Failed, code
			n--
		}
	}
}

// FetchedBy adds a fetch that a node answered as leader in an epoch.
func (s *Story) FetchedBy(node, epoch int32, high int64) *history.Operation {
	return s.Op(history.Operation{Client: "consume-1", Node: node, Consume: &history.ConsumeOp{Topic: "orders", LeaderEpoch: epoch, High: high}})
}

// Delay makes every n-th write, or fetch, slower in a part of the run.
func (s *Story) Delay(n int, from, to time.Duration, by time.Duration, reads bool) {
	count := 0
	for _, op := range s.Ops {
		at := op.Invoke - s.Run.Phases[0].Start
		if (op.Consume != nil) != reads || at < int64(from) || at > int64(to) {
			continue
		}
		if count++; count%n == 0 {
			op.Complete += int64(by)
		}
	}
}

// SendTimes is a send with its start, its end and its acknowledged offset.
func (s *Story) SendTimes(producer uint32, first uint64, count int32, begin, end, offset int64) *history.Operation {
	op := s.Op(history.Operation{Invoke: begin, Complete: end, Produce: &history.ProduceOp{
		Topic: "orders", Producer: producer, Incarnation: 1, FirstSeq: first, Count: count, Acked: -1, Acks: -1,
	}})
	for i := range int64(count) {
		op.Produce.Offsets = append(op.Produce.Offsets, offset+i)
	}
	return op
}

// Mute leaves the writes to partition 1 without an acknowledgement for some seconds.
func (s *Story) Mute(from, to int64, why string) {
	for _, op := range s.Ops {
		if at := (op.Invoke - s.Run.Phases[0].Start) / 1e9; op.Produce.Partition == 1 && at >= from && at < to {
			op.Outcome, op.Error = history.Unknown, why
		}
	}
}

// ThrottleFailures has each failed write take some time, under a quota's wait.
func (s *Story) ThrottleFailures(took, wait time.Duration) {
	for _, op := range s.Ops {
		if op.Outcome != history.OK {
			op.Complete, op.Throttle = op.Invoke+int64(took), int64(wait)
		}
	}
}

// Waits adds a plain write that n1 got at one time, and that ended at another.
func (s *Story) Waits(partition int32, sent, ended float64) *history.Operation {
	s.At(sent)
	q := &history.ProduceOp{Topic: "orders", Partition: partition, Count: 1, Acks: -1, Sent: s.Now}
	s.At(ended)
	return s.Op(history.Operation{Node: 1, Invoke: q.Sent, Complete: s.Now, Outcome: history.Unknown, Produce: q})
}

// Writes has a producer send ten times a second in a period. Each send takes as long as given.
func (s *Story) Writes(outcome history.Outcome, from, to, took float64) {
	for at := from; at < to; at += 0.1 {
		s.At(at)
		invoke := s.Now
		s.At(at + took)
		s.Op(history.Operation{Client: "produce-1", Invoke: invoke, Complete: s.Now, Outcome: outcome, Produce: &history.ProduceOp{Topic: "orders", Count: 1, Acks: -1}})
	}
}

// FetchedStale adds a fetch for an epoch that is over, and how the node refused it; "" if it did
// not.
func (s *Story) FetchedStale(node, epoch int32, err string) *history.Operation {
	return s.Op(history.Operation{Client: "consume-1", Node: node, Error: err, Consume: &history.ConsumeOp{
		Topic: "orders", LeaderEpoch: epoch, From: 5, To: 5, High: -1, StaleEpoch: true,
	}})
}

const StickyWriter = history.StickyClient + "n1-hasty-writer"

// Stick gives the operations that match to a sticky client.
func (s *Story) Stick(match func(*history.Operation) bool) *Story {
	for _, op := range s.Ops {
		if match(op) {
			op.Client = StickyWriter
		}
	}
	return s
}
