package narrate

import (
	"testing"

	"soak/checkers"
	"soak/history"
)

func TestAPauseActsBeforeItIsConfirmed(t *testing.T) {
	f := &history.Fault{Kind: "pause", Asked: 10e9, Effective: 15e9, Evidence: []history.Evidence{{Time: 11e9, Phase: "before"}}}
	if Afterwards(&checkers.Violation{Time: 12e9}, f) || !Afterwards(&checkers.Violation{Time: 10.5e9}, f) {
		t.Errorf("it began at %d", Began(f))
	}
}
