package swarm

import (
	"slices"
	"time"

	"soak/chaos"
	"soak/chaos/scenario"
)

// diskFault draws one for a third of the seeds, and the time that it takes from the other faults.
// Only these runs pay for the watch of their nodes' calls.
func (d *drawer) diskFault(r dice, stepped bool) (f scenario.Fault, takes time.Duration) {
	kinds := slices.DeleteFunc(d.usable(playing(hitsDisks)), func(kind string) bool {
		isSlow := chaos.Does(kind, chaos.Straining) // it holds requests back, too
		mayLose := !isSlow && kind != chaos.DiskCrash && !d.bearsLosses()
		return mayLose || (isSlow && d.tearable())
	})
	if len(kinds) == 0 || stepped || !r.one(2) { // both would leave little time for others
		return f, 0
	}
	f = d.fault(r, pick(r, kinds...))
	f.Optional = true // the server need not make the call in time
	switch f.Kind {
	case chaos.DiskCrash:
		f.Point.Call, f.Point.Side = pick(r, "write", "sync", "create", "rename"), pick(r, chaos.SideBefore, chaos.SideAfter)
	case chaos.SlowDisk: // the last one hangs
		f.Factor = pick[int64](r, 30, 300, 1_000_000)
	}
	return f, f.For.Fixed + startTime/2
}
