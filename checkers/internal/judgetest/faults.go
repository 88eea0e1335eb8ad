package judgetest

import (
	"soak/chaos"
	"soak/history"
)

// Strikes adds a confirmed fault, during which something happens.
func (s *Story) Strikes(kind string, nodes []int32, down, starting func()) {
	f := &history.Fault{ID: len(s.Faults) + 1, Kind: kind, Nodes: nodes, Asked: s.Tick(), Effective: s.Tick()}
	s.Faults = append(s.Faults, f)
	down()
	f.HealAsked = s.Tick()
	starting()
	f.Healed = s.Tick()
}

func Idly() {}

func (s *Story) Pause(node int32, from, to int64) {
	s.Faults = append(s.Faults, &history.Fault{ID: 1, Kind: "pause", Nodes: []int32{node}, Asked: from, Effective: from, HealAsked: to, Healed: to})
}

func (s *Story) AlsoBreaks(kind string, node int32, from, to float64) {
	at := func(seconds float64) int64 { return s.Faults[0].Effective + int64(seconds*float64(Second)) }
	s.Faults = append(s.Faults, &history.Fault{
		ID: 2, Kind: kind, Nodes: []int32{node}, Asked: at(from), Effective: at(from), HealAsked: at(to), Healed: at(to),
	})
}

// At sets the clock to some seconds after the beginning of the fault.
func (s *Story) At(seconds float64) { s.Now = s.Faults[0].Effective + int64(seconds*float64(Second)) }

// Ends continues the run until then.
func (s *Story) Ends(seconds float64) {
	s.At(seconds)
	s.Event(2, &history.RoleChange{Term: 2, Role: history.RoleLeader, Leader: 2})
}

// Intercept adds a fault of requests to all nodes, in seconds of the run.
func (s *Story) Intercept(r history.Request, from, to int64) *history.Fault {
	begin := s.Run.Phases[0].Start
	f := &history.Fault{
		ID: len(s.Faults) + 1, Kind: chaos.RequestDrop, Request: r, Target: "all", Nodes: []int32{1, 2, 3},
		Asked: begin + from*1e9, Effective: begin + from*1e9 + 1, HealAsked: begin + to*1e9, Healed: begin + to*1e9,
	}
	s.Faults = append(s.Faults, f)
	return f
}

// LastLosesPower makes a node the only in-sync replica of orders-0, injects a fault that may cost
// it records, and registers it again.
func (s *Story) LastLosesPower(node int32, kind string) {
	s.Run.Contract.Flush = "none"
	s.Enter(1, 1, Changes("set_partition_leader", Change(node, 1, 1, node)), 1, 2, 3)
	s.Faults = append(s.Faults, &history.Fault{ID: len(s.Faults) + 1, Kind: kind, Nodes: []int32{node}, Asked: s.Tick(), Effective: s.Tick()})
	s.Registers(node, Change(node, 2, 2, node))
}
