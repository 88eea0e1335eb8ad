package index

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"soak/history"
	"soak/internal/testkit/eachfield"
)

func TestEveryFieldOfADeliverySurvivesTheCoder(t *testing.T) {
	d := &history.DeliveryOp{Got: &history.Delivered{}}
	eachfield.Vary(d, func(path string) {
		at := groupPartition{d.Group, Partition{Topic: d.Topic, Partition: d.Partition}}
		op, w := &history.Operation{ID: "op7", Tagged: history.Tag(d)}, &coder{names: &interner{}}
		at.delivery(w, op)
		if diff := cmp.Diff(op, at.delivery(readerOf(w), nil)); diff != "" {
			t.Errorf("%s is lost in the checkers' store:\n%s", path, diff)
		}
	})
}
