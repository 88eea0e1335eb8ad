package sim_test

import (
	"fmt"
	"slices"
	"testing"

	"soak/broker/bugs"
	"soak/chaos/scenario"
	"soak/chaos/sim"
	"soak/checkers"
	"soak/history"
)

// playGroups runs a scenario whose five checkers of groups must hold. It returns what happened to
// members, and the answers to their commits.
func playGroups(t *testing.T, text string) (hash uint64, seen map[string]bool) {
	t.Helper()
	s, err := scenario.Parse("groups.yaml", []byte("election_interval: 1s\nsteady: 0\n"+text))
	if err != nil {
		t.Fatal(err)
	}
	seen = map[string]bool{}
	r, report, _ := judgedWith(t, sim.Options{Scenario: s, Seed: 1, RunHash: 1, Observe: func(record any) {
		if op, is := record.(*history.Operation); is {
			switch p := op.Payload().(type) {
			case *history.MemberOp:
				seen[fmt.Sprint(p.Group, " ", p.Change)] = true
			case *history.GroupEndOp:
				if op.Outcome != history.OK { // the checker may blame the client, and hold
					t.Errorf("%s: %s", p.Group, op.Error)
				}
			case *history.OffsetCommitOp:
				seen[fmt.Sprint(p.Group, " ", op.Error)] = true
			}
		}
	}})
	clean(t, s, 1, r, report)
	for _, id := range []string{checkers.CommittedOffsets, checkers.OneOwner, checkers.MembersFenced, checkers.GroupDelivery, checkers.GroupProgress} {
		i := slices.IndexFunc(report.Verdicts, func(v checkers.Verdict) bool { return v.Checker == id })
		if v := report.Verdicts[i]; v.Outcome != checkers.Holds {
			t.Errorf("%s is %s: %s", id, v.Outcome, v.Reason)
		}
	}
	return r.Hash, seen
}

func TestMembersOfEachFlavourComeAndGoAndAreFenced(t *testing.T) {
	const text = `
duration: 22s
topics: [{name: orders, partitions: 3}]
workloads: {produce: {rate: 10, producers: 1, batch: 1}, groups: {change_every: 1s, session: 1s}}
faults:
  - {kind: client-crash, target: clients, at: 8s, for: 1s, brief: true}
  - {kind: kill, target: group-coordinator, at: 15s, for: 3s}
`
	hash, seen := playGroups(t, text)
	for _, flavour := range []string{"kafka-go", "eager", "cooperative", "static"} {
		for _, what := range []string{"stalled", "resumed", "crashed", "left", "UNKNOWN_MEMBER_ID (25)", "ILLEGAL_GENERATION (22)"} {
			if !seen["soak-sim-"+flavour+" "+what] {
				t.Errorf("the group %s never had %q", flavour, what)
			}
		}
	}
	if again, _ := playGroups(t, text); again != hash {
		t.Errorf("one seed gave the hashes %x and %x", hash, again)
	}
}

func TestAGroupWhoseMembersStayIsJudgedToo(t *testing.T) {
	playGroups(t, `
duration: 4s
client_protocol: "2.4"
topics: [{name: orders, partitions: 2}]
workloads: {produce: {rate: 10, producers: 1, batch: 1}, groups: {flavours: [static], members: 2, change_every: 0s}}
`)
}

func TestAGroupMayMissWhatRetentionDeletes(t *testing.T) {
	playGroups(t, `
duration: 12s
retention_check: 100ms
topics: [{name: events, partitions: 2, retention: 1s, segment_bytes: 1024}]
workloads: {produce: {rate: 20, producers: 1, batch: 1}, groups: {flavours: [eager], members: 2, change_every: 3s, session: 2s}}
`)
}

// A fetch ends with its segment. With one fetch for each poll, members fell ever further behind.
func TestMembersKeepUpWithSmallSegments(t *testing.T) {
	playGroups(t, `
duration: 5s
topics: [{name: orders, partitions: 1}]
workloads: {produce: {rate: 50, producers: 1, batch: 1, value_bytes: 4096}, groups: {flavours: [eager], members: 2, change_every: 0s}}
sim: {segment_bytes: 4096}
`)
}

// Each of these brokers once held in its scenario.
func TestOneGroupIsEnoughToFindABrokenBroker(t *testing.T) {
	for _, c := range []struct {
		bug           bugs.Bug
		checker, kind string
		scenario      string
	}{
		// These members commit no metadata, which would give the old offset away.
		{bugs.StaleCommitLoaded, checkers.CommittedOffsets, "offset-commit-lost", `
duration: 60s
workloads: {produce: {rate: 20, producers: 1, batch: 1, idempotent: true}, groups: {flavours: [kafka-go]}}
faults: [{kind: kill, target: group-coordinator, at: 20s, for: 10s}]`},
		{bugs.JoinUnanswered, checkers.GroupProgress, "group-refused", `
duration: 260s
workloads: {produce: {rate: 2, producers: 1, batch: 1}, groups: {flavours: [cooperative], members: 2, change_every: 1m, session: 10s}}
faults: [{kind: kill, target: group-coordinator, at: 20s, for: 4s}]`},
		{bugs.PreviousBatchServed, checkers.GroupDelivery, "delivery-wrong", `
duration: 10s
workloads: {produce: {rate: 10, producers: 1, batch: 1}, groups: {flavours: [eager], members: 2}}
sim: {readers: 0}`},
	} {
		t.Run(c.bug.Name(), func(t *testing.T) {
			s, err := scenario.Parse("groups.yaml", []byte("election_interval: 2s\ntopics: [{name: orders, partitions: 6}]"+c.scenario))
			if err != nil {
				t.Fatal(err)
			}
			_, report, _ := judgedWith(t, sim.Options{Scenario: s, Seed: 1, RunHash: 1, Bugs: bugs.Set{}.With(c.bug)})
			if !slices.ContainsFunc(report.Findings(), func(f checkers.Finding) bool { return f.Checker == c.checker && f.Kind == c.kind }) {
				t.Errorf("%s did not find %s: %s", c.checker, c.kind, report.Sentence)
			}
		})
	}
}
