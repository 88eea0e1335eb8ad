package invariants

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
)

// group is what one coordinator has reported of a group's state machine.
type group struct {
	phase      history.CoordinatedPhase
	generation int32
	entered    *history.Event // its transition, or its load
	moved      bool           // it made a transition since its last GroupState
	silent     []silence
}

// silence is the first report of a member whose session is over.
type silence struct {
	member string
	by     *history.Event
}

// groupSteps are the transitions of Kafka's classic groups, with what each adds to the generation.
var groupSteps = map[[2]history.CoordinatedPhase]int32{
	{history.PhaseEmpty, history.PhasePreparing}:      0,
	{history.PhaseStable, history.PhasePreparing}:     0,
	{history.PhaseCompleting, history.PhasePreparing}: 0,
	{history.PhasePreparing, history.PhaseCompleting}: 1,
	{history.PhasePreparing, history.PhaseEmpty}:      1,
	{history.PhaseCompleting, history.PhaseStable}:    0,
}

func (r *reign) group(id string) *group {
	if r.groups[id] == nil {
		r.groups[id] = &group{phase: history.PhaseEmpty}
	}
	return r.groups[id]
}

// unknown reports whether a group may be in any state, which an earlier round has left.
func (c *coordinators) unknown(r *reign, id string) bool {
	return c.inherited(r) && r.now[id] == nil && r.group(id).entered == nil
}

func (c *coordinators) groupChange(r *reign, e *history.Event, b *history.GroupChange) {
	g := r.group(b.Group)
	adds, legal := groupSteps[[2]history.CoordinatedPhase{g.phase, b.To}]
	if (!legal || b.Generation != g.generation+adds) && !c.unknown(r, b.Group) {
		c.report(r, kindGroupIllegal, b.Group, judge.Facts{}, fmt.Sprintf("the coordinator n%d moved group %s from %s in generation %d to %s in generation %d",
			e.Node, b.Group, g.phase, g.generation, b.To, b.Generation), g.entered, e)
	}
	g.phase, g.generation, g.entered, g.moved = b.To, b.Generation, e, true
	r.awaitPhase(b.Group, b.To, e, b.Timeout)
}

// awaitPhase: a rebalance waits for joins, and then for syncs, for one rebalance timeout each.
func (r *reign) awaitPhase(id string, phase history.CoordinatedPhase, since *history.Event, timeout int64) {
	if phase == history.PhasePreparing || phase == history.PhaseCompleting {
		r.await(id, "in "+string(phase), since, since.Time+timeout)
	} else {
		r.await(id, "", nil, 0)
	}
}

// removal checks that a member which is removed for a timeout has had all of it.
func (c *coordinators) removal(r *reign, e *history.Event, b *history.MemberRemoval) {
	g := r.group(b.Group)
	var had, bound int64
	var what string
	switch {
	case b.Cause == history.CauseSessionTimeout:
		had, bound, what = b.Member.Silent, b.Member.Session, "of silence; its session timeout"
	case g.entered == nil:
	case b.Cause == history.CauseRebalanceTimeout, b.Cause == history.CauseSyncTimeout && g.phase == history.PhaseCompleting:
		had, bound, what = e.Time-g.entered.Time, b.Member.Rebalance, "in "+string(g.phase)+"; its rebalance timeout"
	}
	if had < bound {
		c.report(r, kindTimerEarly, b.Group, judge.Facts{}, fmt.Sprintf("the coordinator n%d removed member %s from group %s after %s %s is %s",
			e.Node, b.Member.ID, b.Group, length(had), what, length(bound)), g.entered, e)
	}
}

func (c *coordinators) groupState(r *reign, e *history.Event, b *history.GroupState) {
	g := r.group(b.Group)
	if c.unknown(r, b.Group) {
		g.phase, g.generation = b.Phase, b.Generation
	}
	if b.Loaded {
		g.phase, g.generation, g.entered = b.Phase, b.Generation, e
		var timeout int64
		for _, m := range b.Members {
			timeout = max(timeout, m.Rebalance)
		}
		r.awaitPhase(b.Group, b.Phase, e, timeout)
	}
	if b.Phase == history.PhasePreparing && slices.ContainsFunc(b.Members, func(m history.CoordinatedMember) bool { return m.Instance != "" }) {
		r.await(b.Group, "", nil, 0) // it waits for static members until their sessions end
	}
	before := r.now[b.Group]
	if wrong := g.contradiction(b, before); wrong != "" {
		c.report(r, kindGroupIllegal, b.Group, judge.Facts{}, fmt.Sprintf("the coordinator n%d had group %s as %s in generation %d, %s", e.Node, b.Group, b.Phase, b.Generation, wrong), before, e)
	}
	g.moved = false
	c.sessions(r, g, e, b)
	if b.Phase == history.PhaseDead {
		delete(r.groups, b.Group)
	}
}

// contradiction says what is wrong with a group at the end of a step, "" if nothing is.
func (g *group) contradiction(b *history.GroupState, before *history.Event) string {
	inGeneration := b.Phase == history.PhaseStable || b.Phase == history.PhaseCompleting
	switch {
	case b.Phase == history.PhaseDead && g.phase == history.PhaseEmpty:
	case b.Phase != g.phase || b.Generation != g.generation:
		return fmt.Sprintf("without a transition from %s in generation %d", g.phase, g.generation)
	case b.Phase == history.PhaseEmpty && len(b.Members) > 0:
		return "with the member " + b.Members[0].ID
	case inGeneration && !slices.ContainsFunc(b.Members, func(m history.CoordinatedMember) bool { return m.ID == b.Leader }):
		return fmt.Sprintf("and its leader %q was no member", b.Leader)
	case inGeneration && !g.moved && before != nil && len(before.Body.(*history.GroupState).Members) != len(b.Members):
		return fmt.Sprintf("with %d members instead of %d, and began no rebalance", len(b.Members), len(before.Body.(*history.GroupState).Members))
	}
	for i, m := range b.Members {
		if slices.ContainsFunc(b.Members[:i], func(x history.CoordinatedMember) bool {
			return x.ID == m.ID || x.Instance != "" && x.Instance == m.Instance
		}) {
			return "with two members for " + m.ID
		}
	}
	return ""
}

// sessions checks that no member outlasts its session. A node that stood still ends its sessions
// one by one in the same instant, so it takes two reports.
func (c *coordinators) sessions(r *reign, g *group, e *history.Event, b *history.GroupState) {
	var still []silence
	for _, m := range b.Members {
		if m.Silent <= m.Session {
			continue
		}
		s := silence{m.ID, e}
		if i := slices.IndexFunc(g.silent, func(s silence) bool { return s.member == m.ID }); i >= 0 {
			s = g.silent[i]
		}
		if still = append(still, s); e.Time-s.by.Time > int64(100*time.Millisecond) {
			c.report(r, kindTimerMissed, b.Group, judge.Facts{}.Overdue(time.Duration(m.Session), m.Silent), fmt.Sprintf(
				"the coordinator n%d still had member %s in group %s after %s of silence; its session timeout is %s",
				e.Node, m.ID, b.Group, length(m.Silent), length(m.Session)), r.load, e)
		}
	}
	g.silent = still
}

// groupSummary is for coordinators.summary. Offsets count if every commit was reported.
func groupSummary(g *history.GroupState, offsets bool) []string {
	members := slices.SortedFunc(slices.Values(g.Members), func(a, b history.CoordinatedMember) int { return strings.Compare(a.ID, b.ID) })
	ids := make([]string, len(members))
	for i, m := range members {
		ids[i] = m.ID
	}
	out := []string{
		fmt.Sprintf("as %s in generation %d", g.Phase, g.Generation), fmt.Sprintf("with the members %v", ids),
		fmt.Sprintf("with the leader %q and the protocol %q", g.Leader, g.Protocol),
	}
	for _, m := range members {
		out = append(out, fmt.Sprintf("with member %s as instance %q, with timeouts of %s and %s and the assignment %08x", m.ID, m.Instance, length(m.Session), length(m.Rebalance), m.Assignment))
	}
	if offsets {
		out = append(out, fmt.Sprintf("with %d committed and %d pending offsets (checksum %08x)", g.Offsets, g.Pending, g.Checksum))
	}
	return out
}
