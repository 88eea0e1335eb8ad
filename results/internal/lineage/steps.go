package lineage

import (
	"cmp"
	"slices"

	"soak/history"
	"soak/internal/kafka/state"
	"soak/results/words"
)

// The simulator words steps of which nodes say nothing, and doubts those that do not fit the disks
// and the messages. A doubted step that concerns the violation is most likely where it began.

// bearing is how closely a step has to do with the violation.
type bearing int

const (
	unrelated bearing = iota
	nearby            // on its node, or in its topic
	underlies         // it is about the whole cluster, or a coordinator's log
	sameSubject
	samePlace // its group or transaction, in its partition
	sameOffset
)

func (l *Lineage) bearingOf(s *history.StepSeen) bearing {
	here := s.Partition >= 0 && l.has(history.TopicPartition{Topic: s.Topic, Partition: s.Partition})
	named := s.Group != "" && s.Group == l.group || s.TransactionalID != "" && s.TransactionalID == l.txnID
	switch {
	case here && s.Group == "" && s.First >= 0 && l.offset >= 0 && s.First <= l.lastOffset && l.offset <= s.Last:
		return sameOffset
	case here && named:
		return samePlace
	case here, named, s.Topic != "" && s.Topic == l.topic && (s.Partition < 0 || len(l.partitions) == 0):
		return sameSubject
	case s.Topic == "" && s.Group == "" && s.TransactionalID == "", l.isCoordinatorTopic(s.Topic):
		return underlies
	case l.alone() && l.topic == "", s.Partition < 0 && s.Group == "" && slices.Contains(l.nodes, s.Of):
		return underlies
	case slices.Contains(l.nodes, s.Of), s.Topic == l.topic && s.Topic != "":
		return nearby
	}
	return unrelated
}

// suspect is a doubted step, as the violation sees it.
type suspect struct {
	Link
	*history.StepSeen
	bearing bearing
	late    bool // it came after the violation's time, and before its last evidence
}

// maxSuspects are told of the steps that concern the violation. One more may be from elsewhere.
const maxSuspects = 3

// Suspect takes the run's doubted steps, before any other event. It keeps one of each sort, and
// follows the partition, group or transaction of the first too.
func (l *Lineage) Suspect(doubted []*history.Event) {
	var all []suspect
	for _, e := range doubted {
		s := e.Body.(*history.StepSeen)
		x := suspect{Link{At: e.Time, Text: words.Event(e), Event: e, Doubted: true}, s, l.bearingOf(s), e.Time > l.until && !l.overdue}
		if e.Time <= l.latest && (!x.late || x.bearing >= sameSubject) {
			all = append(all, x)
		}
	}
	rank := func(x suspect) int {
		if x.late {
			return 2*int(x.bearing) - 1
		}
		return 2 * int(x.bearing)
	}
	slices.SortStableFunc(all, func(a, b suspect) int {
		if rank(a) == rank(b) && a.bearing == sameOffset { // the later ones follow from the first
			return cmp.Compare(a.At, b.At)
		}
		return cmp.Or(cmp.Compare(rank(b), rank(a)), cmp.Compare(l.distance(a.Link), l.distance(b.Link)))
	})
	for _, x := range all {
		if slices.ContainsFunc(l.suspects, func(y suspect) bool { return y.Step == x.Step }) {
			continue
		}
		if x.bearing < underlies {
			l.suspects = append(l.suspects, x)
			break
		}
		if len(l.suspects) < maxSuspects {
			l.suspects = append(l.suspects, x)
		}
	}
	if first := l.firstSuspect(); first != nil && first.bearing >= underlies {
		if first.Partition >= 0 {
			l.add(history.TopicPartition{Topic: first.Topic, Partition: first.Partition})
		}
		l.topic, l.group, l.txnID = cmp.Or(l.topic, first.Topic), cmp.Or(l.group, first.Group), cmp.Or(l.txnID, first.TransactionalID)
		l.nodes, l.until = append(l.nodes, first.Of), max(l.until, first.At)
		l.findCoordinators()
	}
}

// firstSuspect is the earliest of those that concern the violation, else the one from elsewhere.
func (l *Lineage) firstSuspect() (first *suspect) {
	for i := range l.suspects {
		if x := &l.suspects[i]; first == nil || x.bearing >= underlies && x.At < first.At {
			first = x
		}
	}
	return first
}

// WentWrong is the first doubted step, nil if there is none. It concerns the violation's partition,
// group or transaction, or is from elsewhere.
func (l *Lineage) WentWrong() (step *Link, concerns bool) {
	if first := l.firstSuspect(); first != nil {
		return &first.Link, first.bearing >= underlies
	}
	return nil, false
}

// step takes one that nothing speaks against.
func (l *Lineage) step(e *history.Event, s *history.StepSeen) {
	t, w := thread{sort: stepped, name: s.Step}, useful
	aboutDataTopic := len(l.partitions) > 0 && l.topic != state.OffsetsTopic
	switch bearing := l.bearingOf(s); {
	case s.But != "", bearing < underlies:
		return
	case bearing >= samePlace:
		t.sort, w = steppedHere, decisive+1
	case bearing == underlies && (s.Topic != "" || s.Group != "" || !l.overdue && !l.alone()):
		return
	case s.Partition < 0 && bearing == sameSubject && len(l.partitions) == 0:
		t.sort, w = steppedHere, decisive
	case s.Group != "" && s.Group != l.group, s.Group != "" && s.Partition >= 0 && aboutDataTopic:
		return // the offset of another group or partition
	case s.First >= 0 && (l.txnID == "" || s.TransactionalID != l.txnID):
		w = background
	case s.Partition >= 0 && s.First < 0 && l.overdue:
		w = decisive
	}
	l.note(t, e.Time, w, words.Event(e))
}
