// Package journaltest is a journal.Host for the tests of coordinators. Time passes, and the log is
// replicated, when the test says so.
package journaltest

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"soak/broker/bugs"
	"soak/broker/internal/journal"
	"soak/history"
)

// ReplicationTimeout is how long Replicated waits.
const ReplicationTimeout = 5 * time.Second

// Host is the node of one coordinator. Its zero value replicates every Append at once. It panics
// when the coordinator breaks a rule of journal.Host.
type Host struct {
	Lagging    bool // Appends wait for Replicate
	Unwritable bool
	Bugs, Hits bugs.Set
	Limits     []journal.Limit // at which it has refused
	Told       []history.Detail

	now        int64
	epoch, ids int
	closed     bool
	log        [][]journal.Entry
	replicated int // so many Appends
	timers     []*timer
	waiters    []waiter
}

type timer struct {
	at int64
	f  func()
}

type waiter struct {
	appends int
	done    func(bool)
	cancel  func()
}

// Now implements journal.Host.
func (h *Host) Now() int64 { return h.now }

// After implements journal.Host.
func (h *Host) After(d time.Duration, f func()) (cancel func()) {
	t := &timer{h.now + int64(d), f}
	i := slices.IndexFunc(h.timers, func(other *timer) bool { return other.at > t.at })
	if i < 0 {
		i = len(h.timers)
	}
	h.timers = slices.Insert(h.timers, i, t)
	return func() { h.timers = slices.DeleteFunc(h.timers, func(other *timer) bool { return other == t }) }
}

// Unique implements journal.Host.
func (h *Host) Unique() string {
	h.ids++
	return fmt.Sprintf("%d.%d", h.epoch, h.ids)
}

// Writable implements journal.Host.
func (h *Host) Writable() bool { return !h.Unwritable }

// Append implements journal.Host.
func (h *Host) Append(entries ...journal.Entry) {
	size := 0
	kept := make([]journal.Entry, len(entries))
	for i, e := range entries {
		size += len(e.Key) + len(e.Value)
		kept[i] = journal.Entry{Key: bytes.Clone(e.Key), Value: bytes.Clone(e.Value)}
	}
	if h.closed || size > journal.MaxAppend {
		panic(fmt.Sprintf("journaltest: an Append of %d bytes; closed: %v", size, h.closed))
	}
	h.log = append(h.log, kept)
	if !h.Lagging {
		h.Replicate(h.Behind())
	}
}

// Replicated implements journal.Host.
func (h *Host) Replicated(done func(ok bool)) {
	if h.closed || h.Behind() == 0 && len(h.waiters) == 0 {
		done(!h.closed)
		return
	}
	// All wait equally long, so the one that times out is the first.
	h.waiters = append(h.waiters, waiter{len(h.log), done, h.After(ReplicationTimeout, func() { h.answer(false) })})
}

func (h *Host) answer(ok bool) {
	w := h.waiters[0]
	h.waiters = h.waiters[1:]
	w.cancel()
	w.done(ok)
}

// Place implements journal.Host. An Append takes one offset.
func (h *Host) Place() history.Journal {
	return history.Journal{LeaderEpoch: int32(h.epoch), End: int64(len(h.log)), Replicated: int64(h.replicated)}
}

// Full implements journal.Host.
func (h *Host) Full(l journal.Limit) { h.Limits = append(h.Limits, l) }

// Tell implements journal.Host.
func (h *Host) Tell(d history.Detail) { h.Told = append(h.Told, d) }

// Injected implements journal.Host.
func (h *Host) Injected(b bugs.Bug) bool { return h.Bugs.Has(b) }

// Hit implements journal.Host.
func (h *Host) Hit(b bugs.Bug) { h.Hits = h.Hits.With(b) }

// Advance lets time pass, and fires the timers that are due.
func (h *Host) Advance(d time.Duration) {
	end := h.now + int64(d)
	for !h.closed && len(h.timers) > 0 && h.timers[0].at <= end {
		t := h.timers[0]
		h.timers, h.now = h.timers[1:], max(h.now, t.at)
		t.f()
	}
	h.now = end
}

// Timers is how many are set.
func (h *Host) Timers() int { return len(h.timers) }

// Appends is how many the log holds.
func (h *Host) Appends() int { return len(h.log) }

// Behind is how many Appends are not replicated.
func (h *Host) Behind() int { return len(h.log) - h.replicated }

// Replicate moves the high watermark by n Appends, or to the end.
func (h *Host) Replicate(n int) {
	h.replicated += min(n, h.Behind())
	for len(h.waiters) > 0 && h.waiters[0].appends <= h.replicated {
		h.answer(true)
	}
}

// Checkpoint replicates the log, and then replaces it by the state of m.
func (h *Host) Checkpoint(m journal.Machine) {
	for h.Behind() > 0 { // an answer may lead to an Append
		h.Replicate(h.Behind())
	}
	h.log, h.replicated = [][]journal.Entry{m.Checkpoint()}, 1
}

// Entries is what Machine.Start would get of the whole log, through the node's own encoding.
func (h *Host) Entries() []journal.Entry {
	var replay journal.Replay
	if entries := slices.Concat(h.log...); len(entries) > 0 {
		if _, err := replay.Read(journal.Batch(entries, 0)); err != nil {
			panic(fmt.Sprintf("journaltest: %v", err))
		}
	}
	return replay.State()
}

// Failover closes m and returns the next coordinator's host. That has what was replicated, and up
// to surviving Appends more. Start the coordinator with its Entries.
func (h *Host) Failover(m journal.Machine, surviving int) *Host {
	h.closed = true
	m.Close()
	for len(h.waiters) > 0 {
		h.answer(false)
	}
	log := slices.Clone(h.log[:h.replicated+min(surviving, h.Behind())])
	return &Host{Lagging: h.Lagging, Bugs: h.Bugs, Hits: h.Hits, now: h.now, epoch: h.epoch + 1, log: log, replicated: len(log)}
}
