package judge

import "soak/history"

// lockoutReach is how long after the last refusal a client may still wait to dial again (ns).
const lockoutReach = 2 * NanosOfSecond

// LockedOut reports whether brokers kept new clients out at some time of a window.
func (s *Shared) LockedOut(w Window) (Grounds, bool) {
	for _, o := range s.Run.Obstacles {
		if o.Kind == history.ObstacleLockout && w.From <= o.To+lockoutReach && o.From <= w.To {
			return Grounds{Excuse: ExcuseLockout, Place: "Soak's clients", Window: Window{From: o.From, To: o.To}, Why: "new connections or logins were refused meanwhile"}, true
		}
	}
	return Grounds{}, false
}

func (s *Shared) findLockout(a *Anomaly) (Grounds, bool) {
	if a.During == (Window{}) {
		return Grounds{}, false
	}
	return s.LockedOut(a.During)
}
