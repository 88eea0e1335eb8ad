package scenario

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"soak/chaos/transition"
	"soak/history"
	"soak/workloads/gen"
)

func withFault(fault string) (*Scenario, error) {
	return Parse("aimed.yaml", []byte("topics: [{name: orders, partitions: 3}]\nfaults: [{at: 1, "+fault+"}]"))
}

func TestAimsThatCannotWorkAreRefused(t *testing.T) {
	for fault, want := range map[string]string{
		"kind: kill, target: event-node":                                     "needs a transition",
		"kind: kill, target: n1, after: 5ms":                                 "after needs a transition",
		"kind: kill, target: n1, optional: true":                             "optional is for",
		"kind: kill, target: n1, when: truncating":                           "never comes",
		"kind: kill, target: n1, when: isr_joined, after: 2s..1s":            "the shorter one first",
		"kind: kill, target: n1, when: isr_joined, after: soon":              "neither a duration",
		"kind: pause, target: event-node, when: closing_logs, overlap: true": "cannot strike a node that shuts down",
		"kind: stop, target: event-node, when: starting, overlap: true":      "cannot strike a node that is starting",
	} {
		if _, err := withFault(fault); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", fault, err, want)
		}
	}
}

func TestEachOrderOfMagnitudeOfADelayIsDrawn(t *testing.T) {
	r, decades := gen.NewRand(1), map[int]int{}
	for range 900 {
		d := Delay{time.Millisecond, time.Second}.Draw(r)
		if d < time.Millisecond || d > time.Second {
			t.Fatalf("drawn: %s", d)
		}
		decades[len(d.Truncate(time.Millisecond).String())]++
	}
	if len(decades) != 3 || min(decades[3], decades[4], decades[5]) < 240 {
		t.Errorf("by their length in letters: %v", decades)
	}
}

func FuzzParseDelay(f *testing.F) {
	for _, text := range []string{"0s", "20ms", "1ms..2s", "0s..1us", "..", "1s..2s..3s"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		d, err := parseDelay(text)
		if err != nil {
			return
		}
		if again, err := parseDelay(d.String()); err != nil || again != d {
			t.Errorf("%q is written as %s: %v", text, d, err)
		}
		if drawn := d.Draw(gen.NewRand(1)); drawn < d.Low || drawn > d.High {
			t.Errorf("%s has drawn %s", d, drawn)
		}
	})
}

func TestAMixAimsOnlyAtWhatTheServerShows(t *testing.T) {
	server := &history.Server{Logged: []string{"leader", "recovering"}}
	s, err := Load("nightly")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.Watching(server); err != nil {
		t.Fatal(err)
	}
	drawn := s.Drawn(1)
	aimed := map[history.Transition]bool{}
	for _, f := range drawn.Faults {
		if name := f.AimedAt(); f.Optional && (name != "" || !f.holds()) {
			aimed[name] = true
			if !slices.Contains(transition.ShownBy(server), name) {
				t.Fatalf("drawn: %+v", f)
			}
		}
	}
	if !aimed[history.NodeRecovering] || !aimed[history.ShuttingDown] {
		t.Errorf("aimed at %v", aimed)
	}
	again, err := Parse("again.yaml", drawn.YAML())
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(drawn.Faults, again.Faults); diff != "" {
		t.Errorf("(-drawn +read):\n%s", diff)
	}
}

func TestAFaultThatAServerNeverFiresIsRefusedOrLeftOut(t *testing.T) {
	for _, optional := range []string{"true", "false"} {
		s, err := withFault("kind: kill, target: event-node, when: snapshot_taken, optional: " + optional)
		if err != nil {
			t.Fatal(err)
		}
		notes, err := s.Watching(&history.Server{})
		if leftOut := err == nil && len(notes) == 1 && len(s.Faults) == 0; leftOut != (optional == "true") || !leftOut && err == nil {
			t.Errorf("optional: %s: notes %q, error %v", optional, notes, err)
		}
	}
}
