package control

import (
	"fmt"
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
)

// Kinds of violation of epoch-monotonic.
const (
	KindEpochBack      = "epoch-back"         // a leader epoch went back, or a partition epoch did not rise with a change
	KindEpochLeaders   = "epoch-two-leaders"  // two nodes led in one leader epoch, or a node led that was not elected
	KindStaleApplied   = "stale-applied"      // a command changed a partition epoch that it was not made for
	KindLeaderOutside  = "leader-outside-isr" // a leader is not in the ISR, or was elected from outside the ISR although unclean elections are off
	KindEpochOfOldBoot = "epoch-of-old-boot"  // a restarted node led again in a leader epoch of its earlier boot
)

// EpochMonotonicID is the id in verdicts.
const EpochMonotonicID = "epoch-monotonic"

// EpochMonotonic is a line of the table of checkers.
var EpochMonotonic = &judge.Entry{
	Info: judge.Info{
		ID: EpochMonotonicID, Family: EpochMonotonicID,
		Short: "epochs never go back",
		What:  "leader and partition epochs only rise, and each leader epoch has one leader, elected from the ISR",
	},
	Kinds: judge.Kinds{
		KindEpochBack:        "partition leader_epoch",
		KindEpochLeaders:     "partition leader_epoch",
		KindStaleApplied:     "partition leader_epoch index",
		KindLeaderOutside:    "partition leader_epoch index",
		kindFencedInISR:      "partition leader_epoch index",
		kindISRUnasked:       "partition leader_epoch index",
		KindEpochOfOldBoot:   "at_fault partition leader_epoch",
		KindStaleEpochServed: "at_fault partition leader_epoch",
	},
	Aside: true,
	New:   epochChecker,
}

// epochMonotonic checks what makes epochs useful as fences. Along the raft log they rise, each
// leader epoch has one leader from the ISR, and what nodes report about themselves agrees with the
// log. A leader refuses whoever asks for an older epoch than its own.
type epochMonotonic struct {
	judge.Base
	elected map[epochOf]chosen // by the committed entries
	leads   map[epochOf]teller // the first node that reported to lead
	told    map[string]bool
	stale   staleEpochs

	changes, views int64
	clean          int64 // elections that had to choose from the ISR
}

// epochOf is one leader epoch of a partition.
type epochOf struct {
	judge.Lived
	epoch int32
}

// chosen is the leader that an entry elected.
type chosen struct {
	index  uint64
	leader int32
}

// teller identifies an event by its node, boot and number.
type teller struct {
	judge.Boot
	seq uint64
}

// epochChecker judges by committed partition states if there are any, else by the brokers' answers.
func epochChecker(b judge.Base) judge.Checker {
	if t := b.Traits(); t.NodeEvents || t.MetadataLog {
		return newEpochMonotonic(b)
	}
	return newAttachedEpochs(b)
}

func newEpochMonotonic(b judge.Base) judge.Checker {
	return &epochMonotonic{
		Base:    b,
		elected: map[epochOf]chosen{}, leads: map[epochOf]teller{}, told: map[string]bool{},
		stale: staleEpochs{answered: map[judge.Replica][]*history.Operation{}},
	}
}

// once reports a violation, unless the same thing was reported with the same kind.
func (c *epochMonotonic) once(kind string, about any, nodes []int32, facts judge.Facts, sentence string, by ...any) {
	if key := fmt.Sprint(kind, about); !c.told[key] {
		c.told[key] = true
		c.Report(kind, slices.Compact(nodes), facts, sentence, by...)
	}
}

// changeFacts hold the entry's proposer responsible, not the leader that it names.
func changeFacts(c judge.Change) judge.Facts {
	return proposed(judge.About(judge.Partition{Topic: c.Topic, Partition: c.Partition}).InEpoch(c.LeaderEpoch), c.By.Body.(*history.Apply))
}

// alongTheLog follows each partition from entry to entry.
func (c *epochMonotonic) alongTheLog() {
	now := map[judge.Partition]judge.Change{}
	c.Entries().InOrder(func(e *history.Event, a *history.Apply) {
		if a.Outcome != history.Applied {
			return
		}
		for i := range a.Changes {
			next := judge.Change{By: e, PartitionChange: &a.Changes[i]}
			p := judge.Partition{Topic: next.Topic, Partition: next.Partition}
			if next.Gone {
				delete(now, p)
				continue
			}
			c.changes++
			if a.ExpectedEpoch >= 0 && next.PartitionEpoch != a.ExpectedEpoch+1 {
				c.once(KindStaleApplied, a.Index, []int32{a.Proposer}, changeFacts(next), fmt.Sprintf("entry %d (%s) was made for partition epoch %d of %s and took effect on %d",
					a.Index, a.Command, a.ExpectedEpoch, p, next.PartitionEpoch-1), e)
			}
			old, known := now[p]
			if a.Command == judge.CreateTopicCommand {
				known = false
			}
			c.leader(p, old, known, next)
			c.members(p, old, known, next)
			if known {
				c.rises(p, old, next)
			}
			now[p] = next
			at := epochOf{judge.Lived{Partition: p, Life: c.Events().TopicLife(p.Topic, a.Index)}, next.LeaderEpoch}
			if _, ok := c.elected[at]; !ok && next.Leader != judge.NoPartitionLeader {
				c.elected[at] = chosen{a.Index, next.Leader}
			}
		}
	})
}

// leader checks that a leader is in the ISR, and that an elected leader was in the ISR before. The
// second check needs the state directly before the election, and does not apply if unclean
// elections are allowed.
func (c *epochMonotonic) leader(p judge.Partition, old judge.Change, known bool, next judge.Change) {
	if next.Leader == judge.NoPartitionLeader {
		return
	}
	index := next.By.Body.(*history.Apply).Index
	if !slices.Contains(next.ISR, next.Leader) {
		c.once(KindLeaderOutside, index, []int32{next.Leader}, changeFacts(next),
			fmt.Sprintf("entry %d made n%d leader of %s, whose ISR is %s", index, next.Leader, p, judge.NodeNames(next.ISR)), next.By)
		return
	}
	elected := known && next.LeaderEpoch > old.LeaderEpoch && next.PartitionEpoch == old.PartitionEpoch+1
	c.clean += int64(judge.Btoi(elected && !c.mayElectAny(p.Topic)))
	if elected && !c.mayElectAny(p.Topic) && !slices.Contains(old.ISR, next.Leader) && !slices.Contains(old.Eligible, next.Leader) &&
		!judge.HandsOver(old.PartitionChange, next.PartitionChange) {
		c.once(KindLeaderOutside, index, []int32{next.Leader}, changeFacts(next),
			fmt.Sprintf("entry %d elected n%d leader of %s, whose ISR was %s", index, next.Leader, p, judge.NodeNames(old.ISR)), old.By, next.By)
	}
}

// mayElectAny reports whether unclean elections are allowed for a topic.
func (c *epochMonotonic) mayElectAny(topic string) bool {
	unclean := c.Traits().UncleanTopics
	return c.Run.Contract.Unclean || slices.Contains(unclean, topic) || slices.Contains(unclean, history.AllTopics)
}

func (c *epochMonotonic) rises(p judge.Partition, old, next judge.Change) {
	index := next.By.Body.(*history.Apply).Index
	switch {
	case next.LeaderEpoch < old.LeaderEpoch:
		c.once(KindEpochBack, index, []int32{next.By.Node}, changeFacts(next),
			fmt.Sprintf("the leader epoch of %s went back from %d to %d at entry %d", p, old.LeaderEpoch, next.LeaderEpoch, index), old.By, next.By)
	case next.PartitionEpoch <= old.PartitionEpoch:
		c.once(KindEpochBack, index, []int32{next.By.Node}, changeFacts(next),
			fmt.Sprintf("the partition epoch of %s went from %d to %d at entry %d; it must rise", p, old.PartitionEpoch, next.PartitionEpoch, index), old.By, next.By)
	case next.LeaderEpoch == old.LeaderEpoch && next.Leader != old.Leader:
		c.once(KindEpochLeaders, epochOf{judge.Lived{Partition: p, Life: index}, next.LeaderEpoch}, []int32{old.Leader, next.Leader}, changeFacts(next),
			fmt.Sprintf("%s was led by %s and by %s in leader epoch %d", p, leaderName(old.Leader), leaderName(next.Leader), next.LeaderEpoch), old.By, next.By)
	}
}

func leaderName(id int32) string {
	if id == judge.NoPartitionLeader {
		return "no node"
	}
	return judge.NodeName(id)
}

// asTheySay compares what each node reports of its replicas with the log, with other nodes, and
// with its own earlier reports.
func (c *epochMonotonic) asTheySay(b judge.Boot) {
	said := map[judge.Lived]*history.Event{}
	c.Events().Walk(b, func(e *history.Event, applied uint64, _ bool) {
		view, ok := e.Body.(*history.Partition)
		if !ok || applied == 0 {
			return
		}
		c.views++
		p := judge.Lived{Partition: judge.Partition{Topic: view.Topic, Partition: view.Partition}, Life: c.Events().TopicLife(view.Topic, applied)}
		if before := said[p]; before != nil {
			was := before.Body.(*history.Partition)
			if view.LeaderEpoch < was.LeaderEpoch || view.PartitionEpoch < was.PartitionEpoch {
				c.once(KindEpochBack, []any{b, p}, []int32{b.Node}, judge.DoneBy(e), fmt.Sprintf("n%d saw the epochs of %s go back from %d (partition epoch %d) to %d (%d) within one boot",
					b.Node, p.Partition, was.LeaderEpoch, was.PartitionEpoch, view.LeaderEpoch, view.PartitionEpoch), before, e)
			}
		}
		said[p] = e
		if view.Role == judge.PartitionRoleLeader {
			c.leading(e, epochOf{p, view.LeaderEpoch})
		}
	})
}

// leading takes the report of a node that it leads a partition.
func (c *epochMonotonic) leading(e *history.Event, at epochOf) {
	if by, known := c.elected[at]; known && by.leader != e.Node {
		c.once(KindEpochLeaders, at, []int32{by.leader, e.Node}, judge.DoneBy(e),
			fmt.Sprintf("n%d led %s in leader epoch %d, for which n%d was elected", e.Node, at.Partition, at.epoch, by.leader), c.Entries().First(by.index), e)
	}
	first, known := c.leads[at]
	switch {
	case !known:
		c.leads[at] = teller{judge.Boot{Node: e.Node, Number: e.Boot}, e.Seq}
	case first.Node != e.Node:
		c.once(KindEpochLeaders, at, []int32{first.Node, e.Node}, judge.About(at.Partition).InEpoch(at.epoch),
			fmt.Sprintf("n%d and n%d both led %s in leader epoch %d", first.Node, e.Node, at.Partition, at.epoch), c.Events().Find(first.Boot, first.seq), e)
	case first.Boot.Number != e.Boot:
		c.once(KindEpochOfOldBoot, at, []int32{e.Node}, judge.DoneBy(e),
			fmt.Sprintf("n%d led %s in leader epoch %d in its boot %d and again in boot %d", e.Node, at.Partition, at.epoch, first.Boot.Number, e.Boot), c.Events().Find(first.Boot, first.seq), e)
	}
}

func (c *epochMonotonic) Finish() judge.Verdict {
	c.alongTheLog()
	for _, b := range c.Events().Boots() {
		c.asTheySay(b)
	}
	staleServed(&c.Base, &c.stale)
	c.EarliestFirst()
	holds := fmt.Sprintf("epochs rose along %s, each with one leader of the ISR", judge.Plural(c.changes, "change"))
	v := c.Verdict(c.changes+c.views, "partition states", holds, c.EventGaps())
	if c.Totals.Violations == 0 && c.changes == 0 {
		v.Outcome, v.Reason = judge.NotApplicable, "the nodes do not report changes of partitions"
	}
	// Kafka's log implies its epochs, so they rise by construction.
	if v.Outcome == judge.Holds && c.Traits().MetadataLog {
		v.Reason = fmt.Sprintf("%s chose an eligible replica, and leaders refused %s for older epochs", judge.Plural(c.clean, "election"), judge.FetchCount(c.stale.refused))
		if c.clean+c.stale.refused == 0 {
			v.Outcome, v.Reason = judge.NotApplicable, "there was no clean election, and no fetch for an older epoch"
		}
	}
	v.Measures = append(v.Measures, judge.Measure{Name: "partition changes", Seen: c.changes}, judge.Measure{Name: "leader epochs", Seen: int64(len(c.elected))},
		judge.Measure{Name: MeasureStaleRefused, Seen: c.stale.refused})
	return v
}
