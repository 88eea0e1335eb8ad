package index

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"soak/history"
	"soak/internal/eachfield"
)

func TestEveryFieldOfCommitsSurvivesTheCoder(t *testing.T) {
	for _, p := range []history.Payload{&history.OffsetCommitOp{}, &history.OffsetFetchOp{}, &history.TransactionOp{}} {
		op := &history.Operation{ID: "op7", Tagged: history.Tag(p)}
		eachfield.Vary(p, func(path string) {
			w := &coder{names: &interner{}}
			committedOrFetched(w, op)
			got := committedOrFetched(&coder{data: w.data, names: w.names, reads: true, ids: true}, nil)
			if diff := cmp.Diff(op, got); diff != "" {
				t.Errorf("%s is lost in the checkers' store:\n%s", path, diff)
			}
		})
	}
}
