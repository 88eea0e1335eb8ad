package checkers

import (
	"cmp"
	"fmt"
	"slices"

	"soak/history"
)

// Kinds of violation of epoch-monotonic.
const (
	KindEpochBack       = "epoch-back"        // a leader or partition epoch went back, or a partition epoch did not rise
	KindEpochLeaders    = "epoch-two-leaders" // one leader epoch has two leaders
	KindStaleApplied    = "stale-applied"     // a command changed another partition epoch than it was made for
	KindLeaderOutside   = "leader-outside-isr"
	KindEpochOfOldBoot  = "epoch-of-old-boot" // a restarted broker leads in an epoch of an earlier boot
	createTopicCommand  = "create_topic"
	noPartitionLeader   = -1
	partitionRoleLeader = "leader"
)

// epochMonotonic checks what makes epochs useful as fences. Along the raft log they rise, each
// leader epoch has one leader from the ISR, and what nodes report about themselves agrees with the
// log. A leader refuses whoever asks for an older epoch than its own.
type epochMonotonic struct {
	violations
	elected map[epochOf]chosen // by the committed entries
	leads   map[epochOf]teller // the first node that reported to lead
	told    map[string]bool
	stale   staleEpochs

	changes, views int64
	clean          int64 // elections that had to choose from the ISR
}

// epochOf is one leader epoch of a partition.
type epochOf struct {
	lived
	epoch int32
}

// chosen is the leader that an entry elected.
type chosen struct {
	index  uint64
	leader int32
}

// teller identifies an event by its node, boot and number.
type teller struct {
	boot
	seq uint64
}

func newEpochMonotonic(s *shared) *epochMonotonic {
	return &epochMonotonic{
		violations: violations{shared: s, id: EpochMonotonic},
		elected:    map[epochOf]chosen{}, leads: map[epochOf]teller{}, told: map[string]bool{},
		stale: staleEpochs{answered: map[replica][]*history.Operation{}},
	}
}

// once reports a violation, unless the same thing was reported with the same kind.
func (c *epochMonotonic) once(kind string, about any, nodes []int32, facts Facts, sentence string, by ...any) {
	if key := fmt.Sprint(kind, about); !c.told[key] {
		c.told[key] = true
		c.report(kind, slices.Compact(nodes), facts, sentence, by...)
	}
}

// changed is a partition's state with the event of the entry that made it.
type changed struct {
	by *history.Event
	*history.PartitionChange
}

// facts hold the entry's proposer responsible, not the leader that it names.
func (c changed) facts() Facts {
	return about(partition{Topic: c.Topic, Number: c.Partition}).inEpoch(c.LeaderEpoch).proposed(c.by.Body.(*history.Apply))
}

// alongTheLog follows each partition from entry to entry.
func (c *epochMonotonic) alongTheLog() {
	now := map[partition]changed{}
	c.Entries().InOrder(func(e *history.Event, a *history.Apply) {
		if a.Outcome != history.Applied {
			return
		}
		for i := range a.Changes {
			next := changed{e, &a.Changes[i]}
			p := partition{Topic: next.Topic, Number: next.Partition}
			if next.Gone {
				delete(now, p)
				continue
			}
			c.changes++
			if a.ExpectedEpoch >= 0 && next.PartitionEpoch != a.ExpectedEpoch+1 {
				c.once(KindStaleApplied, a.Index, []int32{a.Proposer}, next.facts(), fmt.Sprintf("entry %d (%s) was made for partition epoch %d of %s and took effect on %d",
					a.Index, a.Command, a.ExpectedEpoch, p, next.PartitionEpoch-1), e)
			}
			old, known := now[p]
			if a.Command == createTopicCommand {
				known = false
			}
			c.leader(p, old, known, next)
			if known {
				c.rises(p, old, next)
			}
			now[p] = next
			at := epochOf{lived{p, c.Events().TopicLife(p.Topic, a.Index)}, next.LeaderEpoch}
			if _, ok := c.elected[at]; !ok && next.Leader != noPartitionLeader {
				c.elected[at] = chosen{a.Index, next.Leader}
			}
		}
	})
}

// leader checks that a leader is in the ISR, and that an elected leader was in the ISR before. The
// second check needs the state directly before the election, and does not apply if unclean
// elections are allowed.
func (c *epochMonotonic) leader(p partition, old changed, known bool, next changed) {
	if next.Leader == noPartitionLeader {
		return
	}
	index := next.by.Body.(*history.Apply).Index
	if !slices.Contains(next.ISR, next.Leader) {
		c.once(KindLeaderOutside, index, []int32{next.Leader}, next.facts(),
			fmt.Sprintf("entry %d made n%d leader of %s, whose ISR is %s", index, next.Leader, p, nodes(next.ISR)), next.by)
		return
	}
	elected := known && next.LeaderEpoch > old.LeaderEpoch && next.PartitionEpoch == old.PartitionEpoch+1
	c.clean += int64(btoi(elected && !c.mayElectAny(p.Topic)))
	if elected && !c.mayElectAny(p.Topic) && !slices.Contains(old.ISR, next.Leader) && !slices.Contains(old.Eligible, next.Leader) &&
		!handsOver(old.PartitionChange, next.PartitionChange) {
		c.once(KindLeaderOutside, index, []int32{next.Leader}, next.facts(),
			fmt.Sprintf("entry %d elected n%d leader of %s, whose ISR was %s", index, next.Leader, p, nodes(old.ISR)), old.by, next.by)
	}
}

// mayElectAny reports whether unclean elections are allowed for a topic.
func (c *epochMonotonic) mayElectAny(topic string) bool {
	unclean := c.traits().uncleanTopics
	return c.run.Contract.Unclean || slices.Contains(unclean, topic) || slices.Contains(unclean, history.AllTopics)
}

func (c *epochMonotonic) rises(p partition, old, next changed) {
	index := next.by.Body.(*history.Apply).Index
	switch {
	case next.LeaderEpoch < old.LeaderEpoch:
		c.once(KindEpochBack, index, []int32{next.by.Node}, next.facts(),
			fmt.Sprintf("the leader epoch of %s went back from %d to %d at entry %d", p, old.LeaderEpoch, next.LeaderEpoch, index), old.by, next.by)
	case next.PartitionEpoch <= old.PartitionEpoch:
		c.once(KindEpochBack, index, []int32{next.by.Node}, next.facts(),
			fmt.Sprintf("the partition epoch of %s went from %d to %d at entry %d; it must rise", p, old.PartitionEpoch, next.PartitionEpoch, index), old.by, next.by)
	case next.LeaderEpoch == old.LeaderEpoch && next.Leader != old.Leader:
		c.once(KindEpochLeaders, epochOf{lived{p, index}, next.LeaderEpoch}, []int32{old.Leader, next.Leader}, next.facts(),
			fmt.Sprintf("%s was led by %s and by %s in leader epoch %d", p, leaderName(old.Leader), leaderName(next.Leader), next.LeaderEpoch), old.by, next.by)
	}
}

func leaderName(id int32) string {
	if id == noPartitionLeader {
		return "no node"
	}
	return node(id)
}

// asTheySay compares what each node reports of its replicas with the log, with other nodes, and
// with its own earlier reports.
func (c *epochMonotonic) asTheySay(b boot) {
	said := map[lived]*history.Event{}
	c.Events().Walk(b, func(e *history.Event, applied uint64, _ bool) {
		view, ok := e.Body.(*history.Partition)
		if !ok || applied == 0 {
			return
		}
		c.views++
		p := lived{partition{Topic: view.Topic, Number: view.Partition}, c.Events().TopicLife(view.Topic, applied)}
		if before := said[p]; before != nil {
			was := before.Body.(*history.Partition)
			if view.LeaderEpoch < was.LeaderEpoch || view.PartitionEpoch < was.PartitionEpoch {
				c.once(KindEpochBack, []any{b, p}, []int32{b.Node}, doneBy(e), fmt.Sprintf("n%d saw the epochs of %s go back from %d (partition epoch %d) to %d (%d) within one boot",
					b.Node, p.partition, was.LeaderEpoch, was.PartitionEpoch, view.LeaderEpoch, view.PartitionEpoch), before, e)
			}
		}
		said[p] = e
		if view.Role == partitionRoleLeader {
			c.leading(e, epochOf{p, view.LeaderEpoch})
		}
	})
}

// leading takes the report of a node that it leads a partition.
func (c *epochMonotonic) leading(e *history.Event, at epochOf) {
	if by, known := c.elected[at]; known && by.leader != e.Node {
		c.once(KindEpochLeaders, at, []int32{by.leader, e.Node}, doneBy(e),
			fmt.Sprintf("n%d led %s in leader epoch %d, for which n%d was elected", e.Node, at.partition, at.epoch, by.leader), c.Entries().First(by.index), e)
	}
	first, known := c.leads[at]
	switch {
	case !known:
		c.leads[at] = teller{boot{Node: e.Node, Number: e.Boot}, e.Seq}
	case first.Node != e.Node:
		c.once(KindEpochLeaders, at, []int32{first.Node, e.Node}, about(at.partition).inEpoch(at.epoch),
			fmt.Sprintf("n%d and n%d both led %s in leader epoch %d", first.Node, e.Node, at.partition, at.epoch), c.Events().Find(first.boot, first.seq), e)
	case first.boot.Number != e.Boot:
		c.once(KindEpochOfOldBoot, at, []int32{e.Node}, doneBy(e),
			fmt.Sprintf("n%d led %s in leader epoch %d in its boot %d and again in boot %d", e.Node, at.partition, at.epoch, first.boot.Number, e.Boot), c.Events().Find(first.boot, first.seq), e)
	}
}

func (c *epochMonotonic) Finish() Verdict {
	c.alongTheLog()
	for _, b := range c.Events().Boots() {
		c.asTheySay(b)
	}
	c.staleServed(&c.stale)
	slices.SortStableFunc(c.found, func(a, b Violation) int { return cmp.Compare(a.Time, b.Time) })
	holds := fmt.Sprintf("epochs rose along %s, each with one leader of the ISR", plural(c.changes, "change"))
	v := c.verdict(c.changes+c.views, "partition states", holds, c.eventGaps())
	if c.totals.Violations == 0 && c.changes == 0 {
		v.Outcome, v.Reason = NotApplicable, "the nodes do not report changes of partitions"
	}
	// Kafka's log implies its epochs, so they rise by construction.
	if v.Outcome == Holds && c.traits().metadataLog {
		v.Reason = fmt.Sprintf("%s chose an eligible replica, and leaders refused %s for older epochs", plural(c.clean, "election"), fetches(c.stale.refused))
		if c.clean+c.stale.refused == 0 {
			v.Outcome, v.Reason = NotApplicable, "there was no clean election, and no fetch for an older epoch"
		}
	}
	v.Measures = append(v.Measures, Measure{Name: "partition changes", Seen: c.changes}, Measure{Name: "leader epochs", Seen: int64(len(c.elected))},
		Measure{Name: MeasureStaleRefused, Seen: c.stale.refused})
	return v
}
