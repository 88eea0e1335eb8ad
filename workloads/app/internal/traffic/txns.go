package traffic

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// txnState says who looks after a transactional id.
type txnState int

const (
	inUse    txnState = iota
	orphaned          // its process has ended, and no other has named it
	aborted           // by Soak
)

type txn struct {
	state txnState
	conn  *conn // of its last request
}

// Orphan notes the transactional ids of the processes that have just ended.
func (w *Watch) Orphan() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, t := range w.txns {
		if t.state == inUse && !w.conns[t.conn] {
			t.state = orphaned
		}
	}
}

// Orphans lists the ids that no process has taken over.
func (w *Watch) Orphans() (ids []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for id, t := range w.txns {
		if t.state == orphaned {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// Aborts says that Soak is about to end an orphan's transaction. It is false if the application has
// taken the id over meanwhile.
func (w *Watch) Aborts(id string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	t := w.txns[id]
	if t == nil || t.state == inUse {
		return false
	}
	t.state = aborted
	return true
}

// meetTxn needs w.mu.
func (w *Watch) meetTxn(c *conn, r *Request) {
	var id *string
	switch b := r.body.(type) {
	case *kmsg.InitProducerIDRequest:
		id = b.TransactionalID
	case *kmsg.ProduceRequest:
		id = b.TransactionID
	case *kmsg.AddOffsetsToTxnRequest:
		id = &b.TransactionalID
	case *kmsg.TxnOffsetCommitRequest:
		id = &b.TransactionalID
	case *kmsg.EndTxnRequest:
		id = &b.TransactionalID
		if t := w.txns[*id]; t != nil && t.state != inUse && b.Commit {
			if w.facts.TwoPhase = true; t.state == aborted {
				w.event(r.at, history.AppEventOp{Change: history.AppCommitsAborted, Boot: r.Boot, Producer: b.ProducerID, Detail: *id})
			}
		}
	}
	// Flink takes a new id for each checkpoint, so the bound is wider than that of names.
	if id != nil && (w.txns[*id] != nil || len(w.txns) < maxRecorded) {
		w.txns[*id] = &txn{conn: c}
	}
}
