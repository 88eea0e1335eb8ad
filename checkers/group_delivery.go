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
	times         sendTimes // of the partition whose contents are compared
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
	first, last rewind
	count       int64
}

type rewind struct{ before, after *history.Operation }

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
		c.rewinds[at] = &rewinds{first: rewind{before, op}}
	}
	c.rewinds[at].last = rewind{before, op}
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
		if g.members {
			groups++
			c.complete(name, g)
		}
	}
	switch {
	case c.attemptsMissing():
		c.missing = []string{endsEarly}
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

// rewound reports the steps back in a partition. Every excuse ends, so if one covers the last step
// as well as the first, it covers all.
func (c *groupDelivery) rewound(at groupPartition, r *rewinds) {
	first := c.stepBack(at, r.first)
	if c.unexcused(first) {
		c.suspect(first)
		c.tally(KindDeliveryOrder, r.count-1)
		return
	}
	first.count = r.count - 1
	if c.suspect(first); r.count > 1 {
		c.suspect(c.stepBack(at, r.last))
	}
}

func (c *groupDelivery) stepBack(at groupPartition, r rewind) anomaly {
	before, after := deliveryOf(r.before), deliveryOf(r.after)
	v := Violation{Kind: KindDeliveryOrder, Facts: aboutGroup(at.group, at.partition).at(after.From, before.To-1)}
	v.Sentence = fmt.Sprintf("%s of group %s got offset %d of %s after offset %d, within one assignment",
		memberName(r.after), at.group, after.From, at.partition, before.To-1)
	a := anomaly{Violation: evidenced(v, r.before, r.after), written: r.before.Invoke, checker: c.id}
	if sent := c.firstAckedFrom(at.partition, after.From); sent != nil {
		a.written = min(a.written, sent.from)
	}
	if acked := c.records(); acked.audited.Load() {
		if lost := acked.totals.Lost; slices.Contains(lost.Partitions, at.partition.String()) && a.written <= lost.To {
			a = a.plead(grounds{excuseRecordsLost, at.partition.String(), window{lost.From, lost.To}, "the partition has lost records"})
		}
	}
	return a
}

// firstAckedFrom is the time of the first send that was acknowledged at an offset or above, nil
// without one.
func (s *shared) firstAckedFrom(p partition, offset int64) *window {
	for _, op := range s.Operations().Sends(p).In(stretchOf{From: offset, To: everywhere.To}) {
		if op.Outcome == history.OK && slices.ContainsFunc(op.Produce.Offsets, func(at int64) bool { return at >= offset }) {
			return &window{op.Invoke, op.Complete}
		}
	}
	return nil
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
	deleted := c.deleted(at, skipped, final)
	switch {
	case len(stored) > 0:
		c.skipped(at, stored, final)
	case read:
		c.gone += skipped.size() - deleted
	default:
		c.missing = append(c.missing, fmt.Sprintf("group %s never got %s of %s, which was not read to its end",
			at.group, plural(skipped.size(), "record"), at.partition))
	}
}

// deleted reports the skipped records that retention was allowed to delete, and counts them.
func (c *groupDelivery) deleted(at groupPartition, skipped offsetSet, final *history.Operation) (count int64) {
	replicas := c.Drains().Replicas(at.partition)
	if len(replicas) == 0 {
		return 0
	}
	var start int64
	for _, r := range replicas {
		start = max(start, c.kept.gone(r))
	}
	for _, r := range skipped {
		count += max(0, min(r.To, start)-r.From)
	}
	if count > 0 {
		v := Violation{Kind: KindNotDelivered, Facts: aboutGroup(at.group, at.partition).span(skipped[0].From, count)}
		v.Sentence = fmt.Sprintf("group %s never got %s at the start of %s", at.group, plural(count, "acknowledged record"), at.partition)
		c.suspect(anomaly{Violation: evidenced(v, final), count: count}.plead(c.kept.grounds(at.partition)))
	}
	return count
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
	v = evidenced(v, by...)
	c.suspect(anomaly{Violation: v, written: by[0].Invoke, count: offsets.size()}.plead(c.unrecorded(v.Time)...))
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
