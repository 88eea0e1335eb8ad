package shares

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
)

// Delivery is a line of the table of checkers.
var Delivery = &judge.Entry{
	Info: judge.Info{
		ID: "share-delivery", Family: family,
		Short: "a share group gets every record",
		What:  "every acknowledged record is delivered to a share group until a member accepts or rejects the record, or the delivery count limit is reached",
	},
	Needs: needs,
	Kinds: judge.Kinds{
		judge.KindShareSkipped: located, judge.KindShareDropped: located, judge.KindShareWrong: "at_fault partition",
		judge.KindShareStuck: located + " bound took",
	},
	Logs: []string{judge.SharesLog, judge.TransactionsLog},
	New:  func(b judge.Base) judge.Checker { return &deliveries{checker: newChecker(b)} },
}

// stuckAfter is above the 45 s for which a dead member keeps its partitions by default.
const stuckAfter = time.Minute

type deliveries struct {
	checker
	lock               int64 // the longest, with the grace
	checked, exhausted int64
	removable          int64 // records that are not checked, as the log need not have kept them
	ofAdded, ofIdle    int64 // the checked records of such partitions
	undecided          []string
}

// owed is a record that the group has not finished.
type owed struct {
	write
	offset  int64
	last    *history.Operation // that concerns it
	seen    int                // the attempts that it can have had until its last delivery
	counted int                // the broker's count of them
}

// Finish implements judge.Checker.
func (c *deliveries) Finish() judge.Verdict {
	if c.start == nil {
		return c.unstarted()
	}
	for _, p := range c.partitions {
		for _, f := range p.fetches {
			c.lock = max(c.lock, int64(f.Lock+history.ShareGrace))
		}
	}
	for _, p := range c.all() {
		if c.compare(p); c.cut != nil { // what it waits for may have come later
			continue
		}
		runs := judge.Runs(c.owed(p), func(first, next *owed, n int) bool {
			return next.offset == first.offset+int64(n) && next.seen == first.seen && (first.seen == 0 || next.last == first.last)
		})
		c.judge(p, runs)
	}
	c.Settle()
	c.EarliestFirst()
	if c.cut != nil {
		return c.verdict(0, "records", "", nil)
	}
	if c.setup.Grows && c.ofAdded == 0 {
		c.undecided = append(c.undecided, "no partition was added and written to")
	}
	if c.setup.Idle && c.ofIdle == 0 {
		c.undecided = append(c.undecided, "no empty partition was polled without a fault, and then written to")
	}
	if c.setup.Attempts == 0 && c.exhausted > 0 {
		c.undecided = append(c.undecided, fmt.Sprintf("%s did not return after %d attempts or more, and the brokers' %s is unknown: allow DescribeConfigs on the cluster",
			judge.Plural(c.exhausted, "record"), usualAttempts, limitSetting))
	}
	holds := fmt.Sprintf("the share group got all of %s; %d used up their attempts", judge.Plural(c.checked, "record"), c.exhausted)
	if c.removable > 0 {
		holds += fmt.Sprintf(", and %d more may have been deleted or compacted", c.removable)
	}
	return c.verdict(c.checked, "records", holds, append(c.undecided, unless(c.checked, "no record was due to the share group")...))
}

// compare reports the first offset of each fetch that is not as it was written.
func (c *deliveries) compare(p *partition) {
	written := map[int64]write{}
	for _, w := range p.writes {
		for i := range int64(w.Count) {
			if w.op.Outcome == history.OK {
				written[w.Offset+i] = w
			}
		}
	}
	for _, f := range p.fetches {
		if f.Damage != "" {
			a := c.anomaly(judge.KindShareWrong, p, 0, 0, fmt.Sprintf("n%d gave the share group a damaged response for %s: %s", f.op.Node, p, f.Damage), f.op)
			a.Facts.Offsets = nil
			c.Suspect(a)
			continue
		}
		for _, got := range f.Acquired {
			w, isKnown := written[got.Offset]
			isGap := isKnown && got.Record == 0 && c.mayBeRemoved(p, w, got.Offset)
			if isKnown && !isGap && got.Record != w.recordAt(got.Offset) {
				what := "without its record"
				if got.Record != 0 {
					what = "with another record than was written there"
				}
				sentence := fmt.Sprintf("n%d gave the share group offset %d of %s %s", f.op.Node, got.Offset, p, what)
				c.Suspect(c.anomaly(judge.KindShareWrong, p, got.Offset, got.Offset, sentence, w.op, f.op))
				break
			}
		}
	}
}

func (w write) recordAt(offset int64) uint32 { return w.First + uint32(offset-w.Offset) }

// mayBeRemoved reports whether the workload has deleted or overwritten a record.
func (c *deliveries) mayBeRemoved(p *partition, w write, offset int64) bool {
	return offset < p.trimmedTo || c.setup.Overwritten(w.recordAt(offset))
}

// due reports which writes the group must get. Under latest it may begin anywhere, until it has got
// a record or has polled for long. In a partition that is added later, it must begin at 0.
// Long means 10 s of polling an empty partition, without an error or a fault.
func (c *deliveries) due(p *partition, polled bool) func(w write, offset int64) bool {
	lowest := int64(judge.Never)
	for offset := range p.offsets {
		lowest = min(lowest, offset)
	}
	all := !c.setup.Latest || p.added != nil || len(p.offsets) == 0
	return func(w write, offset int64) bool {
		committed := w.Txn == 0 || c.ended(w.Txn, history.ShareCommit) && c.txns[w.Txn].Outcome == history.OK
		return w.op.Outcome == history.OK && !w.Probe && committed && (all || offset >= lowest || polled && w.op.Invoke > p.idle.Complete)
	}
}

// owed lists the records by offset. An accept or reject finishes one, unless it surely failed.
func (c *deliveries) owed(p *partition) (all []owed) {
	polled := p.idle != nil && !c.Timeline().Struck(judge.Window{From: p.idle.Invoke, To: p.idle.Complete}, func(*history.Fault) bool { return true })
	due := c.due(p, polled)
	for _, w := range p.writes {
		for offset := w.Offset; offset < w.Offset+int64(w.Count); offset++ {
			if !due(w, offset) {
				continue
			}
			if c.mayBeRemoved(p, w, offset) {
				c.removable++
				continue
			}
			c.checked++
			c.ofAdded += int64(judge.Btoi(p.added != nil))
			c.ofIdle += int64(judge.Btoi(polled))
			r, of := owed{write: w, offset: offset, last: cmp.Or(c.txns[w.Txn], w.op)}, cmp.Or(p.offsets[offset], &course{})
			if slices.ContainsFunc(of.acks, func(a ack) bool { return a.isFinal() && a.op.Outcome != history.Failed }) {
				continue
			}
			if r.counted, r.seen = c.attempts(p, w, of); r.seen >= c.limit() {
				c.exhausted++
				continue
			}
			if n := len(of.deliveries); n > 0 {
				r.last = of.deliveries[n-1].op
			}
			for _, a := range of.acks {
				if a.op.Complete > r.last.Complete {
					r.last = a.op
				}
			}
			all = append(all, r)
		}
	}
	slices.SortStableFunc(all, func(a, b owed) int { return cmp.Compare(a.offset, b.offset) })
	return all
}

// pass is the first fetch that was sent after an instant, and acquired more than an offset. A
// leader hands out its lowest offsets first, so that one was not available then.
func (p *partition) pass(offset, after int64) *history.Operation {
	from := sort.Search(len(p.fetches), func(i int) bool { return p.fetches[i].op.Complete > after })
	for _, f := range p.fetches[from:] {
		if f.op.Invoke > after && len(f.Acquired) > 0 && f.Acquired[len(f.Acquired)-1].Offset > offset {
			return f.op
		}
	}
	return nil
}

// unseen counts the fetches without a response that may have acquired a record, and says when the
// last of their locks has ended. Once the group has passed the unlocked record, later ones cannot
// have got it.
func (c *deliveries) unseen(p *partition, r owed) (count int, free int64) {
	since := r.op.Invoke
	if of := p.offsets[r.offset]; of != nil && len(of.deliveries) > 0 {
		since = of.deliveries[len(of.deliveries)-1].op.Invoke
	}
	free = r.last.Complete + c.lock
	for _, f := range p.lost {
		if c.servedBy(f) < since {
			continue
		}
		if pass := p.pass(r.offset, free); pass == nil || f.op.Invoke <= pass.Complete {
			count, free = count+1, max(free, f.op.Complete+c.lock)
		}
	}
	return count, free
}

// judge accuses only if the group has passed a record after the load. Before that, a share
// coordinator that is away may keep it from being available. The group must pass it at least 5 s
// after every lock on it has ended.
func (c *deliveries) judge(p *partition, runs [][]owed) {
	var waiting []owed
	for _, run := range runs {
		r := run[len(run)-1]
		lost, free := c.unseen(p, r)
		var pass *history.Operation
		if c.end != nil {
			pass = p.pass(r.offset, max(free, c.end.Invoke+c.lock))
		}
		if pass == nil {
			waiting = append(waiting, run...)
			continue
		}
		a := c.missed(p, run, pass).Plead(c.hiddenLimit(p, r.seen+lost)...)
		if r.seen+lost >= c.limit() {
			a = a.Plead(p.grounds(judge.ExcuseLostFetch, r.op, pass, fmt.Sprintf("%d fetches got no response, and a record has %d attempts", lost, c.limit())))
		}
		c.Suspect(a)
	}
	if waiting != nil && !c.stuck(p, waiting) {
		c.undecided = append(c.undecided, fmt.Sprintf("the run ended while the share group waited for %s of %s", judge.Plural(int64(len(waiting)), "record"), p))
	}
}

func (c *deliveries) missed(p *partition, run []owed, pass *history.Operation) judge.Anomaly {
	r, last := run[0], run[len(run)-1].offset
	what := fmt.Sprintf("%s of %s (%s)", judge.Plural(int64(len(run)), "acknowledged record"), p, offsetWords(r.offset, last))
	a := c.anomaly(judge.KindShareSkipped, p, r.offset, last, "the share group never got "+what+", although it got later ones", p.added, p.idle, r.op, pass)
	if r.seen > 0 {
		sentence := fmt.Sprintf("the share group did not get %s again after attempt %d of %d, although no member accepted or rejected that", what, r.seen, c.limit())
		a = c.anomaly(judge.KindShareDropped, p, r.offset, last, sentence, p.added, r.op, r.last, pass)
	}
	if r.counted > r.seen {
		a.Sentence += fmt.Sprintf("; the broker counted %d attempts, and no fetch accounts for the others", r.counted)
	}
	a.Count = int64(len(run))
	if c.setup.Latest && !p.storedBelow(r.offset) {
		c.Observe(judge.BeforeStoredStart, a.Violation)
	}
	return a
}

// storedBelow reports whether an acknowledgement of a lower offset was confirmed.
func (p *partition) storedBelow(offset int64) bool {
	for lower, of := range p.offsets {
		if lower < offset && slices.ContainsFunc(of.acks, func(a ack) bool { return a.op.Outcome == history.OK }) {
			return true
		}
	}
	return false
}

// stuck reports a partition that took new records after the load, and delivered none.
func (c *deliveries) stuck(p *partition, waiting []owed) bool {
	var since int64
	if n := len(p.fetches); n > 0 {
		since = p.fetches[n-1].op.Complete
	}
	i := slices.IndexFunc(p.writes, func(w write) bool { return w.Probe && w.op.Outcome == history.OK && w.op.Invoke > since })
	if c.end == nil || i < 0 || c.end.Complete-p.writes[i].op.Complete < int64(stuckAfter) {
		return false
	}
	probe, first, last := p.writes[i].op, waiting[0].offset, waiting[len(waiting)-1].offset
	waited := c.end.Complete - probe.Complete
	sentence := fmt.Sprintf("%s gave the share group nothing for %s, although n%d took new records", p, time.Duration(waited).Round(time.Second), probe.Node)
	a := c.anomaly(judge.KindShareStuck, p, first, last, sentence, c.end, probe)
	a.Facts, a.During = a.Facts.Overdue(stuckAfter, waited), judge.Window{From: probe.Complete, To: c.end.Complete}
	for _, f := range c.Faults() {
		if f.Proven() && (f.Healed == 0 || f.Healed > probe.Complete) {
			a = a.Plead(p.grounds(judge.ExcuseUnhealed, probe, c.end, fmt.Sprintf("fault %d was not healed", f.ID)))
		}
	}
	c.Suspect(a)
	return true
}
