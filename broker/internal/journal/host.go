// Package journal is what a coordinator has of its node: a replicated log of keys and values, a
// clock, and timers.
//
// A coordinator serves one partition of an internal topic, and lives for one leader epoch. It
// changes its state at once and appends what it changed. It answers when that is replicated.
// Nothing is ever rolled back: an entry is either replicated, or the epoch ends and the next
// coordinator begins with what the log holds.
package journal

import (
	"time"

	"soak/broker/bugs"
	"soak/history"
)

// Entry sets a key, or deletes it if Value is nil. The last entry of a key is all that counts, so
// the log may forget earlier ones.
type Entry struct{ Key, Value []byte }

// MaxAppend bounds the keys and values of one Append, in bytes. It must fit into one fetch.
const MaxAppend = 4 << 20

// Limit is a bound of a coordinator's state, as the manual names it.
type Limit struct {
	Of   string // "groups of a coordinator"
	Most int
}

// Host is the node of one coordinator. Once the coordinator is closed, no timer fires any more,
// and whoever waits in Replicated gets false.
type Host interface {
	// Now is the node's time in Unix ns. It may jump ahead, and other nodes have other times.
	Now() int64
	// After calls f once, after d, unless cancel is called first.
	After(d time.Duration, f func()) (cancel func())
	// Unique returns a text that no call on any node has returned or will return.
	Unique() string

	// Writable is false while too few replicas are in sync or the disk lags. A coordinator then
	// refuses requests that would append. Its timers may still append.
	Writable() bool
	// Append adds entries to the log: all or none of them survive.
	Append(entries ...Entry)
	// Replicated calls done once everything that was appended so far is below the high watermark,
	// at once if it is. Calls are answered in order. After 5 s done gets false: the entries may
	// still be replicated later, so the state stays as it is.
	Replicated(done func(ok bool))

	// Place is where the log stands, for an event. Tell writes the event.
	Place() history.Journal
	Tell(history.Detail)

	// Full reports that a request is refused at a limit. Its client gets only a bare code.
	Full(Limit)

	// Injected reports whether a bug is switched on, and Hit that it has changed a decision.
	Injected(bugs.Bug) bool
	Hit(bugs.Bug)
}

// Machine is a coordinator, as its node drives it.
type Machine interface {
	// Start gives it the last entry of each key that is not deleted, ascending by key. Requests
	// come only afterwards. An error means that the log is damaged, and stops the node.
	Start(entries []Entry) error
	// Checkpoint lists the whole state, in an order that depends on nothing else. The node appends
	// it, and then deletes the log before it.
	Checkpoint() []Entry
	// Close ends the epoch. Requests that are parked get NOT_COORDINATOR.
	Close()
}
