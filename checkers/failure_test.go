package checkers

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"soak/internal/testkit/doctable"
)

// reportOfViolations makes a report of "checker/kind[:symptom]@second".
func reportOfViolations(t *testing.T, all ...string) *Report {
	t.Helper()
	r := &Report{Outcome: Violated}
	for _, text := range all {
		name, at, _ := strings.Cut(text, "@")
		checker, name, _ := strings.Cut(name, "/")
		v := Violation{}
		v.Kind, v.Facts.Symptom, _ = strings.Cut(name, ":")
		if _, err := fmt.Sscan(at, &v.Time); err != nil {
			t.Fatal(text, err)
		}
		v.Time *= 1e9
		i := slices.IndexFunc(r.Verdicts, func(v Verdict) bool { return v.Checker == checker })
		if i < 0 {
			i, r.Verdicts = len(r.Verdicts), append(r.Verdicts, Verdict{Checker: checker, Outcome: Violated})
		}
		r.Verdicts[i].Violations = append(r.Verdicts[i].Violations, v)
	}
	return r
}

func identitiesOf(r *Report) (ids []string) {
	for _, f := range r.Failures() {
		ids = append(ids, fmt.Sprintf("%s*%d", f.ID, f.Violations))
	}
	return ids
}

func TestAFailureIsARootWithItsConsequences(t *testing.T) {
	for name, c := range map[string]struct {
		found []string
		want  string
	}{
		"a loss explains disorder": {
			[]string{"record-order/real-time-order@10", "acked-records/lost-tail@9", "acked-records/lost-overwritten@70", "one-owner/two-owners@12"}, "records-lost*4"},
		"but no stale epoch": {
			[]string{"epoch-monotonic/stale-epoch-served@2", "responses/wrong-response:Fetch@2", "acked-records/lost-tail@9"}, "records-lost*1 stale-epoch-served*2"},
		"and a stale epoch explains no loss": {
			[]string{"epoch-monotonic/stale-epoch-served@2", "acked-records/lost-tail@3"}, "records-lost*1 stale-epoch-served*1"},
		"a root may show after its consequence": {
			[]string{"acked-records/lost-tail@9", "replication/isr-lacks-committed:while leaving@80", "replication/isr-lacks-committed@81"}, "isr-lacks-committed:while-leaving*3"},
		"a crash explains a later outage": {
			[]string{"no-crash/panic:nil map@50", "no-crash/unasked-exit@50", "recovery/unrecovered@200"}, "panic:nil-map*3"},
		"but no earlier one, no other panic and no loss": {
			[]string{"no-crash/panic:nil map@50", "no-crash/panic:index out of range@60", "recovery/failover-late@5", "acked-records/lost-tail@55"},
			"records-lost*1 panic:nil-map*1 panic:index-out-of-range*1 no-failover*1"},
		"an error code is one failure, whichever request gets it": {
			[]string{"responses/fatal-error:Heartbeat UNKNOWN_MEMBER_ID@5", "responses/fatal-error:JoinGroup UNKNOWN_MEMBER_ID@6", "responses/fatal-error:EndTxn PRODUCER_FENCED@7"},
			"fatal-error:UNKNOWN_MEMBER_ID*2 fatal-error:PRODUCER_FENCED*1"},
		"a rule stands alone, even with a known kind": {
			[]string{"acked-records/lost-tail@1", "mine/duplicate@2"}, "records-lost*1 mine/duplicate*1"},
	} {
		if got := strings.Join(identitiesOf(reportOfViolations(t, c.found...)), " "); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestFailuresCountWhatTheVerdictDidNotKeep(t *testing.T) {
	r := reportOfViolations(t, "acked-records/inconsistent-offset@3", "responses/wrong-response:EndTxn@1")
	r.Verdicts[0].Totals = Totals{Violations: 1200, Kinds: map[string]int64{"inconsistent-offset": 1100, "lost-tail": 100}, Lost: Lost{Records: 6375}}
	r.Verdicts[1].Totals = Totals{Violations: 1001, Kinds: map[string]int64{"wrong-response": 1001}}
	all := r.Failures()
	if f := all[0]; f.ID != "records-lost" || f.Harm != HarmLoss || f.Lost != 6375 || f.Violations < 1200 {
		t.Errorf("the loss is %+v", f)
	}
	if !slices.ContainsFunc(all, func(f Failure) bool { return f.Unsure }) {
		t.Error("responses that were not kept may have any symptom, and no failure says so")
	}
}

// Whatever is found, each violation belongs to one failure.
func TestFailuresDivideTheViolations(t *testing.T) {
	var kinds []string
	for _, e := range shipped {
		for _, kind := range KindsOf(e.ID) {
			kinds = append(kinds, e.ID+"/"+kind)
		}
	}
	random := rand.New(rand.NewPCG(1, 2))
	for range 300 {
		var found []string
		for range 1 + random.IntN(12) {
			symptom := []string{"", ":Fetch", ":EndTxn", ":Produce UNKNOWN_PRODUCER_ID"}[random.IntN(4)]
			found = append(found, fmt.Sprintf("%s%s@%d", kinds[random.IntN(len(kinds))], symptom, random.IntN(100)))
		}
		r := reportOfViolations(t, found...)
		all, names := r.Failures(), map[string]bool{}
		for _, f := range all {
			name, _, _ := strings.Cut(f.ID, ":")
			unique := f.ID
			if name == "stopped-serving" && f.Root.Checker == Sequences {
				unique += " in the search" // A stop under load never explains one of the search.
			}
			if names[unique] || !slices.Contains(FailureNames(), name) {
				t.Fatalf("%v: %s is there twice, or unknown", found, f.ID)
			}
			names[unique] = true
		}
		for _, v := range r.Verdicts {
			for i := range v.Violations {
				if others := slices.DeleteFunc(slices.Clone(all), func(f Failure) bool { return f.Has(v.Checker, &v.Violations[i]) }); len(others) != len(all)-1 {
					t.Fatalf("%v: %s is in %d failures", found, v.Violations[i].Kind, len(all)-len(others))
				}
			}
		}
	}
}

func TestManualNamesTheFailures(t *testing.T) {
	kinds := map[string][]string{}
	for _, e := range shipped {
		for _, kind := range KindsOf(e.ID) {
			d, known := defectOfKind(kind, "")
			if !known {
				t.Errorf("give the kind %s a row in defect_table.go", kind)
			}
			if !slices.Contains(kinds[d.Name], kind) { // checkers may share one
				kinds[d.Name] = append(kinds[d.Name], kind)
			}
		}
	}
	var names []string
	for _, name := range slices.Sorted(maps.Keys(kinds)) {
		if !slices.Equal(kinds[name], []string{name}) {
			names = append(names, name)
		}
	}
	doctable.Check(t, manualPage, "failures", doctable.Code(names...)+"\n")
}
