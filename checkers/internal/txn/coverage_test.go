package txn

import (
	"slices"
	"testing"
	"time"

	"soak/checkers/internal/coverage"
	"soak/checkers/internal/judge"
	"soak/history"
)

// abandons leaves a transaction open in out-2, and watches it.
func (s *txnStory) abandons(seconds int, interval time.Duration) {
	x := s.begin().write(2)
	x.Abandoned, s.stuck[2] = true, 3
	x.record().watch(seconds, interval, 0)
}

func TestCoverageCountsOnlyTimeOutsThatWereSeen(t *testing.T) {
	ends := func(s *txnStory) { s.stuck[2] = 0; s.watch(1, 0, 0) }
	succeeds := func(s *txnStory) { s.start("txn-1.2") }
	for _, c := range []struct {
		name    string
		seconds int
		then    []func(*txnStory)
		want    int64
	}{
		{"it times out", 11, []func(*txnStory){ends, succeeds}, 1},
		{"it stays open", 30, nil, 0},
		{"its successor aborts it", 30, []func(*txnStory){succeeds, ends}, 0},
		{"its successor's request is recorded late", 30, []func(*txnStory){ends, func(s *txnStory) {
			succeeds(s)
			s.Ops[len(s.Ops)-1].Invoke -= 2e9
		}}, 0},
		{"it ends before its time", 5, []func(*txnStory){ends, succeeds}, 0},
	} {
		s := newTxnStory()
		s.Run.Minimums.TxnTimeouts = 1
		s.abandons(c.seconds, 0)
		for _, step := range c.then {
			step(s)
		}
		if got := s.verdicts(nil)[coverage.CoverageID].Measures; !slices.Contains(got, judge.Measure{Name: "timed-out transactions", Seen: c.want, Needed: 1}) {
			t.Errorf("%s: want %d in %+v", c.name, c.want, got)
		}
	}
}

func TestCoverageCountsOnlySessionsThatExpired(t *testing.T) {
	type change struct {
		client string
		history.MemberChange
	}
	stalls := change{"a", history.MemberStalled}
	for _, c := range []struct {
		name    string
		changes []change
		wait    time.Duration
		gets    int32 // the partition that b is assigned then; a had 0
		want    int64
	}{
		{"a stall", []change{stalls}, 3 * time.Second, 0, 1},
		{"a crash", []change{{"a", history.MemberCrashed}}, 3 * time.Second, 0, 1},
		{"it has left", []change{{"a", history.MemberLeft}}, 3 * time.Second, 0, 0},
		{"it keeps its partition", []change{stalls}, 3 * time.Second, 1, 0},
		{"a rebalance was under way", []change{stalls}, time.Second, 0, 0},
		{"another member has joined", []change{stalls, {"c", history.MemberStarted}}, 8 * time.Second, 0, 0},
		{"a member had joined just before", []change{{"c", history.MemberStarted}, stalls}, 8 * time.Second, 0, 0},
		{"it has woken", []change{stalls, {"a", history.MemberResumed}}, 8 * time.Second, 0, 0},
	} {
		s := newTxnStory()
		s.Run.Minimums.SessionExpiries = 1
		assign := func(client string, partition int32) {
			s.add(client, &history.AssignmentOp{Membership: history.Membership{Group: "g"}, Partitions: []history.TopicPartition{output(partition)}})
		}
		assign("a", 0)
		for _, x := range c.changes {
			s.add(x.client, &history.MemberOp{Group: "g", Change: x.MemberChange, Session: 3e9})
		}
		s.wait(c.wait)
		assign("b", c.gets)
		if got := s.verdicts(nil)[coverage.CoverageID].Measures; !slices.Contains(got, judge.Measure{Name: "expired sessions", Seen: c.want, Needed: 1}) {
			t.Errorf("%s: want %d in %+v", c.name, c.want, got)
		}
	}
}
