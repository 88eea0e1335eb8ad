package transactions

import "soak/workloads/workload"

// Demands implements workload.Demanding. Each client has a connection for metadata, and one for
// each of writes, fetches, its group and its transactions, as far as it has these.
func (s *settings) Demands() workload.Demands {
	const admin, memberID = 2, 128
	return workload.Demands{
		Connections: admin + 3*(s.Producers+s.Aged) + 2*s.Readers + 5*s.Pipeline,
		BatchBytes:  workload.BatchBytes(s.Batch, s.ValueBytes), GroupSize: s.Pipeline, TxnTimeout: s.Timeout,
		CommitBytes: min(s.Pipeline, 1) * memberID, Idempotent: true, Logs: int(s.Partitions) * (1 + min(s.Pipeline, 1)),
	}
}
