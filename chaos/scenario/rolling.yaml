# What an operator does on a good day: each node is stopped in order and started again, while clients go on.
name: rolling
description: three rolling restarts; orderly stops of the active controller, of a partition leader, and of a node beside a slow follower
nodes: 3
election_interval: 2s
session_timeout: 1s
intervals: 30
steady: 3
topics:
  - name: orders
    partitions: 6
  - name: payments
    partitions: 6
workloads:
  produce: {rate: 500, producers: 4, batch: 5, value_bytes: 256, idempotent: true}
  metadata: {rate: 12, clients: 6, names: 4}
  autocreate: {per_minute: 60}
  consume: {readers: 2, stale_epochs: true}
faults:
  - {kind: rolling-restart, every: 2s, at: 3.3}
  # A slow follower keeps writes waiting while n1 hands its partitions over, and gets them back.
  - {kind: link-delay, target: n3, by: 300ms, at: 7, for: 5s, brief: true}
  - {kind: stop, target: n1, at: 7.2, for: 500ms, brief: true, overlap: true}
  - {kind: stop, target: raft-leader, at: 10, for: 1.6 intervals}
  - {kind: stop, target: partition-leader, at: 14, for: 1.6 intervals}
  - {kind: rolling-restart, every: 500ms, at: 18}
  - {kind: rolling-restart, every: 1s, at: 24}
minimums:
  intervals: 30
  faults: 7
  long_faults: 2
  leader_faults: 1
  leader_changes: 2
  acked_records: 10000
  metadata_operations: 200
  metadata_overlaps: 30
  auto_created: 20
