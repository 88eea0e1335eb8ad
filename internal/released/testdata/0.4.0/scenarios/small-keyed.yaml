name: small-keyed
election_interval: 2s
session_timeout: 3s
intervals: 14
steady: 3
topics: [{name: orders, partitions: 2}]
workloads:
  produce: {rate: 5, producers: 1, batch: 1, value_bytes: 64, idempotent: true}
  keyed: {every: 600ms, transactions: true}
faults:
  - {kind: kill, target: raft-leader, at: 3, for: 6s}
  - {kind: partition, target: follower, at: 8, for: 6s}
minimums: {faults: 2, acked_records: 50}
