package broker

import (
	"context"
	"strconv"

	"github.com/prometheus/client_golang/prometheus"

	"soak/internal/node/usage"
)

// Describe is of prometheus.Collector. It names nothing, because the core's gauges come and go with the loop's answer.
func (a *admin) Describe(chan<- *prometheus.Desc) {}

// Collect is of prometheus.Collector. The core's gauges are left out while the loop does not answer.
func (a *admin) Collect(ch chan<- prometheus.Metric) {
	put := func(t prometheus.ValueType, name, help string, v float64, labels prometheus.Labels) {
		ch <- prometheus.MustNewConstMetric(prometheus.NewDesc("soak_broker_"+name, help, nil, labels), t, v)
	}
	gauge := func(name, help string, v float64) { put(prometheus.GaugeValue, name, help, v, nil) }
	total := func(name, help string, v int64) { put(prometheus.CounterValue, name+"_total", help, float64(v), nil) }
	if s, err := a.ask(context.Background()); err == nil {
		ready := 0.0
		if s.Ready {
			ready = 1
		}
		gauge("raft_term", "Raft term.", float64(s.Term))
		gauge("raft_leader", "Id of the active controller, 0 if none is known.", float64(s.Leader))
		gauge("raft_applied", "Raft index of the last applied entry.", float64(s.Applied))
		gauge("raft_snapshot", "Raft index of the last snapshot, 0 if there is none.", float64(s.Snapshot))
		gauge("raft_log_entries", "Entries of the raft log, in memory and on disk.", float64(s.RaftLog))
		gauge("ready", "1 once the node is registered and knows a leader.", ready)
		gauge("topics", "Topics.", float64(s.Topics))
		gauge("partitions", "Partitions with a replica here.", float64(s.Partitions))
		gauge("refused_proposals", "Raft proposals from the network, refused since the start.", float64(s.RefusedProposals))
		gauge("proposals", "Proposals waiting to be applied.", float64(s.Proposals))
		gauge("forwards", "Requests waiting for the controller's answer.", float64(s.Forwards))
		gauge("reads", "Requests waiting for ReadIndex.", float64(s.Reads))
		gauge("produce_waiters", "Produce requests waiting for the high watermark.", float64(s.Waiters))
		gauge("parked_fetches", "Fetches waiting for data.", float64(s.Parked))
		gauge("sessions", "Brokers with a live session.", float64(s.Sessions))
		gauge("core_connections", "Connections with requests under way.", float64(s.Connections))
		gauge("disk_operations", "Disk operations under way.", float64(s.DiskOps))
		gauge("queued_bytes", "Bytes appended and not yet on disk.", float64(s.QueuedBytes))
		gauge("groups", "Groups of this node's coordinators.", float64(s.Groups))
		gauge("group_members", "Members of those groups.", float64(s.Members))
		gauge("transactional_ids", "Transactional ids of this node's coordinators.", float64(s.TransactionalIDs))
		gauge("open_transactions", "Transactions that are not complete.", float64(s.OpenTransactions))
		total("coordinator_limit_refusals", "Requests that a coordinator refused at a limit; the log names it.", int64(s.RefusedAtLimits))
		gauge("requests_waiting", "Requests of clients and of the node itself that wait for something.", float64(s.Waiting()))
	}
	gauge("heap_live_bytes", "Bytes that the last garbage collection found in use.", float64(usage.Read().HeapLive))
	gauge("client_connections", "Client connections.", float64(a.clients.count()))
	gauge("bytes_in_flight", "Bytes of requests read and not yet answered.", float64(a.clients.flying()))
	total("client_connections_accepted", "Client connections accepted.", a.clients.accepted.Load())
	total("client_connections_refused", "Client connections refused at the limit.", a.clients.refused.Load())
	total("malformed_requests", "Client connections ended because of what they sent.", a.clients.malformed.Load())
	total("oversized_requests", "Client connections ended because of a request beyond the size limit; malformed requests include them.", a.clients.oversized.Load())
	for id, p := range a.peers.senders {
		peer := prometheus.Labels{"peer": strconv.Itoa(int(id))}
		put(prometheus.CounterValue, "peer_frames_dropped_total", "Messages to a peer that were dropped.", float64(p.dropped.Load()), peer)
	}
}
