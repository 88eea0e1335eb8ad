package group

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/internal/journal/journaltest"
)

var noOffset = fetched{-1, errNone}

func TestWhoMayCommit(t *testing.T) {
	w := newWorld(t)
	simple, a := w.dynamic(), w.dynamic()
	stranger := &client{w: w, group: "g", id: "x", generation: 1}
	equal(t, "a member of no group", stranger.commit(1), errIllegalGeneration)
	req := stranger.commitRequest(1)
	req.Version = 9
	equal(t, "the same in version 9", firstCode(send(w, w.Commit, req).get()), errGroupNotFound)
	equal(t, "without a group", simple.commit(2), errNone)
	w.wantGroup("Empty", 0)
	w.stable(a)
	equal(t, "beside members", simple.commit(3), errUnknownMember)
	equal(t, "offset", w.fetch(false), fetched{2, errNone})
	equal(t, "a transaction without a member", w.inTransaction(simple.txnRequest(7, 4), 1), errNone)
	equal(t, "a transaction of a stranger", w.inTransaction(stranger.txnRequest(7, 4), 1), errUnknownMember)
	a.generation++
	equal(t, "a transaction of another generation", w.inTransaction(a.txnRequest(7, 4), 1), errIllegalGeneration)
}

func TestEachPartitionHasItsOwnFate(t *testing.T) {
	w := newWorld(t)
	req := w.dynamic().commitRequest(1)
	req.Topics = append(req.Topics, kmsg.OffsetCommitRequestTopic{Topic: "u", Partitions: []kmsg.OffsetCommitRequestTopicPartition{
		{Partition: -1},
		{Partition: 1, Metadata: new(strings.Repeat("m", maxOffsetMetadata+1))},
		{Partition: 2, Offset: 9, LeaderEpoch: 3, Metadata: new(strings.Repeat("m", maxOffsetMetadata))},
	}})
	r := send(w, w.Commit, req).get()
	for i, want := range []int16{errUnknownTopicOrPartition, errOffsetMetadataTooLarge, errNone} {
		equal(t, "code", r.Topics[1].Partitions[i].ErrorCode, want)
	}
	w.failover(0)
	var all []string
	w.Fetch(kmsg.OffsetFetchRequestGroup{Group: "g"}, true, func(r kmsg.OffsetFetchResponseGroup) {
		for _, t := range r.Topics {
			for _, p := range t.Partitions {
				all = append(all, fmt.Sprint(t.Topic, p.Partition, p.Offset, p.LeaderEpoch, len(*p.Metadata)))
			}
		}
	})
	equal(t, "all offsets", strings.Join(all, ", "), "t0 1 0 0, u2 9 3 4096")
}

func TestNothingShowsBeforeItIsReplicated(t *testing.T) {
	w := newWorld(t)
	w.host.Lagging = true
	commit, fetch := send(w, w.Commit, w.dynamic().commitRequest(1)), &call[fetched]{t: t}
	w.fetchLater("g", false, fetch.done)
	equal(t, "answered", commit.answered || fetch.answered, false)
	w.pass(journaltest.ReplicationTimeout)
	equal(t, "commit", firstCode(commit.get()), errNotAvailable)
	equal(t, "fetch", fetch.get().code, errNotAvailable)
	w.host.Replicate(1)
	equal(t, "it took effect after all", w.fetch(false), fetched{1, errNone})
}

func TestALogThatTakesNothingGetsNothing(t *testing.T) {
	w := newWorld(t)
	a := w.dynamic()
	w.stable(a)
	w.host.Unwritable = true
	before := w.host.Appends()
	for _, code := range []int16{a.commit(1), a.leave(), a.join().get().ErrorCode, w.inTransaction(a.txnRequest(7, 1), 1)} {
		equal(t, "code", code, errNotAvailable)
	}
	equal(t, "end", w.end(7, 1, true).get(), false)
	equal(t, "heartbeat", a.heartbeat(), errNone)
	equal(t, "appends", w.host.Appends(), before)
}

func TestATopicDoesNotInheritOffsets(t *testing.T) {
	w := newWorld(t)
	a := w.dynamic()
	a.commit(1)
	w.inTransaction(a.txnRequest(7, 2), 1)
	w.topicIDs["t"] = 9
	equal(t, "with a pending one", w.fetch(true), noOffset)
	w.end(7, 1, true)
	equal(t, "after its commit", w.fetch(true), noOffset)
}

func TestOffsetsOfATransaction(t *testing.T) {
	for commit, want := range map[bool]int64{true: 2, false: 1} {
		w := newWorld(t)
		a := w.dynamic()
		a.commit(1)
		w.inTransaction(a.txnRequest(7, 2), 1)
		w.failover(0)
		equal(t, "plain fetch", w.fetch(false), fetched{1, errNone})
		equal(t, "stable fetch", w.fetch(true), fetched{-1, errUnstableOffsetCommit})
		before := w.host.Appends()
		equal(t, "end", w.end(7, 1, commit).get(), true)
		equal(t, "appends", w.host.Appends(), before+1)
		equal(t, "offset", w.fetch(true), fetched{want, errNone})
	}
}

func TestTheCommitThatWasAppendedLastCounts(t *testing.T) {
	w := newWorld(t)
	a := w.dynamic()
	w.inTransaction(a.txnRequest(7, 1), 1)
	w.failover(0)
	a.commit(2)
	w.end(7, 1, true)
	equal(t, "a plain one", w.fetch(true).offset, 2)
	w.inTransaction(a.txnRequest(7, 3), 2)
	w.inTransaction(a.txnRequest(8, 4), 1)
	w.end(8, 1, true)
	w.end(7, 2, true)
	equal(t, "another transaction's", w.fetch(true).offset, 4)
}

func TestLateRequestsOfATransactionChangeNothing(t *testing.T) {
	w := newWorld(t)
	a := w.dynamic()
	w.end(7, 1, false) // before its offsets have arrived
	w.failover(0)
	late := a.txnRequest(7, 1)
	equal(t, "late offsets", w.inTransaction(late, 1), errInvalidTxnState)
	late.Version = 5
	equal(t, "the same in version 5", w.inTransaction(late, 1), errInvalidProducerEpoch)
	w.inTransaction(a.txnRequest(7, 2), 2)
	equal(t, "a repeated end", w.end(7, 1, true).get(), true)
	equal(t, "the next transaction is open", w.fetch(true).code, errUnstableOffsetCommit)
	w.host.Lagging = true
	w.end(7, 2, true)
	equal(t, "a repeat was answered before the end was replicated", w.end(7, 2, true).answered, false)
}

func TestDeleteAGroup(t *testing.T) {
	w := newWorld(t)
	equal(t, "none", w.delete("g"), errGroupNotFound)
	a := w.dynamic()
	w.stable(a)
	a.commit(1)
	w.inTransaction(a.txnRequest(7, 2), 1)
	equal(t, "with a member", w.delete("g"), errNonEmptyGroup)
	a.leave()
	equal(t, "empty", w.delete("g"), errNone)
	w.failover(0)
	w.end(7, 1, true)
	equal(t, "offset", w.fetch(true), noOffset)
	w.wantGroup("Dead", 0)
	equal(t, "described in version 5", w.describe(5).ErrorCode, errNone)
	equal(t, "described in version 6", w.describe(6).ErrorCode, errGroupNotFound)
}

func TestDeleteOffsets(t *testing.T) {
	w := newWorld(t)
	deleteOf := func(topic string) int16 {
		r := send(w, w.DeleteOffsets, &kmsg.OffsetDeleteRequest{Group: "g", Topics: []kmsg.OffsetDeleteRequestTopic{
			{Topic: topic, Partitions: []kmsg.OffsetDeleteRequestTopicPartition{{}}},
		}}).get()
		if r.ErrorCode != errNone {
			return r.ErrorCode
		}
		return r.Topics[0].Partitions[0].ErrorCode
	}
	equal(t, "no group", deleteOf("t"), errGroupNotFound)
	a := w.dynamic()
	w.stable(a)
	a.commit(1)
	equal(t, "subscribed", deleteOf("t"), errSubscribedToTopic)
	equal(t, "not subscribed", deleteOf("u"), errNone)
	equal(t, "no topic", deleteOf("v"), errUnknownTopicOrPartition)
	a.metadata = []byte{0, 0, 0x7f, 0xff, 0xff, 0xff}
	a.join()
	equal(t, "an unreadable subscription", deleteOf("u"), errSubscribedToTopic)
	a.leave()
	equal(t, "kept so far", w.fetch(true).offset, 1)
	equal(t, "empty", deleteOf("t"), errNone)
	equal(t, "offset", w.fetch(true), noOffset)
}

func TestList(t *testing.T) {
	w := newWorld(t)
	w.stable(w.dynamic())
	(&client{w: w, group: "simple", generation: -1}).commit(1)
	for want, req := range map[string]*kmsg.ListGroupsRequest{
		"g:consumer:Stable simple::Empty ": {TypesFilter: []string{"Classic"}},
		"simple::Empty ":                   {StatesFilter: []string{"empty", "Dead"}},
		"":                                 {TypesFilter: []string{"consumer"}},
	} {
		got := ""
		for _, g := range w.List(req) {
			got += g.Group + ":" + g.ProtocolType + ":" + g.GroupState + " "
		}
		equal(t, "groups", got, want)
	}
}

func TestWhatNobodyUsesExpires(t *testing.T) {
	w := newWorld(t)
	a := w.dynamic()
	req := a.joinRequest()
	req.SessionTimeoutMillis = int32(maxSession.Milliseconds())
	a.joinWith(req)
	a.sync(a)
	a.commit(1)
	w.end(7, 1, true)
	for range 2 * offsetRetention / sweepInterval {
		a.heartbeat()
		w.host.Advance(sweepInterval)
	}
	equal(t, "producers", len(w.producers), 0)
	a.leave()
	w.host.Advance(offsetRetention - time.Second)
	equal(t, "retention counts from the last member's leave", w.fetch(true).offset, 1)
	w.host.Advance(sweepInterval + time.Second)
	equal(t, "entries", len(w.host.Entries()), 0)
}

func TestAnOldClientChoosesItsRetention(t *testing.T) {
	w := newWorld(t)
	req := w.dynamic().commitRequest(1)
	req.Version, req.RetentionTimeMillis = 4, 1000
	send(w, w.Commit, req)
	w.host.Advance(firstSweep)
	equal(t, "offset", w.fetch(true), noOffset)
}
