package narrate

import (
	"strings"
	"testing"

	"soak/checkers"
	"soak/history"
)

func TestAFaultThatBeganAfterTheRequestIsNotBlamed(t *testing.T) {
	request := `{"id":"c-1","node":1,"invoke":100,"complete":300,"outcome":"ok","consume":{"topic":"orders"}}`
	for asked, blamed := range map[int64]bool{50: true, 200: false} {
		n := Narrator{Run: &history.Run{}, Faults: []history.Fault{{ID: 7, Kind: "pause", Nodes: []int32{1}, Asked: asked, Effective: asked}}}
		for _, facts := range []checkers.Facts{{}, {Cause: new(7)}} {
			v := &checkers.Violation{Kind: "wrong", Time: 300, Faults: []int{7}, Evidence: []string{request}, Facts: facts}
			if text := n.Violation(v); strings.Contains(text, "fault 7") != blamed {
				t.Errorf("of a fault at %d it says: %s", asked, text)
			}
		}
	}
}

func TestAFaultThatWaitedForItsNodeWasNotActive(t *testing.T) {
	n := Narrator{Run: &history.Run{}, Faults: []history.Fault{{ID: 7, Kind: "link-delay", Nodes: []int32{1}, Asked: 1e9, Effective: 30e9}}}
	for at, active := range map[int64]bool{10e9: false, 31e9: true} {
		if text := n.When(&checkers.Violation{Time: at, Faults: []int{7}}); strings.Contains(text, "fault 7") != active {
			t.Errorf("at %d it says: %s", at, text)
		}
	}
}
