// Package metrics serves what a run or a campaign that is under way knows to Prometheus: --metrics-addr of `soak run` and `soak campaign`. It shows the
// same numbers as metrics.jsonl and the progress that is printed, and decides nothing. The command line starts it before the first run and closes
// it after the last.
package metrics

import (
	"strconv"
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"soak/chaos/runloop"
	"soak/history"
)

// Server is the endpoint of runs. Its methods may be called from any goroutine. One that does not
// listen takes all the same, and shows it to nobody.
type Server struct {
	endpoint

	mu     sync.Mutex
	run    *history.Run // nil before the first; what is used of it does not change
	found  func() int
	status runloop.Status
	metric history.Metric // the last second's
	total  history.Metric // its counters, added up since the run's start
}

// Listen opens the endpoint at an address that Addr gave.
func (s *Server) Listen(addr string) error { return s.listen(addr, s) }

// Begin is a run's start. found answers how many violations the live checkers have found.
func (s *Server) Begin(run *history.Run, found func() int) {
	r := *run // the runner goes on filling in its own
	s.mu.Lock()
	defer s.mu.Unlock()
	s.run, s.found = &r, found
	s.status, s.metric, s.total = runloop.Status{}, history.Metric{}, history.Metric{}
}

// Observe takes a record as the runner wrote it; all but *history.Metric are passed over.
func (s *Server) Observe(record any) {
	m, is := record.(*history.Metric)
	if !is {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.metric = *m
	s.total.Acked += m.Acked
	s.total.Failed += m.Failed
	s.total.Unknown += m.Unknown
	s.total.MetaOK += m.MetaOK
	s.total.MetaFailed += m.MetaFailed
	s.total.MetaUnknown += m.MetaUnknown
}

// Status takes how the run stands.
func (s *Server) Status(st runloop.Status) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.status = st
}

var phases = []string{
	runloop.PhaseStart, runloop.PhaseSteady, runloop.PhaseFaults, runloop.PhaseHeal, runloop.PhaseRecover, runloop.PhaseDrain, runloop.PhaseDone,
}

// Collect is of prometheus.Collector.
func (s *Server) Collect(ch chan<- prometheus.Metric) {
	s.mu.Lock()
	run, found, st, m, total := s.run, s.found, s.status, s.metric, s.total
	s.mu.Unlock()
	if run == nil {
		return
	}
	ch <- gauge("soak_run_info", "1, with what the run is.", 1, "id", run.ID, "scenario", run.Scenario, "driver", run.Driver, "seed", strconv.FormatUint(run.Seed, 10), "version", run.Version)
	for _, p := range phases {
		ch <- gauge("soak_run_phase", "1 for the phase that the run is in, 0 for the others.", truth(st.Phase == p), "phase", p)
	}
	ch <- gauge("soak_run_intervals", "Election intervals counted.", st.Intervals)
	ch <- gauge("soak_run_intervals_wanted", "Election intervals that the run must count.", st.Wanted)
	ch <- gauge("soak_run_raft_leader", "Id of the active controller, 0 if none is known.", st.RaftLeader)
	ch <- gauge("soak_run_raft_term", "Raft term of that leader.", st.Term)
	ch <- gauge("soak_run_left_seconds", "Estimated time until the run's end.", st.Left.Seconds())
	const recordsHelp = "Records produced, by what became of them."
	ch <- counter("soak_run_records_total", recordsHelp, total.Acked, "outcome", "acked")
	ch <- counter("soak_run_records_total", recordsHelp, total.Failed, "outcome", "failed")
	ch <- counter("soak_run_records_total", recordsHelp, total.Unknown, "outcome", "unknown")
	const metadataHelp = "Operations of the metadata workload, by what became of them."
	ch <- counter("soak_run_metadata_operations_total", metadataHelp, total.MetaOK, "outcome", "ok")
	ch <- counter("soak_run_metadata_operations_total", metadataHelp, total.MetaFailed, "outcome", "failed")
	ch <- counter("soak_run_metadata_operations_total", metadataHelp, total.MetaUnknown, "outcome", "unknown")
	if m.Acked > 0 {
		const help = "Latency of acknowledged produce operations in the last second: p50, p99 and max. Absent where none was acknowledged."
		ch <- gauge("soak_run_produce_latency_seconds", help, seconds(m.LatencyP50), "of", "p50")
		ch <- gauge("soak_run_produce_latency_seconds", help, seconds(m.LatencyP99), "of", "p99")
		ch <- gauge("soak_run_produce_latency_seconds", help, seconds(m.LatencyMax), "of", "max")
	}
	ch <- gauge("soak_run_runner_stall_seconds", "Longest stall of the runner itself in the last second.", seconds(m.StallNanos))
	if m.DiskNanos > 0 {
		ch <- gauge("soak_run_disk_sync_seconds", "Longest small write with fsync of the runner, beside all nodes, in the last second. Absent where the disk is not probed.", seconds(m.DiskNanos))
	}
	const faultsHelp = "Faults injected (asked), and those whose effect was confirmed (proven)."
	ch <- counter("soak_run_faults_total", faultsHelp, st.FaultsAsked, "state", "asked")
	ch <- counter("soak_run_faults_total", faultsHelp, st.FaultsProven, "state", "proven")
	active := map[string]int{}
	for i := range st.Active {
		active[st.Active[i].Kind]++
	}
	for kind, n := range active {
		ch <- gauge("soak_run_faults_active", "Faults being injected, in effect or being healed.", n, "kind", kind)
	}
	ch <- counter("soak_run_violations_total", "Violations that the live checkers have found. The verdict comes after the end.", found())
	for _, n := range m.Nodes {
		node := strconv.Itoa(int(n.Node))
		ch <- gauge("soak_run_node_up", "1 if the node has measured itself in the last 2.5 s.", truth(n.Up), "node", node)
		if !n.Up {
			continue
		}
		ch <- gauge("soak_run_node_memory_bytes", "Resident memory of the node, by its own measurement.", n.Memory, "node", node)
		ch <- gauge("soak_run_node_goroutines", "Goroutines of the node.", n.Goroutines, "node", node)
		ch <- gauge("soak_run_node_open_descriptors", "Open file descriptors of the node.", n.Descriptors, "node", node)
		ch <- gauge("soak_run_node_disk_bytes", "Bytes in the node's data directory.", n.Disk, "node", node)
		if n.Cores > 0 {
			ch <- gauge("soak_run_node_cores", "CPU time that the node took in its last second, in cores. Absent where it has not measured since.", n.Cores, "node", node)
		}
	}
}

func seconds(nanos int64) float64 { return float64(nanos) / 1e9 }

func truth(is bool) float64 {
	if is {
		return 1
	}
	return 0
}
