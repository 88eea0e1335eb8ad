package traffic

import (
	"slices"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/tap"
)

// events takes those that were recorded since the last call.
func (s *site) events() (all []history.AppEventOp) {
	for len(s.ops) > 0 {
		if e, is := (<-s.ops).Payload().(*history.AppEventOp); is {
			all = append(all, *e)
		}
	}
	return all
}

func fetch(rule tap.Referee, offset int64) {
	rule(raw(&kmsg.FetchRequest{Version: 11, Topics: []kmsg.FetchRequestTopic{
		{Topic: "orders", Partitions: []kmsg.FetchRequestTopicPartition{{FetchOffset: offset}}},
	}}))
}

func fetchOffset(rule tap.Referee, committed int64) {
	resp := &kmsg.OffsetFetchResponse{Version: 5, Topics: []kmsg.OffsetFetchResponseTopic{
		{Topic: "orders", Partitions: []kmsg.OffsetFetchResponseTopicPartition{{Offset: committed}}},
	}}
	rule(raw(&kmsg.OffsetFetchRequest{Version: 5, Group: "billing"})).Answered(resp.AppendTo(nil))
}

func TestAPartitionIsResumedByAStartAndByANewOwner(t *testing.T) {
	s, gone := newSite(), make(chan struct{})
	defer close(s.gone)
	defer close(gone)
	s.Boot(2, false)
	other := s.Intercept("n1", gone)
	for _, c := range []struct {
		name    string
		do      func()
		resumed []int64 // and the committed offset
	}{
		{"a start", func() { fetch(s.rule, 0) }, []int64{0}},
		{"the next fetch", func() { fetch(s.rule, 9) }, nil},
		{"a look at the lag", func() { fetchOffset(s.rule, 5); fetch(s.rule, 12) }, nil},
		{"a new connection", func() { fetch(other, 14) }, nil},
		{"a new owner", func() { fetchOffset(s.rule, 13); fetch(s.rule, 14) }, []int64{14, 13}},
		{"the same owner again", func() { fetchOffset(s.rule, 13); fetch(s.rule, 13) }, []int64{13, 13}},
	} {
		c.do()
		var got []int64
		for _, e := range s.events() {
			for _, o := range slices.Concat(e.Offsets, e.Committed) {
				got = append(got, o.Offset)
			}
		}
		if !slices.Equal(got, c.resumed) {
			t.Errorf("%s: %v, want %v", c.name, got, c.resumed)
		}
	}
}

func TestMembersOfEveryProtocolAreKnown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite()
		for _, body := range []kmsg.Request{
			&kmsg.SyncGroupRequest{Group: "a", MemberID: "1"}, &kmsg.ConsumerGroupHeartbeatRequest{Group: "b", MemberID: "2"},
			&kmsg.StreamsGroupHeartbeatRequest{Group: "c", MemberID: "3"}, &kmsg.ShareGroupHeartbeatRequest{Version: 1, GroupID: "d", MemberID: "4"},
		} {
			s.rule(raw(body))
		}
		connected := func() int { return len(slices.DeleteFunc(s.Members(), func(m Member) bool { return !m.Connected })) }
		before := connected()
		close(s.gone)
		if synctest.Wait(); before != 4 || connected() != 0 || len(s.Members()) != 4 {
			t.Errorf("%d were connected, and now: %+v", before, s.Members())
		}
	})
}

func TestARejoinNamesTheCommitBeforeIt(t *testing.T) {
	s := newSite()
	defer close(s.gone)
	s.rule(raw(&kmsg.SyncGroupRequest{Group: "billing", MemberID: "1"}))
	s.rule(raw(&kmsg.OffsetCommitRequest{Version: 7, Group: "billing", MemberID: "1", Topics: []kmsg.OffsetCommitRequestTopic{
		{Topic: "orders", Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: 8}}},
	}}))
	for range 2 {
		s.rule(raw(&kmsg.JoinGroupRequest{Group: "billing", MemberID: "1"}))
	}
	if e := s.events(); len(e) != 2 || len(e[0].Offsets) != 1 || e[0].Offsets[0].Offset != 8 || e[1].Offsets != nil {
		t.Errorf("%+v", e)
	}
}

func TestOnlyTransactionsThatNobodyTakesOverAreOrphans(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, gone := newSite(), make(chan struct{})
		defer close(gone)
		for _, id := range []string{"fixed", "recovered", "late", "left"} {
			s.rule(raw(&kmsg.InitProducerIDRequest{TransactionalID: &id}))
		}
		close(s.gone)
		synctest.Wait()
		s.Orphan()
		next := s.Intercept("n1", gone)
		next(raw(&kmsg.InitProducerIDRequest{TransactionalID: new("fixed")}))
		if s.Facts().TwoPhase || s.Aborts("fixed") {
			t.Error("a new producer with the old id is ordinary, and must not be fenced")
		}
		next(raw(&kmsg.EndTxnRequest{TransactionalID: "recovered", Commit: true}))
		if got := s.Orphans(); !slices.Equal(got, []string{"late", "left"}) || !s.Facts().TwoPhase || s.events() != nil {
			t.Errorf("orphans %v, two-phase %t", got, s.Facts().TwoPhase)
		}
		s.Aborts("late")
		next(raw(&kmsg.EndTxnRequest{TransactionalID: "late", ProducerID: 7, Commit: true}))
		if e := s.events(); len(e) != 1 || e[0].Change != history.AppCommitsAborted || e[0].Producer != 7 {
			t.Errorf("%+v", e)
		}
	})
}
