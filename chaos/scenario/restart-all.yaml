# Every node dies at once, twice: what was acknowledged must come back from the disks, and one leader with it.
name: restart-all
description: all nodes are killed at once, twice
nodes: 3
election_interval: 2s
session_timeout: 1s
intervals: 15
steady: 3
topics:
  - name: orders
    partitions: 6
workloads:
  produce: {rate: 500, producers: 4, batch: 5, value_bytes: 256}
  metadata: {rate: 12, clients: 6, names: 4}
  autocreate: {per_minute: 60}
  consume: {readers: 2, stale_epochs: true}
faults:
  - {kind: restart-all, target: all, at: 3.3}
  - {kind: restart-all, target: all, at: 9}
minimums:
  intervals: 15
  faults: 2
  long_faults: 2
  leader_faults: 2
  acked_records: 4000
  metadata_operations: 100
  metadata_overlaps: 15
  auto_created: 8
