package checkers

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"soak/history"
)

// Ids of the checkers of consumer groups.
const (
	CommittedOffsets = "committed-offsets"
	OneOwner         = "one-owner"
	MembersFenced    = "members-fenced"
	GroupDelivery    = "group-delivery"
	GroupProgress    = "group-progress"
)

// groupRules are the checkers of consumer groups.
func groupRules() []RuleEntry {
	rule := func(id string, needs history.PayloadKind, make func(*shared) Checker, short, what string) RuleEntry {
		return RuleEntry{Info: Info{ID: id, Family: id, Short: short, What: what}, Needs: needs, make: make}
	}
	return []RuleEntry{
		rule(CommittedOffsets, history.KindOffsetCommit, newCommittedOffsets, "no acknowledged commit is lost",
			"a group's committed offset is that of its latest commit, and never one that was refused or aborted"),
		rule(OneOwner, history.KindAssignment, newOneOwner, "a partition has one owner in a generation",
			"no partition is assigned to two members of a group in one generation or member epoch"),
		rule(MembersFenced, history.KindAssignment, newMembersFenced, "commits of old generations are refused",
			"a classic group refuses a commit that is sent with an old generation after a newer one was synced"),
		rule(GroupDelivery, history.KindDelivery, newGroupDelivery, "every record reaches each group",
			"a group gets every acknowledged record below its final committed offset, in order within one assignment"),
		rule(GroupProgress, history.KindGroupEnd, newGroupProgress, "groups keep consuming after healing",
			"without faults, the cluster lets every group consume and commit what was written"),
	}
}

// attemptReach is how long after its effect an attempt may be recorded. Clients give up sooner.
const attemptReach = int64(10 * time.Minute)

const endsEarly = "operations may be missing at the end of the history"

// attemptsMissing reports whether the run may have ended with attempts still under way.
func (s *shared) attemptsMissing() bool {
	return s.historyCut() || s.run.Interrupted != "" || s.run.HarnessError != ""
}

func partitionOf(p history.TopicPartition) partition {
	return partition{Topic: p.Topic, Number: p.Partition}
}

// aboutGroup begins the facts of a violation in a group's partition.
func aboutGroup(group string, p partition) Facts {
	f := about(p)
	f.Group = group
	return f
}

// knownNodes are the nodes that answered operations, each once.
func knownNodes(ops ...*history.Operation) (out []int32) {
	for _, op := range ops {
		if op.Node >= 0 && !slices.Contains(out, op.Node) {
			out = append(out, op.Node)
		}
	}
	return out
}

// coordinatorName is a node as the subject of a sentence.
func coordinatorName(id int32) string {
	if id < 0 {
		return "a coordinator"
	}
	return node(id)
}

// memberName is the client of an operation, with its library.
func memberName(op *history.Operation) string {
	if op.Library == "" {
		return op.Client
	}
	return fmt.Sprintf("%s (%s)", op.Client, op.Library)
}

// violateBy reports a violation with the operations that show it. The last one gives its time.
func (l *violations) violateBy(v Violation, by ...*history.Operation) {
	for _, op := range by {
		v.Time, v.Operations, v.Evidence = op.Complete, append(v.Operations, op.ID), append(v.Evidence, opLine(op))
	}
	l.violate(v)
}

// earliestFirst is for checkers that judge group by group.
func (l *violations) earliestFirst() {
	slices.SortStableFunc(l.found, func(a, b Violation) int { return cmp.Compare(a.Time, b.Time) })
	l.attached = 0
}
