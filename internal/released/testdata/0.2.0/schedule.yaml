name: "small"
description: ""
nodes: 3
controllers: 1
election_interval: 2s
session_timeout: 3s
intervals: 15
steady: 3
topics:
  - {name: "orders", partitions: 3, replication: 3, min_insync_replicas: 2}
workloads:
  produce: {rate: 100, producers: 4, batch: 10, value_bytes: 256, idempotent: true}
  metadata: {rate: 1, clients: 2, names: 10}
  consume: {readers: 1}
faults:
  - kind: kill
    target: leader(orders-0)
    at: 8.000704472s
    for: 8.000979226s
    nodes: [3]
    role: "partition-leader"
minimums:
  intervals: 15
  faults: 1
  long_faults: 0
  leader_faults: 0
  leader_changes: 0
  acked_records: 1000
  metadata_operations: 200
  metadata_overlaps: 0
  auto_created: 0
