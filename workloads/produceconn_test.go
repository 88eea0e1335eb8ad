package workloads

import (
	"fmt"
	"reflect"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"

	"soak/history"
)

// The producers differ in their compression, and some are not franz-go's.
func TestAWriteRecordsTheCodeThatItsClientHides(t *testing.T) {
	duplicate := kerr.DuplicateSequenceNumber.Code
	for producer := range uint32(2 * len(codecs)) {
		b, _ := newIdempotentLeader(t, func(n int) int16 { return map[int]int16{2: duplicate}[n] })
		c := newClients(t, Config{Addrs: map[int32]string{1: b.addr()}, RunHash: testRun, ValueBytes: 1000})
		for i, want := range []*history.ProduceWire{nil, {Producer: history.ProducerEpoch{ID: 100}, Sequence: 1, Code: duplicate}} {
			op := idempotentOp(fmt.Sprint("p", i), producer+1, 1, 0, uint64(i), 1)
			if c.Do(t.Context(), op); !reflect.DeepEqual(op.Produce.Wire, want) {
				t.Errorf("producer %d, write %d (%s): got %+v, want %+v", producer+1, i, op.Outcome, op.Produce.Wire, want)
			}
		}
		if left := len(c.producers.attempts.batches); left > 0 {
			t.Errorf("%d batches are still watched", left)
		}
	}
}
