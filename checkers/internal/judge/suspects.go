package judge

import (
	"cmp"
	"slices"

	"soak/chaos"
	"soak/history"
)

// Sighting is a time at which a leader is known to have had something, or to have lacked it.
type Sighting struct {
	Node int32 // -1 if it is unknown
	Time int64
}

// Suspects are the faults that may have made a leader's data vanish between two sightings, in the
// order of their beginnings.
func (s *Shared) Suspects(had, lacked Sighting) (ids []int) {
	from := min(had.Time, lacked.Time) // a deposed leader may acknowledge after the takeover
	byBeginning := func(x, y *history.Fault) int { return cmp.Compare(x.Asked, y.Asked) }
	for _, f := range slices.SortedStableFunc(slices.Values(s.Faults()), byBeginning) {
		failed := !f.Proven() && f.Error != ""
		between := f.Asked != 0 && f.Asked <= lacked.Time && cmp.Or(f.HealAsked, Never) >= from-s.deposedFor(f)
		if !failed && between && slices.Contains(f.Nodes, had.Node) && s.mayTakeData(f, had.Node == lacked.Node) {
			ids = append(ids, f.ID)
		}
	}
	return ids
}

// deposedFor is how long after a fault its node may act as a leader that it no longer is.
func (s *Shared) deposedFor(f *history.Fault) int64 {
	if chaos.KindOf(f.Kind).Silences() {
		return s.Run.SessionTimeout
	}
	return 0
}

// mayTakeData reports whether a fault of a leader can lose what that leader has.
func (s *Shared) mayTakeData(f *history.Fault, leaderStayed bool) bool {
	if !chaos.KindOf(f.Kind).Silences() {
		return Deposes(f)
	}
	// Half, as a session runs from the last heartbeat, which came before the fault.
	unnoticed := f.Proven() && f.Healed != 0 && f.Healed-f.Asked < s.Run.SessionTimeout/2
	return !leaderStayed && !unnoticed && chaos.KindOf(f.Kind).Links != chaos.ToClients
}

// Blame sets the cause of a violation, or its possible causes if several faults remain.
func Blame(f *Facts, ids ...int) {
	f.Cause, f.PossibleCauses = nil, nil
	switch {
	case len(ids) == 1:
		f.Cause = new(ids[0])
	case len(ids) > 1:
		f.PossibleCauses = ids
	}
}

// Blames reports whether a fault is the cause, or a possible one.
func (f Facts) Blames(id int) bool {
	return f.Cause != nil && *f.Cause == id || slices.Contains(f.PossibleCauses, id)
}
