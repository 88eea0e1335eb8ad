package sim_test

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/api"
	"soak/broker/bugs"
	"soak/chaos/scenario"
	"soak/chaos/sim"
	"soak/checkers"
	"soak/history"
	"soak/internal/testkit/longtest"
)

// variedClients has each node killed in turn, so every leader and coordinator changes.
func variedClients(t *testing.T, workloads string) *scenario.Scenario {
	t.Helper()
	s, err := scenario.Parse("varied.yaml", []byte(`
name: varied
election_interval: 1s
session_timeout: 1s
intervals: 36
steady: 8
client_protocol: "3.9"
topics: [{name: orders, partitions: 1}]
workloads: {produce: {rate: 10, producers: 1, batch: 1}, `+workloads+`}
faults:
  - {kind: kill, target: n1, at: 8, for: 3s}
  - {kind: kill, target: n2, at: 16, for: 3s}
  - {kind: kill, target: n3, at: 24, for: 3s}
`))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

const (
	keyedClients = "keyed: {transactions: true, tombstones: 1s, segment: 1s, every: 200ms}"
	compactOnly  = "keyed: {policy: compact, segment: 1s, every: 200ms}"
	adminClients = "admin: {groups: true, transactions: true, every: 100ms}"
)

// judgedRequests names the requests whose success an operation records, and who judges it.
func judgedRequests(op *history.Operation) (requests []string, checker string) {
	switch p := op.Payload().(type) {
	case *history.AdminOp:
		if len(p.Saw)+len(p.Sets) > 0 {
			return []string{p.Request}, checkers.AdminState
		}
	case *history.KeyedWriteOp:
		return []string{kmsg.Produce.Name()}, "keyed-logs"
	case *history.KeyedReadOp:
		return []string{kmsg.Fetch.Name()}, "keyed-logs"
	case *history.KeyedLookupOp:
		key, known := map[history.Lookup]kmsg.Key{
			history.LookupEpochEnd: kmsg.OffsetForLeaderEpoch, history.LookupDelete: kmsg.DeleteRecords, history.LookupProducers: kmsg.DescribeProducers,
		}[p.Lookup]
		if !known {
			key = kmsg.ListOffsets
		}
		return []string{key.Name()}, "keyed-logs"
	case *history.TxnRequestOp:
		return []string{string(p.Request)}, checkers.TxnAtomic
	case *history.OffsetCommitOp:
		return []string{string(p.Request)}, checkers.ExactlyOnce
	case *history.GroupRequestOp: // a member that is told a wrong coordinator gets nowhere
		return []string{string(p.Request), kmsg.FindCoordinator.Name()}, checkers.GroupProgress
	}
	return nil, ""
}

// A request that the broker learns to serve needs a client and a checker too.
func TestEveryServedRequestIsSentAndJudged(t *testing.T) {
	s := variedClients(t, keyedClients+", "+adminClients+", transactions: {producers: 1, pause: 500ms, pipeline: 1}")
	judges := map[string][]string{}
	r, report, _ := judgedWith(t, sim.Options{Scenario: s, Seed: 1, RunHash: 1, Observe: func(record any) {
		if op, ok := record.(*history.Operation); ok && op.Outcome == history.OK {
			requests, checker := judgedRequests(op)
			for _, request := range requests {
				judges[request] = append(judges[request], checker)
			}
		}
	}})
	clean(t, s, 1, r, report)
	for _, served := range api.Versions {
		name := kmsg.NameForKey(served.Key)
		if !slices.ContainsFunc(judges[name], func(id string) bool { return verdictOf(report, id).Outcome == checkers.Holds }) {
			t.Errorf("no checker that holds has seen a success of %s", name)
		}
	}
}

func TestTheVariedClientsFindTheirBugs(t *testing.T) {
	longtest.Medium(t)
	for _, c := range []struct {
		bug                      bugs.Bug
		workloads, checker, kind string
	}{
		{bugs.AbortedRecordsCompact, keyedClients, "keyed-logs", "key-lost"},
		{bugs.DeleteRecordsInclusive, keyedClients, "keyed-logs", "key-lost"},
		{bugs.RetentionIgnoresPolicy, compactOnly, "keyed-logs", "key-lost"},
		{bugs.CompactionIgnoresLag, "keyed: {lag: 5s, segment: 1s, every: 200ms}", "keyed-logs", "key-lost"},
		{bugs.CommitMetadataDropped, "groups: {}", checkers.CommittedOffsets, "offset-not-committed"},
		{bugs.OffsetDeletionUnwritten, adminClients, checkers.AdminState, "coordinator-stale"},
	} {
		t.Run(c.bug.Name(), func(t *testing.T) {
			const seeds = 6 // a deleted offset must meet a failover
			for seed := uint64(1); seed <= seeds; seed++ {
				_, report, _ := judged(t, variedClients(t, c.workloads), seed, bugs.Set{}.With(c.bug))
				if verdictOf(report, c.checker).Totals.Kinds[c.kind] > 0 {
					return
				}
			}
			t.Errorf("%s finds no %s in %d seeds", c.checker, c.kind, seeds)
		})
	}
}

func TestATopicThatIsOnlyCompactedOutlastsItsRetention(t *testing.T) {
	s := variedClients(t, compactOnly)
	s.RetentionCheck = time.Second
	r, report, _ := judged(t, s, 1)
	if clean(t, s, 1, r, report); verdictOf(report, "keyed-logs").Outcome != checkers.Holds {
		t.Errorf("%+v", verdictOf(report, "keyed-logs"))
	}
}

func TestSeedsDrawTheHabitsOfClients(t *testing.T) {
	drawn := map[string]bool{}
	for seed := range uint64(300) {
		s := sim.Draw(seed, sim.SwarmOptions{})
		for habit, has := range map[string]bool{
			"patience": s.Sim.AdminTimeout > 0, "one in flight": s.Sim.InFlight == 1, "many in flight": s.Sim.InFlight > 5,
			"patience with coordinators": s.Sim.CoordinatorTimeout > 0,
			"release 2.4":                s.ClientProtocol == "2.4", "release 3.3": s.ClientProtocol == "3.3",
		} {
			drawn[habit] = drawn[habit] || has
		}
	}
	for habit, has := range drawn {
		if !has {
			t.Errorf("no seed has %s", habit)
		}
	}
}
