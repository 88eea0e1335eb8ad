package partlog

import (
	"cmp"
	"fmt"

	"soak/broker/internal/compact"
	"soak/broker/partlog/batch"
)

// cleaner is what a log knows of its compaction. None of it is stored: after Open all is dirty.
type cleaner struct {
	clean     int64 // below it each key has one record
	leftovers compact.Leftovers
	stuck     bool // a batch could not be rewritten; nothing may be removed behind it

	pass     *compact.Pass // nil: none is under way
	plan     compact.Plan
	scanning bool
	at       int64        // the offset at which the next step begins
	into     *replacement // nil between two of them
}

// Clean ends the active segment if it is old enough, and begins a pass of compaction if one is due.
// Then CleanOn must be called until it is over. A pass that was under way is given up.
func (l *Log) Clean(plan compact.Plan) (begun bool, err error) {
	if l.failed != nil {
		return false, l.failed
	}
	if err := l.stopCleaning(); err != nil {
		return false, l.cleaningFailed(err)
	}
	if l.active().ripe(&plan) {
		if err := l.roll(); err != nil {
			return false, err
		}
	}
	c := &l.cleaner
	if !plan.Compact || c.stuck {
		return false, nil
	}
	end, due := l.cleanable(&plan)
	if !due {
		// Only what is clean: new tombstones would get a new horizon, and each horizon a pass.
		end, due = c.clean, c.leftovers.Due(&plan)
	}
	if !due || end <= l.Start() || end > plan.Stable {
		return false, nil
	}
	c.pass = compact.NewPass(plan, l.Start(), c.clean, end, cmp.Or(l.opts.CleanKeys, compact.MaxKeys))
	c.plan, c.scanning, c.at = plan, true, l.base()
	c.plan.Aborted = nil
	return true, nil
}

// ripe reports whether the active segment is to end. Producers may give old times to new records,
// so its age counts from the first call that finds a record in it.
func (s *segment) ripe(p *compact.Plan) bool {
	if s.size == 0 {
		return false
	}
	s.seen = cmp.Or(s.seen, p.Now)
	if p.SegmentAge > 0 && (p.Now-s.seen >= p.SegmentAge || s.firstTime > 0 && s.maxTime-s.firstTime > p.SegmentAge) {
		return true
	}
	return s.overdue(p)
}

func (s *segment) overdue(p *compact.Plan) bool {
	return p.Compact && p.MaxLag > 0 && s.firstTime > 0 && p.Now-s.firstTime > p.MaxLag
}

// cleanable returns how far a pass may go, and whether enough is dirty below that.
func (l *Log) cleanable(p *compact.Plan) (end int64, due bool) {
	from := max(l.cleaner.clean, l.Start())
	var all, dirty int64
	for _, s := range l.segs[:len(l.segs)-1] {
		if s.base >= p.Stable || s.next > from && p.MinLag > 0 && s.maxTime > p.Now-p.MinLag {
			break
		}
		end, all = min(s.next, p.Stable), all+s.size
		if s.next > from {
			dirty, due = dirty+s.size, due || s.overdue(p)
		}
	}
	return end, end > from && (due || dirty*1000 > all*p.DirtyPermille)
}

// Removing counts what the pass that is under way removes; nil if there is none.
func (l *Log) Removing() *compact.Removed {
	if l.cleaner.pass == nil {
		return nil
	}
	return l.cleaner.pass.Removed()
}

// CleanOn does the next step of the pass: it reads about Options.CleanBytes, or one batch. Once
// more is false the pass is over, and no aborted record is left below clean.
func (l *Log) CleanOn() (clean int64, more bool, err error) {
	c := &l.cleaner
	switch {
	case l.failed != nil:
		return 0, false, l.failed
	case c.pass == nil: // given up
	case c.scanning:
		err = l.scanOn()
	default:
		err = l.rewriteOn()
	}
	if err != nil {
		return 0, false, l.cleaningFailed(err)
	}
	return c.clean, c.pass != nil, nil
}

func (l *Log) cleaningFailed(err error) error {
	err = fmt.Errorf("compact %s: %w", l.dir, err)
	l.Fail(err)
	return err
}

// step gives f the next batches of one segment, until it has worked enough or says stop.
func (l *Log) step(f func(b []byte, h batch.Header) (work int, stop bool)) error {
	c := &l.cleaner
	budget := cmp.Or(l.opts.CleanBytes, defaultCleanBytes)
	data, err := l.segs[l.segmentOf(c.at)].read(c.at, budget, l.opts.IndexBytes)
	for stop := false; err == nil && len(data) > 0 && budget > 0 && !stop; {
		var h batch.Header
		if h, err = batch.ParseHeader(data); err == nil {
			var work int
			work, stop = f(data[:h.Size], h)
			data, budget, c.at = data[h.Size:], budget-work, h.NextOffset()
		}
	}
	return err
}

func (l *Log) scanOn() error {
	c := &l.cleaner
	err := l.step(func(b []byte, h batch.Header) (int, bool) {
		work := c.pass.Scan(b, h)
		return work, h.NextOffset() >= c.pass.End()
	})
	if err != nil || c.at < c.pass.End() {
		return err
	}
	c.scanning, c.at = false, l.base()
	return l.setBounds(bounds{floor: l.bounds.floor, compacted: max(l.bounds.compacted, c.pass.End())})
}

func (l *Log) rewriteOn() (err error) {
	c := &l.cleaner
	i := l.segmentOf(c.at)
	if c.into == nil {
		if c.into, err = l.newReplacement(i, c.pass.Changes()); err != nil {
			return err
		}
	}
	var out []byte
	err = l.step(func(b []byte, h batch.Header) (work int, stop bool) {
		var refused error
		out, work, refused = c.pass.Rewrite(out, b, h)
		c.stuck = refused != nil
		return work, c.stuck
	})
	if err != nil {
		return err
	}
	if c.stuck {
		return l.stopCleaning()
	}
	if err := c.into.write(out, l.opts.IndexBytes); err != nil {
		return err
	}
	if c.at < l.segs[i].next || c.at < c.pass.End() && l.merges(i+1) {
		return nil
	}
	if err := c.into.write(c.pass.Flush(nil), l.opts.IndexBytes); err != nil {
		return err
	}
	if err := l.replace(i, c.pass.Changes()); err != nil {
		return err
	}
	if c.at >= c.pass.End() {
		c.clean, c.leftovers, c.pass = c.pass.End(), c.pass.Leftovers(), nil
	}
	return nil
}

// maxMerged bounds the files that one step removes.
const maxMerged = 64

// merges reports whether segment i goes into the replacement of those before it.
func (l *Log) merges(i int) bool {
	r, s, p := l.cleaner.into, l.segs[i], &l.cleaner.plan
	if p.Expires && r.size > 0 && s.maxTime-r.firstTime > p.SegmentAge {
		return false
	}
	return i-r.first < maxMerged && (r.size == 0 || r.size+s.size <= cmp.Or(p.SegmentBytes, l.opts.SegmentBytes))
}

// stopCleaning gives up the pass, if one is under way. What it has replaced stays.
func (l *Log) stopCleaning() error {
	r := l.cleaner.into
	l.cleaner.pass, l.cleaner.into = nil, nil
	if r == nil {
		return nil
	}
	return r.discard(l.fs)
}

// uncleanFrom is called before the log loses its end.
func (l *Log) uncleanFrom(offset int64) error {
	if offset < l.cleaner.clean {
		l.cleaner.clean, l.cleaner.leftovers = 0, compact.NoLeftovers()
	}
	return l.stopCleaning()
}
