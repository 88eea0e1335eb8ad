package checkers

import (
	"fmt"
	"time"

	"soak/history"
)

// whileStalled adds to a sentence the stall that makes a result inconclusive: of the machine, as
// the runner saw it, or of a node, as the node reported it.
func whileStalled(sentence string, stall *history.Event, clock func(int64) string) string {
	who := "the machine"
	b := stall.Body.(*history.Stall)
	switch {
	case b.What == history.StallDisk:
		who = "the machine's disk"
	case b.What == history.StallForward:
		who = "soak's port forward"
	case stall.Node != 0:
		who = node(stall.Node)
	}
	return fmt.Sprintf("%s; %s stalled meanwhile, for %s until %s", sentence, who, time.Duration(b.Nanos).Round(time.Millisecond), clock(stall.Time))
}
