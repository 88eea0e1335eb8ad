package sim_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"soak/chaos/scenario"
	"soak/checkers"
	"soak/history"
)

// patientRun runs these lines of a scenario, and returns its coverage and its faults by id.
func patientRun(t *testing.T, patient bool, lines string) (checkers.Verdict, []history.Fault) {
	t.Helper()
	s, err := scenario.Parse("patient.yaml", fmt.Appendf(nil, `
election_interval: 500ms
intervals: 10
steady: 0
topics: [{name: orders, partitions: 1, min_insync_replicas: 1}]
sim: {patient: %v, readers: 0}
%s
`, patient, lines))
	if err != nil {
		t.Fatal(err)
	}
	r, report, faults := judged(t, s, 1)
	clean(t, s, 1, r, report)
	slices.SortFunc(faults, func(a, b history.Fault) int { return a.ID - b.ID })
	i := slices.IndexFunc(report.Verdicts, func(v checkers.Verdict) bool { return v.Checker == checkers.Coverage })
	return report.Verdicts[i], faults
}

const fewWrites = "workloads: {produce: {rate: 5, producers: 1, batch: 1}}\n"

func TestAPatientFaultWaitsUntilItsNodeIsFree(t *testing.T) {
	for _, patient := range []bool{false, true} {
		v, faults := patientRun(t, patient, fewWrites+`faults:
  - {kind: pause, target: n2, at: 1s, for: 14s}
  - {kind: kill, target: n2, at: 2s, for: 1s, overlap: true}`)
		if faults[1].Proven() != patient || (v.Outcome == checkers.Holds) != patient {
			t.Errorf("patient: %v: %s: %s; %+v", patient, v.Outcome, v.Reason, faults[1])
		}
	}
}

func TestAPatientFaultThatNeverComesIsStillMissing(t *testing.T) {
	v, _ := patientRun(t, true, fewWrites+"faults: [{kind: kill, target: n2, at: 1s, for: 1s, when: isr_shrunk}]")
	if v.Outcome != checkers.Inconclusive || !strings.Contains(v.Reason, "never fired") {
		t.Errorf("%s: %s", v.Outcome, v.Reason)
	}
}

func TestAPatientLossSparesTheLastCopy(t *testing.T) {
	for _, patient := range []bool{false, true} {
		_, faults := patientRun(t, patient, fewWrites+`faults:
  - {kind: pause, target: n1+n2, at: 1s, for: 3s}
  - {kind: disk-loss, target: n3, at: 2s, for: 1s, overlap: true}`)
		if waited := faults[1].Asked >= faults[0].Healed; waited != patient || !faults[1].Proven() {
			t.Errorf("patient: %v: %+v", patient, faults)
		}
	}
}

func TestAPatientRunGoesOnUntilItsWorkloadsHaveDoneEnough(t *testing.T) {
	for _, patient := range []bool{false, true} {
		v, _ := patientRun(t, patient, "workloads: {produce: {rate: 5, producers: 1, batch: 1}, transactions: {producers: 1, pause: 1s}}")
		if strings.Contains(v.Reason, "transaction operations") == patient {
			t.Errorf("patient: %v: %s: %s", patient, v.Outcome, v.Reason)
		}
	}
}

func TestAnOptionalFaultOfRequestsIsLeftOutOnlyIfItMeetsNone(t *testing.T) {
	const load = "workloads: {produce: {rate: 5, producers: 1, batch: 1}, groups: {flavours: [eager], members: 2, change_every: 0s}}\n"
	for _, c := range []struct {
		fields   string
		recorded int
		want     checkers.Outcome
	}{
		{"request: LeaveGroup, optional: true", 0, checkers.Holds},
		{"request: LeaveGroup", 1, checkers.Inconclusive},
		{"request: Heartbeat, optional: true", 1, checkers.Holds},
	} {
		v, faults := patientRun(t, true, load+"faults: [{kind: request-drop, at: 3s, for: 1s, brief: true, "+c.fields+"}]")
		if len(faults) != c.recorded || v.Outcome != c.want {
			t.Errorf("%s: %s: %s; %+v", c.fields, v.Outcome, v.Reason, faults)
		}
	}
}

func TestAPatientLateRequestIsConfirmedByItsAnswer(t *testing.T) {
	v, faults := patientRun(t, true, fewWrites+"faults: [{kind: request-late, request: Produce, by: 700ms, at: 1s, for: 1s, brief: true}]")
	if f := faults[0]; v.Outcome != checkers.Holds || time.Duration(f.Effective-f.Asked) < 700*time.Millisecond {
		t.Errorf("%s: %s; %+v", v.Outcome, v.Reason, f)
	}
}
