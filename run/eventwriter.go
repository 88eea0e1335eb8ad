package run

import (
	"sync/atomic"

	"soak/history"
)

// A batch is large enough to make the hand-over cheap, and so many are few enough to keep a slow
// disk from filling the memory.
const (
	eventBatch   = 512
	eventBatches = 16
)

// eventWriter writes a simulation's events on another core, in their order. They are five sixths
// of a run folder. Nobody changes an event's body once it is emitted.
type eventWriter struct {
	batch       []history.Event
	full, empty chan []history.Event
	done        chan struct{}
	failed      atomic.Bool
}

// newEventWriter has write called with one batch at a time, which it must not keep.
func newEventWriter(write func([]history.Event) error) *eventWriter {
	w := &eventWriter{
		full: make(chan []history.Event, eventBatches), empty: make(chan []history.Event, eventBatches), done: make(chan struct{}),
	}
	for range eventBatches - 1 {
		w.empty <- nil
	}
	go func() {
		defer close(w.done)
		for batch := range w.full {
			if write(batch) != nil {
				w.failed.Store(true)
			}
			w.empty <- batch[:0]
		}
	}()
	return w
}

func (w *eventWriter) add(e *history.Event) {
	if w.batch = append(w.batch, *e); len(w.batch) == eventBatch {
		w.full <- w.batch
		w.batch = <-w.empty // waits only if the writing is far behind
	}
}

// close returns when all events are written.
func (w *eventWriter) close() {
	w.full <- w.batch
	close(w.full)
	<-w.done
}
