package scenario

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"soak/chaos"
	"soak/internal/input/yamlfile"
	"soak/internal/text/english"
)

// Liveness is the phase after the faults in which a core of nodes is healed and must serve while
// the others stay broken. The zero value is none.
type Liveness struct {
	Core   []int32       // ids, ascending: a majority of the nodes, and not all
	Others string        // what keeps the others broken: kill, pause or partition (from clients too)
	Bound  time.Duration // time for the core to serve once it is healed; 0: the run loop computes it from session and interval
}

// On reports whether there is such a phase.
func (l Liveness) On() bool { return len(l.Core) > 0 }

// NodesTarget is the target that names these nodes: "n1+n3".
func NodesTarget(ids []int32) string {
	return english.Nodes(ids, "+")
}

// Rest is the nodes outside the core, ascending.
func (s *Scenario) Rest() []int32 {
	var ids []int32
	for id := int32(1); int(id) <= s.Nodes; id++ {
		if !slices.Contains(s.Liveness.Core, id) {
			ids = append(ids, id)
		}
	}
	return ids
}

// coreProblem says why the core cannot be in a cluster of this size, "" if it can.
func (s *Scenario) coreProblem() string {
	core := s.Liveness.Core
	switch n := len(core); {
	case n == 0:
		return ""
	case int(core[n-1]) > s.Nodes:
		return fmt.Sprintf("the cluster has %d nodes", s.Nodes)
	case 2*n <= s.Nodes:
		return fmt.Sprintf("%d of %d nodes are no majority: they cannot serve", n, s.Nodes)
	case n == s.Nodes:
		return "nobody is left to stay broken"
	}
	return ""
}

func (s *Scenario) liveness(o *yamlfile.Object) {
	l := &s.Liveness
	core := NodesTarget(l.Core)
	o.Word("core", &core)
	o.Word("others", &l.Others, chaos.Simple()...)
	o.Duration("bound", &l.Bound, 0, 0, maxInterval)
	if !o.Reading() {
		return
	}
	l.Others = cmp.Or(l.Others, chaos.Kill)
	switch t, err := ParseTarget(core); {
	case err == nil && t.Role == "node":
		l.Core = []int32{t.Node}
	case err == nil && t.Role == "nodes":
		l.Core = t.Nodes
	default:
		o.Fail("core", "core: n1+n3", "core: %q: want a majority of the nodes by name", core)
	}
	if msg := s.coreProblem(); msg != "" {
		o.Fail("core", "core: n1+n3 of three nodes", "core: %q: %s", core, msg)
	}
}
