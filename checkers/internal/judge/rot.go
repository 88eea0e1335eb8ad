package judge

import (
	"cmp"
	"slices"
	"strings"

	"soak/chaos"
	"soak/history"
)

// RottedBy is the bit-rot that can have corrupted what these nodes gave at an instant, nil if none
// can. The damage outlasts the fault, so the fault nearest in time says nothing. It is the last one
// in the partition's folder, or else the last one on the nodes.
func RottedBy(faults []*history.Fault, nodes []int32, partition string, at int64) *int {
	struck := slices.DeleteFunc(slices.Clone(faults), func(f *history.Fault) bool {
		hit := slices.ContainsFunc(nodes, func(n int32) bool { return slices.Contains(f.Nodes, n) })
		return !hit || !chaos.Does(f.Kind, chaos.Rotting) || !f.Proven() || f.Asked > cmp.Or(at, Never)
	})
	if len(struck) == 0 {
		return nil
	}
	slices.SortFunc(struck, func(a, b *history.Fault) int { return cmp.Compare(b.Asked, a.Asked) })
	inFolder := slices.IndexFunc(struck, func(f *history.Fault) bool {
		return slices.ContainsFunc(f.Evidence, func(e history.Evidence) bool { return strings.Contains(e.What, partition+"/") })
	})
	return new(struck[max(inFolder, 0)].ID)
}

// blameRot names that cause in a violation of any checker that has met a corrupt record.
func blameRot(v *Violation, faults []*history.Fault) {
	if strings.HasSuffix(v.Kind, "corrupt") {
		v.Facts.Cause = cmp.Or(RottedBy(faults, v.Nodes, v.Facts.Subject(), v.Time), v.Facts.Cause)
	}
}
