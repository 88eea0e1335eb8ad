package judge

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"soak/chaos"
	"soak/history"
	"soak/internal/kafka/state"
)

// A lost disk excuses nothing while another replica is in sync, or is eligible to lead
// (eligible.go). Only a partition whose every such copy was destroyed is exempt, and only for the
// records sent until its node was back.

// Erases reports whether a fault has taken records from its nodes, synced or not. Apache Kafka
// truncates a log at a flipped bit. The reference broker refuses to start instead, unless the bit
// is in what it had not synced. The simulator flips no such bit.
func (s *Shared) Erases(f *history.Fault) bool {
	t := s.Traits()
	truncates := !t.NodeEvents || !t.VirtualTime && s.Run.Contract.Flush == "none"
	return f.Proven() && (chaos.KindOf(f.Kind).ErasesDisk() || (chaos.Does(f.Kind, chaos.Rotting) && truncates))
}

// erased lists those partitions.
func (s *Shared) erased() map[Partition]Exemption {
	e := erasures{exempt: map[Partition]Exemption{}}
	for _, f := range s.Faults() {
		if s.Erases(f) {
			e.faults = append(e.faults, f)
		}
	}
	switch t := s.Traits(); {
	case len(e.faults) == 0:
	case t.NodeEvents:
		e.byLoneLeaders(s)
		e.byRegistrations(s)
	case t.MetadataLog:
		e.byStates(s, s.Timeline().logged)
	default:
		e.byReplicas(s)
		if s.Timeline().Source == Polled && !t.SharedStorage && !t.OneAddress {
			e.byStates(s, s.Timeline().states)
		}
	}
	return e.exempt
}

type erasures struct {
	faults []*history.Fault
	exempt map[Partition]Exemption
}

func (e *erasures) excuse(p Partition, f *history.Fault, until int64) {
	x := e.exempt[p]
	if x.AckedStay {
		x.Why, x.AckedStay = "", false
	}
	x.Why = cmp.Or(x.Why, fmt.Sprintf("no other replica of %s was in sync at fault %d, %s", p, f.ID, f.Plain()))
	x.From, x.Until, x.Erased = min(cmp.Or(x.From, Never), f.Asked), max(x.Until, until), true
	e.exempt[p] = x
}

// byRegistrations: a node leaves its ISRs with its first registration after the loss, unless it is
// their last member. If clocks were changed, the first cannot be told from later ones.
func (e *erasures) byRegistrations(s *Shared) {
	trusted := s.MayTrustClocks()
	for _, r := range s.Timeline().registrations {
		i := slices.IndexFunc(e.faults, func(f *history.Fault) bool {
			return slices.Contains(f.Nodes, r.node) && (!trusted || f.Asked <= r.at && r.before <= cmp.Or(f.HealAsked, Never))
		})
		if i < 0 {
			continue
		}
		for _, p := range s.Timeline().aloneInSync(r.node, r.index-1) {
			states := s.Timeline().Log(p)
			if after := slices.IndexFunc(states, func(st ISRAt) bool { return st.Index >= r.index }); after >= 0 {
				states = states[:after]
			}
			if !s.spared(p, states, r.at) {
				e.excuse(p, e.faults[i], s.backAt(p, r, e.faults))
			}
		}
	}
}

// registeredBy is the broker that a committed entry has registered.
func registeredBy(a *history.Apply) (id int32, is bool) {
	if a.Outcome != history.Applied || a.Command != "register_broker" {
		return 0, false
	}
	_, err := fmt.Sscanf(a.Key, "broker-%d", &id)
	return id, err == nil
}

// byStates looks for a state in which only nodes were left that had lost their disks and
// were not back yet.
func (e *erasures) byStates(s *Shared, of map[Partition]state.History) {
	ended := func(p Partition, states []ISRAt, until int64) {
		st := states[len(states)-1]
		var last *history.Fault
		for _, id := range slices.Concat(st.ISR, st.Eligible) {
			i := slices.IndexFunc(e.faults, func(f *history.Fault) bool {
				// To elect a node that is back without its records is the defect, and no excuse.
				elected := st.Leader >= 0 && f.HealAsked != 0 && st.Time > f.HealAsked
				return slices.Contains(f.Nodes, id) && !elected && f.Asked <= until && st.Time <= cmp.Or(f.Healed, math.MaxInt64)
			})
			if i < 0 {
				return
			}
			if f := e.faults[i]; last == nil || f.Asked > last.Asked {
				last = f
			}
		}
		if last != nil && !s.spared(p, states, min(until, cmp.Or(last.Healed, Never))) {
			e.excuse(p, last, cmp.Or(last.Healed, math.MaxInt64))
		}
	}
	for p, states := range of {
		for i, st := range states {
			until := int64(Never)
			if i+1 < len(states) {
				until = states[i+1].Time
			}
			if !st.Gone {
				ended(p, states[:i+1], until)
			}
		}
	}
}

// byReplicas is for servers whose ISRs are not known for sure. An acknowledged record is on at
// least min.insync.replicas replicas. So many must lose their disks together, while the others are
// away and may have left the ISR unseen.
func (e *erasures) byReplicas(s *Shared) {
	all := slices.AppendSeq([]Partition{{Topic: OffsetsLog}, {Topic: TransactionsLog}}, s.Partitions())
	all = append(all, s.Transactions().Written()...)
	for _, p := range all {
		var replicas []int32
		for _, r := range s.Drains().Replicas(p) {
			replicas = append(replicas, r.Node)
		}
		minISR := s.Run.Contract.MinISR
		if t := s.Topic(p.Topic); t != nil {
			minISR = cmp.Or(t.MinISR, minISR)
		} else if replicas == nil { // nobody has read them, so any node may have one
			replicas = s.Run.NodeIDs()
		}
		least := len(replicas)
		if !s.Traits().SharedStorage {
			least = min(least, cmp.Or(minISR, least))
		}
		for _, f := range e.faults {
			if e.leftNoCopy(s, f, replicas, max(least, 1)) && !s.tookOver(p, f) {
				e.excuse(p, f, cmp.Or(f.Healed, math.MaxInt64))
			}
		}
	}
}

// leftNoCopy reports whether all replicas lost their disks during a fault, or enough of them while
// all others were away at once, before one of these had to take over.
func (e *erasures) leftNoCopy(s *Shared, f *history.Fault, replicas []int32, least int) bool {
	hit := func(w Window, by func(*history.Fault) bool) (n int) {
		for _, id := range replicas {
			n += Btoi(slices.ContainsFunc(s.Faults(), func(g *history.Fault) bool {
				return g.Proven() && slices.Contains(g.Nodes, id) && Overlapping(g, w) && by(g)
			}))
		}
		return n
	}
	away := func(g *history.Fault) bool { return s.Erases(g) || chaos.KindOf(g.Kind).Away() }
	lost := func(g *history.Fault) bool { return s.Erases(g) || s.costsTrust(g) }
	during := Window{From: f.Asked, To: cmp.Or(f.HealAsked, Never)}
	if hit(during, s.Erases) >= max(len(replicas), least) {
		return true
	}
	latest := min(during.To, f.Effective+int64(s.Traits().Bounds.Failover))
	return slices.ContainsFunc(s.Faults(), func(g *history.Fault) bool {
		at := max(g.Asked, f.Asked)
		now := Window{From: at, To: at}
		return at <= latest && hit(now, away) == len(replicas) && hit(now, s.Erases) > 0 && hit(now, lost) >= least
	})
}

// tookOver reports whether polls show an undamaged leader after a loss, which stayed in the ISR
// until the fault was healed.
func (s *Shared) tookOver(p Partition, f *history.Fault) bool {
	w := Window{From: f.Asked, To: cmp.Or(f.Healed, Never)}
	if s.Timeline().SourceOf(p) != Polled {
		return false
	}
	var stayed []int32
	for _, st := range s.Timeline().states[p] {
		if st.Time <= f.Effective || st.Time > w.To {
			continue
		}
		if st.Time < cmp.Or(f.HealAsked, Never) && !s.damaged(st.Leader, w) {
			stayed = append(stayed, st.Leader)
		}
		stayed = slices.DeleteFunc(stayed, func(id int32) bool { return !slices.Contains(st.ISR, id) })
	}
	return len(stayed) > 0
}

// findErasedCoordinator covers an anomaly that may follow from the loss of a coordinator's whole
// log. It does not cover one that was complete before the loss, or that rests on later state only.
func (s *Shared) findErasedCoordinator(a *Anomaly) (Grounds, bool) {
	if a.checker == nil { // retention asks for several checkers at once; it rests on no coordinator
		return Grounds{}, false
	}
	exempt := s.Exempt()
	for _, p := range slices.SortedFunc(maps.Keys(exempt), state.ComparePartitions) {
		x := exempt[p]
		before := a.checker.Instant && a.Time != 0 && a.Time < x.From || a.overBefore(x.From)
		if x.Erased && slices.Contains(a.checker.Logs, p.Topic) && !before && a.Written <= x.Until {
			return Grounds{Place: p.String(), Window: Window{From: x.From, To: x.Until}, Why: "a coordinator has lost its log: " + x.Why}, true
		}
	}
	return Grounds{}, false
}
