package checkers

import (
	"path/filepath"
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// The table of mutations tries read-committed on a history without tiered storage.
func TestTransactionsAreJudgedInTieredStorage(t *testing.T) {
	eachReread := func(change func(*history.TxnReadOp)) func(*judgetest.Story) {
		return eachPayload(func(_ *history.Operation, r *history.TxnReadOp) {
			if r.Remote && r.Spans != nil {
				change(r)
			}
		})
	}
	abortedIn := func(s *judgetest.Story) {
		var aborted history.TxnID
		eachPayload(func(_ *history.Operation, t *history.TransactionOp) {
			if t.Result == history.TxnAborted {
				aborted = t.Txn
			}
		})(s)
		eachReread(func(r *history.TxnReadOp) { r.Spans[0].Txn = aborted })(s)
	}
	dir := filepath.Join(recordedDir, "tiered")
	if v := verdictIn(reportOf(recorded(t, dir)), ReadCommitted); v.Outcome != Holds {
		t.Fatalf("unchanged, it is %s: %s", v.Outcome, v.Reason)
	}
	missed := proveChecker(t, dir, ReadCommitted, []judgetest.Mutation{
		{Name: "the remote store gives aborted records", Kind: judge.KindAbortedRead, Change: abortedIn},
		{Name: "it gives none", Kind: "", Change: eachReread(func(r *history.TxnReadOp) { r.Spans, r.From, r.To = nil, 0, 0 })},
		{Name: "it lists committed transactions as aborted", Kind: judge.KindCommitSkipped, Change: eachReread(func(r *history.TxnReadOp) {
			r.From, r.To, r.Spans = r.Spans[0].Offset, r.Spans[len(r.Spans)-1].Offset+1, r.Spans[1:]
		})},
	})
	if missed != nil {
		t.Errorf("mutations that were not noticed: %q", missed)
	}
}
