package run

import (
	"soak/history/traffic"
	"soak/workloads/connect"
)

// watch records what passes between the run's own clients and the nodes at these addresses.
func (r *Run) watch(a connect.Access, addrs map[int32]string) connect.Access {
	a.Dial = r.traffic.Dial(a.Dial, addrs)
	return a
}

// recordTraffic drops the record in a run without a folder.
func (r *Run) recordTraffic(t *traffic.Record) {
	if r.rec != nil {
		r.rec.Traffic(t.Line())
	}
}
