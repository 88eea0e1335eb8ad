package groups

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sort"

	"soak/checkers/internal/judge"
	"soak/history"
	"soak/internal/kafka/state"
)

// Kinds of violation of group-delivery that nothing excuses.
const (
	KindDeliveryCorrupt = "delivery-corrupt" // a member got a record that nobody wrote to that partition
)

// GroupDeliveryID is the id in verdicts.
const GroupDeliveryID = "group-delivery"

// GroupDelivery is a line of the table of checkers.
var GroupDelivery = &judge.Entry{
	Info: judge.Info{
		ID: GroupDeliveryID, Family: GroupDeliveryID,
		Short: "every record reaches each group",
		What:  "a group gets every acknowledged record below its final committed offset; while a member owns a partition, the records arrive in order",
	},
	Needs: judge.RecordsOf(history.KindDelivery),
	Kinds: judge.Kinds{
		judge.KindNotDelivered:  "group partition offsets records",
		judge.KindDeliveryOrder: "group partition offsets",
		judge.KindDeliveryWrong: "group partition offsets records",
		KindDeliveryCorrupt:     "group partition offsets records",
	},
	Logs: []string{judge.OffsetsLog},
	New:  newGroupDelivery,
}

// groupDelivery compares what members processed with what was acknowledged, committed and stored.
type groupDelivery struct {
	judge.Base
	groups  map[string]*groupDeliveries
	latest  map[string]map[groupPartition]*history.Operation // by client
	rewinds map[groupPartition]*rewinds

	checked, gone int64
	contents      contents
	times         judge.SendTimes // of the partition whose contents are compared
	missing       []string
}

type groupPartition struct {
	group string
	judge.Partition
}

func (a groupPartition) compare(b groupPartition) int {
	return cmp.Or(cmp.Compare(a.group, b.group), state.ComparePartitions(a.Partition, b.Partition))
}

type groupDeliveries struct {
	delivered map[judge.Partition]offsetSet
	finals    map[judge.Partition]*history.Operation
	members   bool
}

// rewinds are the times that a member went back in a partition within one tenure.
type rewinds struct {
	first, last rewind
	count       int64
}

type rewind struct{ before, after *history.Operation }

func newGroupDelivery(b judge.Base) judge.Checker {
	return &groupDelivery{
		Base: b, groups: map[string]*groupDeliveries{},
		latest: map[string]map[groupPartition]*history.Operation{}, rewinds: map[groupPartition]*rewinds{},
	}
}

func (c *groupDelivery) group(name string) *groupDeliveries {
	if c.groups[name] == nil {
		c.groups[name] = &groupDeliveries{delivered: map[judge.Partition]offsetSet{}, finals: map[judge.Partition]*history.Operation{}}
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
		g, at := c.group(p.Group), p.TopicPartition
		g.members, g.delivered[at] = true, g.delivered[at].with(p.From, p.To)
		c.follow(op, p)
		c.corrupt(op, p)
	case *history.OffsetFetchOp:
		for _, o := range p.Offsets {
			if p.Final && offsetOK(o) {
				at := o.TopicPartition
				c.group(p.Group).finals[at] = onlyPartition(op, at)
			}
		}
	}
}

func deliveryOf(op *history.Operation) *history.DeliveryOp { return op.Payload().(*history.DeliveryOp) }

func (c *groupDelivery) follow(op *history.Operation, d *history.DeliveryOp) {
	at := groupPartition{d.Group, d.TopicPartition}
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

func (c *groupDelivery) Finish() judge.Verdict {
	for _, at := range slices.SortedFunc(maps.Keys(c.rewinds), groupPartition.compare) {
		c.rewound(at, c.rewinds[at])
	}
	c.Retention.Judge()
	var groups int64
	for _, name := range slices.Sorted(maps.Keys(c.groups)) {
		g := c.groups[name]
		for _, p := range slices.SortedFunc(maps.Keys(g.delivered), state.ComparePartitions) {
			c.identify(groupPartition{name, p})
		}
		if g.members {
			groups++
			c.complete(name, g)
		}
	}
	switch {
	case attemptsMissing(c.Shared):
		c.missing = []string{endsEarly}
	case groups == 0:
		c.missing = append(c.missing, "no group had a member")
	}
	holds := fmt.Sprintf("every acknowledged record below the final committed offsets was delivered, in %s", judge.Plural(groups, "group"))
	if c.gone > 0 {
		holds += fmt.Sprintf(", except %d that the final log does not have either", c.gone)
	}
	if n := c.contents.right; n > 0 {
		holds += fmt.Sprintf("; members got the right record at its offset %s", judge.Plural(n, "time"))
	}
	if n := c.contents.unverified; n > 0 {
		c.missing = append(c.missing, fmt.Sprintf("members got %s at offsets that were neither acknowledged nor read back", judge.Plural(n, "record")))
	}
	c.EarliestFirst()
	return c.Verdict(c.checked, "records", holds, c.missing)
}

// rewound reports the steps back in a partition. Every excuse ends, so if one covers the last step
// as well as the first, it covers all.
func (c *groupDelivery) rewound(at groupPartition, r *rewinds) {
	first := c.stepBack(at, r.first)
	if c.Unexcused(first) {
		c.Suspect(first)
		c.Tally(judge.KindDeliveryOrder, r.count-1)
		return
	}
	first.Count = r.count - 1
	if c.Suspect(first); r.count > 1 {
		c.Suspect(c.stepBack(at, r.last))
	}
}

func (c *groupDelivery) stepBack(at groupPartition, r rewind) judge.Anomaly {
	before, after := deliveryOf(r.before), deliveryOf(r.after)
	v := judge.Violation{Kind: judge.KindDeliveryOrder, Facts: judge.AboutGroup(at.group, at.Partition).At(after.From, before.To-1)}
	v.Sentence = fmt.Sprintf("%s of group %s got offset %d of %s after offset %d, within one assignment",
		memberName(r.after), at.group, after.From, at.Partition, before.To-1)
	a := judge.Anomaly{Violation: judge.Evidenced(v, r.before, r.after), Written: r.before.Invoke}
	if sent := firstAckedFrom(c.Shared, at.Partition, after.From); sent != nil {
		a.Written = min(a.Written, sent.From)
	}
	if lost := c.LostRecords(); slices.Contains(lost.Partitions, at.Partition.String()) && a.Written <= lost.To {
		a = a.Plead(judge.Grounds{Excuse: judge.ExcuseRecordsLost, Place: at.Partition.String(), Window: judge.Window{From: lost.From, To: lost.To}, Why: "the partition has lost records"})
	}
	return a
}

// firstAckedFrom is the time of the first send that was acknowledged at an offset or above, nil
// without one.
func firstAckedFrom(s *judge.Shared, p judge.Partition, offset int64) *judge.Window {
	for _, op := range s.Operations().Sends(p).In(judge.Offsets{From: offset, To: judge.AllOffsets.To}) {
		if op.Outcome == history.OK && slices.ContainsFunc(op.Produce.Offsets, func(at int64) bool { return at >= offset }) {
			return &judge.Window{From: op.Invoke, To: op.Complete}
		}
	}
	return nil
}

// complete judges a group by its final offsets.
func (c *groupDelivery) complete(name string, g *groupDeliveries) {
	before := c.checked
	for _, p := range slices.SortedFunc(maps.Keys(g.finals), state.ComparePartitions) {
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
	for _, op := range c.Operations().Sends(at.Partition).All() {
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
	stored, read := c.stored(at.Partition, skipped)
	deleted := c.deleted(at, skipped, final)
	switch {
	case len(stored) > 0:
		c.skipped(at, stored, final)
	case read:
		c.gone += skipped.size() - deleted
	default:
		c.missing = append(c.missing, fmt.Sprintf("group %s never got %s of %s, which was not read to its end",
			at.group, judge.Plural(skipped.size(), "record"), at.Partition))
	}
}

// deleted reports the skipped records that retention was allowed to delete, and counts them.
func (c *groupDelivery) deleted(at groupPartition, skipped offsetSet, final *history.Operation) (count int64) {
	replicas := c.Drains().Replicas(at.Partition)
	if len(replicas) == 0 {
		return 0
	}
	var start int64
	for _, r := range replicas {
		start = max(start, c.Retention.Gone(r))
	}
	for _, r := range skipped {
		count += max(0, min(r.To, start)-r.From)
	}
	if count > 0 {
		v := judge.Violation{Kind: judge.KindNotDelivered, Facts: judge.AboutGroup(at.group, at.Partition).Span(skipped[0].From, count)}
		v.Sentence = fmt.Sprintf("group %s never got %s at the start of %s", at.group, judge.Plural(count, "acknowledged record"), at.Partition)
		c.Suspect(judge.Anomaly{Violation: judge.Evidenced(v, final), Count: count}.Plead(c.Retention.Grounds(at.Partition)))
	}
	return count
}

// stored is the part of some offsets at which the final read found a record on every replica that
// was read to its end. Of replicas that differ, it is not known which one the group was reading.
func (c *groupDelivery) stored(p judge.Partition, offsets offsetSet) (stored offsetSet, read bool) {
	var buf judge.SpanBuffer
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
	if c.Counted(judge.KindNotDelivered) {
		return
	}
	first, last := offsets[0].From, offsets[len(offsets)-1].To-1
	v := judge.Violation{Kind: judge.KindNotDelivered, Facts: judge.AboutGroup(at.group, at.Partition).At(first, last)}
	v.Facts.Records = offsets.size()
	where := fmt.Sprintf("at offset %d", first)
	if last > first {
		where = fmt.Sprintf("from offset %d to %d", first, last)
	}
	v.Sentence = fmt.Sprintf("group %s never got %s of %s, %s, although its final committed offset is %d",
		at.group, judge.Plural(offsets.size(), "acknowledged record"), at.Partition, where, offsetsOf(final)[0].Offset)
	var by []*history.Operation
	sends := c.Operations().Sends(at.Partition)
	for n, op := range sends.In(judge.Offsets{From: first, To: first + 1}) {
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
	v = judge.Evidenced(v, by...)
	c.Suspect(judge.Anomaly{Violation: v, Written: by[0].Invoke, Count: offsets.size()}.Plead(unrecorded(c.Shared, v.Time)...))
}

func (c *groupDelivery) firstCommitPast(at groupPartition, offset int64) *history.Operation {
	log := c.Operations().Commits(at.group)
	for n, op := range log.All() {
		if commit, ok := op.Payload().(*history.OffsetCommitOp); ok && slices.ContainsFunc(commit.Offsets, func(o history.GroupOffset) bool {
			return o.TopicPartition == at.Partition && o.Offset > offset && o.Outcome != history.Failed
		}) {
			return onlyPartition(log.At(n), at.Partition)
		}
	}
	return nil
}

// offsetSet is ascending ranges of offsets that do not touch. A group that skips nothing has one.
type offsetSet []judge.Offsets

func (s offsetSet) with(from, to int64) offsetSet {
	first := sort.Search(len(s), func(i int) bool { return s[i].To >= from })
	end := first
	for ; end < len(s) && s[end].From <= to; end++ {
		from, to = min(from, s[end].From), max(to, s[end].To)
	}
	return slices.Replace(s, first, end, judge.Offsets{From: from, To: to})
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
