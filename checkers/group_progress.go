package checkers

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"soak/history"
)

// The violations of group-progress.
const (
	KindGroupStuck   = "group-stuck"
	KindGroupRefused = "group-refused"
	KindUnassigned   = "partition-unassigned"
)

const (
	// stallSlack and two sessions bound a stall under load, in time without any disturbance.
	stallSlack = int64(time.Minute)
)

// groupProgress looks for groups that stop consuming. It needs evidence to blame the cluster, and
// evidence to blame a client. A stall without either is inconclusive.
type groupProgress struct {
	violations
	groups map[string]*groupCourse

	machine []window // stalls
	calm    []window // quiet time
	clients []string // what clients did wrong
	missing []string
}

func newGroupProgress(s *shared) Checker {
	return &groupProgress{violations: violations{shared: s, id: GroupProgress}, groups: map[string]*groupCourse{}}
}

func (c *groupProgress) Operation(op *history.Operation) {
	if m, ok := op.Payload().(*history.MemberOp); ok && c.groups[m.Group] == nil {
		c.groups[m.Group] = newGroupCourse(op, m)
	}
	g := c.groups[groupOf(op)]
	if g == nil {
		return
	}
	if op.Attempt() != nil {
		g.asked(op)
	}
	switch p := op.Payload().(type) {
	case *history.MemberOp:
		g.member(op, p)
	case *history.AssignmentOp:
		if op.Outcome == history.OK {
			g.assigned(op, p)
		}
	case *history.DeliveryOp:
		g.delivered(op, p)
	case *history.GroupEndOp:
		if p.Replaced {
			g.second = op
		} else {
			g.first = op
			g.noteSlowness(op, p)
		}
	}
}

// groupOf is the group that an operation is about, "" if none.
func groupOf(op *history.Operation) string {
	switch p := op.Payload().(type) {
	case *history.MemberOp:
		return p.Group
	case *history.GroupRequestOp:
		return p.Group
	case *history.AssignmentOp:
		return p.Group
	case *history.DeliveryOp:
		return p.Group
	case *history.OffsetCommitOp:
		return p.Group
	case *history.OffsetFetchOp:
		return p.Group
	case *history.GroupEndOp:
		return p.Group
	}
	return ""
}

func (c *groupProgress) Finish() Verdict {
	c.machine, c.calm = c.stallTimes(), c.quiet()
	for _, g := range c.groups {
		for p := range c.partitions() {
			if slices.Contains(g.topics, p.Topic) {
				g.partition(p)
			}
		}
		g.close(c.LastAnswer())
	}
	for _, name := range slices.Sorted(maps.Keys(c.groups)) {
		g := c.groups[name]
		c.atTheEnd(g)
		c.underLoad(g)
	}
	switch {
	case c.attemptsMissing():
		c.missing = append([]string{endsEarly}, c.missing...)
	case len(c.groups) == 0:
		c.missing = append(c.missing, "no group had a member")
	}
	holds := fmt.Sprintf("%s committed all that was written", plural(int64(len(c.groups)), "group"))
	if len(c.clients) > 0 {
		holds += "; but " + list(c.clients)
	}
	c.earliestFirst()
	v := c.verdict(int64(len(c.groups)), "groups", holds, c.missing)
	v.Measures = append(v.Measures, Measure{Name: "stalls of clients", Seen: int64(len(c.clients))})
	return v
}

// outside is how much of a time is left without some others.
func outside(w window, cuts ...[]window) int64 {
	return lengthOf(without([]window{w}, slices.Concat(cuts...)))
}

// underLoad judges the stalls of a group in quiet time. Its partitions mostly stall together, so it
// reports only the longest stall that nothing excuses, and names only a client's longest.
func (c *groupProgress) underLoad(g *groupCourse) {
	var worst, byClient anomaly
	for _, p := range slices.SortedFunc(maps.Keys(g.partitions), partition.Compare) {
		for _, s := range g.partitions[p].past {
			for _, a := range c.anomalies(g, p, s) {
				switch {
				case c.unexcused(a):
					if a.Facts.Took > worst.Facts.Took {
						worst = a
					}
				default:
					if c.suspect(a); blamesClient(a) && a.Facts.Took > byClient.Facts.Took {
						byClient = a
					}
				}
			}
		}
	}
	if byClient.Kind != "" {
		c.clients = append(c.clients, byClient.Sentence)
	}
	if worst.Kind != "" {
		c.suspect(worst)
	}
}

func blamesClient(a anomaly) bool {
	return slices.ContainsFunc(a.pleas, func(g grounds) bool { return g.excuse == excuseClient })
}

// anomalies judges the parts of a stall in which an acknowledged record waited, and no fault was
// active.
func (c *groupProgress) anomalies(g *groupCourse, p partition, s groupStall) (all []anomaly) {
	due := c.firstAckedFrom(p, s.next)
	if due == nil {
		return nil
	}
	var parts []window
	for _, quiet := range c.calm {
		w := s.within(quiet).within(window{due.to, never})
		if w.length() > 0 {
			parts = append(parts, w)
		}
		if w.length() < notableStall {
			continue
		}
		if a, found := c.classify(g, p, s, w); found {
			all = append(all, a)
		}
	}
	if len(parts) > 1 && !slices.ContainsFunc(all, func(a anomaly) bool { return !blamesClient(a) }) {
		all = append(all, c.inParts(g, p, s, without(parts, blamedTimes(all)))...)
	}
	return all
}

// blamedTimes are the times for which there is evidence against a client.
func blamedTimes(all []anomaly) (out []window) {
	for _, a := range all {
		out = append(out, a.pleas[0].window)
	}
	return out
}

// inParts finds a stall that reaches its bound only if the times between faults are added up. Each
// fault may have made the group begin anew, so that accuses nobody.
func (c *groupProgress) inParts(g *groupCourse, p partition, s groupStall, parts []window) []anomaly {
	bound := g.stallBound()
	refused := g.refusals.find(func(request history.Request, r failureRun) bool {
		meanwhile := without(parts, []window{{0, r.within(s.window).from}, {r.within(s.window).to, 0}})
		return lengthOf(without(meanwhile, g.exceptedFor(request))) >= bound
	})
	if refused == nil && lengthOf(without(parts, g.troubled)) < bound {
		return nil
	}
	w := window{parts[0].from, parts[len(parts)-1].to}
	v := Violation{Kind: KindGroupStuck, Facts: aboutGroup(g.name, p).missed(time.Duration(bound), lengthOf(parts))}
	v.Sentence = fmt.Sprintf("group %s got no new record of %s for %s between faults, from %s on", g.name, p, roughly(lengthOf(parts)), c.clock(w.from))
	a := anomaly{Violation: evidenced(v, s.last), checker: c.id}
	a.Time = w.to
	return []anomaly{a.plead(grounds{excuseLittleCalm, "group " + g.name, w, "no time between two faults was as long as the bound"})}
}

func (g *groupCourse) stallBound() int64 { return stallSlack + 2*g.session }

// exceptedFor are the times in which the workload itself may keep a request from succeeding. A
// coordinator answers the waiting joins within the rebalance timeout, whoever else is away.
func (g *groupCourse) exceptedFor(request history.Request) []window {
	if request == history.RequestJoinGroup {
		return g.empty
	}
	return g.troubled
}

func roughly(nanos int64) time.Duration { return time.Duration(nanos).Round(time.Second) }

// classify judges such a part w of a stall. The time in which the workload had taken a member away
// does not count.
func (c *groupProgress) classify(g *groupCourse, p partition, s groupStall, w window) (a anomaly, found bool) {
	bound := g.stallBound()
	v := Violation{Kind: KindGroupStuck, Facts: aboutGroup(g.name, p).missed(time.Duration(bound), w.length())}
	v.Sentence = fmt.Sprintf("group %s got no new record of %s for %s without a fault, from %s on", g.name, p, roughly(w.length()), c.clock(w.from))
	by, lost, excepted := []*history.Operation{s.last}, w, g.troubled
	var pleas []grounds
	refusal := g.refusals.find(func(request history.Request, r failureRun) bool {
		excepted = g.exceptedFor(request)
		return outside(r.within(w), excepted) >= bound
	})
	if refusal == nil {
		excepted = g.troubled
	}
	switch free := outside(w, g.troubled); {
	case refusal != nil:
		v.Kind, v.Nodes, lost = KindGroupRefused, knownNodes(refusal.first, refusal.last), refusal.within(w)
		v.Facts, by = v.Facts.by(v.Nodes...), append(by, refusal.first, refusal.last)
		v.Sentence += ": " + refusal.words()
	case g.protocol == history.ProtocolConsumer && outside(s.unowned.within(w), g.troubled) >= bound:
		v.Kind, lost = KindUnassigned, s.unowned.within(w)
		v.Sentence += ": the coordinator assigned it to nobody, while the members committed other partitions"
	case s.owner != nil && 2*s.owned.within(w).length() >= w.length() && free >= notableStall && !g.hindered(w) && c.readByOthers(g, p, s, w):
		why := "no request kept failing, and another group read on"
		v.Sentence += fmt.Sprintf(", although %s had the partition, %s: that points to the client", memberName(s.owner), why)
		pleas = []grounds{{excuseClient, memberName(s.owner), w, why}}
	case free >= bound:
		pleas = []grounds{unknownCause(g, w)}
	default:
		return a, false
	}
	a = anomaly{Violation: evidenced(v, by...), written: s.from, checker: c.id}
	a.Time = lost.to
	return a.plead(pleas...).plead(c.slowMachine(lost, excepted, bound)...).plead(c.unrecorded(lost.to)...), true
}

func (r *failureRun) words() string {
	last := r.last.Attempt()
	if last.Code == 0 {
		return fmt.Sprintf("the cluster did not serve %s of its members, and left the last, %s, unanswered", plural(r.count, "request"), last.Request)
	}
	return fmt.Sprintf("the cluster refused %s of its members, the last with %s", plural(r.count, "request"), r.last.Error)
}

func unknownCause(g *groupCourse, w window) grounds {
	return grounds{excuseUnknownCause, "group " + g.name, w, "the history does not show whether the cluster or a client caused that"}
}

// slowMachine are the machine's grounds for a time that reached a bound. Stalls count only if it
// would not have without them: a group's bounds are long, and most stalls short.
func (c *groupProgress) slowMachine(w window, excepted []window, bound int64) (all []grounds) {
	if stall := stallIn(c.stallWindows(), w); stall != nil && outside(w, excepted, c.machine) < bound {
		all = append(all, c.stallGrounds(stall.event))
	}
	if g, starved := c.starvation(w); starved {
		all = append(all, g)
	}
	return all
}

// readByOthers reports whether the partition's leader served others during a stall: one group got
// past its offset, and none stalled as well. Fetches are not recorded, so only this clears the
// leader.
func (c *groupProgress) readByOthers(g *groupCourse, p partition, s groupStall, w window) (read bool) {
	for _, other := range c.groups {
		there := other.partitions[p]
		if other == g || there == nil {
			continue
		}
		if slices.ContainsFunc(there.past, func(s groupStall) bool { return s.within(w).length() >= notableStall }) {
			return false
		}
		read = read || other.fetchesLike(g) && other.started.Complete <= w.from && there.stall.next > s.next
	}
	return read
}

// fetchesLike reports whether a leader that serves this group can serve the other one. A pipeline
// waits for the last stable offset, which others do not.
func (g *groupCourse) fetchesLike(other *groupCourse) bool { return g.pipeline || !other.pipeline }
