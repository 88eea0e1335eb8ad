package scenario

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"soak/chaos"
	"soak/chaos/situation"
	"soak/history"
)

// Offer is what a profile's server can do, as its profile and a probe say.
type Offer struct {
	Server        *history.Server
	NoIdempotence bool
	NoDeletion    bool // of topics
	NoCompaction  bool
	NoMoves       bool   // of replicas
	NoRetention   string // the NAME=VALUE of a topic's retention or segments that is refused
	// OtherReplicas maps each replication factor that is refused to one that is taken.
	OtherReplicas map[int16]int16
}

// Fitted is a scenario that asks no more than its server offers.
type Fitted struct {
	*Scenario
	NotOffered []string // what it had to do without; nil: it is unchanged
	Notes      []string // what became of it
}

// Fit adapts a scenario to a server. Faults of a mix must have been drawn. It returns an *Error if
// nothing is left of what the scenario exists for.
func (s *Scenario) Fit(o Offer) (Fitted, error) {
	f := &fitter{Fitted: Fitted{Scenario: s.clone()}, Offer: o}
	if s.Adapt {
		f.adapt()
	}
	f.settings()
	if s.Small() {
		f.withoutFailover()
	}
	certain := f.certainFaults()
	f.topics()
	f.load()
	f.moves()
	f.targets()
	f.waiting()
	if f.NotOffered == nil {
		return f.Fitted, nil
	}
	// The faults of a failover still test whether a small cluster keeps its records.
	durability := s.Small() && slices.ContainsFunc(s.Situations, needsMajority)
	if len(s.Situations) > 0 && len(f.Situations) == 0 && !durability || len(s.Faults) > 0 && len(f.Faults) == 0 {
		return Fitted{}, &Error{
			Msg:  fmt.Sprintf("the scenario %s cannot test this server, which does not offer %s", s.Name, strings.Join(f.NotOffered, ", ")),
			Hint: "soak run " + foreign[0] + " adapts to it; soak probe shows what it offers",
		}
	}
	lost := certain - f.certainFaults()
	m := &f.Minimums
	m.Faults, m.LongFaults = max(0, m.Faults-lost), max(0, m.LongFaults-lost)
	f.LeftOut.Faults += lost
	if note := f.lowered(s); note != "" {
		f.Notes = append(f.Notes, note)
	}
	return f.Fitted, nil
}

// What a server may not offer.
const (
	lackMajority    = "failover"
	lackReplicas    = "several replicas"
	lackLeaders     = situation.GatewayView
	lackRaftLeader  = "a log pattern for its controller"
	lackDeletion    = "deleting topics"
	lackMoves       = "AlterPartitionReassignments"
	lackFailover    = "a bound for failover"
	lackMetadataLog = "a metadata log"
)

type fitter struct {
	Fitted
	Offer
}

// lacks notes what is not offered, and what follows from that.
func (f *fitter) lacks(what, format string, args ...any) {
	if !slices.Contains(f.NotOffered, what) {
		f.NotOffered = append(f.NotOffered, what)
	}
	if note := noteNotOffered + what + "; so " + fmt.Sprintf(format, args...); !slices.Contains(f.Notes, note) {
		f.Notes = append(f.Notes, note)
	}
}

func (f *fitter) topics() {
	most, what := int16(f.Server.Replicas), lackReplicas
	if most > 1 {
		what = fmt.Sprintf("more than %d replicas", most)
	}
	for i := range f.Topics {
		t := &f.Topics[i]
		if most > 0 && t.Replication > most {
			t.Replication, t.MinInsyncReplicas = most, min(most, t.MinInsyncReplicas)
			f.lacks(what, "topics have replication: %d", most)
		}
		if other, isRefused := f.OtherReplicas[t.Replication]; isRefused {
			f.lacks(fmt.Sprintf("replication: %d", t.Replication), "the topic %s has %d replicas", t.Name, other)
			t.Replication = other
		}
	}
}

func (f *fitter) load() {
	if f.NoIdempotence && f.Workloads.Produce.Idempotent {
		f.WithoutIdempotence()
		f.lacks(history.Idempotence, "producers send each record once")
	}
	if f.NoDeletion && f.Workloads.Metadata.Rate > 0 {
		f.Workloads.Metadata, f.Minimums.MetaOps = Metadata{}, 0
		f.lacks(lackDeletion, "the workload metadata is left out")
	}
}

func (f *fitter) moves() {
	if f.NoMoves && f.FaultsNeed(chaos.ReplicaMoves) {
		f.Faults = slices.DeleteFunc(f.Faults, func(x Fault) bool { return moves(x.Kind) })
		f.lacks(lackMoves, "no partition is reassigned")
	}
}

// WithoutIdempotence makes the producers plain ones, and leaves out the faults that wait for what
// only idempotent ones send.
func (s *Scenario) WithoutIdempotence() {
	s.Workloads.Produce.Idempotent, s.Workloads.Produce.Lifetime = false, 0
	s.Faults = slices.DeleteFunc(s.Faults, func(f Fault) bool {
		may, _ := s.Workloads.sends(f.Request)
		return f.Request == history.RequestInitProducerID && !may
	})
}

// targets replaces the roles that nobody can see.
func (f *fitter) targets() {
	m := &f.Minimums
	blind := !slices.Contains(f.Server.Logged, "leader") && !f.Server.MetadataLog
	if blind && m.LeaderFaults+m.LeaderChanges > 0 {
		m.LeaderFaults, m.LeaderChanges = 0, 0
		f.lacks(lackRaftLeader, "faults on it hit any node")
	}
	if f.Server.Gateway && m.GroupFailovers+m.TxnFailovers+m.ShareFailovers > 0 {
		m.GroupFailovers, m.TxnFailovers, m.ShareFailovers = 0, 0, 0
		f.lacks(lackLeaders, "faults on leaders and coordinators hit any node")
	}
	for i := range f.Faults {
		x := &f.Faults[i]
		switch t, _ := ParseTarget(x.Target); t.Role { // Parse has checked it
		case TargetRaftLeader, TargetFollower:
			if blind {
				x.Target = TargetAny
				f.lacks(lackRaftLeader, "faults on it hit any node")
			}
		case TargetPartitionLeader, "leader", TargetGroupCoordinator, TargetTransactionCoordinator, TargetShareCoordinator:
			if f.Server.Gateway {
				x.Target = TargetAny
				f.lacks(lackLeaders, "faults on leaders and coordinators hit any node")
			}
		}
		switch {
		case x.AimedAt() != "": // it says itself what happens if its transition does not come
		case x.When == WhenLeaderChanged && blind:
			f.lacks(lackRaftLeader, "no fault waits for %s", x.When)
			x.When = ""
		case x.When == WhenISRShrunk && f.Server.OneCopy():
			f.lacks(lackReplicas, "no fault waits for %s", x.When)
			x.When = ""
		}
	}
}

// waiting takes out the situations that cannot come about. A fault that would wait for one before
// it begins is left out. One that would last until then lasts for a long outage.
func (f *fitter) waiting() {
	outage := situation.BoundsOf(f.SessionTimeout, f.ElectionInterval, f.Server).Outage
	f.Faults = slices.DeleteFunc(f.Faults, func(x Fault) bool { return f.hinders(x.Awaited()) != "" })
	for i := range f.Faults {
		if x := &f.Faults[i]; f.hinders(x.Until) != "" {
			f.outlast(x, outage)
		}
	}
	gone := map[string][]string{}
	f.Situations = slices.DeleteFunc(f.Situations, func(name history.Situation) bool {
		why := f.hinders(name)
		gone[why] = append(gone[why], string(name))
		return why != ""
	})
	for _, why := range []string{lackReplicas, lackMoves, lackLeaders, lackRaftLeader, lackFailover} {
		if names := gone[why]; names != nil {
			f.lacks(why, "no fault waits for %s", strings.Join(names, ", "))
		}
	}
	if !f.Server.MetadataLog && slices.Contains(f.Situations, history.TopicRecreated) {
		// Its faults may still find a violation.
		f.lacks(lackMetadataLog, "the situation %s cannot be seen, and the run cannot hold", history.TopicRecreated)
	}
}

// outlast has a fault last so long that writes must have resumed.
func (f *fitter) outlast(x *Fault, outage time.Duration) {
	t, _ := ParseTarget(x.Target)
	handsOver := x.Until == history.Failover || x.Until == history.RaftFailover
	if !handsOver || !slices.Contains(chaos.Simple(), x.Kind) || t.Role == TargetAll || t.Companion != "" || len(t.Nodes) > 0 {
		x.Until, x.For = "", Fixed(max(outage, x.For.In(f.ElectionInterval)))
		return
	}
	if x.Until = history.LongOutage; !slices.Contains(f.Situations, x.Until) {
		f.Situations = append(f.Situations, x.Until)
	}
}

// hinders names the lack that keeps a situation from coming about or from being seen; "" if none.
func (f *fitter) hinders(name history.Situation) string {
	s := f.Server
	switch name {
	case history.LastReplica, history.LastReplicaDown, history.StaleReplicaFirst, history.LossyReplicaFirst, history.MoveDisturbed:
		if s.OneCopy() {
			return lackReplicas
		}
		if name == history.MoveDisturbed && !f.FaultsNeed(chaos.ReplicaMoves) {
			return lackMoves
		}
	case history.Failover:
		if s.Gateway {
			return lackLeaders
		}
		if s.OneCopy() && s.Failover == 0 { // its partitions may wait for their only node
			return lackFailover
		}
	case history.RaftFailover:
		if !slices.Contains(s.Logged, "leader") && !s.MetadataLog {
			return lackRaftLeader
		}
	}
	return ""
}
