package limits

import (
	"slices"
	"testing"
	"time"

	"soak/workloads/workload"
)

func TestOnlyALoadThatNeedsMoreIsRefused(t *testing.T) {
	for setting, needing := range map[string]workload.Demands{
		"offset.metadata.max.bytes":      {CommitBytes: 128},
		"producer.id.expiration.ms":      (&workload.Produce{Idempotent: true}).Demands(),
		"transactional.id.expiration.ms": {TxnTimeout: time.Second},
	} {
		refused := func(d workload.Demands, value int64) bool {
			return slices.ContainsFunc(Of(d), func(n Need) bool { return n.Setting == setting && n.Exceeds(value) })
		}
		if !refused(needing, 100) || refused(needing, 60_000) || refused(workload.Demands{}, 0) {
			t.Errorf("%s does not decide alone", setting)
		}
	}
}
