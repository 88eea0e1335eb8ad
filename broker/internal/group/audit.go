package group

import (
	"encoding/binary"
	"hash/crc32"
	"maps"
	"slices"

	"soak/history"
)

// The coordinator's audit events. They are made from the state in memory and not from the entries,
// so that they show a change which was never written.

// audit is what the current step has to report.
type audit struct {
	touched []*group
	member  string // who would have caused a rebalance
	cause   history.CoordinatorCause
	commits bool // a change of nothing but offsets is reported
	scratch []byte
}

// TellCommits has every commit reported.
func (c *Coordinator) TellCommits() { c.audit.commits = true }

// TellLoaded reports every group, after Start.
func (c *Coordinator) TellLoaded() {
	for _, g := range inOrder(c.groups) {
		c.tellState(g, true)
	}
}

// touch has a group reported at the end of the step.
func (c *Coordinator) touch(g *group) {
	if !slices.Contains(c.audit.touched, g) {
		c.audit.touched = append(c.audit.touched, g)
	}
}

// touchOffsets is touch for a change of a group's offsets.
func (c *Coordinator) touchOffsets(g *group) {
	if c.audit.commits {
		c.touch(g)
	}
}

// because notes why a rebalance may begin.
func (c *Coordinator) because(member string, cause history.CoordinatorCause) {
	c.audit.member, c.audit.cause = member, cause
}

// tellChange reports a transition that is about to be made.
func (c *Coordinator) tellChange(g *group, to state) {
	e := &history.GroupChange{
		Journal: c.host.Place(), Group: g.id, From: g.state.phase(), To: to.phase(), Generation: g.generation,
		Timeout: int64(g.rebalanceTimeout()),
	}
	if to == preparing {
		e.Member, e.Cause = c.audit.member, c.audit.cause
	}
	c.host.Tell(e)
	c.touch(g)
}

// expel removes a member, and reports why.
func (c *Coordinator) expel(g *group, m *member, cause history.CoordinatorCause) {
	c.host.Tell(&history.MemberRemoval{Journal: c.host.Place(), Group: g.id, Generation: g.generation, Member: c.view(m), Cause: cause})
	c.because(m.id, cause)
	c.touch(g)
	c.remove(g, m)
}

// tellStep reports the groups that the step has changed, once that is appended.
func (c *Coordinator) tellStep() {
	a := &c.audit
	for _, g := range a.touched {
		c.tellState(g, false)
	}
	clear(a.touched)
	a.touched, a.member, a.cause = a.touched[:0], "", ""
}

func (c *Coordinator) tellState(g *group, loaded bool) {
	e := &history.GroupState{
		Journal: c.host.Place(), Group: g.id, Loaded: loaded, Phase: g.state.phase(), Generation: g.generation,
		Protocol: g.protocol, Leader: g.leader, Offsets: len(g.offsets),
	}
	if c.groups[g.id] != g {
		e.Phase = history.PhaseDead
	}
	for _, m := range g.members {
		if !m.fresh {
			e.Members = append(e.Members, c.view(m))
		}
	}
	for _, o := range inOrder(g.offsets) {
		e.Checksum += c.checksum(o)
	}
	for _, at := range slices.Sorted(maps.Keys(g.pending)) {
		for _, o := range g.pending[at] {
			e.Pending, e.Checksum = e.Pending+1, e.Checksum+c.checksum(o)
		}
	}
	c.host.Tell(e)
}

func (c *Coordinator) view(m *member) history.CoordinatedMember {
	v := history.CoordinatedMember{
		ID: m.id, Instance: orEmpty(m.instance), Session: int64(millis(m.session)), Rebalance: int64(millis(m.rebalance)),
		Assignment: crc32.ChecksumIEEE(m.assignment),
	}
	if m.joining == nil && m.syncing == nil && m.held == 0 {
		v.Silent = c.host.Now() - m.heard
	}
	return v
}

func (c *Coordinator) checksum(o *offset) uint32 {
	b := append(append(c.audit.scratch[:0], o.topic...), o.metadata...)
	for _, n := range [...]int64{int64(o.partition), o.offset, int64(o.leaderEpoch)} {
		b = binary.BigEndian.AppendUint64(b, uint64(n))
	}
	c.audit.scratch = b
	return crc32.ChecksumIEEE(b)
}

func (s state) phase() history.CoordinatedPhase { return history.CoordinatedPhase(s.String()) }
