package workloads

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/testkit/longtest"
)

// A server gives one record with each fetch, and takes its time. The generator must hear of the
// progress long before it would give up.
func TestASlowReadComesBackInPieces(t *testing.T) {
	longtest.Medium(t)
	b := newFakeBroker(t, func(r kmsg.Request) kmsg.Response {
		time.Sleep(pieceTime / 4)
		at := r.(*kmsg.FetchRequest).Topics[0].Partitions[0].FetchOffset
		return fetched(batchAt(at, value(testRun, "orders", 1, uint64(at))), 1000, 0)
	})
	if op := drain(t, b, 0); op.Outcome != history.OK || op.Drain.To < 1 || op.Drain.To > 4 {
		t.Errorf("%s up to offset %d: %s", op.Outcome, op.Drain.To, op.Error)
	}
}
