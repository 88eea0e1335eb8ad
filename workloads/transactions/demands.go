package transactions

import "soak/workloads/workload"

// Demands implements workload.Demanding. Each client has a connection for metadata, and one for
// each of writes, fetches, its group and its transactions, as far as it has these.
func (s *settings) Demands() workload.Demands {
	const admin = 2
	return workload.Demands{
		Connections: admin + 3*s.Producers + 2*s.Readers + 5*s.Pipeline,
		BatchBytes:  workload.BatchBytes(s.Batch, s.ValueBytes), GroupSize: s.Pipeline, TxnTimeout: s.Timeout,
	}
}
