package index

import "soak/history"

// Builder fills an Index, from one goroutine. After the last record, many may read the Index.
type Builder struct {
	x    *Index
	live bool
}

// NewBuilder keeps all records: encoded in the storage, or in memory as they are if that is nil.
func NewBuilder(run *history.Run, storage *Storage) *Builder {
	s := newSpill(storage)
	return &Builder{x: &Index{
		spill: s, events: newEvents(s), entries: newEntries(s), leaders: newLeaders(),
		ops: newOperations(s), drains: newDrains(run, s), txns: newTransactions(s),
	}}
}

// NewLiveBuilder is for a run that goes on. It keeps only faults, raft leaders and gaps in events,
// because the folder is judged later.
func NewLiveBuilder(run *history.Run) *Builder {
	b := NewBuilder(run, nil)
	b.live = true
	return b
}

// Live reports whether NewLiveBuilder made it.
func (b *Builder) Live() bool { return b.live }

// Index also shows the records that are added later.
func (b *Builder) Index() *Index { return b.x }

// Fault adds a fault.
func (b *Builder) Fault(f *history.Fault) { b.x.faults = append(b.x.faults, f) }

// Event adds an event.
func (b *Builder) Event(e *history.Event) {
	x := b.x
	x.lastEvent = max(x.lastEvent, e.Time)
	x.leaders.learn(e)
	if b.live {
		x.events.see(e)
		return
	}
	x.events.add(e)
	switch body := e.Body.(type) {
	case *history.Apply:
		x.entries.add(e, body)
	case *history.Stall:
		x.stalls = append(x.stalls, e)
	}
}

// Operation adds an operation.
func (b *Builder) Operation(op *history.Operation) {
	b.x.lastAnswer = max(b.x.lastAnswer, op.Complete)
	if !b.live {
		b.x.ops.add(op)
		b.x.drains.add(op)
		b.x.txns.add(op)
	}
}

// Err is the first failure of the temporary file. After one, no verdict can be trusted.
func (b *Builder) Err() error {
	if b.x.spill == nil {
		return nil
	}
	return b.x.spill.failed()
}

// Close frees the temporary file.
func (b *Builder) Close() {
	if b.x.spill != nil {
		b.x.spill.close()
	}
}
