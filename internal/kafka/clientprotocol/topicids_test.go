package clientprotocol

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
)

func TestOnlyARequestWithoutATopicIDIsLimited(t *testing.T) {
	requests := func(id [16]byte) []kmsg.Request {
		return []kmsg.Request{
			&kmsg.ProduceRequest{Topics: []kmsg.ProduceRequestTopic{{TopicID: id}}},
			&kmsg.FetchRequest{Topics: []kmsg.FetchRequestTopic{{TopicID: [16]byte{1}}, {TopicID: id}}},
			&kmsg.OffsetCommitRequest{Topics: []kmsg.OffsetCommitRequestTopic{{TopicID: id}}},
			&kmsg.OffsetFetchRequest{Groups: []kmsg.OffsetFetchRequestGroup{{Topics: []kmsg.OffsetFetchRequestGroupTopic{{TopicID: id}}}}},
			&kmsg.TxnOffsetCommitRequest{Topics: []kmsg.TxnOffsetCommitRequestTopic{{TopicID: id}}},
		}
	}
	for i, want := range []int16{12, 12, 9, 9, 5} {
		without, with := requests([16]byte{})[i], requests([16]byte{2})[i]
		if Limited(without).MaxVersion() != want || Limited(with).MaxVersion() != with.MaxVersion() {
			t.Errorf("%T: v%d without an id, and v%d with one", with, MaxVersion(without), MaxVersion(with))
		}
	}
}

func TestAnObserverNamesTopicsAndKeepsOtherLimits(t *testing.T) {
	limits := func(option kgo.Opt) (*kgo.Client, *kversion.Versions) {
		client, err := kgo.NewClient(option) // it dials only for a request
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(client.Close)
		return client, client.OptValue(kgo.MaxVersions).(*kversion.Versions)
	}
	own := kversion.Stable()
	own.SetMaxKeyVersion(int16(kmsg.Metadata), 7)
	other, _ := limits(kgo.MaxVersions(own))
	_, got := limits(OffsetsByName(other))
	fetch, _ := got.LookupMaxKeyVersion(int16(kmsg.OffsetFetch))
	metadata, _ := got.LookupMaxKeyVersion(int16(kmsg.Metadata))
	if fetch != 9 || metadata != 7 {
		t.Errorf("OffsetFetch v%d, Metadata v%d", fetch, metadata)
	}
}
