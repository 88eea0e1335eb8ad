# Each state of a transaction and of a group meets its timeout: in quiet time, and under a new coordinator.
name: timeouts
description: clients fall silent in each state of a transaction and of a group, while coordinators are killed and stopped
nodes: 3
controllers: 1
election_interval: 2s
session_timeout: 3s
intervals: 45
steady: 18   # the first timeouts are over before the first fault
topics: [{name: orders, partitions: 3}]
workloads:
  produce: {rate: 50, producers: 1, batch: 5}
  metadata: {rate: 12, clients: 6, names: 4}
  autocreate: {per_minute: 60}
  consume: {readers: 1, stale_epochs: true}
  timeouts: {groups: true, transactions: true, every: 2s}
faults:
  - {kind: kill, target: n1, at: 18, for: 8s}
  - {kind: stop, target: n2, at: 26, for: 8s}
minimums: {faults: 2, acked_records: 1500, metadata_operations: 50, metadata_overlaps: 5, auto_created: 5}
