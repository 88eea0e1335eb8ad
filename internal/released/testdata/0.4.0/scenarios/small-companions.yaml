name: small-companions
election_interval: 2s
session_timeout: 3s
intervals: 12
steady: 2
topics: [{name: orders, partitions: 2}]
workloads:
  produce: {rate: 70, producers: 1, batch: 14, value_bytes: 64, idempotent: true}
faults:
  - {kind: kill, target: "companion:store", at: 2, for: 2s, brief: true}
  - {kind: kill, target: n2, at: 5, for: 6s}
minimums: {faults: 2, acked_records: 50}
