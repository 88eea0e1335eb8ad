# The default for servers with a profile (--profile): every workload that the server can run, and one
# fault of each sort. The load is light, as most bugs need a certain request, not many requests.
name: full
description: all that the server offers, while nodes are paused, cut off, slowed, stopped and killed, and lose responses, a disk and power; then a short search
nodes: 3
controllers: 1
election_interval: 2s
session_timeout: 3s
intervals: 82   # the calm at the end shows what no restart has resumed
steady: 12   # errors-quiet leaves out the first 10 s, and then needs 100 writes of each producer
adapt: true
avoid_known_bugs: true
topics: [{name: orders, partitions: 6}]
workloads:
  produce: {rate: 64, producers: 4, batch: 2, value_bytes: 128, idempotent: true, lifetime: 30s}
  metadata: {rate: 1, clients: 2, names: 10}
  consume: {readers: 1}
  groups: {flavours: [eager, cooperative, kip-848], members: 3, change_every: 5s, optional: true}
  # The first time-out is due, and is judged, before the first fault.
  transactions: {producers: 3, partitions: 3, pause: 200ms, timeout: 5s, fence_every: 12s, abandon_every: 40s, abandon_first: 1s, pipeline: 1, optional: true}
  share: {members: 2, partitions: 2, every: 600ms, optional: true}
  offsets: {groups: 4, optional: true}
  operator: {every: 6s, optional: true}
  recreate: {topics: 1, life: 4s}
  sticky: {every: 1s}
  # Tombstones outlast each outage, and then expire within the run.
  keyed: {partitions: 3, every: 600ms, lag: 4s, tombstones: 100s, transactions: true, all_epochs: true}
  admin: {groups: true, quiet_groups: true, transactions: true}
  retries: {every: 800ms}
  retention: {every: 1500ms, by_size: true, closed_segments: true}
  inflight: {groups: true, transactions: true}
  replicas: {}
  bursts: {groups: true, producer_ids: true, transactions: true, topics: true}
  timeouts: {groups: true, transactions: true}
  census: {partitions: 64}
  rounds: {}   # they end before the first fault, and the first boots last long enough to show what stays
search: {for: 55s, sequences: 300}   # afterwards, on fresh nodes
faults:
  - {kind: pause, target: n1, at: 12, until: long_outage}
  # Clients still reach it, so for a while groups have two coordinators, and partitions two leaders.
  - {kind: partition, target: group-coordinator, at: 24, for: 9s}
  - {kind: answer-drop, request: EndTxn, every: 2s, at: 29, for: 5s, brief: true}
  - {kind: answer-drop, request: Produce, every: 2s, at: 29, for: 4s, brief: true, overlap: true}
  - {kind: answer-drop, request: each, every: 1m, at: 29, for: 7s, brief: true, overlap: true}   # once for each client and type
  # A slow follower keeps writes waiting while n1 hands its partitions over in order.
  - {kind: link-delay, target: n3, by: 700ms, at: 31, for: 4s, brief: true, overlap: true}
  - {kind: stop, target: n1, at: 31.5, for: 500ms, brief: true, overlap: true}
  # n3 lives, but lags, so the leaders must keep it out of their ISRs. Then n2 is back before
  # anybody has missed it, and n3 is the next in line for its partitions.
  - {kind: link-delay, target: n3, by: 2s, at: 32, for: 10s, brief: true}
  - {kind: kill, target: n2, at: 36, for: 500ms, brief: true, overlap: true}
  - {kind: partition, target: raft-leader, at: 38, for: 3s, brief: true}   # its pending changes are overwritten
  - {kind: disk-loss, target: n3, at: 40, for: 500ms, brief: true}   # it may be back before it is missed
  - {kind: power-loss, target: all, files: segment, at: 42, for: 1s, brief: true}   # only for a server that promises to sync
  - {kind: kill, target: controller, at: 43, for: 500ms, brief: true}   # only Kafka has a dedicated one
  # A leader dies ahead of its followers. It returns with records to drop, and catches up slowly.
  - {kind: link-delay, target: n2, by: 300ms, at: 44, for: 9s, brief: true}
  - {kind: kill, target: n2, at: 44.5, for: 5s, overlap: true}
  - {kind: power-loss, target: all, files: segment, at: 49, for: 500ms, brief: true}
  # n1 goes on alone if min.insync.replicas lets it. It dies, too, and the others come back first.
  - {kind: kill, target: n2+n3, at: 52, until: last_replica_down}
  - {kind: kill, target: n1, at: 52, when: last_replica, until: stale_replica_first, overlap: true}
situations: [failover, long_outage, last_replica, last_replica_down, stale_replica_first]
minimums: {faults: 18, acked_records: 1500, rebalances: 5, group_failovers: 1, aborts: 5, txn_failovers: 1}
