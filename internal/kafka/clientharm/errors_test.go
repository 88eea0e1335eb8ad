package clientharm

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const highestCode = 135

var success = &kerr.Error{Message: "success"}

func expectConsequence(t *testing.T, about string, got Consequence, harm Harm, words string) {
	t.Helper()
	if got.Harm != harm || !strings.Contains(got.Sentence, words) {
		t.Errorf("%s: %s, %q; want %s, with %q", about, got.Harm, got.Sentence, harm, words)
	}
}

func TestOneCodeForAnother(t *testing.T) {
	for _, c := range []struct {
		request   kmsg.Key
		got, want *kerr.Error
		harm      Harm
		words     string
	}{
		{kmsg.OffsetCommit, kerr.CorruptMessage, success, Failure, "a Java consumer's commitSync throws"},
		{kmsg.OffsetCommit, kerr.UnknownMemberID, kerr.IllegalGeneration, None, ""},
		{kmsg.OffsetCommit, kerr.UnknownServerError, kerr.IllegalGeneration, Failure, "throws"},
		{kmsg.OffsetCommit, success, kerr.IllegalGeneration, Data, "overwrites"},
		{kmsg.JoinGroup, kerr.IllegalGeneration, kerr.UnknownMemberID, Failure, "poll throws"},
		{kmsg.JoinGroup, kerr.RebalanceInProgress, kerr.UnknownMemberID, Hang, "keeps retrying"},
		{kmsg.JoinGroup, kerr.MemberIDRequired, kerr.InvalidSessionTimeout, None, ""},
		{kmsg.JoinGroup, kerr.UnknownMemberID, kerr.InvalidGroupID, None, "no client sends"},
		{kmsg.JoinGroup, success, kerr.MemberIDRequired, None, ""},
		{kmsg.SyncGroup, kerr.StaleMemberEpoch, kerr.IllegalGeneration, Failure, "poll throws"},
		{kmsg.Heartbeat, kerr.StaleMemberEpoch, kerr.IllegalGeneration, Hang, "heartbeats that fail"},
		{kmsg.Heartbeat, kerr.UnknownMemberID, kerr.IllegalGeneration, None, ""},
		{kmsg.Heartbeat, kerr.RebalanceInProgress, kerr.IllegalGeneration, None, ""},
		{kmsg.Heartbeat, kerr.IllegalGeneration, kerr.RebalanceInProgress, Failure, "for lost"},
		{kmsg.Heartbeat, kerr.UnknownMemberID, kerr.FencedInstanceID, Failure, "where with Kafka it fails for good"},
		{kmsg.Fetch, kerr.LeaderNotAvailable, kerr.NotLeaderForPartition, Failure, "poll throws"},
		{kmsg.Fetch, kerr.UnknownLeaderEpoch, kerr.FencedLeaderEpoch, Hang, "keeps retrying"},
		{kmsg.Fetch, kerr.FencedLeaderEpoch, kerr.UnknownLeaderEpoch, None, ""},
		{kmsg.Fetch, kerr.UnknownTopicOrPartition, kerr.UnknownTopicID, None, ""},
		{kmsg.Fetch, kerr.OffsetOutOfRange, success, Data, "to the end of the partition"},
		{kmsg.Fetch, success, kerr.OffsetOutOfRange, Hang, "auto.offset.reset"},
		{kmsg.ListOffsets, kerr.UnknownServerError, kerr.NotLeaderForPartition, Failure, "librdkafka"},
		{kmsg.Produce, kerr.RecordListTooLarge, kerr.MessageTooLarge, Failure, "send fails, where with Kafka it splits the batch"},
		{kmsg.Produce, kerr.ProducerFenced, kerr.InvalidProducerEpoch, Failure, "fails for good, where with Kafka it fails and must abort"},
		{kmsg.Produce, kerr.InvalidProducerEpoch, kerr.ProducerFenced, None, ""},
		{kmsg.Produce, kerr.CorruptMessage, kerr.InvalidRecord, Hang, "until the delivery timeout"},
		{kmsg.Produce, kerr.InvalidRecord, kerr.CorruptMessage, None, ""},
		{kmsg.Produce, kerr.UnknownTopicOrPartition, kerr.UnknownTopicID, None, ""},
		{kmsg.Produce, kerr.OutOfOrderSequenceNumber, success, Failure, "must abort"},
		{kmsg.Produce, kerr.DuplicateSequenceNumber, success, None, ""},
		{kmsg.Produce, kerr.DuplicateSequenceNumber, kerr.OutOfOrderSequenceNumber, Data, "succeeds"},
		{kmsg.Produce, success, kerr.InvalidProducerEpoch, Data, "fenced"},
		{kmsg.Produce, success, kerr.InvalidRecord, None, ""},
		{kmsg.Produce, success, kerr.MessageTooLarge, None, ""},
		{kmsg.EndTxn, kerr.InvalidProducerEpoch, kerr.ProducerFenced, None, ""},
		{kmsg.EndTxn, kerr.ConcurrentTransactions, success, Hang, "commitTransaction retries until its timeout"},
		{kmsg.CreateTopics, success, kerr.TopicAlreadyExists, Failure, "createTopics succeeds"},
		{kmsg.CreateTopics, kerr.InvalidRequest, kerr.TopicAlreadyExists, Failure, "fails with INVALID_REQUEST"},
		{kmsg.CreateTopics, kerr.InvalidRequest, kerr.InvalidPartitions, None, ""},
		{kmsg.DeleteRecords, kerr.UnknownTopicOrPartition, kerr.OffsetOutOfRange, Hang, "deleteRecords retries until its timeout"},
		{kmsg.DescribeProducers, success, kerr.UnknownTopicOrPartition, None, "no client sends"},
		{kmsg.Metadata, kerr.ReplicaNotAvailable, success, None, ""},
		{kmsg.Metadata, kerr.UnknownTopicOrPartition, kerr.InvalidTopicException, Hang, "send waits until its timeout"},
		{kmsg.Vote, kerr.InvalidRequest, success, None, "no client sends"},
		{kmsg.ShareFetch, kerr.InvalidRequest, success, Unknown, "unknown"},
	} {
		about := c.request.Name() + ": " + c.got.Message + " for " + c.want.Message
		expectConsequence(t, about, OfError(c.request, c.got.Code, c.want.Code), c.harm, c.words)
	}
}

func TestClosedConnection(t *testing.T) {
	for _, c := range []struct {
		request kmsg.Key
		want    *kerr.Error
		harm    Harm
		words   string
	}{
		{kmsg.Fetch, kerr.OffsetOutOfRange, Hang, "never learns of OFFSET_OUT_OF_RANGE"},
		{kmsg.EndTxn, kerr.ProducerFenced, Hang, "never learns of PRODUCER_FENCED"},
		{kmsg.Metadata, success, Hang, "until its timeout"},
		{kmsg.Fetch, kerr.NotLeaderForPartition, None, ""},
		{kmsg.ListOffsets, kerr.UnknownTopicOrPartition, None, ""},
		{kmsg.SyncGroup, kerr.RebalanceInProgress, None, ""},
		{kmsg.Produce, kerr.InvalidRequiredAcks, None, "no client sends"},
	} {
		expectConsequence(t, c.request.Name()+": "+c.want.Message, OfClosedConnection(c.request, c.want.Code), c.harm, c.words)
	}
}

func TestClientsGetOverOneError(t *testing.T) {
	for _, c := range []struct {
		request kmsg.Key
		code    *kerr.Error
		want    bool
	}{
		{kmsg.Produce, kerr.CorruptMessage, true},
		{kmsg.OffsetCommit, kerr.CorruptMessage, false},
		{kmsg.OffsetCommit, kerr.RequestTimedOut, true},
		{kmsg.EndTxn, kerr.RequestTimedOut, false}, // only Java retries it
		{kmsg.Fetch, kerr.OffsetOutOfRange, false},
		{kmsg.Metadata, kerr.InvalidPartitions, false},
		{kmsg.LeaveGroup, kerr.UnknownServerError, true},
		{kmsg.CreateTopics, kerr.NotController, true},
	} {
		if got := OfOneError(c.request, c.code.Code).Harm == None; got != c.want {
			t.Errorf("%s to %s: %v", c.code.Message, c.request.Name(), got)
		}
	}
}

// Released versions named a violation fatal-error or groundless-error by this rule.
func TestTransientKeepsTheReleasedNames(t *testing.T) {
	again := errorCodes{kerr.RebalanceInProgress, kerr.MemberIDRequired, kerr.ConcurrentTransactions}
	for code := int16(1); code <= highestCode; code++ {
		want := kerr.TypedErrorForCode(code).Retriable || again.has(code)
		if Transient(code) != want {
			t.Errorf("%s: want %v", CodeName(code), want)
		}
	}
}

func TestSent(t *testing.T) {
	for _, c := range []struct {
		request         kmsg.Key
		version, newest int16
		want            bool
	}{
		{kmsg.Fetch, 3, 13, false},
		{kmsg.Fetch, 11, 13, true},
		{kmsg.Fetch, 3, 3, true},
		{kmsg.Fetch, 2, 3, false},
		{kmsg.ApiVersions, 0, 4, true},
		{kmsg.AddPartitionsToTxn, 4, 4, false},
	} {
		if got := Sent(c.request, c.version, c.newest); got != c.want {
			t.Errorf("%s v%d of %d: %v", c.request.Name(), c.version, c.newest, got)
		}
	}
}

// A code in two lists would get its reaction by the order of a map.
func TestEachCodeHasOneReaction(t *testing.T) {
	for request, clients := range handlers {
		for _, h := range clients {
			seen := map[*kerr.Error]clientReaction{}
			for r, set := range h.on {
				for _, e := range set {
					if seen[e] != 0 && seen[e] != r {
						t.Errorf("%s, %s: two reactions to %s", request.Name(), h.name, e.Message)
					}
					seen[e] = r
				}
			}
		}
	}
}

func TestEverySentenceIsWhole(t *testing.T) {
	for request := range handlers {
		for want := int16(-1); want <= highestCode; want++ {
			for got := int16(-1); got <= highestCode; got++ {
				s := OfError(request, got, want).Sentence
				if s == "" || strings.HasSuffix(s, " ") || strings.Contains(s, " ,") {
					t.Fatalf("%s: %d for %d: %q", request.Name(), got, want, s)
				}
			}
		}
	}
}
