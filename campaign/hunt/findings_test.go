package hunt

import (
	"strings"
	"testing"

	"soak/history"
	"soak/history/kafkabugs"
	"soak/history/triage"
	"soak/results/huntreport"
)

func TestAKnownBugOfTheFormerReleaseAccusesNoUpgrade(t *testing.T) {
	fixed := huntreport.Finding{KnownBug: "KAFKA-19246", Rank: triage.FailingRequest}
	grave := huntreport.Finding{KnownBug: fixed.KnownBug, Rank: triage.Loss}
	unfixed := huntreport.Finding{KnownBug: "zombie-commit"}
	for _, c := range []struct {
		versions string
		findings []huntreport.Finding
		wantLeft int
	}{
		{"3.8.1 to 3.9.2", []huntreport.Finding{fixed}, 0},
		{"3.8.1 to 3.9.2", []huntreport.Finding{fixed, {}}, 1},
		{"3.8.1 to 3.9.2", []huntreport.Finding{unfixed}, 1},
		{"3.8.1 to 3.9.2", []huntreport.Finding{grave}, 1},
		{"3.8.1 to 3.9.1", []huntreport.Finding{fixed}, 1},
		{"3.8.1 to 4.5.0-SNAPSHOT", []huntreport.Finding{fixed}, 1},
		{"3.8.1", []huntreport.Finding{fixed}, 1},
	} {
		o := Outcome{Verdict: huntreport.Violated, Findings: c.findings}
		o.dropFormerBugs(kafkabugs.LeftBehind(&history.Server{MetadataLog: true, Version: c.versions}))
		isExcused := o.Verdict == huntreport.Inconclusive && strings.HasSuffix(o.Why, fixed.KnownBug)
		if len(o.Findings) != c.wantLeft || isExcused != (c.wantLeft == 0) {
			t.Errorf("%s: %+v", c.versions, o)
		}
	}
}
