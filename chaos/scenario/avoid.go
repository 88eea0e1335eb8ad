package scenario

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"soak/chaos"
	"soak/history"
	"soak/history/kafkabugs"
	"soak/workloads/workload"
)

// Avoid returns the scenario without what provokes the known bugs of a server, and says what it
// has left out for which bugs. It changes only a scenario with AvoidKnownBugs. Faults of a mix must
// have been drawn. older says that the server has only the older transaction protocol.
func (s *Scenario) Avoid(server *history.Server, older bool) (_ *Scenario, avoided []string) {
	if !s.AvoidKnownBugs || s.OnlySearches() {
		return s, nil
	}
	var triggers []kafkabugs.Trigger
	bugs, harmful := map[kafkabugs.Trigger][]string{}, map[kafkabugs.Trigger][]string{}
	for _, b := range kafkabugs.Of(server) {
		for _, t := range b.Triggers {
			if bugs[t] = append(bugs[t], b.ID); len(bugs[t]) == 1 {
				triggers = append(triggers, t)
			}
			if b.HarmsData() {
				harmful[t] = append(harmful[t], b.ID)
			}
		}
	}
	s = s.clone()
	for _, t := range triggers {
		before, faults := s.YAML(), slices.Clone(s.Faults)
		if s.avoid(t, older); !bytes.Equal(before, s.YAML()) {
			avoided = append(avoided, fmt.Sprintf("%s (%s)", t, strings.Join(bugs[t], ", ")))
		}
		isAskedFor := s.Adapt || !s.Optional // nobody asks for the faults of a random scenario
		if isAskedFor && !slices.EqualFunc(faults, s.Faults, func(a, b Fault) bool { return reflect.DeepEqual(a, b) }) {
			s.LeftOut.DataBugs = slices.Concat(s.LeftOut.DataBugs, harmful[t])
		}
	}
	return s, avoided
}

func (s *Scenario) avoid(t kafkabugs.Trigger, older bool) {
	switch t {
	case kafkabugs.OlderDelays:
		if s.OlderTransactions() || older && s.Workloads.uses(workload.Transactions) {
			s.avoidDelays()
		}
	case kafkabugs.LateWrites: // some workloads speak the older protocol to every server
		if !slices.ContainsFunc(s.Faults, func(f Fault) bool { return f.Delays() && f.Request == history.RequestProduce }) {
			return
		}
	case kafkabugs.CopiedMarkers:
		for i := range s.Faults {
			if s.Faults[i].copiesMarkers() {
				s.Faults[i].Fate = history.FateDelayed
			}
		}
	case kafkabugs.SilentController:
		s.replaceFaults(chaos.Kill, func(f Fault) bool {
			mayBeActive := s.Controllers == 0 || f.Target == TargetRaftLeader
			return mayBeActive && chaos.Does(f.Kind, chaos.Freezing, chaos.Cutting) && chaos.KindOf(f.Kind).Links != chaos.ToClients
		})
	case kafkabugs.Recreation:
		if s.Workloads.Metadata.Rate > 0 {
			s.Workloads.Metadata, s.Minimums.MetaOps, s.Minimums.MetaOverlaps = Metadata{}, 0, 0
			s.dropFaults(func(f Fault) bool { why, _ := s.whenProblem(f); return why != "" })
		}
		s.dropSituations(history.TopicRecreated, history.RecreatedRejoin)
	case kafkabugs.Moves:
		s.dropFaults(func(f Fault) bool { return chaos.Does(f.Kind, chaos.Moving) })
		s.dropSituations(history.MoveDisturbed)
	case kafkabugs.MovesBesideFaults:
		s.separateMoves()
	case kafkabugs.OverriddenMoves:
		for i := range s.Faults {
			s.Faults[i].Override = false
		}
	case kafkabugs.TieredSizes:
		for i := range s.Topics {
			if s.Topics[i].tiered() {
				s.Topics[i].RetentionBytes = 0
			}
		}
		if !s.HasRetention() {
			s.RetentionCheck = 0
		}
	case kafkabugs.TieredTransactions: // their topics take the first one's configs
		if s.Topics[0].tiered() {
			*s = *s.WithoutWorkloads("transactions")
		}
	case kafkabugs.LongSteps:
		for i := range s.Faults {
			if f := &s.Faults[i]; chaos.Needs(f.Kind, chaos.WallClock) && s.mayHitController(*f) {
				f.By = min(max(f.By, -harmlessStep), harmlessStep)
			}
		}
	case kafkabugs.FailedDirectories:
		s.dropFaults(func(f Fault) bool { return chaos.Needs(f.Kind, chaos.SecondLogDir) })
	case kafkabugs.KillsAtCreation:
		s.dropFaults(func(f Fault) bool {
			aimed := f.When == WhenTopicCreated || f.AimedAt() == history.CreatingReplicas || chaos.Needs(f.Kind, chaos.CrashPoints)
			return aimed && chaos.Does(f.Kind, chaos.Ending, chaos.Cycling)
		})
	}
	for _, c := range s.Workloads.Active() {
		if settings, can := c.Settings.(workload.Avoiding); can {
			s.Workloads = s.Workloads.With(c.Name, settings.Avoid(t))
		}
	}
}

// separateMoves keeps reassignments apart from other faults. One that a fault would meet ends
// before that fault. One that would begin during a fault is dropped.
func (s *Scenario) separateMoves() {
	if !s.FaultsNeed(chaos.ReplicaMoves) {
		return
	}
	s.dropSituations(history.MoveDisturbed)
	s.Faults = s.byTime()
	s.dropFaults(func(f Fault) bool { return moves(f.Kind) && f.Overlap })
	for i := 1; i < len(s.Faults); i++ {
		move, next := &s.Faults[i-1], &s.Faults[i]
		if moves(move.Kind) && next.Overlap {
			lead := next.At.In(s.ElectionInterval) - move.At.In(s.ElectionInterval)
			move.For, next.Overlap = Fixed(max(lead, time.Second)), false
		}
	}
}

// avoidDelays keeps the transactions, and changes the faults. A network partition that spares the
// clients deposes a living node as a pause does, and holds none of their requests back.
func (s *Scenario) avoidDelays() {
	instead := chaos.Kill
	if s.Nodes > 1 && slices.Contains(s.FaultKinds(), chaos.Partition) { // so the driver can do it
		instead = chaos.Partition
	}
	s.replaceFaults(instead, Fault.HoldsRequests)
	s.dropFaults(func(f Fault) bool { return chaos.Does(f.Kind, chaos.Straining) }) // a slow disk holds them back, too
	for i := range s.Faults {
		s.Faults[i].Clients = false
	}
}

// HoldsRequests reports whether a fault delays requests, or cuts the clients' links, which pass
// them on when they are healed.
func (f Fault) HoldsRequests() bool {
	k := chaos.KindOf(f.Kind)
	return f.Delays() || k.Class == chaos.Cutting && k.Links&chaos.ToClients != 0
}

// replaceFaults gives another kind to such faults as take nodes away, so that their failovers still
// happen. It drops the others.
func (s *Scenario) replaceFaults(kind string, such func(Fault) bool) {
	for i := range s.Faults {
		if f := &s.Faults[i]; such(*f) && chaos.KindOf(f.Kind).Away() {
			f.Kind, f.Parameters, f.Clients = kind, chaos.Parameters{}, false
			if t, _ := ParseTarget(f.Target); t.Role == TargetAll || t.Companion != "" || len(t.Nodes) > 1 {
				f.Kind = chaos.Kill
			}
		}
	}
	s.dropFaults(such)
}

// dropFaults also lowers the minimums that counted on such faults.
func (s *Scenario) dropFaults(such func(Fault) bool) {
	var kept []Fault
	m, first := &s.Minimums, false
	lower := func(n *int, counted bool) {
		if counted {
			*n = max(0, *n-1)
		}
	}
	for _, f := range s.Faults {
		// A fault that waits for an effect of the one before it goes with that.
		if such(f) || first && f.Overlap && f.When != "" {
			first = first || !f.Overlap
			lower(&m.Faults, !f.Optional)
			lower(&m.LongFaults, !f.Optional && !f.Brief)
			lower(&m.LeaderFaults, f.onRaftLeader())
			lower(&m.LeaderChanges, f.onRaftLeader())
			continue
		}
		// The first of overlapping faults waits for a healthy cluster.
		f.Overlap, first = f.Overlap && !first, false
		kept = append(kept, f)
	}
	s.Faults = kept
}

func (s *Scenario) dropSituations(names ...history.Situation) {
	gone := func(name history.Situation) bool { return slices.Contains(names, name) }
	s.Situations = slices.DeleteFunc(s.Situations, gone)
	s.dropFaults(func(f Fault) bool { return gone(f.Awaited()) })
	for i := range s.Faults {
		if gone(s.Faults[i].Until) {
			s.Faults[i].Until = ""
		}
	}
}
