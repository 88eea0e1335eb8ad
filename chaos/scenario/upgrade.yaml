# What an operator does for a new release: each node is stopped in order, and started with it on the same data. The next
# one follows when the cluster is healthy again.
name: upgrade
description: three nodes are started with another release (--to), one after the other, under every workload that the server can run
nodes: 3
own_layout: true
election_interval: 2s
session_timeout: 1s
intervals: 62
steady: 6
adapt: true
avoid_known_bugs: true
settings:   # so that each node has coordinators
  offsets.topic.num.partitions: "3"
  share.coordinator.state.topic.num.partitions: "3"
topics:
  - {name: orders, partitions: 6}
  - {name: payments, partitions: 6}
workloads:
  produce: {rate: 200, producers: 4, batch: 5, value_bytes: 256, idempotent: true}
  metadata: {rate: 1, clients: 2, names: 10}
  consume: {readers: 2}
  operator: {carry: true, optional: true}
  groups: {flavours: [eager, cooperative, kip-848], members: 3, change_every: 5s, optional: true}
  transactions: {producers: 4, partitions: 6, pause: 300ms, timeout: 20s, fence_every: 20s, pipeline: 1, optional: true}
  share: {optional: true}
  recreate: {topics: 1, life: 4s}
  sticky: {every: 1s}
  keyed: {partitions: 3, every: 600ms, lag: 4s, tombstones: 100s, transactions: true, all_epochs: true}
  admin: {groups: true, quiet_groups: true, transactions: true}
  retries: {every: 800ms}
  retention: {every: 1500ms, by_size: true, closed_segments: true}
  inflight: {groups: true, transactions: true}
  replicas: {}
  bursts: {groups: true, producer_ids: true, transactions: true, topics: true}
  census: {partitions: 16}
faults:
  # Two go first, and get their partitions back. Then both releases have leaders and coordinators,
  # for long enough that no restart explains a failure.
  - {kind: upgrade, target: n1+n2, at: 6.3, for: 100ms, brief: true}
  - {kind: upgrade, at: 44, for: 100ms, brief: true}   # the others
situations: [failover]
minimums:
  intervals: 25
  faults: 1
  acked_records: 10000
