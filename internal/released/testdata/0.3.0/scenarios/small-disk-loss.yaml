name: small-disk-loss
election_interval: 2s
session_timeout: 3s
intervals: 16
steady: 4
topics: [{name: orders, partitions: 3, replication: 1, min_insync_replicas: 1}]
workloads:
  produce: {rate: 20, producers: 1, batch: 1, value_bytes: 64, idempotent: true}
  consume: {readers: 1}
faults:
  - {kind: disk-loss, target: "leader(orders-0)", at: 4, for: 4s}
  - {kind: answer-drop, request: Produce, every: 1s, at: 11, for: 4s}
minimums: {faults: 2, acked_records: 100}
