package checkers

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sort"

	"soak/history"
)

// The violations of group-delivery.
const (
	KindNotDelivered    = "not-delivered"
	KindDeliveryOrder   = "delivery-order"
	KindDeliveryWrong   = "delivery-wrong"   // another record belongs at that offset, or none
	KindDeliveryCorrupt = "delivery-corrupt" // nobody wrote the record to that partition
)

// groupDelivery compares what members processed with what was acknowledged, committed and stored.
type groupDelivery struct {
	violations
	groups  map[string]*groupDeliveries
	latest  map[string]map[groupPartition]*history.Operation // by client
	rewinds map[groupPartition]*rewinds

	checked, gone int64
	contents      contents
	missing       []string
}

type groupPartition struct {
	group string
	partition
}

func (a groupPartition) compare(b groupPartition) int {
	return cmp.Or(cmp.Compare(a.group, b.group), a.partition.Compare(b.partition))
}

type groupDeliveries struct {
	delivered map[partition]offsetSet
	finals    map[partition]*history.Operation
	members   bool
}

// rewinds are the times that a member went back in a partition within one tenure.
type rewinds struct {
	before, after *history.Operation // of the first
	count         int64
}

func newGroupDelivery(s *shared) Checker {
	return &groupDelivery{
		violations: violations{shared: s, id: GroupDelivery}, groups: map[string]*groupDeliveries{},
		latest: map[string]map[groupPartition]*history.Operation{}, rewinds: map[groupPartition]*rewinds{},
	}
}

func (c *groupDelivery) group(name string) *groupDeliveries {
	if c.groups[name] == nil {
		c.groups[name] = &groupDeliveries{delivered: map[partition]offsetSet{}, finals: map[partition]*history.Operation{}}
	}
	return c.groups[name]
}

func (c *groupDelivery) Operation(op *history.Operation) {
	switch p := op.Payload().(type) {
	case *history.MemberOp:
		c.group(p.Group).members = true
		if p.Change == history.MemberLeft || p.Change == history.MemberCrashed {
			delete(c.latest, op.Client)
		}
	case *history.DeliveryOp:
		g, at := c.group(p.Group), partitionOf(p.TopicPartition)
		g.members, g.delivered[at] = true, g.delivered[at].with(p.From, p.To)
		c.follow(op, p)
		c.corrupt(op, p)
	case *history.OffsetFetchOp:
		for _, o := range p.Offsets {
			if p.Final && offsetOK(o) {
				at := partitionOf(o.TopicPartition)
				c.group(p.Group).finals[at] = onlyPartition(op, at)
			}
		}
	}
}

func deliveryOf(op *history.Operation) *history.DeliveryOp { return op.Payload().(*history.DeliveryOp) }

func (c *groupDelivery) follow(op *history.Operation, d *history.DeliveryOp) {
	at := groupPartition{d.Group, partitionOf(d.TopicPartition)}
	if c.latest[op.Client] == nil {
		c.latest[op.Client] = map[groupPartition]*history.Operation{}
	}
	before := c.latest[op.Client][at]
	c.latest[op.Client][at] = op
	if before == nil || deliveryOf(before).Tenure != d.Tenure || deliveryOf(before).To <= d.From {
		return
	}
	if c.rewinds[at] == nil {
		c.rewinds[at] = &rewinds{before: before, after: op}
	}
	c.rewinds[at].count++
}

func (c *groupDelivery) Finish() Verdict {
	for _, at := range slices.SortedFunc(maps.Keys(c.rewinds), groupPartition.compare) {
		c.rewound(at, c.rewinds[at])
	}
	c.kept.judge()
	var groups int64
	for _, name := range slices.Sorted(maps.Keys(c.groups)) {
		g := c.groups[name]
		for _, p := range slices.SortedFunc(maps.Keys(g.delivered), partition.Compare) {
			c.identify(groupPartition{name, p})
		}
		if g.members && !c.attemptsMissing() {
			groups++
			c.complete(name, g)
		}
	}
	switch {
	case c.attemptsMissing():
		c.missing = append(c.missing, endsEarly)
	case groups == 0:
		c.missing = append(c.missing, "no group had a member")
	}
	holds := fmt.Sprintf("every acknowledged record below the final committed offsets was delivered, in %s", plural(groups, "group"))
	if c.gone > 0 {
		holds += fmt.Sprintf(", except %d that the final log does not have either", c.gone)
	}
	if n := c.contents.right; n > 0 {
		holds += fmt.Sprintf("; members got the right record at its offset %s", plural(n, "time"))
	}
	if n := c.contents.unverified; n > 0 {
		c.missing = append(c.missing, fmt.Sprintf("members got %s at offsets that were neither acknowledged nor read back", plural(n, "record")))
	}
	c.earliestFirst()
	return c.verdict(c.checked, "records", holds, c.missing)
}

// rewound reports a step back, unless the log itself may have gone back.
func (c *groupDelivery) rewound(at groupPartition, r *rewinds) {
	before, after, acked := deliveryOf(r.before), deliveryOf(r.after), c.records()
	what := fmt.Sprintf("%s of group %s got offset %d of %s after offset %d, within one assignment",
		memberName(r.after), at.group, after.From, at.partition, before.To-1)
	lost := acked.audited.Load() && slices.Contains(acked.totals.Lost.Partitions, at.partition.String())
	if lost || !acked.promised() || c.exempt()[at.partition].why != "" {
		c.missing = append(c.missing, what+", but the partition may have lost records")
		return
	}
	c.violateBy(Violation{Kind: KindDeliveryOrder, Sentence: what, Facts: aboutGroup(at.group, at.partition).at(after.From, before.To-1)}, r.before, r.after)
	c.tally(KindDeliveryOrder, r.count-1)
}

// complete judges a group by its final offsets.
func (c *groupDelivery) complete(name string, g *groupDeliveries) {
	before := c.checked
	for _, p := range slices.SortedFunc(maps.Keys(g.finals), partition.Compare) {
		c.compare(groupPartition{name, p}, g.delivered[p], g.finals[p])
	}
	unfetched := len(g.finals) == 0
	for p := range g.delivered {
		unfetched = unfetched || g.finals[p] == nil
	}
	switch {
	case unfetched:
		c.missing = append(c.missing, fmt.Sprintf("group %s lacks a final fetch of its offsets", name))
	case c.checked == before:
		c.missing = append(c.missing, fmt.Sprintf("group %s has committed no acknowledged record", name))
	}
}

// compare looks for acknowledged records that the group went past. Only those count that the final
// read found: retention may have deleted others, and acked-records reports lost ones.
func (c *groupDelivery) compare(at groupPartition, delivered offsetSet, final *history.Operation) {
	committed := offsetsOf(final)[0].Offset
	var skipped offsetSet
	for _, op := range c.Operations().Sends(at.partition).All() {
		for _, offset := range op.Produce.Offsets {
			if op.Outcome != history.OK || offset < 0 || offset >= committed {
				continue
			}
			if c.checked++; !delivered.has(offset) {
				skipped = skipped.with(offset, offset+1)
			}
		}
	}
	if len(skipped) == 0 {
		return
	}
	stored, read := c.stored(at.partition, skipped)
	switch {
	case len(stored) > 0:
		c.skipped(at, stored, final)
	case read:
		c.gone += skipped.size()
	default:
		c.missing = append(c.missing, fmt.Sprintf("group %s never got %s of %s, which was not read to its end",
			at.group, plural(skipped.size(), "record"), at.partition))
	}
}

// stored is the part of some offsets at which the final read found a record on every replica that
// was read to its end. Of replicas that differ, it is not known which one the group was reading.
func (c *groupDelivery) stored(p partition, offsets offsetSet) (stored offsetSet, read bool) {
	var buf spanBuffer
	for _, r := range c.Drains().Replicas(p) {
		if _, end := c.Drains().Read(r); !end {
			continue
		}
		stored, read = nil, true
		for _, x := range c.Drains().Pieces(r) {
			for _, s := range x.Spans(&buf) {
				for offset := s.Offset; offset < s.Offset+int64(s.Count); offset++ {
					if offsets.has(offset) {
						stored = stored.with(offset, offset+1)
					}
				}
			}
		}
		offsets = stored
	}
	return stored, read
}

func (c *groupDelivery) skipped(at groupPartition, offsets offsetSet, final *history.Operation) {
	if c.counted(KindNotDelivered) {
		return
	}
	first, last := offsets[0].From, offsets[len(offsets)-1].To-1
	v := Violation{Kind: KindNotDelivered, Facts: aboutGroup(at.group, at.partition).at(first, last)}
	v.Facts.Records = offsets.size()
	where := fmt.Sprintf("at offset %d", first)
	if last > first {
		where = fmt.Sprintf("from offset %d to %d", first, last)
	}
	v.Sentence = fmt.Sprintf("group %s never got %s of %s, %s, although its final committed offset is %d",
		at.group, plural(offsets.size(), "acknowledged record"), at.partition, where, offsetsOf(final)[0].Offset)
	var by []*history.Operation
	sends := c.Operations().Sends(at.partition)
	for n, op := range sends.In(stretchOf{From: first, To: first + 1}) {
		if op.Outcome == history.OK && slices.Contains(op.Produce.Offsets, first) {
			by = append(by, sends.At(n))
			break
		}
	}
	by = append(by, final)
	if commit := c.firstCommitPast(at, first); commit != nil {
		v.Sentence += fmt.Sprintf("; %s first committed past that", memberName(commit))
		by = append(by, commit)
	}
	c.violateBy(v, by...)
}

func (c *groupDelivery) firstCommitPast(at groupPartition, offset int64) *history.Operation {
	log := c.Operations().Commits(at.group)
	for n, op := range log.All() {
		if commit, ok := op.Payload().(*history.OffsetCommitOp); ok && slices.ContainsFunc(commit.Offsets, func(o history.GroupOffset) bool {
			return partitionOf(o.TopicPartition) == at.partition && o.Offset > offset && o.Outcome != history.Failed
		}) {
			return onlyPartition(log.At(n), at.partition)
		}
	}
	return nil
}

// offsetSet is ascending ranges of offsets that do not touch. A group that skips nothing has one.
type offsetSet []stretchOf

func (s offsetSet) with(from, to int64) offsetSet {
	first := sort.Search(len(s), func(i int) bool { return s[i].To >= from })
	end := first
	for ; end < len(s) && s[end].From <= to; end++ {
		from, to = min(from, s[end].From), max(to, s[end].To)
	}
	return slices.Replace(s, first, end, stretchOf{From: from, To: to})
}

func (s offsetSet) has(offset int64) bool {
	i := sort.Search(len(s), func(i int) bool { return s[i].To > offset })
	return i < len(s) && s[i].Holds(offset)
}

func (s offsetSet) size() (n int64) {
	for _, r := range s {
		n += r.To - r.From
	}
	return n
}
