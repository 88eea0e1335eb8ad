name: small-groups
election_interval: 2s
session_timeout: 3s
intervals: 20
steady: 4
topics: [{name: orders, partitions: 3}]
workloads:
  produce: {rate: 10, producers: 1, batch: 1, value_bytes: 64, idempotent: true}
  groups: {flavours: [eager, cooperative], members: 2}
faults:
  - {kind: request-late, request: OffsetCommit, by: 500ms, jitter: 4s, every: 2s, at: 4, for: 6s}
  - {kind: kill, target: group-coordinator, at: 8, for: 6s}
  - {kind: answer-drop, request: OffsetCommit, every: 2s, at: 13, for: 4s}
minimums: {faults: 3, acked_records: 100, rebalances: 2, group_failovers: 1}
