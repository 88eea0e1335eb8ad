package rounds

import (
	"slices"
	"testing"

	"soak/workloads/workload"
)

func TestAMissingFeatureCostsOnlyItsOwnEvent(t *testing.T) {
	given := &settings{Rounds: 5, Without: []string{"reset"}}
	fitted := given.Lacking(workload.TopicDeletion).(*settings)
	if !slices.Equal(fitted.Without, []string{"reset", "topic"}) || fitted.Rounds != 5 {
		t.Errorf("without topic deletion: %+v", fitted)
	}
	if left := len(fitted.events()); left != len(allEvents)-2 {
		t.Errorf("%d of %d events are left", left, len(allEvents))
	}
	if len(given.Without) != 1 {
		t.Errorf("the scenario's settings have changed: %+v", given)
	}
}
