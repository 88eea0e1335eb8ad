package hunt

import (
	"testing"

	"soak/history"
	"soak/results/listing"
	"soak/results/track"
)

func TestAnUnsafeSettingFailsAHuntWithoutARepeat(t *testing.T) {
	s := newFakeServer(t)
	unsafe := []history.UnsafeSetting{{Setting: "min.insync.replicas=1", Harm: "can lose acknowledged records"}}
	s.change = func(task *Task, o *Outcome) {
		if task.Repeat != nil {
			t.Errorf("it repeats %s", task.Repeat.ID)
		}
		o.Unsafe = unsafe
	}
	for _, want := range []track.Presence{track.FirstSeen, track.Open} {
		r := s.hunt(tenMinutes)
		if r.Verdict != listing.Violated || r.Failures[0].ID != "unsafe-setting:min.insync.replicas=1" || r.Failures[0].Presence != want {
			t.Fatalf("%s: %s", r.Sentence, statuses(r))
		}
	}
	unsafe = nil
	if r := s.hunt(tenMinutes); r.Verdict != listing.Holds {
		t.Errorf("after the fix: %s", r.Sentence)
	}
}
