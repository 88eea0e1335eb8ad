package narrate

import (
	"slices"

	"soak/checkers"
	"soak/history"
)

// proofLag is how long a fault may act before its effect is seen, in ns.
const proofLag = int64(1e9)

// Began is when a fault began to act. That is long after it was asked for if its node was down.
// A node that was seen at work has been hit from then on, however long the confirmation took: that
// of a pause may wait for a request to time out.
func Began(f *history.Fault) int64 {
	if f.Observed {
		return f.Asked
	}
	began := f.Effective - proofLag
	for _, e := range slices.Backward(f.Evidence) {
		if e.Phase == "before" && f.Request == "" { // a fault of requests acts only when one comes
			began = min(began, e.Time)
			break
		}
	}
	return max(f.Asked, began)
}

// Afterwards reports whether a fault began only after the failing request was sent. It is then not
// named as the cause, although it was active when the response came.
//
// A lost record and a missed deadline are no failure of one request: the fault that takes the
// record's leader away comes after the write.
func Afterwards(v *checkers.Violation, f *history.Fault) bool {
	if IsLoss(v) || v.Facts.Bound > 0 || v.Facts.Takeover != nil || v.Facts.Truncation != nil {
		return false
	}
	for _, line := range v.Evidence {
		if op, err := history.ParseOperation([]byte(line)); err == nil && op.ID != "" && op.Complete == v.Time && op.Drain == nil {
			return Began(f) > op.Invoke
		}
	}
	return v.Time != 0 && Began(f) > v.Time
}

// Active are the ids of a violation's faults, without those that began afterwards.
func (n Narrator) Active(v *checkers.Violation) (ids []int) {
	for _, id := range v.Faults {
		if f := n.fault(id); f == nil || !Afterwards(v, f) && Began(f) <= v.Time {
			ids = append(ids, id)
		}
	}
	return ids
}
