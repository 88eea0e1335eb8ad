package index

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"soak/history"
	"soak/internal/testkit/eachfield"
)

func TestEveryFieldOfCommitsSurvivesTheCoder(t *testing.T) {
	survives := func(p history.Payload) func(path string) {
		return func(path string) {
			op, w := &history.Operation{ID: "op7", Tagged: history.Tag(p)}, &coder{names: &interner{}}
			committedOrFetched(w, op)
			got := committedOrFetched(readerOf(w), nil)
			if diff := cmp.Diff(op, got); diff != "" {
				t.Errorf("%s is lost in the checkers' store:\n%s", path, diff)
			}
		}
	}
	commit, fetch := &history.OffsetCommitOp{}, &history.OffsetFetchOp{}
	eachfield.Vary(commit, survives(commit))
	eachfield.Vary(fetch, survives(fetch))
}
