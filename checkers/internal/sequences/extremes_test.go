package sequences

import (
	"testing"

	"soak/history"
)

func TestOnlyAFamilyThatTheUserHasNamedMustBeOffered(t *testing.T) {
	for _, named := range []bool{false, true} {
		trial := &history.ExtremesTrial{Named: named, Values: []history.TriedValue{
			{Step: "family acls=1", Outcome: history.ValueRefused}, {Step: "family quotas=1", Outcome: history.ValueHeld},
		}}
		if gaps := trialGaps(&history.Search{End: 1, Extremes: trial}); (len(gaps) > 0) != named {
			t.Errorf("named: %v; gaps: %q", named, gaps)
		}
	}
}
