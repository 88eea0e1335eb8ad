package judge

import (
	"soak/chaos"
	"soak/history"
)

// While its disk refuses calls, a profile's node may exit, give up the directory, refuse writes, or
// refuse to start. While its disk is slow, it may lag and leave ISRs. It must not acknowledge what
// it failed to store, hold up partitions that it does not lead, or stay broken after the healing.
//
// The driver tells a lawful exit from a crash (servers.Collector.MayRefuse), so no-crash accuses
// any other node, and this one before its first refused call.

// HampersDisk reports whether a fault has refused or delayed the calls of a profile's real node.
func (s *Shared) HampersDisk(f *history.Fault) bool {
	return chaos.Needs(f.Kind, chaos.DiskCalls) && f.Proven() && s.Traits().SoaksTimes
}

// DamagesFiles reports whether a fault may have left files of a profile's real node half made.
func (s *Shared) DamagesFiles(f *history.Fault) bool {
	k := chaos.KindOf(f.Kind)
	tears := k.TearsFiles || (k.CutsPower() && f.Point != "")
	return tears && f.Proven() && s.Traits().SoaksTimes
}

// LosesUnsynced reports whether a fault may have cost its nodes what they had not synced. A watch
// that refuses a sync takes nothing away, so it excuses no lost record.
func (s *Shared) LosesUnsynced(f *history.Fault) bool {
	return chaos.KindOf(f.Kind).LosesUnsynced && !(chaos.Needs(f.Kind, chaos.DiskCalls) && s.Traits().SoaksTimes)
}
