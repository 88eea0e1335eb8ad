package checkers

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"soak/chaos"
	"soak/history"
)

// Consumers are cancelled when the load ends, so the last records always stay unread. These are
// the seconds for which records must have waited in vain until a consumer counts as stuck.
const (
	stuckAfter   = 10 // more than two fetches that time out, and fresh metadata
	unreadAfter  = 5  // if it never read the partition
	nothingAfter = 2  // if no consumer read anything
)

// lane is a consumer's connection to a node. A quota holds each back by itself.
type lane struct {
	client string
	node   int32
}

// position is how far a consumer has read a partition.
type position struct {
	lane           // of its last fetch
	next    int64  // offset
	moved   int64  // when it last got records; 0: never
	refusal string // the last error since
}

// positions are those of a partition's consumers at the end. Fetches without an answer leave no
// record, so a partition without any has one nameless consumer that never moved.
func (c *phantomRead) positions(p partition) []position {
	of := map[string]position{}
	for _, op := range c.Operations().Fetches(p).All() {
		at := of[op.Client]
		if gave(op) {
			at = position{next: op.Consume.To, moved: op.Complete}
		}
		at.lane, at.refusal = lane{op.Client, op.Node}, cmp.Or(op.Error, at.refusal)
		of[op.Client] = at
	}
	if len(of) == 0 {
		return []position{{}}
	}
	return slices.SortedFunc(maps.Values(of), func(a, b position) int { return cmp.Compare(a.client, b.client) })
}

// stuck names the partitions that consumers never read, or stopped reading for good. The history
// cannot show whether broker or client is to blame, so this is missing evidence.
func (c *phantomRead) stuck() []string {
	if c.run.Readers == 0 && !c.traits().alwaysRead && len(c.Operations().Fetched()) == 0 {
		return nil
	}
	var out []string
	quiet := without(c.quietFor(history.RequestFetch), c.stallTimes())
	for p := range c.partitions() {
		for _, at := range c.positions(p) {
			if waited := c.waited(p, at, quiet); waited > c.patience(at) {
				out = append(out, c.stuckSentence(p, at, waited))
			}
		}
	}
	return out
}

func (c *phantomRead) patience(at position) int64 {
	switch {
	case len(c.given) == 0:
		return nothingAfter
	case at.moved == 0:
		return unreadAfter
	}
	// The clock stops while a quota holds the consumer back.
	return (c.throttled[at.lane].deadline(at.moved, stuckAfter*time.Second) - at.moved) / nanosOfSecond
}

// waited counts the seconds in which a consumer could have read on: those in which the partition
// acknowledged further records. For partitions that are seldom written, quiet time counts too.
func (c *phantomRead) waited(p partition, at position, quiet []window) int64 {
	end := c.loadEnd()
	first, served := end, servedSeconds{}
	for _, op := range c.Operations().Sends(p).In(stretchOf{From: at.next, To: everywhere.To}) {
		offsets := op.Produce.Offsets
		if len(offsets) == 0 || offsets[len(offsets)-1] < at.next {
			continue
		}
		first = min(first, op.Complete)
		if op.Complete < end {
			c.serve(served, at, op.Complete)
		}
	}
	// If the log has lost these records, nothing was left to read.
	if c.Drains().Reached(p) && c.Drains().Highest(p) <= at.next {
		return 0
	}
	var calm int64
	for _, w := range quiet {
		calm += max(0, w.to-max(w.from, first, at.moved))
	}
	if !c.topic(p.Topic).KeepsAll() {
		calm = 0 // retention may have been faster than the consumer
	}
	return max(int64(len(served)), calm/nanosOfSecond)
}

// servedSeconds are those in which a partition had records for a consumer, and it got none.
type servedSeconds map[int64]bool

// serve adds an instant at which the partition had records beyond a consumer's last position.
func (s *shared) serve(seconds servedSeconds, at position, instant int64) {
	if at.moved < instant && !s.cannotFetch(instant) {
		seconds[instant/nanosOfSecond] = true
	}
}

// cannotFetch reports whether a fault hit the consumers themselves at an instant.
func (s *shared) cannotFetch(at int64) bool {
	return slices.ContainsFunc(s.Faults(), func(f *history.Fault) bool {
		return (f.Kind == chaos.ClientCrash || f.Request == history.RequestFetch) && touches(f, at)
	})
}

func (s *shared) stuckSentence(p partition, at position, waited int64) string {
	text := fmt.Sprintf("%s read nothing of %s", cmp.Or(at.client, "consumers"), p)
	if at.moved != 0 {
		text += " after " + s.clock(at.moved)
	}
	text += fmt.Sprintf(", though records waited for %d s", waited)
	if at.refusal != "" {
		text += ": " + at.refusal
	}
	return text
}
