package checkers

import (
	"testing"

	"soak/history"
)

const fencedError = "FENCED_LEADER_EPOCH (74)"

// fetchedStale adds a fetch for an epoch that is over, and how the node refused it; "" if it did not.
func (s *story) fetchedStale(node, epoch int32, err string) *history.Operation {
	return s.op(history.Operation{Client: "consume-1", Node: node, Error: err, Consume: &history.ConsumeOp{
		Topic: "orders", LeaderEpoch: epoch, From: 5, To: 5, High: -1, StaleEpoch: true,
	}})
}

func TestStaleEpochs(t *testing.T) {
	for _, c := range []struct {
		name    string
		tell    func(s *story)
		outcome Outcome
		reason  string
		refused int64
		kinds   []string
	}{
		{"the new leader refuses the old epoch", func(s *story) {
			s.fetchedBy(1, 0, 8)
			s.fetchedBy(2, 1, 8)
			s.fetchedStale(2, 0, fencedError)
		}, Holds, "", 1, nil},
		{"the new leader serves the old epoch", func(s *story) {
			s.fetchedBy(1, 0, 8)
			s.fetchedBy(2, 3, 8)
			s.fetchedStale(2, 0, "")
		}, Violated, "n2, leader of orders-0 in epoch 3, answered a fetch for epoch 0 at 1.009 s (Unix time) instead of refusing it", 0, []string{KindStaleEpochServed}},
		{"the same node leads again and serves its old epoch", func(s *story) {
			s.fetchedBy(1, 0, 8)
			s.fetchedBy(1, 2, 8)
			s.fetchedStale(1, 0, "")
		}, Violated, "n1, leader of orders-0 in epoch 2,", 0, []string{KindStaleEpochServed}},
		{"an ordinary fetch by old metadata is served", func(s *story) {
			s.fetchedBy(1, 0, 8)
			s.fetchedBy(1, 2, 8)
			s.fetchedBy(1, 4, 8)
			s.fetchedBy(1, 2, 9)
		}, Violated, "n1, leader of orders-0 in epoch 4, answered a fetch for epoch 2", 0, []string{KindStaleEpochServed}},
		{"the epoch of when the fetch began counts", func(s *story) {
			s.fetchedBy(1, 2, 8)
			began := s.tick()
			s.fetchedBy(1, 4, 8)
			s.fetchedBy(1, 0, 8).Invoke = began
		}, Violated, "n1, leader of orders-0 in epoch 2, answered a fetch for epoch 0", 0, []string{KindStaleEpochServed}},
		{"a fetch that began before the new epoch was seen", func(s *story) {
			s.fetchedBy(1, 0, 8)
			began := s.tick()
			s.fetchedBy(1, 2, 8)
			s.fetchedBy(1, 0, 8).Invoke = began
		}, Holds, "", 0, nil},
		{"an old leader that does not know of the new epoch", func(s *story) {
			s.fetchedBy(2, 1, 8)
			s.fetchedBy(1, 0, 8)
			s.fetchedStale(1, 0, "")
		}, Holds, "", 0, nil},
		{"another partition, no epoch, and answers that say nothing of it", func(s *story) {
			s.fetchedBy(1, 2, 8)
			s.fetchedBy(1, 0, 8).Consume.Partition = 1
			s.fetchedBy(1, -1, 8)
			s.fetchedStale(1, 0, "NOT_LEADER_FOR_PARTITION (6)")
			s.fetchedStale(1, 0, "OFFSET_OUT_OF_RANGE (1)")
			s.fetchedStale(1, 0, "the connection was closed").Outcome = history.Failed
		}, Holds, "", 0, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newStory()
			s.created()
			c.tell(s)
			v := feed(newEpochMonotonic(alone(&s.run)), s)
			wants(t, v, c.outcome, c.reason, c.kinds...)
			if m := v.Measures[len(v.Measures)-1]; m.Seen != c.refused {
				t.Errorf("%s: %d, want %d", m.Name, m.Seen, c.refused)
			}
		})
	}
}

// Further violations than can be kept are counted all the same.
func TestManyStaleEpochs(t *testing.T) {
	s := newStory()
	s.created()
	s.fetchedBy(1, 1, 8)
	for range maxViolations + 5 {
		s.fetchedStale(1, 0, "")
	}
	v := feed(newEpochMonotonic(alone(&s.run)), s)
	if len(v.Violations) != maxViolations || v.Measures[0].Seen != maxViolations+5 {
		t.Errorf("%d violations kept and %d counted", len(v.Violations), v.Measures[0].Seen)
	}
}

// To other checkers a fetch for an old epoch is no read, even if it was served.
func TestAStaleFetchIsNoRead(t *testing.T) {
	s := newStory()
	s.created()
	s.fetchedBy(1, 0, 8)
	s.fetchedStale(1, 0, "")
	s.fetchedStale(1, 0, fencedError)
	wants(t, feed(newHighWatermark(alone(&s.run)), s), NotApplicable, "twice")
	wants(t, feed(newPhantomRead(alone(&s.run)), s), NotApplicable, "")
	shared := alone(&s.run)
	feed(newLatencyQuiet(shared), s)
	if n := shared.Operations().Fetches(partition{Topic: "orders", Number: 0}).Len(); n != 1 {
		t.Errorf("%d fetches are kept, want the read alone", n)
	}
}
