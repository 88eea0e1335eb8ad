package chaos

import "errors"

// ErrMissed is wrapped by the error of an aimed fault that came too late: its target had ended in
// order. The fault has done nothing, and needs no healing.
var ErrMissed = errors.New("its target had ended")

// StrikesStopping reports whether an aimed fault of this kind can strike a node that shuts down.
// Nothing but the node's end would outlast the shutdown.
func StrikesStopping(kind string) bool {
	k := KindOf(kind)
	return k.Class == Ending && !k.Asked && k.Targets != OnlyAll && !k.Needs.Any(VirtualTime|CrashPoints)
}

// StrikesStarting reports whether an aimed fault of this kind can strike a node that is starting.
// It must need no help from the node.
func StrikesStarting(kind string) bool {
	return StrikesStopping(kind) || Needs(kind, Freezer|Isolation)
}
