package history

import "testing"

func TestAnOmissionIsAGapOnlyInAnAskedWorkload(t *testing.T) {
	r := &Run{AskedWorkloads: []string{"clients"}}
	r.AddOmission(Omission{Workload: "clients", Part: "java", Why: "it is missing"})
	r.AddOmission(Omission{Workload: "keyed", Why: "it has no topic"})
	if len(r.Gaps) != 1 || r.Gaps[0].Name != "workload:clients/java" || len(r.Notes) != 1 {
		t.Errorf("gaps %+v, notes %q", r.Gaps, r.Notes)
	}
}
