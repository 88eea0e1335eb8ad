# KAFKA-20734: a coordinator takes a partition without a leader for a deleted one, and drops its marker.
name: leaderless-markers
description: transactions end while the only replica of a partition is unavailable, and must not hang or be torn
nodes: 3
controllers: 1
election_interval: 2s
session_timeout: 3s
intervals: 20
steady: 5
topics: [{name: orders, partitions: 3, replication: 1, min_insync_replicas: 1}]
workloads:
  produce: {rate: 100, producers: 1, batch: 5}
  transactions: {producers: 8, partitions: 3, aborts: 50, timeout: 5s}
faults:
  - {kind: kill, target: n2, at: 5, for: 12s}
minimums: {faults: 1}
