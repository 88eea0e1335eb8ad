package probe

import (
	"maps"
	"testing"

	"soak/history/failure"
	"soak/internal/testkit/longtest"
)

func TestAProbeWithoutAPassingErrorIsCleanOfIt(t *testing.T) {
	sought := &failure.Finding{Name: failure.OfCheck(nameOf(Create, passingError)), Versions: []int16{2}}
	for cut, want := range map[string]failure.Answer{"": failure.Clean, "a node is away": failure.Unjudged} {
		r := Report{Cut: cut, Results: []Result{{Name: "brokers", Outcome: Works}}}
		if cut != "" {
			r.Results = append(r.Results, Result{Name: "other-checks", Outcome: NotTested})
		}
		if seen := r.Observe(); seen.Says(sought) != want {
			t.Errorf("cut short by %q: the answer is %d, want %d", cut, seen.Says(sought), want)
		}
	}
}

func TestVersionsThatNoClientNeedsAreNotObserved(t *testing.T) {
	r := Report{Requests: map[string][2]int16{"Fetch": {4, 17}, "ListGroups": {5, 5}, "LeaderAndISR": {0, 7}}}
	want := map[string]int16{"Fetch": 10, "ListGroups": 5}
	if got := r.Observe().Judged.OldestVersions; !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestSomeChecksSayNothingAboutTheOthers(t *testing.T) {
	longtest.Medium(t)
	t.Parallel()
	c := start(t, 1)
	c.Only = "offset-by-time,heartbeat"
	seen := c.full(t).Observe()
	for check, want := range map[string]failure.Answer{
		"offset-by-time": failure.Clean, "heartbeat": failure.Clean, "txn-commit": failure.Unjudged, "passing-error": failure.Unjudged,
	} {
		if got := seen.Says(&failure.Finding{Name: failure.OfCheck(check)}); got != want {
			t.Errorf("%s: the answer is %d, want %d", check, got, want)
		}
	}
}
