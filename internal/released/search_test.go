package released

import (
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"soak/chaos/scenario"
)

// Gate files and scripts name a finding by its failure.
func TestTheSearchKeepsTheNamesOfItsFailures(t *testing.T) {
	want := []string{
		"refused:CreatePartitions:UNKNOWN_TOPIC_OR_PARTITION-for-NONE",
		"refused:DescribeProducers:UNKNOWN_TOPIC_OR_PARTITION-for-NONE",
		"refused:Fetch:UNKNOWN_TOPIC_ID-for-NONE",
		"refused:Fetch:UNKNOWN_TOPIC_OR_PARTITION-for-NONE",
		"refused:ListOffsets:UNKNOWN_TOPIC_OR_PARTITION-for-NONE",
		"refused:Metadata:UNKNOWN_TOPIC_OR_PARTITION-for-NONE",
		"refused:OffsetForLeaderEpoch:UNKNOWN_TOPIC_OR_PARTITION-for-NONE",
		"wrong-error:DeleteRecords:UNKNOWN_TOPIC_OR_PARTITION-for-OFFSET_OUT_OF_RANGE",
		"wrong-error:Fetch:UNKNOWN_TOPIC_ID-for-OFFSET_OUT_OF_RANGE",
		"wrong-value:Metadata.Topics:missing",
	}
	var got []string
	for _, failure := range opensWhole(t, open(t, sixth, "search")).Failures() {
		got = append(got, failure.ID)
	}
	slices.Sort(got)
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
}

func TestTheFileOfEachFindingHasItsSteps(t *testing.T) {
	f := open(t, sixth, "search")
	run, err := f.Run()
	if err != nil || len(run.Search.Findings) != 10 {
		t.Fatalf("%+v, %v", run, err)
	}
	for i, finding := range run.Search.Findings {
		name := fmt.Sprintf("finding-%d.yaml", i+1)
		plan, err := scenario.Parse(name, contents(t, f.Path(), name))
		if err != nil {
			t.Fatal(err)
		}
		if d := cmp.Diff(finding.Steps, plan.Search.Steps); d != "" {
			t.Errorf("%s:\n%s", name, d)
		}
	}
}
