package checkers

import (
	"cmp"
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

// groupProgress looks for groups that stop consuming. It accuses the cluster only by evidence that
// no client can cause, and names the library where the evidence points to a client.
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
			g.noteStanding(op, p)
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
	for _, w := range c.stallWindows() {
		c.machine = append(c.machine, w.window)
	}
	c.calm = c.quiet()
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
		if !c.attemptsMissing() {
			c.underLoad(g)
		}
	}
	switch {
	case c.attemptsMissing():
		c.missing = append(c.missing, endsEarly)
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

// undisturbed is the part of a time in which neither the machine stalled, nor the workload had
// taken a member away.
func (c *groupProgress) undisturbed(g *groupCourse, w window) int64 {
	if w.length() == 0 {
		return 0
	}
	var busy []window
	for _, b := range slices.Concat(g.troubled, c.machine) {
		if b = b.within(w); b.length() > 0 {
			busy = append(busy, b)
		}
	}
	slices.SortFunc(busy, func(a, b window) int { return cmp.Compare(a.from, b.from) })
	var sum int64
	for _, b := range busy {
		sum, w.from = sum+max(0, b.from-w.from), max(w.from, b.to)
	}
	return sum + w.length()
}

// underLoad judges the stalls of a group in quiet time. It reports the gravest.
func (c *groupProgress) underLoad(g *groupCourse) {
	var worst stallFinding
	for _, p := range slices.SortedFunc(maps.Keys(g.partitions), partition.Compare) {
		for _, s := range g.partitions[p].past {
			s.from = max(s.from, c.lagsSince(p, s))
			for _, quiet := range c.calm {
				if w := s.within(quiet); w.length() >= notableStall {
					f := c.classify(g, p, s, w)
					if cmp.Or(cmp.Compare(f.weight, worst.weight), cmp.Compare(f.took, worst.took)) > 0 {
						worst = f
					}
				}
			}
		}
	}
	switch worst.weight {
	case byClient:
		c.clients = append(c.clients, worst.Sentence)
	case byUnknown:
		c.missing = append(c.missing, worst.Sentence)
	case byCluster:
		c.violateBy(worst.Violation, worst.by...)
	}
}

// lagsSince is when a record was first acknowledged that a stalled group had not got.
func (c *groupProgress) lagsSince(p partition, s groupStall) int64 {
	for _, op := range c.Operations().Sends(p).In(stretchOf{From: s.next, To: everywhere.To}) {
		if op.Outcome == history.OK && slices.ContainsFunc(op.Produce.Offsets, func(at int64) bool { return at >= s.next }) {
			return op.Complete
		}
	}
	return s.to
}

// stallBlame says who caused a stall. The gravest is the highest.
type stallBlame int

const (
	byClient stallBlame = iota + 1
	byUnknown
	byCluster
)

type stallFinding struct {
	Violation
	by     []*history.Operation
	weight stallBlame // 0: the stall is harmless
	took   int64
}

func roughly(nanos int64) time.Duration { return time.Duration(nanos).Round(time.Second) }

// classify judges the part w of a stall, in which the partition lagged and no fault was active.
func (c *groupProgress) classify(g *groupCourse, p partition, s groupStall, w window) stallFinding {
	bound := stallSlack + 2*g.session
	f := stallFinding{took: w.length(), Violation: Violation{Facts: aboutGroup(g.name, p).missed(time.Duration(bound), w.length())}}
	f.Sentence = fmt.Sprintf("group %s got no new record of %s for %s without a fault, from %s on", g.name, p, roughly(w.length()), c.clock(w.from))
	refusal := slices.IndexFunc(g.refusals, func(r refusalRun) bool { return c.undisturbed(g, r.window().within(w)) >= bound })
	switch free := c.undisturbed(g, w); {
	case refusal >= 0:
		r := g.refusals[refusal]
		f.weight, f.Kind, f.by, f.Nodes = byCluster, KindGroupRefused, []*history.Operation{s.last, r.first, r.last}, knownNodes(r.first, r.last)
		f.Facts = f.Facts.by(f.Nodes...)
		f.Sentence += fmt.Sprintf(": the cluster refused %s of its members, the last with %s", plural(r.count, "request"), r.last.Error)
	case g.protocol == history.ProtocolConsumer && c.undisturbed(g, s.unowned.within(w)) >= bound:
		f.weight, f.Kind, f.by = byCluster, KindUnassigned, []*history.Operation{s.last}
		f.Sentence += ": the coordinator assigned it to nobody, while the members committed other partitions"
	case s.owner != nil && free >= notableStall && c.servedMeanwhile(g, p, w):
		f.weight = byClient
		f.Sentence += fmt.Sprintf(", although %s had the partition and no coordinator refused it: that points to the client", memberName(s.owner))
	case free >= bound:
		f.weight = byUnknown
		f.Sentence += ", and the history does not show whether the cluster or a client caused that"
	default:
		return stallFinding{}
	}
	if why := c.starved(w.from, w.to); why != "" && f.weight == byCluster {
		f.weight, f.Sentence = byUnknown, f.Sentence+"; "+why
	}
	return f
}

// servedMeanwhile reports whether nothing in a time speaks against the cluster: it did not keep
// refusing the group, and no other group stalled in the partition.
func (c *groupProgress) servedMeanwhile(g *groupCourse, p partition, w window) bool {
	for _, other := range c.groups {
		if there := other.partitions[p]; other != g && there != nil &&
			slices.ContainsFunc(there.past, func(s groupStall) bool { return s.within(w).length() >= notableStall }) {
			return false
		}
	}
	return !slices.ContainsFunc(g.refusals, func(r refusalRun) bool { return r.window().within(w).length() > 0 })
}
