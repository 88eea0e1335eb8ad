package scenario

import (
	"strings"
	"testing"

	"soak/chaos"
)

// Every kind of fault has a purpose in words, and every built-in scenario can be explained.
func TestExplain(t *testing.T) {
	for _, k := range chaos.KindNames() {
		if purpose(Fault{Kind: k}) == "" {
			t.Errorf("nothing says what %s is for", k)
		}
	}
	for _, w := range whens {
		if means(w) == "" {
			t.Errorf("nothing says what the event %s is", w)
		}
	}
	for name, want := range map[string][]string{
		"quick":   {"at 6.6s: kill of leader(orders-0), for 3.2s", "at 38s: partition of raft-leader, for 3.2s", "election intervals in which the active controller checked the leaders: 30", "changes of the active controller: 2", "confirmed faults: 11", "consume: ", "takes about 1m"},
		"mixed":   {"the run's seed draws up to 2 faults for each 5.6 intervals", "power-loss: data that was not synced is lost"},
		"rolling": {"the election service must act"},
		"healthy": {"faults: none"},
		"nightly": {"until 8h0m0s have passed"},
	} {
		s, err := Load(name)
		if err != nil {
			t.Fatal(err)
		}
		text := strings.Join(s.Explain(), "\n")
		for _, w := range want {
			if !strings.Contains(text, w) {
				t.Errorf("%s is told without %q:\n%s", name, w, text)
			}
		}
	}
}
