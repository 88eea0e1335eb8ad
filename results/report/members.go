package report

import (
	"cmp"
	"maps"
	"slices"

	"soak/history"
	"soak/internal/kafka/state"
)

// Bounds of what is kept of groups for the timeline. The table of groups has them all.
const (
	maxGroups          = 8
	maxMemberRows      = 8
	maxGroupPartitions = 24
)

// groupLanes is what the timeline draws of a consumer group.
type groupLanes struct {
	number       int // of its lag in the cells
	members      map[string]*member
	rows         []memberRow
	owners       map[history.TopicPartition]*owner
	ownerLanes   map[history.TopicPartition]course[holding]
	crashes      []crash
	rebalances   []rebalance
	coordinators []coordination
	crowded      bool // some members or partitions have no lane
}

// member is a member that has neither left nor crashed.
type member struct {
	name    string
	row     int // noRow if all were taken
	stalled bool
}

const noRow = -1

// memberRow holds one member at a time: a replacement takes the first free row, and its colour.
type memberRow struct {
	taken  bool
	course course[holding]
}

// owner is the member that a partition was last assigned to.
type owner struct {
	member     *member // nil: it was taken away, or the member left
	generation int32
	since      int64
}

// holding is the state of a member's row, or of a partition. The zero value is no member.
type holding struct {
	member     string
	row        int
	change     history.MemberChange     // stalled, crashed, or "" for one that works
	partitions []history.TopicPartition // only in a member's row
}

type crash struct {
	at     int64
	member string
	row    int
}

type rebalance struct {
	at         int64
	generation int32
}

// coordination is a node's time as coordinator, from the first commit it acknowledged to the last.
type coordination struct {
	node     int32
	from, to int64
}

// groupOperation follows who is in each group, what they own, and who coordinates them.
func (c *collected) groupOperation(op *history.Operation) {
	at := cmp.Or(op.Complete, op.Invoke)
	switch p := op.Payload().(type) {
	case *history.MemberOp:
		if c.groups[p.Group] == nil && len(c.groups) < maxGroups {
			c.groups[p.Group] = &groupLanes{number: len(c.groups), members: map[string]*member{},
				owners: map[history.TopicPartition]*owner{}, ownerLanes: map[history.TopicPartition]course[holding]{}}
		}
		if g := c.groups[p.Group]; g != nil {
			g.change(&c.states, op.Client, p.Change, at)
		}
	case *history.AssignmentOp:
		if g := c.groups[p.Group]; g != nil && op.Outcome == history.OK {
			g.assign(&c.states, op, p)
		}
	case *history.TransactionOp:
		if x := c.cells.at(at); x != nil {
			x.transactions.Add(p.Result)
		}
	}
	if role, of, ok := op.Coordinated(); ok && role == history.GroupCoordinator && c.groups[of] != nil {
		c.groups[of].coordinated(&c.states, op)
	}
}

func (c *collected) lagged(group string, at, records int64) {
	if g, x := c.groups[group], c.cells.at(at); g != nil && x != nil {
		x.lagged(g.number, lag{true, records, records})
	}
}

func (c *collected) rebalanced(group string, at int64, generation int32) {
	if g := c.groups[group]; g != nil {
		g.rebalances = keep(&c.states, g.rebalances, rebalance{at, generation})
	}
}

func (g *groupLanes) change(s *states, name string, change history.MemberChange, at int64) {
	m := g.members[name]
	if m == nil {
		if change != history.MemberStarted {
			return
		}
		m = &member{name: name, row: g.freeRow()}
		g.members[name] = m
	}
	if change != history.MemberLeft && change != history.MemberCrashed {
		m.stalled = change == history.MemberStalled
		g.redraw(s, m, at)
		return
	}
	var after holding
	if change == history.MemberCrashed { // its partitions wait until the coordinator misses it
		after = holding{member: name, row: m.row, change: change}
	}
	for _, p := range g.owned(m) {
		g.owners[p].member = nil
		g.hold(s, p, after, at)
	}
	delete(g.members, name)
	if m.row == noRow {
		return
	}
	g.rows[m.row] = memberRow{course: turned(s, g.rows[m.row].course, holding{}, at)}
	if change == history.MemberCrashed {
		g.crashes = keep(s, g.crashes, crash{at, name, m.row})
	}
}

func (g *groupLanes) freeRow() int {
	row := slices.IndexFunc(g.rows, func(r memberRow) bool { return !r.taken })
	if row < 0 {
		if len(g.rows) == maxMemberRows {
			g.crowded = true
			return noRow
		}
		row, g.rows = len(g.rows), append(g.rows, memberRow{})
	}
	g.rows[row].taken = true
	return row
}

// assign follows the coordinator, not what members believe: a stalled member loses its partitions
// when another is given them.
func (g *groupLanes) assign(s *states, op *history.Operation, a *history.AssignmentOp) {
	m, at := g.members[op.Client], cmp.Or(op.Complete, op.Invoke)
	if m == nil {
		return
	}
	for _, p := range g.owned(m) {
		if !slices.Contains(a.Partitions, p) {
			g.owners[p].member = nil
			g.hold(s, p, holding{}, at)
		}
	}
	changed := map[*member]bool{m: true}
	for _, p := range a.Partitions {
		before := g.owners[p]
		if before != nil && a.Generation < before.generation && op.Invoke < before.since {
			continue // an old answer that came late
		}
		if before != nil && before.member != nil {
			changed[before.member] = true
		}
		g.owners[p] = &owner{m, a.Generation, at}
	}
	for m := range changed {
		g.redraw(s, m, at)
	}
}

func (g *groupLanes) owned(m *member) []history.TopicPartition {
	return slices.DeleteFunc(slices.SortedFunc(maps.Keys(g.owners), state.ComparePartitions),
		func(p history.TopicPartition) bool { return g.owners[p].member != m })
}

// redraw brings a member's row, and the lanes of its partitions, up to date.
func (g *groupLanes) redraw(s *states, m *member, at int64) {
	h, owned := holding{member: m.name, row: m.row}, g.owned(m)
	if m.stalled {
		h.change = history.MemberStalled
	}
	for _, p := range owned {
		g.hold(s, p, h, at)
	}
	if m.row != noRow {
		h.partitions = owned
		g.rows[m.row].course = turned(s, g.rows[m.row].course, h, at)
	}
}

func (g *groupLanes) hold(s *states, p history.TopicPartition, h holding, at int64) {
	if g.ownerLanes[p] == nil && len(g.ownerLanes) == maxGroupPartitions {
		g.crowded = true
		return
	}
	g.ownerLanes[p] = turned(s, g.ownerLanes[p], h, at)
}

// turned adds a state that differs from the last. Operations are only nearly in the order of time.
func turned(s *states, c course[holding], h holding, at int64) course[holding] {
	if len(c) > 0 {
		last := c[len(c)-1]
		if last.state.member == h.member && last.state.change == h.change && slices.Equal(last.state.partitions, h.partitions) {
			return c
		}
		at = max(at, last.began)
	}
	return keep(s, c, since[holding]{at, h})
}

func (g *groupLanes) coordinated(s *states, op *history.Operation) {
	if n := len(g.coordinators); n > 0 {
		last := &g.coordinators[n-1]
		if last.node == op.Node {
			last.to = max(last.to, op.Complete)
			return
		}
		if op.Invoke < last.from {
			return // a late answer of the coordinator before
		}
	}
	g.coordinators = keep(s, g.coordinators, coordination{op.Node, op.Complete, op.Complete})
}
