package probe

import (
	"testing"

	"soak/history/failure"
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
