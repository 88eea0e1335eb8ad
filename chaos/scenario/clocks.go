package scenario

import (
	"time"

	"soak/workloads/gen"
)

// surelySeen is the smallest step that a busy server's responses are quick enough to show.
const surelySeen = 250 * time.Millisecond

// harmlessStep stalls Kafka's controller for less than a broker's session.
const harmlessStep = 2 * time.Second

// mayHitController reports whether a fault's target may be the active controller. Healing a forward
// step is a backward step, so the sign does not matter.
func (s *Scenario) mayHitController(f Fault) bool {
	return s.Controllers == 0 && f.Target != TargetFollower
}

// drawStep gives a clock-jump its shape, as Jepsen does: forward or back by 4 ms to 262 s, where
// each power of two is as likely as the next. Two thirds go back and forth, because most bugs need
// a step to meet a request.
func (f *Fault) drawStep(r *gen.Rand) {
	f.By = 4 * time.Millisecond << r.Intn(17)
	f.Optional = f.By < surelySeen
	if r.OneIn(2) {
		f.By = -f.By
	}
	if !r.OneIn(3) {
		f.Every = 20 * time.Millisecond << r.Intn(7)
	}
}
