package history

// Generations follows the assignments of one group. Coverage and reports count rebalances by it, so
// that a minimum and a figure agree.
type Generations struct {
	newest int32
	known  bool
}

// Rebalanced takes the generation of an assignment, and reports whether that is the first sign of a
// rebalance. A group's first assignment is none.
func (g *Generations) Rebalanced(generation int32) bool {
	first := !g.known
	if !first && generation <= g.newest {
		return false
	}
	g.newest, g.known = generation, true
	return !first
}
