// Package index keeps the records of a run so that checkers find them again: operations by
// partition, events by node and boot, entries by raft index. It judges nothing.
//
// The feeder holds the Builder. Checkers get its Index, which has no method that changes anything:
//
//	b := index.NewBuilder(run, &index.Storage{Dirs: []string{dir}})
//	defer b.Close()
//	b.Operation(op)
//	for _, op := range b.Index().Operations().Sends(p).All() { … }
//
// Records and lists are handed out without a copy, as a night has millions. Do not write to them.
package index

import (
	"slices"

	"soak/history"
)

// Index is the read-only view of what a Builder has taken so far.
type Index struct {
	spill   *spill // nil: everything stays in memory
	faults  []*history.Fault
	stalls  []*history.Event
	events  Events
	entries *Entries
	leaders Leaders
	ops     Operations
	drains  *Drains
	txns    *Transactions

	lastEvent, lastAnswer int64
}

// Faults are in the order in which they were recorded.
func (x *Index) Faults() []*history.Fault { return slices.Clip(x.faults) }

// Stalls are the events that report a stall of a node or of the machine.
func (x *Index) Stalls() []*history.Event { return slices.Clip(x.stalls) }

// Events are what nodes reported, boot by boot.
func (x *Index) Events() *Events { return &x.events }

// Entries are the committed entries of the raft log.
func (x *Index) Entries() *Entries { return x.entries }

// Leaders are the raft leaders by term.
func (x *Index) Leaders() *Leaders { return &x.leaders }

// Operations are the clients' writes and fetches by partition.
func (x *Index) Operations() *Operations { return &x.ops }

// Drains are the final read of all replicas.
func (x *Index) Drains() *Drains { return x.drains }

// Transactions are the transactions, with their requests and the reads of their records.
func (x *Index) Transactions() *Transactions { return x.txns }

// LastEvent is the time of the latest event.
func (x *Index) LastEvent() int64 { return x.lastEvent }

// LastAnswer is the time of the latest answer to a client.
func (x *Index) LastAnswer() int64 { return x.lastAnswer }

// Spilled reports whether records wait in a Storage. Readers then save memory by reading in parts.
func (x *Index) Spilled() bool { return x.spill != nil }
