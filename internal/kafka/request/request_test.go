package request

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/decompress"
)

func consume(raw []byte) kgo.FetchPartition {
	got, _ := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{}, &kmsg.FetchResponseTopicPartition{RecordBatches: raw}, kgo.DefaultDecompressor(), nil)
	return got
}

func TestAConsumerReadsABatchOfEachCodec(t *testing.T) {
	long := bytes.Repeat([]byte("v"), 300) // its length takes two bytes
	b := Batch{
		By: history.ProducerEpoch{ID: 7, Epoch: 3}, Sequence: 5, Transactional: true, Millis: 1000, Compress: decompress.Stored,
		Records: []kmsg.Record{{Key: []byte("k")}, {Value: long, TimestampDelta64: 20}, {Value: []byte{}, TimestampDelta64: -10}},
	}
	for b.Codec = range decompress.Zstd + 1 {
		raw := b.Encode()
		var head kmsg.RecordBatch
		if err := head.ReadFrom(raw); err != nil || head.FirstSequence != 5 || head.MaxTimestamp != 1020 || head.LastOffsetDelta != 2 {
			t.Errorf("codec %d: the header is %+v, %v", b.Codec, head, err)
		}
		got := consume(raw)
		if got.Err != nil || len(got.Records) != 3 {
			t.Fatalf("codec %d: %d records, %v", b.Codec, len(got.Records), got.Err)
		}
		for i, r := range got.Records {
			sent := b.Records[i]
			if !cmp.Equal(r.Key, sent.Key) || !cmp.Equal(r.Value, sent.Value) || r.Offset != int64(i) || r.Timestamp.UnixMilli() != 1000+sent.TimestampDelta64 ||
				r.ProducerID != 7 || r.ProducerEpoch != 3 || !r.Attrs.IsTransactional() || int8(r.Attrs.CompressionType()) != b.Codec {
				t.Errorf("codec %d: record %d is %+v", b.Codec, i, r)
			}
		}
	}
}

func TestAPlainBatchHasNoSequenceAndADamagedOneIsRefused(t *testing.T) {
	b := Batch{By: history.ProducerEpoch{ID: -1}, Records: []kmsg.Record{{}}}
	var head kmsg.RecordBatch
	if err := head.ReadFrom(b.Encode()); err != nil || head.ProducerEpoch != -1 || head.FirstSequence != -1 || head.Attributes != 0 {
		t.Errorf("the header is %+v, %v", head, err)
	}
	if b.Damaged = true; consume(b.Encode()).Err == nil {
		t.Error("a consumer accepts the checksum")
	}
}

func TestCodesAreFoundAtEachLevel(t *testing.T) {
	for _, c := range []struct {
		resp kmsg.Response
		want []int16
	}{
		{nil, nil},
		{(*kmsg.EndTxnResponse)(nil), nil},
		{&kmsg.InitProducerIDResponse{Version: 4, ProducerEpoch: 9}, nil},
		{&kmsg.HeartbeatResponse{ErrorCode: -1}, []int16{-1}},
		{&kmsg.OffsetFetchResponse{ErrorCode: 16, Topics: []kmsg.OffsetFetchResponseTopic{
			{Partitions: []kmsg.OffsetFetchResponseTopicPartition{{}, {ErrorCode: 3}}},
			{Partitions: []kmsg.OffsetFetchResponseTopicPartition{{ErrorCode: 88}}},
		}}, []int16{16, 3, 88}},
	} {
		first := append(c.want, 0)[0]
		if got := Codes(c.resp); !slices.Equal(got, c.want) || Code(c.resp) != first || !errors.Is(Err(c.resp, nil), kerr.ErrorForCode(first)) {
			t.Errorf("%T has %v, first %d, want %v", c.resp, got, Code(c.resp), c.want)
		}
		if err := Err(c.resp, io.EOF); !errors.Is(err, io.EOF) {
			t.Errorf("a lost %T gives %v", c.resp, err)
		}
	}
}

// arrived is what a server reads of a request in one version.
func arrived[R kmsg.Request](t *testing.T, req R, version int16) R {
	t.Helper()
	got := kmsg.RequestForKey(req.Key())
	req.SetVersion(version)
	got.SetVersion(version)
	if err := got.ReadFrom(req.AppendTo(nil)); err != nil {
		t.Fatal(err)
	}
	return got.(R)
}

func TestRequestsSuitOldAndNewVersions(t *testing.T) {
	find := FindCoordinator(OfTransaction, "id")
	if old, now := arrived(t, find, 3), arrived(t, find, 4); old.CoordinatorKey != "id" || !slices.Equal(now.CoordinatorKeys, []string{"id"}) || now.CoordinatorType != 1 {
		t.Errorf("FindCoordinator is %+v, and later %+v", old, now)
	}
	fetch := OffsetFetch("g", true, history.TopicPartition{Topic: "a"}, history.TopicPartition{Topic: "a", Partition: 2}, history.TopicPartition{Topic: "b"})
	old, now := arrived(t, fetch, 7), arrived(t, fetch, 9).Groups[0]
	want := []kmsg.OffsetFetchRequestTopic{{Topic: "a", Partitions: []int32{0, 2}}, {Topic: "b", Partitions: []int32{0}}}
	if old.Group != "g" || !old.RequireStable || !cmp.Equal(old.Topics, want, cmpopts.IgnoreTypes(kmsg.Tags{})) {
		t.Errorf("OffsetFetch is %+v", old)
	}
	if now.Group != "g" || now.MemberEpoch != -1 || len(now.Topics) != 2 || !slices.Equal(now.Topics[0].Partitions, []int32{0, 2}) {
		t.Errorf("OffsetFetch has the group %+v", now)
	}
	if none := arrived(t, Metadata(), 12); none.Topics == nil || none.AllowAutoTopicCreation {
		t.Errorf("Metadata of no topics asks for all, or creates them: %+v", none)
	}
	if two := arrived(t, Metadata("a", "b"), 12).Topics; *two[0].Topic != "a" || *two[1].Topic != "b" {
		t.Errorf("Metadata asks for %s and %s", *two[0].Topic, *two[1].Topic)
	}
}

func TestTheCoordinatorIsReadFromEachVersion(t *testing.T) {
	for node, resp := range []kmsg.Response{
		nil, &kmsg.FindCoordinatorResponse{NodeID: 1},
		&kmsg.FindCoordinatorResponse{Version: 4, Coordinators: []kmsg.FindCoordinatorResponseCoordinator{{NodeID: 2}}},
	} {
		if got := Coordinator(resp).NodeID; got != int32(node) {
			t.Errorf("%+v names n%d", resp, got)
		}
	}
}

func TestAConfigThatIsMissingOrHiddenIsEmpty(t *testing.T) {
	resp := &kmsg.DescribeConfigsResponse{Resources: []kmsg.DescribeConfigsResponseResource{{Configs: Configs{{Name: "hidden"}, {Name: "set", Value: new("2")}}}}}
	for name, want := range map[string]string{"hidden": "", "missing": "", "set": "2"} {
		if got := ConfigsOf(resp).Value(name); got != want || ConfigsOf(nil).Value(name) != "" {
			t.Errorf("%s is %q, want %q", name, got, want)
		}
	}
}
