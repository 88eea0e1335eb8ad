package scenario

import (
	"fmt"
	"reflect"
	"slices"
	"time"

	"soak/chaos"
	"soak/history"
	"soak/history/kafkabugs"
	"soak/workloads/gen"
	"soak/workloads/workload"
)

// A request between nodes is copied if it arrives after its sender has sent it again. A correct
// server bears that for every type but one. In the older transaction protocol, a producer's
// transactions share an epoch, so the copy of a marker ends the next transaction. In the current
// protocol, a leader can tell the copy by its epoch (KIP-890, KIP-1228).

func (f Fault) copiesMarkers() bool { return f.Fate == history.FateLate && f.Message == chaos.Markers }

// CopiesMarkers reports whether a fault does that.
func (s *Scenario) CopiesMarkers() bool { return slices.ContainsFunc(s.Faults, Fault.copiesMarkers) }

// sparing workloads have transactions on the side, in the older protocol.
type sparing interface {
	Without(workload.Feature) workload.Settings
}

// WithoutOlderTransactions drops the transactions that workloads make in the older protocol,
// whatever the server speaks.
func (w Workloads) WithoutOlderTransactions() Workloads {
	for _, c := range w.Active() {
		if settings, can := c.Settings.(sparing); can {
			w = w.With(c.Name, settings.Without(workload.Transactions))
		}
	}
	for _, c := range w.Active() {
		if settings, can := c.Settings.(workload.Avoiding); can {
			w = w.With(c.Name, settings.Avoid(kafkabugs.LateWrites))
		}
	}
	return w
}

// onlyCurrentTransactions reports whether the load has transactions, all in the current protocol.
func (s *Scenario) onlyCurrentTransactions() bool {
	unknown := slices.ContainsFunc(s.Workloads.Active(), func(c workload.Configured) bool {
		return c.Name != ofTransactions.workload && (unforeseeable(c) || slices.Contains(c.Requires(), workload.Transactions))
	})
	if unknown || !s.Workloads.uses(workload.Transactions) || s.OlderTransactions() {
		return false
	}
	return reflect.DeepEqual(s.Workloads.WithoutOlderTransactions(), s.Workloads)
}

// WithSafeCopies only delays the markers that optional faults would copy, if a correct server could
// not bear those copies. older says that the server has only the older protocol.
func (s *Scenario) WithSafeCopies(older bool) *Scenario {
	if !s.CopiesMarkers() || !older && s.onlyCurrentTransactions() {
		return s
	}
	c := s.clone()
	for i := range c.Faults {
		if f := &c.Faults[i]; f.copiesMarkers() && f.Optional {
			f.Fate = history.FateDelayed
		}
	}
	return c
}

// mayCopyMarkers knows that the reference broker numbers its markers, and so bears any copy.
func (d *Drawer) mayCopyMarkers() bool {
	if !d.may(chaos.MessageDelay) || d.Tearable || !d.s.Workloads.uses(workload.Transactions) || d.s.OlderTransactions() {
		return false
	}
	return d.Simulated || d.s.onlyCurrentTransactions()
}

// copyMarkers copies many, and each soon. A copy can do harm only while its producer's very next
// transaction is open on that partition.
func (d *Drawer) copyMarkers(at Span) Fault {
	f := Fault{Kind: chaos.MessageDelay, Target: TargetAll, At: at, For: Fixed(d.pace().away), Overlap: true, Optional: true}
	f.Message, f.Fate = chaos.Markers, history.FateLate
	f.By, f.Jitter = 100*time.Millisecond, gen.Pick(d.Rand, 300*time.Millisecond, time.Second)
	if d.Simulated {
		f.By += 2 * time.Second // its sender sees no broken connection, and waits so long
	}
	return f
}

// chooseCopies has one in three rounds without aged ids do without older transactions, so that its
// markers can be copied. Its stream is its own, so all other choices stay.
func (n *Night) chooseCopies(s *Scenario) {
	fits := s.Workloads.uses(workload.Transactions) && workload.PreparationOf(s.Workloads.Active()) == 0
	if fits && slices.Contains(s.Mix.Kinds, chaos.MessageDelay) && gen.Stream(n.Seed, fmt.Sprint("copies of round ", n.drawn)).OneIn(3) {
		s.Workloads = s.Workloads.WithoutOlderTransactions()
	}
}
