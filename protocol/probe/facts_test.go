package probe

import (
	"bytes"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history/failure"
	"soak/internal/testkit/foreign"
	"soak/internal/testkit/longtest"
)

func advertises(key kmsg.Key, oldest, newest int16) foreign.Quirk {
	return foreign.OnResponse(func(resp *kmsg.ApiVersionsResponse) {
		for i := range resp.ApiKeys {
			if k := &resp.ApiKeys[i]; k.ApiKey == key.Int16() {
				k.MinVersion, k.MaxVersion = oldest, newest
			}
		}
	})
}

// keepsLogs answers each Fetch of a topic's name with the first batch that the name has ever got.
func keepsLogs() foreign.Quirk {
	var first, deleted sync.Map
	return func(req kmsg.Request, next foreign.Handler) (kmsg.Response, error) {
		resp, err := next(req)
		switch r := req.(type) {
		case *kmsg.ProduceRequest:
			first.LoadOrStore(r.Topics[0].Topic, bytes.Clone(r.Topics[0].Partitions[0].Records))
		case *kmsg.DeleteTopicsRequest:
			if gone, is := resp.(*kmsg.DeleteTopicsResponse); is && gone.Topics[0].Topic != nil {
				deleted.Store(*gone.Topics[0].Topic, true)
			}
		case *kmsg.FetchRequest:
			batch, wasWritten := first.Load(r.Topics[0].Topic)
			if _, wasDeleted := deleted.Load(r.Topics[0].Topic); wasWritten && wasDeleted && err == nil {
				p := &resp.(*kmsg.FetchResponse).Topics[0].Partitions[0]
				p.RecordBatches, p.HighWatermark = batch.([]byte), perWrite
			}
		}
		return resp, err
	}
}

func TestWrongResultsHaveTheirFacts(t *testing.T) {
	longtest.Medium(t)
	t.Parallel()
	failsIfMissing := foreign.OnResponse(func(resp *kmsg.ListOffsetsResponse) {
		if p := &resp.Topics[0].Partitions[0]; p.Partition > 0 {
			p.ErrorCode = kerr.UnknownServerError.Code
		}
	})
	oldOffsets := foreign.OnResponse(func(resp *kmsg.ListOffsetsResponse) {
		if resp.Version == 1 {
			resp.Topics[0].Partitions[0].Offset = 1
		}
	})
	for _, c := range []struct {
		check string
		quirk foreign.Quirk
		want  failure.Facts
	}{
		{"client-versions", advertises(kmsg.FindCoordinator, 3, 3), failure.Facts{Request: "ApiVersions", Field: "MinVersion"}},
		{"client-versions", advertises(kmsg.OffsetCommit, 0, 1), failure.Facts{Request: "ApiVersions", Field: "MaxVersion"}},
		{"recreate-topic", keepsLogs(), failure.Facts{Request: "DeleteTopics", Field: "Records"}},
		{"offset-missing-partition", failsIfMissing, failure.Facts{Request: "ListOffsets", Got: "UNKNOWN_SERVER_ERROR", Due: "UNKNOWN_TOPIC_OR_PARTITION"}},
		{"list-offsets", oldOffsets, failure.Facts{Request: "ListOffsets", Field: "Offset", Odd: "version 1"}},
	} {
		t.Run(c.check, func(t *testing.T) {
			t.Parallel()
			server := start(t, 1, c.quirk)
			server.Only, server.Exact = c.check, true
			if c.check == "recreate-topic" { // old records count only if they stay for the whole timeout
				server.Timeout = 3 * time.Second
			}
			r := server.full(t)
			if r.Count(Wrong) != 1 {
				t.Fatalf("got %q", lines(r, Works, Differs, NotTested, Wrong))
			}
			got := r.WorstFirst()[0].Facts
			joinedBy := failure.Facts{Request: got.Request, Field: got.Field, Got: got.Got, Due: got.Due, Odd: got.Odd}
			if joinedBy != c.want || slices.Contains([]string{got.Title, got.Sent, got.Received}, "") {
				t.Errorf("got %+v, want %+v", got, c.want)
			}
		})
	}
}
