name: small-transactions
election_interval: 2s
session_timeout: 3s
intervals: 20
steady: 4
topics: [{name: orders, partitions: 2}]
workloads:
  produce: {rate: 10, producers: 1, batch: 1, value_bytes: 64}
  transactions: {producers: 3, partitions: 2, writes: 2, batch: 1, value_bytes: 64, pause: 200ms, timeout: 3s, fence_every: 12s, abandon_every: 10s, pipeline: 1}
faults:
  - {kind: request-late, request: EndTxn, by: 200ms, jitter: 2s, every: 1s, at: 4, for: 6s}
  - {kind: kill, target: transaction-coordinator, at: 8, for: 6s}
  - {kind: request-drop, request: EndTxn, every: 2s, at: 13, for: 4s}
minimums: {faults: 3, acked_records: 100, aborts: 5, txn_failovers: 1}
