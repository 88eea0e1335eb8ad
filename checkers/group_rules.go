package checkers

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"soak/history"
)

// attemptReach is how long after its effect an attempt may be recorded. Clients give up sooner.
const attemptReach = int64(10 * time.Minute)

const endsEarly = "operations may be missing at the end of the history"

// attemptsMissing reports whether the run may have ended with attempts still under way.
func (s *shared) attemptsMissing() bool {
	return s.historyCut() || s.run.Interrupted != "" || s.run.HarnessError != ""
}

// unrecorded are grounds for an anomaly that an attempt may explain which was under way when the
// run was cut short.
func (s *shared) unrecorded(at int64) []grounds {
	w := window{from: s.LastAnswer() - attemptReach}
	if !s.attemptsMissing() || at <= w.from {
		return nil
	}
	if len(s.run.Phases) > 0 {
		w.from = max(w.from, s.run.Phases[0].Start)
	}
	return []grounds{{excuseUnrecorded, "the history", w, endsEarly}}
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
func (l *violations) violateBy(v Violation, by ...*history.Operation) { l.violate(evidenced(v, by...)) }

// evidenced adds the operations that show a violation. The last one gives its time.
func evidenced(v Violation, by ...*history.Operation) Violation {
	for _, op := range by {
		v.Time, v.Operations, v.Evidence = op.Complete, append(v.Operations, op.ID), append(v.Evidence, opLine(op))
	}
	return v
}

// earliestFirst is for checkers that judge group by group.
func (l *violations) earliestFirst() {
	slices.SortStableFunc(l.found, func(a, b Violation) int { return cmp.Compare(a.Time, b.Time) })
	l.attached = 0
}
