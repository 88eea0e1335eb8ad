package extremes

import (
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
	"soak/internal/testkit/longtest"
)

func TestTheReferenceBrokerHoldsUnderDrawnWriters(t *testing.T) {
	longtest.Medium(t)
	for seed := range uint64(8) {
		report := tryOn(t, defects{seed: seed}, "topic segment.ms=1", "topic cleanup.policy=compact")
		if len(report.Findings)+len(report.Notes) > 0 {
			t.Errorf("seed %d: findings: %+v; notes: %q", seed, report.Findings, report.Notes)
		}
	}
}

func TestSeedsDrawDifferentTopicsNamesAndWriters(t *testing.T) {
	t.Parallel()
	met := map[string]bool{}
	note := func(_ *fakeNodes, req kmsg.Request, _ kmsg.Response) error {
		switch r := req.(type) {
		case *kmsg.CreateTopicsRequest:
			met["a dot in a name"] = met["a dot in a name"] || strings.Contains(r.Topics[0].Topic, ".")
			for _, c := range r.Topics[0].Configs {
				met[c.Name] = true
			}
		case *kmsg.FetchRequest:
			met["a later partition"] = met["a later partition"] || r.Topics[0].Partitions[0].Partition > 0
		}
		return nil
	}
	for seed := range uint64(4) {
		tryOn(t, defects{seed: seed, responds: note}, "broker a.ms=0")
	}
	for _, want := range []string{"a dot in a name", "a later partition", "compression.type", "message.timestamp.type"} {
		if !met[want] {
			t.Errorf("no seed has drawn %s: %v", want, met)
		}
	}
}

// No fixed part of the load has two producers on a partition.
func TestADefectThatNeedsTwoProducersIsFound(t *testing.T) {
	t.Parallel()
	report := tryOn(t, defects{seed: 1, responds: func(_ *fakeNodes, _ kmsg.Request, resp kmsg.Response) error {
		if fetched, is := resp.(*kmsg.FetchResponse); is && hasTwoProducers(fetched.Topics[0].Partitions[0].RecordBatches) {
			fetched.Topics[0].Partitions[0].AbortedTransactions = nil
		}
		return nil
	}})
	if !slices.Equal(signatures(report), []string{"wrong-data.transactions"}) {
		t.Errorf("findings: %+v", report.Findings)
	}
}

func hasTwoProducers(raw []byte) bool {
	const beforeLength = 12
	producers := map[int64]bool{}
	for batch := new(kmsg.RecordBatch); batch.ReadFrom(raw) == nil; raw = raw[beforeLength+batch.Length:] {
		producers[batch.ProducerID] = true
	}
	return len(producers) > 1
}

func TestALookUpByTimeMustNotPassARecord(t *testing.T) {
	t.Parallel()
	report := tryOn(t, defects{responds: func(_ *fakeNodes, req kmsg.Request, resp kmsg.Response) error {
		if listed, is := resp.(*kmsg.ListOffsetsResponse); is && req.(*kmsg.ListOffsetsRequest).Topics[0].Partitions[0].Timestamp > 0 {
			listed.Topics[0].Partitions[0].Offset++
		}
		return nil
	}})
	if !slices.Equal(signatures(report), []string{"wrong-data.times"}) {
		t.Errorf("findings: %+v", report.Findings)
	}
}

func TestALimitMayRefuseOnlyWhatExceedsIt(t *testing.T) {
	const most = 2000
	for refusedFrom, findings := range map[int]int{most + 1: 0, most: 1} {
		d := defects{responds: func(n *fakeNodes, req kmsg.Request, resp kmsg.Response) error {
			if !has("message.max.bytes")(n) {
				return nil
			}
			switch r := resp.(type) {
			case *kmsg.DescribeConfigsResponse:
				r.Resources[0].Configs = request.Configs{{Name: "max.message.bytes", Value: new("2000")}}
			case *kmsg.ProduceResponse:
				if len(req.(*kmsg.ProduceRequest).Topics[0].Partitions[0].Records) >= refusedFrom {
					refuseWrites(kerr.MessageTooLarge)(r)
				}
			}
			return nil
		}}
		if report := tryOn(t, d, "broker message.max.bytes=2000"); len(report.Findings) != findings {
			t.Errorf("refused from %d bytes on: %+v", refusedFrom, report.Findings)
		}
	}
}
