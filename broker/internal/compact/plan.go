// Package compact decides what compaction keeps of a partition's log. The core (broker/core) writes
// a Plan; the log (broker/partlog) feeds its batches to a Pass and stores what comes out. It does
// no input or output and reads no clock.
//
// A pass goes over the log twice, from its first byte:
//
//	p := compact.NewPass(plan, start, dirty, end, compact.MaxKeys)
//	p.Scan(b, h)                      // each batch below p.End()
//	out, _, err = p.Rewrite(out, b, h) // each batch again
//	out = p.Flush(out)                // at the end of each file
//
// The files must replace the old ones in this order. Then a tombstone or a marker never goes before
// the records that need it.
package compact

import (
	"math"

	"soak/broker/partlog/producers"
)

// Plan is what a replica knows of its partition at one instant. Times are in milliseconds.
type Plan struct {
	Now        int64
	SegmentAge int64 // segment.ms; 0: segments do not end by age

	Compact bool // if false, what follows is ignored

	Stable     int64            // the last stable offset: nothing changes from here on
	Everywhere int64            // every replica, in sync or not, has the log up to here
	Aborted    []producers.Span // all that begin below Stable and may still have records

	DeleteRetention int64 // delete.retention.ms
	MinLag, MaxLag  int64 // min.compaction.lag.ms, max.compaction.lag.ms; 0: none
	DirtyPermille   int64 // min.cleanable.dirty.ratio
	SegmentBytes    int64 // up to which segments are merged; 0: the log's own
	Expires         bool  // retention deletes by age: merging must not keep old records beside new
}

// removable is the offset before which a batch must end to lose its tombstones or its marker.
//
// A replica that has a record must get the tombstone or marker that follows it, however long it is
// away. And the last stable batch stays, so that a consumer always finds a record to move on to.
func (p *Plan) removable() int64 { return min(p.Stable, p.Everywhere) }

// Leftovers tell when the tombstones and markers that a pass kept are worth another one.
// The zero value is not valid: see NoLeftovers.
type Leftovers struct {
	horizon int64 // the earliest that is not reached
	held    int64 // the end of the first batch that is past its horizon, and not removable
}

// NoLeftovers is never due.
func NoLeftovers() Leftovers { return Leftovers{horizon: math.MaxInt64, held: math.MaxInt64} }

// Due reports whether a pass could remove some now.
func (l Leftovers) Due(p *Plan) bool { return p.Now >= l.horizon || l.held < p.removable() }
