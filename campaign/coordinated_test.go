package campaign

import (
	"slices"
	"strings"
	"testing"
	"time"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/internal/testkit/longtest"
)

// shrunkBy shrinks a plan with groups and transactions, which fails as long as a condition holds.
func shrunkBy(t *testing.T, fails func(*scenario.Scenario) bool) *scenario.Scenario {
	t.Helper()
	plan, err := scenario.Parse("both.yaml", []byte(`
election_interval: 1s
duration: 20s
client_protocol: "3.9"
topics: [{name: orders, partitions: 1}]
workloads: {groups: {}, transactions: {pipeline: 2, fence_every: 5s}}
faults:
  - {kind: kill, target: group-coordinator, at: 2s, for: 1s, brief: true}
  - {kind: answer-drop, request: EndTxn, at: 4s, for: 1s, brief: true}
  - {kind: disk-full, target: transaction-coordinator, at: 6s, for: 1s, brief: true}
`))
	if err != nil {
		t.Fatal(err)
	}
	doer := planned(func(s *scenario.Scenario, j Job) *Answer {
		if fails(s) {
			return violated(j, 0, "some")
		}
		return &Answer{}
	})
	got, err := Shrink(ShrinkOptions{Plans: []*scenario.Scenario{plan}, Class: Class{"some", "k"}, Doer: doer, Time: time.Hour, Now: time.Now, Say: t.Logf})
	if err != nil {
		t.Fatal(err)
	}
	return got.Plan
}

// planned answers by a job's plan, without simulating it.
type planned func(*scenario.Scenario, Job) *Answer

func (p planned) Do(j Job) (*Answer, error) {
	s, err := j.Plan()
	if err != nil {
		return nil, &Refused{}
	}
	a := p(s, j)
	a.Executed = j.Scenario
	return a, nil
}

func has(s *scenario.Scenario, kind string) bool { return slices.Contains(s.FaultKinds(), kind) }

func TestShrinkLeavesTheWorkloadThatMatters(t *testing.T) {
	longtest.Medium(t)
	got := shrunkBy(t, func(s *scenario.Scenario) bool { return has(s, chaos.AnswerDrop) && has(s, chaos.Kill) })
	load := got.Workloads.Active()
	if len(load) != 1 || !strings.HasPrefix(load[0].Settings.Explain(), "1 transactional producers, 1 partitions") || strings.Contains(load[0].Settings.Explain(), ";") ||
		got.ClientProtocol != "" || len(got.Faults) != 2 || got.Faults[0].Target == scenario.TargetGroupCoordinator {
		t.Errorf("%s", got.YAML())
	}
}

// A pause instead of the full disk would fail as well, but on a correct broker too.
func TestShrinkDoesNotEndAtTheKnownFlaw(t *testing.T) {
	got := shrunkBy(t, func(s *scenario.Scenario) bool { return s.MayTear() || s.OlderTransactions() && has(s, chaos.DiskFull) })
	if got.MayTear() || !has(got, chaos.DiskFull) {
		t.Errorf("%s", got.YAML())
	}
}
