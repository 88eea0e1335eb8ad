package run

import (
	"errors"
	"testing"

	"soak/history"
)

func TestEveryEventIsWrittenInItsOrderAlsoAfterAFailure(t *testing.T) {
	const events = 3*eventBatch*eventBatches + 7
	var written uint64
	w := newEventWriter(func(batch []history.Event) error {
		for _, e := range batch {
			if written++; e.Seq != written {
				t.Errorf("event %d is written as number %d", e.Seq, written)
			}
		}
		if written == eventBatch {
			return errors.New("one of the files is full")
		}
		return nil
	})
	var e history.Event // the writer must keep copies
	for range events {
		e.Seq++
		w.add(&e)
	}
	w.close()
	if written != events || !w.failed.Load() {
		t.Errorf("%d of %d events were written; failed is %v", written, events, w.failed.Load())
	}
}
