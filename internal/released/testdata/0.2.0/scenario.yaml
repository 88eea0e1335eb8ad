name: small
controllers: 1
election_interval: 2s
intervals: 15
steady: 3
topics: [{name: orders, partitions: 3}]
workloads:
  produce: {rate: 100, producers: 4, batch: 10, idempotent: true}
  metadata: {rate: 12}
  consume: {readers: 1}
faults:
  - {kind: kill, target: "leader(orders-0)", at: 4, for: 8s}
minimums: {faults: 1, acked_records: 1000, metadata_operations: 200}
