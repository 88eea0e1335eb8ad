package groups

import (
	"cmp"
	"fmt"
	"maps"

	"soak/checkers/internal/judge"
	"soak/history"
)

// OneOwnerID is the id in verdicts.
const OneOwnerID = "one-owner"

// OneOwner is a line of the table of checkers.
var OneOwner = &judge.Entry{
	Info: judge.Info{
		ID: OneOwnerID, Family: OneOwnerID,
		Short: "a partition has one owner in a generation",
		What:  "no partition is assigned to two members of a group in one generation or member epoch",
	},
	Needs: judge.RecordsOf(history.KindAssignment),
	Kinds: judge.Kinds{
		judge.KindTwoOwners: "group partition",
	},
	Logs:    []string{judge.OffsetsLog},
	Instant: true,
	New:     newOneOwner,
}

// oneOwner compares the assignments of one generation. It never compares by the clock: a member
// that has stalled still believes in its old partitions.
type oneOwner struct {
	judge.Base
	groups     map[string]map[int32]*groupGeneration
	beginnings beginnings
	rebalances judge.Rebalances
	checked    int64
	contested  bool // some generation had two members
}

type groupGeneration struct {
	owners   map[history.TopicPartition]*history.Operation
	member   memberIdentity // the first
	last     int64          // its latest assignment
	violated bool
}

// memberIdentity is a member's id, or the instance of a static member, whose successor inherits the
// partitions within the generation.
type memberIdentity struct{ instance, member string }

func identityOf(m history.Membership) memberIdentity {
	if m.Instance != "" {
		return memberIdentity{instance: m.Instance}
	}
	return memberIdentity{member: m.Member}
}

func newOneOwner(b judge.Base) judge.Checker {
	return &oneOwner{Base: b, beginnings: newBeginnings(), groups: map[string]map[int32]*groupGeneration{}}
}

func (c *oneOwner) Operation(op *history.Operation) {
	c.beginnings.note(c.Shared, op)
	a, ok := op.Payload().(*history.AssignmentOp)
	if !ok || op.Outcome != history.OK {
		return
	}
	c.rebalances.Add(op)
	c.checked++
	g, who := c.generation(a, op.Complete), identityOf(a.Membership)
	c.contested = c.contested || who != g.member
	for _, p := range a.Partitions {
		switch first := g.owners[p]; {
		case first == nil:
			g.owners[p] = op
		case identityOf(first.Payload().(*history.AssignmentOp).Membership) != who && !g.violated:
			anew := c.beginnings.mayBeNew(c.Traits(), a.Group, first, op)
			if c.twoOwners(first, op, p, anew); anew {
				delete(c.groups, a.Group)
				g = c.generation(a, op.Complete)
				for _, own := range a.Partitions {
					g.owners[own] = op
				}
				return
			}
			g.violated = true
		}
	}
}

// generation finds that of an assignment. A new one ends those that have long been superseded.
func (c *oneOwner) generation(a *history.AssignmentOp, at int64) *groupGeneration {
	all := c.groups[a.Group]
	if all == nil {
		all = map[int32]*groupGeneration{}
		c.groups[a.Group] = all
	}
	g := all[a.Generation]
	if g == nil {
		var superseded int32
		for n, old := range all {
			if old.last < at-attemptReach {
				superseded = max(superseded, n)
			}
		}
		maps.DeleteFunc(all, func(n int32, _ *groupGeneration) bool { return n < superseded })
		g = &groupGeneration{owners: map[history.TopicPartition]*history.Operation{}, member: identityOf(a.Membership)}
		all[a.Generation] = g
	}
	g.last = max(g.last, at)
	return g
}

func (c *oneOwner) twoOwners(first, second *history.Operation, p history.TopicPartition, anew bool) {
	if !anew && c.Counted(judge.KindTwoOwners) {
		return
	}
	a, b := first.Payload().(*history.AssignmentOp), second.Payload().(*history.AssignmentOp)
	v := judge.Violation{Kind: judge.KindTwoOwners, Nodes: judge.KnownNodes(first, second), Facts: judge.AboutGroup(b.Group, p)}
	period, note := "generation", "; in a classic group, one of the members computes the assignment"
	if b.Request == history.RequestGroupHeartbeat {
		period, note, v.Facts = "member epoch", "", v.Facts.By(judge.KnownNodes(second)...)
	}
	v.Sentence = fmt.Sprintf("%s had two owners in %s %d of group %s: %s gave it to %s as %s, and %s to %s as %s%s",
		p, period, b.Generation, b.Group, judge.CoordinatorName(first.Node), memberName(first), cmp.Or(a.Instance, a.Member),
		judge.CoordinatorName(second.Node), memberName(second), cmp.Or(b.Instance, b.Member), note)
	anomaly := judge.Anomaly{Violation: judge.Evidenced(v, first, second), Written: first.Invoke}
	if anew {
		anomaly = pleadNewGroup(anomaly, first, second)
	}
	c.Suspect(anomaly)
}

func (c *oneOwner) Finish() judge.Verdict {
	var missing []string
	if attemptsMissing(c.Shared) {
		missing = append(missing, endsEarly)
	}
	if c.rebalances.Count == 0 && c.Run.TimeLimit == 0 { // a small test asks for no rebalance
		missing = append(missing, "no group rebalanced")
	}
	v := c.Verdict(c.checked, "assignments", fmt.Sprintf("no partition had two owners, through %s", judge.Plural(c.rebalances.Count, "rebalance")), missing)
	if v.Outcome == judge.Holds && !c.contested {
		v.Outcome, v.Reason = judge.NotApplicable, "no generation of a group had two members"
	}
	return v
}
