package control

import (
	"fmt"
	"slices"
	"strings"

	"soak/checkers/internal/judge"
	"soak/history"
)

// difference says in what two reports of one raft index differ; "" if that is not known.
func difference(kind string, first, second *history.Event) string {
	switch {
	case first == nil:
		return ""
	case kind == KindEntriesDiffer:
		return differingEntry(first, second)
	case kind == KindChangesDiffer:
		return differingResult(first, second)
	}
	return differingFields(first.Body.(*history.StateHash).Fields, second.Body.(*history.StateHash).Fields)
}

// differingFields names the fields in which two states differ; "" if a node did not hash them.
func differingFields(a, b history.FieldHashes) string {
	if a == (history.FieldHashes{}) || b == (history.FieldHashes{}) {
		return ""
	}
	if a.Topics != b.Topics { // then every field of topics and partitions differs too
		return "they have different topics"
	}
	var names []string
	for _, f := range []struct {
		name string
		same bool
	}{
		{"the registered brokers", a.Brokers == b.Brokers},
		{"the topics' configs", a.Configs == b.Configs},
		{"the replicas", a.Replicas == b.Replicas},
		{"the ISRs", a.ISRs == b.ISRs},
		{"the leaders", a.Leaders == b.Leaders},
		{"the leader epochs", a.LeaderEpochs == b.LeaderEpochs},
		{"the partition epochs", a.PartitionEpochs == b.PartitionEpochs},
		{"the next producer id", a.NextProducerID == b.NextProducerID},
	} {
		if !f.same {
			names = append(names, f.name)
		}
	}
	if names == nil {
		return "only the hash of their earlier entries differs"
	}
	return "they differ in " + strings.Join(names, " and ")
}

// differingEntry says what each of two nodes has at one raft index.
func differingEntry(first, second *history.Event) string {
	one := func(e *history.Event) string {
		a := e.Body.(*history.Apply)
		return fmt.Sprintf("%s %s (term %d, attempt %d of n%d) on n%d", a.Command, a.Key, a.Term, a.Attempt, a.Proposer, e.Node)
	}
	return one(first) + ", but " + one(second)
}

// differingResult names the first field in which two results of one entry differ.
func differingResult(first, second *history.Event) string {
	a, b := first.Body.(*history.Apply), second.Body.(*history.Apply)
	both := func(what, x, y string) string {
		return fmt.Sprintf("%s is %s on n%d, but %s on n%d", what, x, first.Node, y, second.Node)
	}
	switch {
	case a.Outcome != b.Outcome || a.Error != b.Error:
		outcome := func(a *history.Apply) string { return strings.TrimSuffix(a.Outcome+" ("+a.Error+")", " ()") }
		return both("the entry", outcome(a), outcome(b))
	case len(a.Changes) != len(b.Changes):
		return both("the number of changed partitions", fmt.Sprint(len(a.Changes)), fmt.Sprint(len(b.Changes)))
	}
	for i, x := range a.Changes {
		y, p := b.Changes[i], judge.Partition{Topic: x.Topic, Partition: x.Partition}
		switch other := (judge.Partition{Topic: y.Topic, Partition: y.Partition}); {
		case p != other:
			return both("the changed partition", p.String(), other.String())
		case !slices.Equal(x.Replicas, y.Replicas):
			return both("the list of replicas of "+p.String(), fmt.Sprint(x.Replicas), fmt.Sprint(y.Replicas))
		case x.Leader != y.Leader:
			return both("the leader of "+p.String(), fmt.Sprint(x.Leader), fmt.Sprint(y.Leader))
		case !slices.Equal(x.ISR, y.ISR):
			return both("the ISR of "+p.String(), fmt.Sprint(x.ISR), fmt.Sprint(y.ISR))
		case x.LeaderEpoch != y.LeaderEpoch:
			return both("the leader epoch of "+p.String(), fmt.Sprint(x.LeaderEpoch), fmt.Sprint(y.LeaderEpoch))
		case x.PartitionEpoch != y.PartitionEpoch:
			return both("the partition epoch of "+p.String(), fmt.Sprint(x.PartitionEpoch), fmt.Sprint(y.PartitionEpoch))
		}
	}
	return "its partitions are equal, so the difference is in another field or an earlier entry"
}

// fromSnapshot says that a boot's state came from a snapshot; "" if it did not, or if it was found
// equal to another node's at a later index.
func (c *metadataAgreement) fromSnapshot(b judge.Boot, index uint64) string {
	for _, e := range slices.Backward(c.restored) {
		s := e.Body.(*history.Snapshot)
		if e.Node != b.Node || e.Boot != b.Number || s.Index > index {
			continue
		}
		if c.agreed[b] > s.Index {
			return ""
		}
		how := "restored a snapshot from its disk"
		if s.What == history.SnapshotInstalled {
			how = "installed the active controller's snapshot"
		}
		if s.Index == index {
			return fmt.Sprintf("n%d had just %s", b.Node, how)
		}
		return fmt.Sprintf("n%d had %s at raft index %d", b.Node, how, s.Index)
	}
	return ""
}
