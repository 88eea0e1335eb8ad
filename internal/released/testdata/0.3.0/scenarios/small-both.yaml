name: small-both
election_interval: 2s
session_timeout: 3s
intervals: 22
steady: 5
topics: [{name: orders, partitions: 3}]
workloads:
  produce: {rate: 10, producers: 1, batch: 1, value_bytes: 64, idempotent: true}
  groups: {flavours: [kafka-go, cooperative], members: 2}
  transactions: {producers: 3, partitions: 2, writes: 2, batch: 1, value_bytes: 64, pause: 200ms, timeout: 5s, fence_every: 12s, abandon_every: 20s, pipeline: 1}
faults:
  - {kind: request-late, request: EndTxn, by: 200ms, jitter: 2s, every: 1s, at: 5, for: 6s}
  - {kind: kill, target: group-coordinator, at: 9, for: 6s}
  - {kind: answer-drop, request: OffsetCommit, every: 2s, at: 15, for: 4s}
minimums: {faults: 3, acked_records: 100, rebalances: 2, group_failovers: 1, aborts: 5}
