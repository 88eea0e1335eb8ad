package campaign

import (
	"slices"
	"sort"

	"soak/chaos/sim"
	"soak/history"
	"soak/internal/kafka/state"
)

// States of the brokers that a fault may find them in.
const (
	Steady     = "steady"      // none of the others
	Election   = "election"    // raft has no leader
	ISRShrunk  = "isr-shrunk"  // a partition's ISR lacks a replica
	Truncation = "truncation"  // a replica has just cut its log
	Starting   = "starting"    // a node has just begun a boot
	Snapshot   = "snapshot"    // a node has just taken a raft snapshot, or installed one that was sent to it
	Overlap    = "other-fault" // another fault is in effect
)

// States lists them in the order of the table.
func States() []string {
	return []string{Steady, Election, ISRShrunk, Truncation, Starting, Snapshot, Overlap}
}

// Kinds lists the faults that the simulator can do.
func Kinds() []string {
	var out []string
	for k, why := range sim.Capabilities() {
		if why == "" {
			out = append(out, k)
		}
	}
	sort.Strings(out)
	return out
}

// shortly is how long a truncation and a boot count as just now, in ns.
const shortly = int64(1_000_000_000)

// met follows the state of the cluster, to say in which states a fault began. Faults are recorded
// only when they are over, so past states are kept.
type met struct {
	states     map[string][]state.Window // To is 0 while a state holds
	snapshots  map[string]int
	reader     state.Reader
	lacking    map[history.TopicPartition]bool
	candidates map[int32]bool
	faults     []history.Fault
}

func newMet() *met {
	return &met{states: map[string][]state.Window{}, lacking: map[history.TopicPartition]bool{}, candidates: map[int32]bool{}, snapshots: map[string]int{}}
}

func (m *met) event(e *history.Event) {
	switch b := e.Body.(type) {
	case *history.RoleChange:
		m.role(e.Node, b.Role, e.Time)
	case *history.Apply:
		changed, _ := m.reader.Read(e)
		for _, p := range changed {
			if p.UnderReplicated() {
				m.lacking[p.ID()] = true
			} else {
				delete(m.lacking, p.ID())
			}
		}
		m.holds(ISRShrunk, len(m.lacking) > 0, e.Time)
	case *history.Partition:
		if b.Cause == "truncation" {
			m.happened(Truncation, e.Time)
		}
	case *history.Snapshot:
		m.snapshots[b.What]++
		if b.What != history.SnapshotRestored {
			m.happened(Snapshot, e.Time)
		}
	case *history.Started:
		m.happened(Starting, e.Time)
	}
}

// role follows the election: from the first candidate until one leads, or none stands any more.
func (m *met) role(node int32, r history.Role, at int64) {
	switch r {
	case history.RoleLeader:
		clear(m.candidates)
	case history.RoleFollower:
		delete(m.candidates, node)
	default:
		m.candidates[node] = true
	}
	m.holds(Election, len(m.candidates) > 0, at)
}

// holds says whether the cluster is in a state from an instant on.
func (m *met) holds(name string, is bool, at int64) {
	ws := m.states[name]
	was := len(ws) > 0 && ws[len(ws)-1].To == 0
	switch {
	case is && !was:
		m.states[name] = append(ws, state.Window{From: at})
	case was && !is:
		ws[len(ws)-1].To = at
	}
}

// happened puts the cluster into a state for a moment.
func (m *met) happened(name string, at int64) {
	m.states[name] = append(m.states[name], state.Window{From: at, To: at + shortly})
}

func (m *met) fault(f *history.Fault) { m.faults = append(m.faults, *f) }

// sum counts the confirmed faults, and the states in which each kind began, and the transitions
// that it has met.
func (m *met) sum() (proven int, found map[string]int) {
	found = map[string]int{}
	for i := range m.faults {
		f := &m.faults[i]
		if !f.Proven() {
			continue
		}
		proven++
		for _, s := range m.at(f) {
			found[f.Kind+"/"+s]++
		}
		for _, t := range f.Struck() {
			found[struckKey(f.Kind, t)]++
		}
	}
	return proven, found
}

func (m *met) at(f *history.Fault) []string {
	during := func(from, to int64) bool { return from <= f.Asked && (to == 0 || f.Asked < to) }
	var out []string
	for _, name := range States() {
		if slices.ContainsFunc(m.states[name], func(w state.Window) bool { return during(w.From, w.To) }) {
			out = append(out, name)
		}
	}
	if slices.ContainsFunc(m.faults, func(o history.Fault) bool { return o.ID != f.ID && o.Effective != 0 && during(o.Effective, o.Healed) }) {
		out = append(out, Overlap)
	}
	if len(out) == 0 {
		out = append(out, Steady)
	}
	return out
}
