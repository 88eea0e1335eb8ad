package history

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"soak/internal/testkit/eachfield"
)

// A pack must keep each field, or leave the operation to a line of its own.
func TestEveryFieldSurvivesAPack(t *testing.T) {
	for _, op := range []*Operation{
		{Produce: &ProduceOp{Topic: "t", Count: 1, Offsets: []int64{7}}},
		{Consume: &ConsumeOp{Topic: "t", From: 1, To: 9, High: 20, Spans: []Span{{Offset: 3, Count: 2}}}},
	} {
		op.ID, op.Invoke, op.Complete, op.Outcome = "p1", 10, 20, OK
		if !newPacker().add(op) {
			t.Fatal("an ordinary operation is not packed")
		}
		eachfield.Vary(op, func(path string) {
			k := newPacker()
			if !k.add(op) {
				return
			}
			var got *Operation
			line, err := k.line()
			if err == nil {
				err = unpack(line, func(read *Operation) error { got = read; return nil })
			}
			if diff := cmp.Diff(op, got); err != nil || diff != "" {
				t.Errorf("%s is lost in a pack (%v):\n%s", path, err, diff)
			}
		})
	}
}
