package control

import (
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/checkers/internal/liveness"
	"soak/checkers/internal/records"
	"soak/history"
)

const fencedError = "FENCED_LEADER_EPOCH (74)"

func TestStaleEpochs(t *testing.T) {
	for _, c := range []struct {
		name    string
		tell    func(s *judgetest.Story)
		outcome judge.Outcome
		reason  string
		refused int64
		kinds   []string
	}{
		{"the new leader refuses the old epoch", func(s *judgetest.Story) {
			s.FetchedBy(1, 0, 8)
			s.FetchedBy(2, 1, 8)
			s.FetchedStale(2, 0, fencedError)
		}, judge.Holds, "", 1, nil},
		{"the new leader serves the old epoch", func(s *judgetest.Story) {
			s.FetchedBy(1, 0, 8)
			s.FetchedBy(2, 3, 8)
			s.FetchedStale(2, 0, "")
		}, judge.Violated, "n2, leader of orders-0 in epoch 3, answered a fetch for epoch 0 at 1.009 s (Unix time) instead of refusing it", 0, []string{KindStaleEpochServed}},
		{"the same node leads again and serves its old epoch", func(s *judgetest.Story) {
			s.FetchedBy(1, 0, 8)
			s.FetchedBy(1, 2, 8)
			s.FetchedStale(1, 0, "")
		}, judge.Violated, "n1, leader of orders-0 in epoch 2,", 0, []string{KindStaleEpochServed}},
		{"an ordinary fetch by old metadata is served", func(s *judgetest.Story) {
			s.FetchedBy(1, 0, 8)
			s.FetchedBy(1, 2, 8)
			s.FetchedBy(1, 4, 8)
			s.FetchedBy(1, 2, 9)
		}, judge.Violated, "n1, leader of orders-0 in epoch 4, answered a fetch for epoch 2", 0, []string{KindStaleEpochServed}},
		{"the epoch of when the fetch began counts", func(s *judgetest.Story) {
			s.FetchedBy(1, 2, 8)
			began := s.Tick()
			s.FetchedBy(1, 4, 8)
			s.FetchedBy(1, 0, 8).Invoke = began
		}, judge.Violated, "n1, leader of orders-0 in epoch 2, answered a fetch for epoch 0", 0, []string{KindStaleEpochServed}},
		{"a fetch that began before the new epoch was seen", func(s *judgetest.Story) {
			s.FetchedBy(1, 0, 8)
			began := s.Tick()
			s.FetchedBy(1, 2, 8)
			s.FetchedBy(1, 0, 8).Invoke = began
		}, judge.Holds, "", 0, nil},
		{"an old leader that does not know of the new epoch", func(s *judgetest.Story) {
			s.FetchedBy(2, 1, 8)
			s.FetchedBy(1, 0, 8)
			s.FetchedStale(1, 0, "")
		}, judge.Holds, "", 0, nil},
		{"another partition, no epoch, and answers that say nothing of it", func(s *judgetest.Story) {
			s.FetchedBy(1, 2, 8)
			s.FetchedBy(1, 0, 8).Consume.Partition = 1
			s.FetchedBy(1, -1, 8)
			s.FetchedStale(1, 0, "NOT_LEADER_FOR_PARTITION (6)")
			s.FetchedStale(1, 0, "OFFSET_OUT_OF_RANGE (1)")
			s.FetchedStale(1, 0, "the connection was closed").Outcome = history.Failed
		}, judge.Holds, "", 0, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.NewStory()
			s.Created()
			c.tell(s)
			v := s.Verdict(EpochMonotonic)
			judgetest.Wants(t, v, c.outcome, c.reason, c.kinds...)
			if m := v.Measures[len(v.Measures)-1]; m.Seen != c.refused {
				t.Errorf("%s: %d, want %d", m.Name, m.Seen, c.refused)
			}
		})
	}
}

// Further violations than can be kept are counted all the same.
func TestManyStaleEpochs(t *testing.T) {
	s := judgetest.NewStory()
	s.Created()
	s.FetchedBy(1, 1, 8)
	for range judge.MaxViolations + 5 {
		s.FetchedStale(1, 0, "")
	}
	v := s.Verdict(EpochMonotonic)
	if len(v.Violations) != judge.MaxViolations || v.Measures[0].Seen != judge.MaxViolations+5 {
		t.Errorf("%d violations kept and %d counted", len(v.Violations), v.Measures[0].Seen)
	}
}

// To other checkers a fetch for an old epoch is no read, even if it was served.
func TestAStaleFetchIsNoRead(t *testing.T) {
	s := judgetest.NewStory()
	s.Created()
	s.FetchedBy(1, 0, 8)
	s.FetchedStale(1, 0, "")
	s.FetchedStale(1, 0, fencedError)
	judgetest.Wants(t, s.Verdict(records.HighWatermark), judge.NotApplicable, "twice")
	judgetest.Wants(t, s.Verdict(records.PhantomRead), judge.NotApplicable, "")
	shared := judgetest.Alone(&s.Run)
	judgetest.Feed(liveness.LatencyQuiet.Make(shared), s)
	if n := shared.Operations().Fetches(judge.Partition{Topic: "orders", Partition: 0}).Len(); n != 1 {
		t.Errorf("%d fetches are kept, want the read alone", n)
	}
}
