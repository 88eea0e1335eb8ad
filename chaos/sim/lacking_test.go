package sim_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/api"
	"soak/chaos/scenario"
	"soak/chaos/sim"
	"soak/history"
	"soak/internal/testkit/longtest"
)

const everyWorkload = `
election_interval: 500ms
session_timeout: 1s
intervals: 16
steady: 4
topics: [{name: orders, partitions: 2}]
workloads:
  produce: {rate: 20, producers: 4, batch: 1, idempotent: true}
  metadata: {rate: 2}
  consume: {readers: 1}
  groups: {flavours: [eager], members: 2}
  transactions: {producers: 1, pipeline: 1}
  recreate: {topics: 1}
  sticky: {}
  keyed: {}
  admin: {}
  retries: {}
  retention: {}
  inflight: {}
  replicas: {}
  bursts: {}
  census: {partitions: 4}
  rounds: {}
faults: [{kind: pause, target: n1, at: 8, for: 1s}]
`

// lacking stands in for a server that neither advertises nor serves a request.
func lacking(key kmsg.Key) func(kmsg.Request) (kmsg.Response, bool) {
	return func(req kmsg.Request) (kmsg.Response, bool) {
		if req.Key() != int16(kmsg.ApiVersions) {
			return nil, req.Key() == int16(key)
		}
		resp := api.Response(req.GetVersion())
		resp.ApiKeys = slices.DeleteFunc(resp.ApiKeys, func(k kmsg.ApiVersionsResponseApiKey) bool { return k.ApiKey == int16(key) })
		return resp, true
	}
}

// workingWith lists the kinds of client that have had a success, and checks that the fault came.
func workingWith(t *testing.T, yaml string, standIn func(kmsg.Request) (kmsg.Response, bool)) ([]string, *sim.Result) {
	t.Helper()
	s, err := scenario.Parse("lacking.yaml", []byte(yaml))
	if err != nil {
		t.Fatal(err)
	}
	working, hasFault := map[string]bool{}, false
	r, err := sim.Run(sim.Options{Scenario: s, Seed: 1, StandIn: standIn, Observe: func(record any) {
		switch x := record.(type) {
		case *history.Fault:
			hasFault = hasFault || x.Proven()
		case *history.Operation:
			if x.Outcome == history.OK {
				working[strings.TrimRight(x.Client, "-0123456789")] = true
			}
		}
	}})
	if err != nil || !hasFault {
		t.Fatalf("the fault came: %v; error: %v", hasFault, err)
	}
	return slices.Sorted(maps.Keys(working)), r
}

func TestAMissingRequestStopsOnlyTheClientsThatNeedIt(t *testing.T) {
	longtest.Medium(t)
	// No run begins without these.
	essential := []kmsg.Key{kmsg.ApiVersions, kmsg.Metadata, kmsg.CreateTopics, kmsg.Produce, kmsg.Fetch}
	// These are the clients that test a request, by the beginning of their names.
	needs := map[kmsg.Key]string{
		kmsg.ListOffsets:     "keyed-monitor replicas retention txn-admin txn-final pipeline",
		kmsg.OffsetFetch:     "eager pipeline",
		kmsg.FindCoordinator: "eager pipeline txn",
		kmsg.DeleteTopics:    "recreate",
		kmsg.InitProducerID:  "keyed-idempotent recreate-1-idempotent retries txn",
		kmsg.EndTxn:          "txn-reader",
	}
	all, _ := workingWith(t, everyWorkload, nil)
	for _, served := range api.Versions {
		key := kmsg.Key(served.Key)
		if slices.Contains(essential, key) {
			continue
		}
		t.Run(key.Name(), func(t *testing.T) {
			working, _ := workingWith(t, everyWorkload, lacking(key))
			for _, client := range all {
				isOf := func(prefix string) bool { return strings.HasPrefix(client, prefix) }
				if !slices.Contains(working, client) && !slices.ContainsFunc(strings.Fields(needs[key]), isOf) {
					t.Errorf("%s does not work without it", client)
				}
			}
			t.Logf("%d of %d kinds of client work", len(working), len(all))
		})
	}
}

func TestProducersThatGetNoIDWriteWithoutOne(t *testing.T) {
	const idempotentOnly = `
election_interval: 1s
intervals: 12
topics: [{name: orders, partitions: 1}]
workloads: {produce: {rate: 20, producers: 3, batch: 1, idempotent: true}}
faults: [{kind: pause, target: n1, at: 8, for: 1s}]
`
	working, r := workingWith(t, idempotentOnly, func(req kmsg.Request) (kmsg.Response, bool) {
		return &kmsg.InitProducerIDResponse{ErrorCode: kerr.InvalidRequest.Code}, req.Key() == int16(kmsg.InitProducerID)
	})
	if !slices.Contains(working, "produce") || len(r.Gaps) != 1 || !strings.Contains(r.Gaps[0].What, "INVALID_REQUEST") {
		t.Errorf("%q have worked, with the gaps %v", working, r.Gaps)
	}
}
