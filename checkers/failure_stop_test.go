package checkers

import (
	"slices"
	"testing"
)

func TestAStopRanksAfterWrongDataAndTakesItsConsequences(t *testing.T) {
	r := reportOfViolations(t,
		"errors-quiet/failing-in-quiet@41", "no-crash/stop-hung@70", "responses/never-works:CreateTopics@60",
		"responses/wrong-response:Metadata@50", "progress/stopped-serving:all@40", "acked-records/lost-tail@5",
		"no-crash/panic:boom@90",
	)
	want := []string{"records-lost*1", "stopped-serving:all*4", "panic:boom*1", "wrong-response:Metadata*1"}
	if got := identitiesOf(r); !slices.Equal(got, want) {
		t.Errorf("the failures are %q, want %q", got, want)
	}
	if stop := r.Failures()[1]; stop.Worst.Kind != KindStopped {
		t.Errorf("the stop is told by its %s", stop.Worst.Kind)
	}
}
