package app

import (
	"fmt"

	"soak/history"
)

// A share group has no offsets, so its losses and duplicates have causes of their own.

var (
	acceptsEarly = cause{"it accepted the record before the record was in the output",
		"accept a record only after its write has succeeded; with implicit acknowledgement, the next poll accepts it"}
	acceptsFailed = cause{"a write failed, and it accepted the record all the same",
		"check the result of each write; on an error, retry the write or release the record"}
	rejectsRecord = cause{"it rejected the record, so the share group never delivered it again",
		"reject only what can never be processed, and write a dead letter first"}
	neverAccepted  = cause{"unknown: it neither accepted nor rejected the record, and the share group did not deliver it again", ""}
	deliveredAgain = cause{"it wrote the record, and the share group delivered it again before it was accepted",
		"a share group delivers at least once: make the write idempotent, or expect at-least-once"}
)

// shareStory is what a share group and its members have done with one record.
type shareStory struct {
	deliveries int16    // 0: it never came again
	again      *request // the last of those
	lastAck    history.AppAck
	acked      *request // with lastAck
}

func (s *story) shareStory(t *token) (x shareStory) {
	for i, r := range s.shares {
		for _, part := range r.Shared {
			switch {
			case part.TopicPartition != t.At.TopicPartition || t.At.Offset < part.First || t.At.Offset > part.Last:
			case part.Delivery > x.deliveries:
				x.deliveries, x.again = part.Delivery, &s.shares[i]
			case part.Ack != "" && r.Outcome != history.Failed:
				x.lastAck, x.acked = part.Ack, &s.shares[i]
			}
		}
	}
	return x
}

// shareCause reports false if the first guess stands.
func (s *story) shareCause(d damage) (cause, bool) {
	if len(s.shares) == 0 {
		return cause{}, false
	}
	x := s.shareStory(d.token)
	if d.out != nil {
		return deliveredAgain, x.deliveries > 0 && d.cause != retriesPlainly && d.cause != storesAgain
	}
	switch d.cause {
	case weakAcks, reusedSequence, ackedAbsent, removedFromSink, skipsInCalm: // these are not about the group
		return cause{}, false
	}
	switch {
	case x.lastAck == history.AppReject:
		return rejectsRecord, true
	case x.lastAck == history.AppAccept && d.failedBefore(x.acked.Invoke):
		return acceptsFailed, true
	case x.lastAck == history.AppAccept:
		return acceptsEarly, true
	case x.deliveries > 0:
		return usesUpDeliveries(x), true
	}
	return neverAccepted, true
}

// failedBefore reports whether the record's last write had got an error by then.
func (d damage) failedBefore(at int64) bool {
	if len(d.sends) == 0 {
		return d.cause == ignoresResponse || d.cause == skipsInOutage || d.cause == skipsAtStart
	}
	last := d.sends[len(d.sends)-1]
	return last.Code != 0 && last.Complete <= at
}

func usesUpDeliveries(x shareStory) cause {
	how := "it never accepted the record"
	if x.lastAck == history.AppRelease {
		how = "it released the record"
	}
	return cause{
		fmt.Sprintf("%s, and the share group gave the record up after %d deliveries (group.share.delivery.count.limit)", how, x.deliveries),
		"each delivery counts towards that limit: keep the record while you retry the write, or write a dead letter at its last delivery",
	}
}

// shareSteps are a record's last delivery and its last acknowledgement.
func (s *story) shareSteps(t *token) (all steps) {
	x := s.shareStory(t)
	if x.again != nil {
		all.add(x.again.Complete, "the share group delivers it again: delivery %d", x.deliveries)
	}
	if x.acked != nil {
		all.add(x.acked.Invoke, "the application %ss it", x.lastAck)
	}
	return all
}
