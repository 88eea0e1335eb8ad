package runloop

import (
	"slices"
	"testing"
	"time"

	"soak/chaos"
	"soak/chaos/scenario"
)

func TestTheSparedNodeIsPausedButNeverRestarted(t *testing.T) {
	f := newFake(t, short(t, `
  - {kind: kill, target: n2, at: 3}
  - {kind: kill, target: n2+n3, at: 4}
  - {kind: pause, target: n2, at: 5}
`), 1)
	f.loop.c.Spared = 2
	f.run(10 * time.Minute)
	done := f.loop.Executed().Faults
	if len(done) != 3 {
		t.Fatalf("%d faults were executed", len(done))
	}
	for _, x := range done {
		if len(x.Nodes) != 1 || slices.Contains(x.Nodes, 2) != (x.Kind == chaos.Pause) || x.Target != scenario.NodesTarget(x.Nodes) {
			t.Errorf("%s has hit %v, and names %s", x.Kind, x.Nodes, x.Target)
		}
	}
}
