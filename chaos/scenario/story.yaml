# The acceptance test that the bug behind this project would not have passed: well past several intervals of 12 s.
name: story
description: the active controller is killed and a follower is cut off, at the election interval of 12 s with which the bug behind Soak shipped
nodes: 3
election_interval: 12s
session_timeout: 6s
intervals: 10
steady: 3
topics:
  - name: orders
    partitions: 6
workloads:
  produce: {rate: 250, producers: 4, batch: 5, value_bytes: 256}
  metadata: {rate: 5, clients: 4, names: 2}
  autocreate: {per_minute: 24}
  consume: {readers: 2, stale_epochs: true}
faults:
  - {kind: kill, target: raft-leader, at: 3.3, for: 1.6 intervals}
  - {kind: partition, target: follower, at: 6.3, for: 1.6 intervals}
situations: [raft_failover]
minimums:
  intervals: 10
  faults: 2
  long_faults: 2
  leader_faults: 1
  leader_changes: 1
  acked_records: 5000
  metadata_operations: 100
  metadata_overlaps: 10
  auto_created: 10
