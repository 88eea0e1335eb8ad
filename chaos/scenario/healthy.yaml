# No fault at all: some systems lose acknowledged writes when nothing is wrong. What fails here fails everywhere.
name: healthy
description: no faults, since some systems lose acknowledged writes even then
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
  produce: {rate: 500, producers: 4, batch: 5, value_bytes: 256}
  metadata: {rate: 12, clients: 6, names: 4}
  autocreate: {per_minute: 60}
  consume: {readers: 2, stale_epochs: true}
minimums:
  intervals: 30
  acked_records: 15000
  metadata_operations: 300
  metadata_overlaps: 60
  auto_created: 30
